/**
 * `--diff`: compares each listed change with the key's value before it. It holds one value for each key that exists and
 * changes.
 */

import { isDeepStrictEqual } from 'node:util';
import { listLostFields, withoutUpkeep } from '../../../archives/kubernetes/clean-object.ts';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { fieldAt, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import type { ChangeDiff } from '../change-lines.ts';
import { findAuthor } from './change-author.ts';
import { diffLines, outlineChanges } from './line-diff.ts';
import { describeLack, formatKey } from './shown-value.ts';
import type { ObjectChange, ShownChange } from './undo-patch.ts';
import { type ComparedValue, formatBothValues } from './value-lines.ts';

const MAX_NOTES = 10;

export interface DiffOptions {
  /** Also the fields that Kubernetes and kubectl keep up to date by themselves. */
  readonly withStatus: boolean;
  /** Only for the messages: the history has the decrypted values. */
  readonly decryption?: Decryption | undefined;
  note(text: string): void;
}

interface KeptValue {
  readonly bytes: Buffer;
  readonly version: number;
}

export class ChangeDiffs {
  /** The number of writes that changed only the ignored fields. */
  quiet = 0;
  /** The last change that `compare` has given, if it led from one readable object to another, or is encrypted. */
  last: ShownChange | undefined;
  readonly #options: DiffOptions;
  /** In the first reading: the keys that were created within the span, and exist. */
  readonly #young = new Set<string>();
  /** The keys whose value from before the span is needed. */
  readonly #old = new Set<string>();
  readonly #values = new Map<string, KeptValue>();
  readonly #noted = new Set<string>();

  constructor(options: DiffOptions) {
    this.#options = options;
  }

  /**
   * For each change within the span, in a first reading. `key`: bytes as latin1. `version`: undefined for a deletion.
   */
  plan(key: string, version: number | undefined): void {
    if (version === 1) this.#young.add(key);
    else if (!this.#young.has(key)) this.#old.add(key);
    if (version === undefined) this.#young.delete(key);
  }

  /** For the second reading, until the end of the span. Returns the key's earlier value. */
  advance(key: string, version: number | undefined, isInSpan: boolean, readValue: () => Buffer): KeptValue | undefined {
    const before = this.#values.get(key);
    if (version === undefined) this.#values.delete(key);
    else if (isInSpan || this.#old.has(key)) this.#values.set(key, { bytes: Buffer.from(readValue()), version });
    return before;
  }

  /** After `advance`. Undefined for a write that is only counted. */
  compare(key: string, earlier: KeptValue | undefined, madeAfter: number | undefined): ChangeDiff | undefined {
    const [before, after] = [earlier, this.#values.get(key)].map((value) => value && this.#decode(key, value.bytes));
    const [old, now] = [before, after].map((value) => (value?.stored.kind === 'object' ? value.stored : undefined));
    const change = old && now && { before: old, after: now };
    const { withStatus } = this.#options;
    if (change && !withStatus && isUpkeep(change)) return void this.quiet++;
    const isEncrypted = [before, after].some((value) => value?.stored.kind === 'encrypted');
    const author = now && (old || !before) ? findAuthor(old?.object, now.object, madeAfter) : undefined;
    this.last = isEncrypted ? 'encrypted' : change && { ...change, author };
    const texts = formatBothValues(before, after, withStatus ? (object) => object : withoutUpkeep);
    const lines = ((old ?? now) ? outlineChanges : diffLines)(...texts);
    return { lines, author };
  }

  #decode(key: string, bytes: Buffer): ComparedValue {
    const stored = decodeObject(bytes, { key, decryption: this.#options.decryption });
    const lack = describeLack(stored);
    // One line for each cause: a list may have thousands of encrypted objects.
    if (lack !== undefined && !this.#noted.has(lack) && this.#noted.size < MAX_NOTES) {
      this.#noted.add(lack);
      this.#options.note(`${formatKey(key)} ${lack}`);
    }
    return { stored, plain: stored.kind === 'other' ? bytes : undefined };
  }
}

/** Fields that this release does not know may have changed, unless the write was one of the status. */
function isUpkeep({ before, after }: ObjectChange): boolean {
  if (!isDeepStrictEqual(toUsersPart(before.object), toUsersPart(after.object))) return false;
  const isWhole = [before, after].every((value) => value.isKindKnown && listLostFields(value).length === 0);
  return isWhole || !isDeepStrictEqual(before.object['status'], after.object['status']);
}

/**
 * Also without the stored version, which follows a CRD, and the taints that follow a node's state, as after
 * `kubectl cordon`.
 */
function toUsersPart(stored: KubernetesObject): object {
  const { apiVersion, ...object } = withoutUpkeep(stored);
  if (apiVersion !== 'v1' || object.kind !== 'Node') return object;
  const taints = [fieldAt(stored, 'spec', 'taints') ?? []].flat();
  const own = taints.filter((taint) => !/^node\.kubernetes\.io\/(?!out-of-service)/.test(`${fieldAt(taint, 'key')}`));
  return { ...object, spec: { ...(stored['spec'] as object), taints: own } };
}

export const describeQuiet = (count: number): string =>
  `${count === 1 ? '1 write has' : `${count} writes have`} changed only the status, or other fields that Kubernetes keeps. To see ${count === 1 ? 'it' : 'them'}, add --with-status.`;
