/**
 * Whether restores of keys and objects write only what a user has acknowledged, one at a time, and say what they did.
 */
import { raftRestore } from '../../../../src/api/kinds.ts';
import { isPutBack, type RaftRestore } from '../../../../src/api/restore.ts';
import { holdsLock } from '../../../../src/operator/resources/replacement/lock.ts';
import type { PlanWriter } from '../members/job-programs.ts';
import { hasEnded, stateOf } from '../records.ts';
import type { World } from '../world.ts';
import { isBroughtBack } from './come-backs.ts';

/** Returns the writer for Jobs, which checks each write. */
export function checkPutBacks(world: World, write: () => boolean): PlanWriter {
  const { api, story } = world;
  /** The plan that each value of `status.acknowledge` was shown with. */
  const shown = new Map<string, string | undefined>();
  /** The UIDs of the restores whose Jobs have written. */
  const written = new Set<string>();

  function checkEnd(restore: RaftRestore, hasWritten: boolean): void {
    const { metadata, status } = restore;
    if (stateOf(restore) === 'Succeeded' && !hasWritten)
      story.fail('untrue-status', 'a put-back succeeded without a write', metadata.name);
    if (hasWritten && !status?.putBack?.mayHaveWritten)
      story.fail('untrue-status', 'a put-back denies its write', metadata.name);
  }

  api.on(raftRestore, ({ object, before }) => {
    if (!isPutBack(object) || isBroughtBack(object)) return;
    const { acknowledge, putBack } = object.status ?? {};
    if (acknowledge !== undefined) shown.set(acknowledge, putBack?.plan);
    if (hasEnded(object) && !hasEnded(before)) checkEnd(object, written.has(object.metadata.uid));
  });

  return (uid, plan) => {
    if (!write()) return false;
    written.add(uid);
    const restore = api.all(raftRestore).find(({ metadata }) => metadata.uid === uid);
    const name = restore?.metadata.name ?? uid;
    const cluster = world.cluster();
    const { orderedFor } = restore?.status ?? {};
    story.say(`    ${name} writes plan ${plan}`);
    if (!restore || hasEnded(restore)) story.fail('unasked-write', 'after the end', name);
    else if (shown.get(restore.spec.acknowledge ?? '') !== plan) story.fail('unasked-write', 'another plan', name);
    else if (
      cluster &&
      (cluster.metadata.uid !== orderedFor?.uid || (cluster.status?.lineage ?? 1) !== orderedFor.lineage)
    )
      story.fail('other-history', 'a put-back', name);
    else if (cluster && !holdsLock(cluster, restore))
      story.fail('two-operations', cluster.status?.operation?.type ?? 'no lock', name);
    return true;
  };
}
