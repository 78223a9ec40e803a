/** A script gives a store's encryption key a new value. The old one comes back later, or is lost for good. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { encrypt } from '../../../src/archives/format/encryption.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { ACCEPT_LOST_KEY } from '../../../src/operator/resources/labels.ts';
import type { Chance } from '../soak/random.ts';
import type { Accident } from './accidents.ts';
import { deleteRecord } from './jobs.ts';
import type { ModelKey, ModelStore } from './model-store.ts';
import { show } from './operator.ts';
import { type State, Violation } from './state.ts';

async function makeKey(state: State, store: ModelStore): Promise<ModelKey> {
  const key = hash('sha256', `${store.name} ${state.now}`, 'buffer');
  return { key, line: (await encrypt(Readable.from([]), { id: 'k', key }).next()).value! };
}

export async function beginEncrypting(state: State): Promise<void> {
  for (const store of state.stores) {
    store.secret.set('k', await makeKey(state, store));
    store.resource = { ...store.resource, spec: { ...store.resource.spec, encryption: { secretName: 'keys' } } };
  }
}

function setEntry(store: ModelStore, id: string, key: ModelKey): void {
  const held = [...store.secret.set(id, key).values()];
  for (const one of store.objects.values())
    store.objects.set(one.key, { ...one, lacksKey: !held.includes(one.encryptedWith!) });
  Object.assign(store.unseen, { archives: true, changes: true });
}

export async function replaceKey(state: State, chance: Chance): Promise<Accident> {
  const store = chance.pick([state.home, state.home, state.far]);
  const [old, isLost] = [store.secret.get('k')!, chance.below(4) === 0];
  setEntry(store, 'k', await makeKey(state, store));
  state.replacedAt.add(state.now);
  return {
    what: `the encryption key of ${store.name} is replaced${isLost ? ', and the old one lost' : ''}`,
    lastsMs: chance.pick([HOUR_MS, 30 * HOUR_MS, 4 * DAY_MS]),
    // Without a command on a screen, the person still adds a key that has turned up.
    end: () => isLost || setEntry(store, readFreeId(state, store) ?? `found-${state.now}`, old),
  };
}

const listCommands = (state: State, store: ModelStore): string[] =>
  show(state)
    .troubles.filter(({ about }) => about === `RaftSnapshotStore/${store.name}`)
    .flatMap(({ steps = [] }) => steps.map(({ command }) => command));

function readFreeId(state: State, store: ModelStore): string | undefined {
  const id = /"add","path":"\/data\/(.+?)"/.exec(listCommands(state, store).join())?.[1];
  if (store.secret.has(id ?? '') && !store.unseen.archives)
    throw new Violation(`keys: a command would overwrite ${id}`);
  return store.secret.has(id ?? '') ? undefined : id;
}

/** For a calm day: each key that is still gone then is lost for good. Returns whether the person has done something. */
export function acceptLostKeys(state: State): boolean {
  const results = state.stores.map((store) => {
    const time = /accept-lost-key=(\S+)/.exec(listCommands(state, store).join(' '))?.[1];
    if (time === undefined) return false;
    const { resource } = store;
    store.resource = { ...resource, metadata: { ...resource.metadata, annotations: { [ACCEPT_LOST_KEY]: time } } };
    state.tell(`the person accepts that the archives in ${store.name} up to ${time} are lost`);
    return true;
  });
  const advice = /"([^"]+)": add the old key\. If that key is lost for good, delete that RaftSnapshot/;
  const copy = advice.exec(
    show(state)
      .troubles.map(({ message }) => message)
      .join(),
  )?.[1];
  if (copy === undefined) return results.includes(true);
  state.left.add(state.records.get(copy)!.status!.key!);
  deleteRecord(state, copy);
  state.tell(`the person deletes ${copy}, whose key is lost`);
  return true;
}

/**
 * Once a store was looked at, HEALTH tells of each archive without its key, unless a person has accepted that. The
 * newest backup must open in any case.
 */
export function checkKeysTold(state: State): void {
  if (!state.replacesKeys || state.stores.some(({ unseen }) => unseen.archives) || show(state).state !== 'Healthy')
    return;
  const kept = state.snapshots.flatMap((record) => {
    const store = state.findStore(record.spec.storeName);
    const archive = store.objects.get(record.status?.key ?? '');
    const isReadable = archive && !archive.isCold && !archive.isBroken && !record.metadata.deletionTimestamp;
    return isReadable ? [{ ...record, store, lacksKey: archive.lacksKey, time: record.status!.completionTime! }] : [];
  });
  const untold = kept.find(
    ({ store, lacksKey, time }) => lacksKey && time > (store.resource.metadata.annotations?.[ACCEPT_LOST_KEY] ?? ''),
  );
  if (untold) throw new Violation(`keys: HEALTH is Healthy, although ${untold.metadata.name} does not open`);
  const { name } = kept.findLast(({ spec }) => !spec.copyOf)?.metadata ?? {};
  if (name && kept.every(({ metadata, spec, lacksKey }) => lacksKey || ![metadata.name, spec.copyOf].includes(name)))
    throw new Violation(`keys: HEALTH is Healthy, although the newest backup, ${name}, does not open`);
}
