/**
 * Opens the moments that a person has typed, and tells what is in doubt about them: for `raftsman archive`, and for the
 * plugin's `get`.
 */

import { type Moment, momentMissing } from '../../../archives/format/moment.ts';
import { decryptHistory } from '../../../archives/kubernetes/decrypted-history.ts';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { describeSpan, expectPast, type FoundRevision, findRevision } from '../../../archives/moments/find-moment.ts';
import { openAmongArchives, openSpan, toMoment } from '../../../archives/moments/open-archives.ts';
import {
  borrow,
  type DatedHistory,
  findMoment,
  type MomentOptions,
  type OpenedPlan,
  openPlan,
  type PlanOptions,
} from '../../../archives/moments/open-moment.ts';
import type { Span } from '../../../archives/moments/sample-snapshots.ts';
import type { ClusterArchives } from '../../../archives/moments/try-plans.ts';
import { openFileHistory } from '../../../archives/state/open-history.ts';
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { readWarnings } from '../../../archives/stores/archive-facts.ts';
import { resolveTime } from '../../../base/revision-times.ts';
import type { HistoryCommand, When } from '../history-flags.ts';
import { openNamedKeys } from '../named-keys.ts';
import type { HistorySource } from '../source-flags.ts';
import { noteTo, openStoreAt, refuseFolder } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { dateByLease } from './lease-times.ts';

/** Only a store gives a plan, and members give neither file nor summary. */
type Opened = DatedHistory & Partial<OpenedPlan>;

/** A history, and the revision of a moment in it. */
export interface HistoryAtMoment extends Opened, FoundRevision {
  /** The same, with the values that `--encryption-config` opens. For each step that looks into values. */
  readonly decrypted: ChangeHistory;
}

/** The archives of a cluster have several histories, and each moment may be in another one. All else has one. */
export type Source =
  | { readonly kind: 'cluster'; readonly archives: ClusterArchives }
  | {
      readonly kind: 'file' | 'store' | 'members';
      /** Those of its cluster, if its key in a store tells that. */
      readonly archives?: ClusterArchives | undefined;
      open(): Promise<Opened>;
    };

export interface Reading {
  readonly decryption?: Decryption | undefined;
  /** Only these keys are asked for. Others may then be wrong. */
  readonly onlyKeys?: IsWanted | undefined;
  /** Nothing is restored from it, so the facts of old snapshots need not all be read. */
  readonly isQuestion?: boolean | undefined;
}

interface Asking {
  /** Default: all changes. */
  readonly also?: MomentOptions['also'];
  /** Later changes are needed too, up to there. */
  readonly until?: Span['until'];
  /** Finds the key whose deletion `before-deletion` means. */
  readonly findKey?: (history: ChangeHistory) => Promise<string>;
}

export class OpenedSource implements AsyncDisposable {
  readonly source: Source;
  readonly io: Terminal;
  readonly signal: AbortSignal;
  readonly reading: Reading;
  readonly #opened: Opened[] = [];
  readonly #decrypted = new WeakMap<ChangeHistory, ChangeHistory>();

  constructor(source: Source, io: Terminal, signal: AbortSignal, reading: Reading) {
    this.source = source;
    this.io = io;
    this.signal = signal;
    this.reading = reading;
  }

  /**
   * The newest history. Among the archives of a cluster, `span` chooses one that ends at its `until` and goes back to
   * its `since`, as far as the archived changes are unbroken. Tells the user of a gap.
   */
  async newest(span: Span = {}): Promise<HistoryAtMoment> {
    const { source } = this;
    const opened =
      source.kind === 'cluster'
        ? await openSpan(this.#focusOn(span), span, noteTo(this.io))
        : await this.#openOnly(source);
    if (opened) return this.#keep({ ...opened, revision: opened.history.newest, notes: [], foundBy: undefined });
    const { store, prefix } = source.archives!;
    throw new Error(
      `${store.location} has no archive of ${prefix.slice(0, -1)}: raftsman archive list shows what it has`,
    );
  }

  /** Throws `ARCHIVE_MOMENT_MISSING` if the source does not have the moment. */
  async at(when: When, { findKey, also = 'allChanges', until }: Asking = {}): Promise<HistoryAtMoment> {
    if (when === undefined) return this.newest();
    const { source } = this;
    const moment = resolveWhen(when);
    const find = (opened: Opened, wanted: Moment) => this.#find(opened, wanted, findKey);
    if (source.kind !== 'cluster')
      return this.#keep(await findMoment(await this.#openOnly(source), moment, { find, signal: this.signal }));
    const archives = this.#focusOn(typeof when === 'string' ? {} : { until: when });
    return this.#keep(await openAmongArchives({ ...archives, also, find }, moment, until));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const opened of this.#opened) await opened.close();
  }

  #focusOn(span: Span): ClusterArchives & PlanOptions {
    const { onlyKeys, isQuestion } = this.reading;
    const focus = isQuestion ? span : undefined;
    return { ...this.source.archives!, focus, onlyKeys, earlier: this.#opened[0], onProgress: this.io.onProgress };
  }

  async #openOnly({ open }: { open(): Promise<Opened> }): Promise<Opened> {
    return this.#opened[0] ? borrow(this.#opened[0]) : open();
  }

