/** `raftsman archive get`: the keys, or the objects of Kubernetes, that a cluster had at a moment. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { cleanObject, readLastApplied, toReplacement } from '../../../archives/kubernetes/clean-object.ts';
import type { KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import {
  type ListedKey,
  listKeysAt,
  mapKeysAt,
  readKeysAt,
  type StoredKey,
} from '../../../archives/state/records-at.ts';
import { toTextField } from '../change-lines.ts';
import { UsageError } from '../flag-table.ts';
import type { GetCommand, Printing } from '../history-flags.ts';
import type { Terminal } from '../terminal.ts';
import { describeEmpty, expectNamed } from './absent.ts';
import { toNameFilter } from './key-filter.ts';
import { type Looking, type ReadPast, type ReadView, withLooking } from './looking.ts';
import { printData, printItems, printTable, printValue } from './output.ts';
import type { Selected, SelectedObjects } from './selection.ts';
import {
  compareObjectNames,
  compareText,
  describeLack,
  formatKey,
  formatObjectCells,
  formatObjectName,
  formatState,
  hideSecret,
  isSecret,
  nameObject,
  toValueFields,
} from './shown-value.ts';

export function get(command: GetCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const { source, selection, at } = command;
  return withLooking(
    { ...command, onlyKeys: toNameFilter(selection), isQuestion: true },
    io,
    signal,
    async (looking) => {
      let present: ReadView | undefined;
      if (source.kind === 'members' && at === undefined) {
        const [{ readPresent }, { askMembers }] = [
          await import('./present-keys.ts'),
          await import('../ask-members.ts'),
        ];
        present = await readPresent((ask) => askMembers(source, io.env, ask), selection, signal);
      }
      await printMoment(looking, present ?? (await looking.open(at)), command);
    },
  );
}

export async function printMoment(looking: Looking, { past, selected }: ReadView, form: Printing): Promise<void> {
  const { io, signal } = looking;
  const { output, manifest } = form;
  if (manifest && selected.of === 'keys')
    throw new UsageError(`--${manifest} is for objects of Kubernetes: name them as KIND/NAME, or with --in`);
  const { history, revision } = past;
  if (output === undefined) {
    const listed = await listKeysAt(history, revision, selected.isWanted, signal);
    await checkFound(looking, past, selected, listed);
    if (listed.size === 0) return;
    return selected.of === 'keys' ? listKeys(io, listed) : listObjects(looking, past, selected, listed);
  }
  const found = await readKeysAt(history, revision, selected.isWanted, signal);
  await checkFound(looking, past, selected, found);
  const keys = sortKeys(found);
  if (output === 'value') {
    if (keys.length !== 1 || selected.names.length !== 1)
      throw new UsageError(`-o value prints one value: name one KEY, or one KIND/NAME with --in its namespace`);
    return printValue(io, keys[0]!.value);
  }
  if (selected.of === 'keys')
    return printItems(io, (entries) => ({ revision, keys: entries }), toKeyEntries(looking, selected, keys), output);
  const objects = toObjects(looking, selected, keys, manifest);
  // Nothing is printed if a named one cannot be.
  const named = selected.names.length > 0 ? [...objects] : undefined;
  if (named?.length === 1 && selected.names.length === 1) return printData(io, named[0]!, output);
  return printItems(io, (items) => ({ apiVersion: 'v1', kind: 'List', items }), named ?? objects, output);
}

async function checkFound(looking: Looking, past: ReadPast, selected: Selected, found: ReadonlyMap<string, unknown>) {
  await expectNamed(past, selected, [...found.keys()], looking.signal);
  if (found.size === 0) looking.note(await describeEmpty(past, selected, looking.signal));
}

const sortKeys = <T extends { readonly key: string }>(keys: ReadonlyMap<string, T>): T[] =>
  [...keys.values()].sort((a, b) => compareText(a.key, b.key));

function listKeys(io: Terminal, listed: ReadonlyMap<string, ListedKey>): void {
  const rows = sortKeys(listed).map(({ key, modRevision, createRevision, version, bytes, hasLease }) => [
    formatKey(key),
    ...[modRevision, createRevision, version, bytes].map(String),
    hasLease ? 'yes' : '',
  ]);
  printTable(io, ['KEY', 'REVISION', 'CREATED', 'VERSION', 'BYTES', 'LEASE'], rows);
}

/** Decodes only the last value of each key, and keeps none. */
async function listObjects(
  { io, decode, signal }: Looking,
  { history, revision }: ReadPast,
  { kubernetes }: SelectedObjects,
  listed: ReadonlyMap<string, ListedKey>,
): Promise<void> {
  const describe = ({ key, modRevision, bytes }: ListedKey, readValue: () => Buffer) => {
    if (modRevision !== listed.get(key)!.modRevision) return undefined;
    const stored = decode({ key, modRevision, value: readValue() });
    const name = nameObject(kubernetes, key, stored);
    return { name, cells: [...formatObjectCells(name), String(modRevision), String(bytes), formatState(stored)] };
  };
  const rows = await mapKeysAt(history, revision, (key) => listed.has(key), describe, signal);
  const sorted = [...rows.values()].sort((a, b) => compareObjectNames(a.name, b.name));
  printTable(
    io,
    ['NAMESPACE', 'KIND', 'NAME', 'REVISION', 'BYTES', 'NOTE'],
    sorted.map(({ cells }) => cells),
  );
}

function* toKeyEntries({ decode, note }: Looking, { names }: Selected, keys: readonly StoredKey[]): Generator<object> {
  for (const entry of keys) {
    const { key, value, ...facts } = entry;
    const stored = decode(entry);
    const lack = describeLack(stored);
    if (lack !== undefined) note(`${formatKey(key)} ${lack}`);
    yield {
      ...toTextField('key', Buffer.from(key, 'latin1')),
      ...facts,
      ...toValueFields(value, stored, names.length === 0),
    };
  }
}

/** A list goes on without an object that cannot be printed. */
function* toObjects(
  { decode, note }: Looking,
  { names, kubernetes }: SelectedObjects,
  keys: readonly StoredKey[],
  manifest: Printing['manifest'],
): Generator<KubernetesObject> {
  const isNamed = names.length > 0;
  const convert = (key: StoredKey): KubernetesObject[] => {
    const stored = decode(key);
    const name = formatObjectName(nameObject(kubernetes, key.key, stored));
    const leaveOut = (why: string) => {
      if (isNamed) throw new Error(`${name} ${why}`);
      note(`left out: ${name} ${why}`);
      return [];
    };
    const lack = describeLack(stored);
    if (stored.kind !== 'object') return leaveOut(lack ?? 'is not an object: -o value prints its bytes');
    if (!manifest) {
      if (lack !== undefined) note(`${name} ${lack}`);
      return [isNamed ? stored.object : hideSecret(stored.object)];
    }
    if (!isNamed && isSecret(stored.object)) return leaveOut('is printed only if you name it');
    if (manifest === 'last-applied') {
      const record = readLastApplied(stored.object);
      // No failure: the undo of an encrypted object asks without knowing.
      if (record === undefined) note(`${name} has no record of kubectl apply`);
      return record ? [record] : [];
    }
    try {
      return [manifest === 'clean' ? cleanObject(stored) : toReplacement(stored)];
    } catch (error) {
      if (isNamed || !(error instanceof ArchiveError)) throw error;
      note(`left out: ${error.message}`);
      return [];
    }
  };
  for (const key of keys) yield* convert(key);
}
