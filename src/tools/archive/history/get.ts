/** `raftsman archive get`: the keys, or the objects of Kubernetes, that a cluster had at a moment. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { cleanObject } from '../../../archives/kubernetes/clean-object.ts';
import type { KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import {
  type ListedKey,
  listKeysAt,
  mapKeysAt,
  readKeysAt,
  type StoredKey,
} from '../../../archives/state/records-at.ts';
import { UsageError } from '../flag-table.ts';
import type { GetCommand } from '../history-flags.ts';
import type { Terminal } from '../terminal.ts';
import { describeEmpty, expectNamed } from './absent.ts';
import { type Looking, withLooking } from './looking.ts';
import type { HistoryAtMoment } from './open-source.ts';
import { printData, printTable, printValue } from './output.ts';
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
  toTextField,
  toValueFields,
} from './shown-value.ts';

export const get = (command: GetCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withLooking(command, io, signal, async (looking) => {
    const { output, isClean } = command;
    const { past, selected } = await looking.open(command.at);
    if (isClean && selected.of === 'keys')
      throw new UsageError('--clean is for objects of Kubernetes: name them as KIND/NAME, or with --in');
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
    const data =
      selected.of === 'keys'
        ? toKeyData(looking, past, selected, keys)
        : toObjectData(looking, selected, keys, isClean);
    printData(io, data, output);
  });

async function checkFound(
  looking: Looking,
  past: HistoryAtMoment,
  selected: Selected,
  found: ReadonlyMap<string, unknown>,
) {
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
  { history, revision }: HistoryAtMoment,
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

function toKeyData(
  { decode, note }: Looking,
  { revision }: HistoryAtMoment,
  { names }: Selected,
  keys: readonly StoredKey[],
) {
  const entries = keys.map((one) => {
    const { key, value, ...facts } = one;
    const stored = decode(one);
    const lack = describeLack(stored);
    if (lack !== undefined) note(`${formatKey(key)} ${lack}`);
    return {
      ...toTextField('key', Buffer.from(key, 'latin1')),
      ...facts,
      ...toValueFields(value, stored, names.length === 0),
    };
  });
  return { revision, keys: entries };
}

/** One named object as it is, and others in a List, as kubectl prints them. A list goes on without an object that cannot be printed. */
function toObjectData(
  { decode, note }: Looking,
  { names, kubernetes }: SelectedObjects,
  keys: readonly StoredKey[],
  isClean: boolean,
): object {
  const isNamed = names.length > 0;
  const items = keys.flatMap((one): KubernetesObject[] => {
    const stored = decode(one);
    const name = formatObjectName(nameObject(kubernetes, one.key, stored));
    const leaveOut = (why: string) => {
      if (isNamed) throw new Error(`${name} ${why}`);
      note(`left out: ${name} ${why}`);
      return [];
    };
    const lack = describeLack(stored);
    if (stored.kind !== 'object') return leaveOut(lack ?? 'is not an object: -o value prints its bytes');
    if (!isClean) {
      if (lack !== undefined) note(`${name} ${lack}`);
      return [isNamed ? stored.object : hideSecret(stored.object)];
    }
    if (!isNamed && isSecret(stored.object)) return leaveOut('is printed only if you name it');
    try {
      return [cleanObject(stored)];
    } catch (error) {
      if (isNamed || !(error instanceof ArchiveError)) throw error;
      note(`left out: ${error.message}`);
      return [];
    }
  });
  return names.length === 1 && items.length === 1 ? items[0]! : { apiVersion: 'v1', kind: 'List', items };
}