  #keep(found: Opened & FoundRevision): HistoryAtMoment {
    this.#opened.push(found);
    found.notes?.forEach(noteTo(this.io));
    return { ...found, decrypted: this.#decrypt(found) };
  }

  /** The same object for the same history: readers remember what they have found in it. */
  #decrypt({ history }: Opened): ChangeHistory {
    return this.#decrypted.getOrInsertComputed(history, () => decryptHistory(history, this.reading.decryption));
  }

  async #find(opened: Opened, moment: Moment, findKey: Asking['findKey']): Promise<FoundRevision> {
    const history = this.#decrypt(opened);
    const { times } =
      moment.kind === 'time' ? await dateByLease(history, opened.times, noteTo(this.io), this.signal) : opened;
    if (moment.kind === 'time' && resolveTime(times, moment.time).revision === undefined)
      throw momentMissing(
        `it is not known which revision was reached at ${new Date(moment.time).toISOString()}. The source has ${describeSpan(history, times)}. Name a revision, or before-deletion: raftsman archive log lists the changes`,
      );
    const wanted = moment.kind === 'beforeDeletion' && findKey ? { ...moment, key: await findKey(history) } : moment;
    const { revision, notes } = await findRevision(history, times, wanted, this.signal);
    if (this.source.kind === 'members' && (revision < history.oldest || revision > history.newest))
      throw momentMissing(
        `revision ${revision} is not among the revisions of the members, which have ${describeSpan(history, [])}. An archive may have it`,
      );
    return { revision, notes, foundBy: times };
  }
}

function resolveWhen(when: NonNullable<When>): Moment {
  if (when === 'last') return { kind: 'last' };
  // Each history is asked for the key.
  if (when === 'before-deletion') return { kind: 'beforeDeletion', key: '' };
  if ('time' in when) expectPast(when.time, Date.now());
  return toMoment(when);
}

export async function withSource<T>(
  command: HistoryCommand & Reading,
  io: Terminal,
  signal: AbortSignal,
  work: (opened: OpenedSource) => Promise<T>,
): Promise<T> {
  const { source } = command;
  const named = await openNamedKeys(command.keys);
  const { store, keys } = 'manifest' in source ? await openStoreAt(source, io) : {};
  try {
    const access = { store: store!, keys: named ?? keys, signal };
    await using opened = new OpenedSource(toSource(source, access, io), io, signal, command);
    return await work(opened);
  } finally {
    store?.close();
  }
}

function toSource(named: HistorySource, access: Omit<ClusterArchives, 'prefix'>, io: Terminal): Source {
  const { store, keys, signal } = access;
  const options = { keys, signal, onProgress: io.onProgress };
  switch (named.kind) {
    case 'cluster':
      return { kind: 'cluster', archives: { ...access, prefix: `${named.cluster}/`, clusterId: named.clusterId } };
    case 'store': {
      const prefix = /([^/]+\/[^/]+\/)[^/]+$/.exec(named.key)?.[1];
      const open = async () => {
        (await readWarnings(store, named.key, { signal })).forEach(noteTo(io));
        return openPlan(store, { objects: [named.key] }, options);
      };
      return { kind: 'store', archives: prefix === undefined ? undefined : { ...access, prefix }, open };
    }
    case 'file':
      return { kind: 'file', open: () => refuseFolder(named).then(() => openFileHistory(named.path, options)) };
    case 'members':
      return {
        kind: 'members',
        open: async () => (await import('../ask-members.ts')).fetchHistory(named, io.env, signal),
      };
  }
}
