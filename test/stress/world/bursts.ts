/** Clients that fill a small quota, beside all that may keep the operator from making room. */
import type { Chance } from '../soak/random.ts';
import { type Deed, takeSnapshot } from './deeds.ts';
import { bytesInUse, compacting } from './members/state.ts';
import { type Bursts, type Setting, SMALL_QUOTA_BYTES } from './scene.ts';
import { MINUTE, SECOND } from './time.ts';

const PERCENT_BYTES = Math.floor(SMALL_QUOTA_BYTES / 100);
/** With more live keys, few runs would have data that fit. */
const MAX_LIVE_PERCENT = 75;

export function drawBursts(chance: Chance, engine: Setting['engine']): Bursts {
  const retentionSeconds = chance.pick([0, 60, 300]);
  return {
    retentionSeconds: engine === 'Etcd' ? retentionSeconds : 0,
    policy:
      chance.next() < 0.35
        ? undefined
        : chance.pick([{}, {}, { nearQuota: { keepSeconds: 60 } }, { keepRevisions: 10 }]),
    hasSnapshots: chance.next() < 0.7,
  };
}

export const burstDeeds = {
  /** Rewrites this share of the quota, in seconds or over many minutes. */
  burst(scene, chance) {
    const { time, story } = scene.world;
    const [percent, everyMs] = [chance.pick([20, 50, 84, 84, 120]), chance.pick([20, 20, SECOND, 6 * SECOND])];
    story.say(`>   ${percent} % in ${(percent * everyMs) / SECOND} s`);
    for (let at = 0; at < percent; at++) time.after(at * everyMs, () => scene.clients.write(PERCENT_BYTES, true));
    scene.lastsUntil = Math.max(scene.lastsUntil, time.monotonic() + percent * everyMs);
  },
  addKeys({ world, clients }, chance) {
    const { state } = world.members.leaders()[0]?.data ?? {};
    if (!state) return;
    const livePercent = bytesInUse(compacting(state.revision)(state)) / PERCENT_BYTES;
    const percent = Math.min(chance.pick([10, 40]), MAX_LIVE_PERCENT - livePercent);
    for (let at = 1; at <= percent; at++) clients.write(PERCENT_BYTES, false);
  },
  /** As kube-apiserver does: up to the revision that it saw at its last turn. */
  compactAsClient(scene, chance) {
    const { members, time } = scene.world;
    const everyMs = chance.pick([20 * SECOND, 2 * MINUTE]);
    let [seen, isOver] = [0, false];
    const turn = (): void => {
      if (isOver) return;
      const [leader] = members.leaders();
      if (leader) members.compact(leader, seen);
      seen = leader?.data.state.revision ?? seen;
      time.after(everyMs, turn);
    };
    turn();
    scene.endAfter(15 * MINUTE, 'compactAsClient', () => {
      isOver = true;
    });
  },
  /** Sometimes a snapshot has just begun. */
  silenceStore(scene, chance) {
    const { bucket, time } = scene.world;
    const ms = chance.pick([40 * SECOND, 3 * MINUTE, 10 * MINUTE]);
    if (bucket.isSilent) return;
    bucket.isSilent = true;
    scene.lastsUntil = Math.max(scene.lastsUntil, time.monotonic() + ms);
    scene.endAfter(ms, 'silenceStore', () => {
      bucket.isSilent = false;
    });
    if (chance.next() < 0.5) takeSnapshot(scene);
  },
} satisfies Record<string, Deed>;
