/**
 * Where a history of a cluster began, and from what: `NAMESPACE.changes/CLUSTER/ID.origin-xxxxxxxx.json`, beside the
 * folder of its changes.
 */

import { hash } from 'node:crypto';
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { count, text, time } from '../../api/schema.ts';
import { parseJson } from '../../base/parse-json.ts';
import { readNote, writeNote } from './archive-facts.ts';
import type { Store, StoreCallOptions, StoredObject } from './store.ts';
import { listOnce } from './survey-archives.ts';

const id = Type.String({ pattern: '^[0-9A-Za-z]{1,64}(-[0-9]{1,14})?$' });

export const originSchema = Type.Object({
  version: Type.Literal(1),
  /** The name of its folder. */
  id,
  time: time('The cluster had this history by then.'),
  revision: count('Its revision at that time.'),
  /** The data that a restore brought back. Without `id`, they are from the members' own past. */
  from: Type.Optional(Type.Object({ id: Type.Optional(id), revision: count('In that history.') })),
  restores: Type.Optional(text('The restores of the RaftCluster up to this one, from formatRestores.', 8192)),
});

export type HistoryOrigin = Omit<Type.Static<typeof originSchema>, 'version'>;

export const formatOrigin = (origin: HistoryOrigin): string => JSON.stringify({ version: 1, ...origin });

/** Undefined if it is damaged, or has an unknown version. */
function parseOrigin(json: string): HistoryOrigin | undefined {
  const value = parseJson(json);
  return Check(originSchema, value) && Date.parse(value.time) >= 0 ? value : undefined;
}

/** `prefix`: `NAMESPACE.changes/CLUSTER/`. The same origin always gets the same key, and no other does. */
export function writeOrigin(
  store: Pick<Store, 'put'>,
  prefix: string,
  origin: HistoryOrigin,
  options: StoreCallOptions = {},
): Promise<void> {
  const json = formatOrigin(origin);
  return writeNote(store, `${prefix}${origin.id}.origin-${hash('sha256', json).slice(0, 8)}.json`, json, options);
}

interface OriginOptions extends StoreCallOptions {
  /** Called for each origin that is left out because it is in cold storage. */
  readonly onCold?: (id: string, object: StoredObject) => void;
}

/** By ID. Of several, the latest counts: a pod may have ended before it stored the first changes of its folder. */
export async function readOrigins(
  store: Pick<Store, 'get' | 'list' | 'location'>,
  prefix: string,
  { onCold, ...options }: OriginOptions = {},
): Promise<ReadonlyMap<string, HistoryOrigin>> {
  const origins: HistoryOrigin[] = [];
  for await (const object of listOnce(store, prefix, { ...options, isShallow: true })) {
    const { key } = object;
    if (!/\.origin-[0-9a-f]{8}\.json$/.test(key)) continue;
    const noteCold = () => onCold?.(key.slice(prefix.length, key.lastIndexOf('.origin-')), object);
    const origin = parseOrigin((await readNote(store, key, { ...options, onCold: noteCold })) ?? '');
    if (origin !== undefined) origins.push(origin);
  }
  return new Map(origins.sort((a, b) => Date.parse(a.time) - Date.parse(b.time)).map((origin) => [origin.id, origin]));
}
