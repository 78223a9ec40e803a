/**
 * Fits a new cluster to an author who may not create RaftClusters. The chart's policy for authors refuses some fields
 * to such a user.
 */
import type { NewClusterSpec } from '../../../api/cluster.ts';
import { raftCluster, raftRestore } from '../../../api/kinds.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { isDenied } from '../rights.ts';
import { isForbidden, type Session } from '../session.ts';
import { settingsKeyOf } from './other-engine.ts';

/**
 * The spec without the guarded fields that the user has not asked for, and their paths. A copy with the same engine
 * keeps its flags, since it is meant to behave like the first cluster.
 */
export function withoutGuarded({ inheritedMetadata, ...spec }: NewClusterSpec, isOtherEngine: boolean) {
  const leftOut = inheritedMetadata ? ['inheritedMetadata'] : [];
  if (!isOtherEngine) return { spec, leftOut };
  const { flags = {}, ...engine } = spec.engine;
  leftOut.push(...Object.keys(flags).map((flag) => `engine.flags.${flag}`));
  const key = settingsKeyOf(engine.type);
  const { users, ...settings } = engine[key] ?? {};
  if (users?.enabled !== false) return { spec: { ...spec, engine }, leftOut };
  return {
    spec: { ...spec, engine: { ...engine, [key]: settings } },
    leftOut: [...leftOut, `engine.${key}.users`],
  };
}

/** Tells the user what it leaves out. The RaftRestore itself keeps its labels, which any author may set. */
export async function fitToAuthor(session: Session, run: RaftRestore, isOtherEngine: boolean): Promise<RaftRestore> {
  const { newCluster } = run.spec.target;
  if (!newCluster) return run;
  const { spec, leftOut } = withoutGuarded(newCluster.spec, isOtherEngine);
  if (leftOut.length === 0 || !(await isRefused(session, run))) return run;
  const instead = newCluster.spec.inheritedMetadata ? '. It inherits the labels of its store instead' : '';
  session.screen.tell(`You may not create RaftClusters, so the new cluster lacks ${leftOut.join(', ')}${instead}.`);
  return { ...run, spec: { ...run.spec, target: { newCluster: { ...newCluster, spec } } } };
}

async function isRefused(session: Session, run: RaftRestore): Promise<boolean> {
  if (!(await isDenied(session, 'create', raftCluster))) return false;
  // Such a user prints the manifest for another person.
  if (await isDenied(session, 'create', raftRestore)) return false;
  // Not every installation has the policy.
  return session.client
    .create(raftRestore, run, { dryRun: true, signal: session.signal })
    .then(() => false, isForbidden);
}
