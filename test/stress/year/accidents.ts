/** What users, other programs and bad luck do to a cluster and its stores. */

import { revisionStep } from '../../../src/base/lineage.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { isSound } from '../../../src/operator/resources/backups/restorable.ts';
import { policyOf } from '../../operator/resources/objects.ts';
import type { Chance } from '../soak/random.ts';
import { deleteRecord, expireRecord } from './jobs.ts';
import type { Archive, Changes, ModelStore } from './model-store.ts';
import { selectWithKeys } from './oracle.ts';
import { BYTES, type State } from './state.ts';

export interface Accident {
  readonly what: string;
  readonly lastsMs?: number;
  /** Runs at each event, so that the end of one accident does not end another of its kind. */
  during?(): void;
  end?(): void;
}

export const LONGEST_DAYS = 9;
const drawSpan = ({ chance }: State) => chance.pick([HOUR_MS, 30 * HOUR_MS, 4 * DAY_MS, LONGEST_DAYS * DAY_MS]);
const drawStore = ({ chance, home, far }: State) => chance.pick([home, home, far]);

export function harm(
  state: State,
  store: ModelStore,
  how: 'deletes' | 'freezes',
  objects: Iterable<Archive | Changes>,
): void {
  for (const one of objects) {
    if (how === 'deletes') store.objects.delete(one.key);
    else store.objects.set(one.key, { ...one, isCold: true });
    store.unseen['folder' in one ? 'changes' : 'archives'] = true;
  }
  if (store === state.home) state.promised = selectWithKeys(state.promised, store.objects.values());
}

function outage(state: State, store = drawStore(state), lastsMs = drawSpan(state)): Accident {
  return {
    what: `store ${store.name} is away`,
    lastsMs,
    during() {
      store.isAway = true;
    },
    end() {
      store.isAway = false;
      // The pod has run out of room, and the cluster has compacted its history.
      if (store === state.home && lastsMs > 2 * DAY_MS) state.followed = state.revision;
    },
  };
}

/** It begins just as a snapshot is due, before the operator has checked the store. */
export const shortOutage = (state: State): Accident => outage(state, state.home, 4 * MINUTE_MS);

function burst(state: State): Accident {
  state.burst = state.revision;
  return { what: 'clients write more than the cluster holds' };
}

export function restore(state: State): Accident | undefined {
  if (state.isAsleep) return undefined;
  state.revision = ++state.restores * revisionStep;
  state.followed = state.revision;
  return { what: `a restore begins history ${state.clusterId}` };
}

const hibernate = (state: State): Accident => ({
  what: 'the cluster hibernates',
  lastsMs: drawSpan(state),
  during() {
    state.isAsleep = true;
  },
  end() {
    state.isAsleep = false;
  },
});

function rename(state: State): Accident {
  const name = `p${Number.parseInt(state.makeId(), 16)}`;
  state.policy = policyOf(state.policy.spec, undefined, { name, creationTimestamp: state.time });
  return { what: `the policy is renamed to ${name}` };
}

/** It stays small until the person comes. */
function fillVolume(state: State): Accident {
  state.home.capacity = state.home.bytes + state.chance.pick([0, BYTES.archive / 2, 2 * BYTES.archive]);
  return { what: 'the volume is nearly full', lastsMs: drawSpan(state) };
}

function changePrefix(state: State): Accident {
  const store = drawStore(state);
  harm(state, store, 'deletes', store.objects.values());
  return { what: `store ${store.name} gets another prefix` };
}

function addRule(state: State): Accident {
  const { chance } = state;
  const [store, days] = [drawStore(state), chance.pick([1, 3, 20])];
  const [how, which] = [chance.pick(['deletes', 'freezes'] as const), chance.pick(['archives', 'objects'] as const)];
  const isDue = ({ modifiedAt, lockedUntil }: Archive | Changes) =>
    modifiedAt.getTime() < state.now - days * DAY_MS && (how === 'freezes' || lockedUntil <= state.now);
  return {
    what: `a rule ${how} ${which} in ${store.name} after ${days} days`,
    lastsMs: drawSpan(state),
    during: () => harm(state, store, how, [...store[which].values()].filter(isDue)),
  };
}

function deleteArchive(state: State): Accident | undefined {
  const one = state.home.archives.at(state.chance.pick([0, -1, -2]));
  if (one === undefined || one.lockedUntil > state.now) return undefined;
  harm(state, state.home, 'deletes', [one]);
  return { what: `a user deletes ${one.key}` };
}

function expireRecords(state: State): Accident | undefined {
  if (state.policy.spec.lockDays) return undefined;
  for (const name of state.records.keys()) expireRecord(state, name);
  harm(state, state.home, 'deletes', state.home.archives);
  return { what: 'a user marks all RaftSnapshots as expired' };
}

export function deleteRecords(state: State, chance: Chance): Accident | undefined {
  const sound = state.snapshots.filter(isSound);
  if (sound.length === 0) return undefined;
  const deleted = chance.pick([sound, sound.slice(0, 1), sound.slice(-1)]);
  for (const { metadata, status } of deleted) {
    deleteRecord(state, metadata.name);
    state.left.add(status!.key!);
  }
  return { what: `a user deletes the RaftSnapshots ${deleted.map(({ metadata }) => metadata.name).join(', ')}` };
}

function cutLists({ home, chance }: State): Accident {
  home.listLimit = chance.pick([1, 1000]);
  return { what: `lists of archives end after ${home.listLimit}` };
}

export const accidents: readonly ((state: State) => Accident | undefined)[] = [
  ...[burst, burst, burst, restore, hibernate, rename, outage, fillVolume],
  ...[changePrefix, addRule, addRule, deleteArchive, expireRecords, cutLists],
];
