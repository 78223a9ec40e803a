/**
 * Keeps a copied pod away from its original. A tool such as Velero can create a pod again in another namespace, with
 * the addresses, certificates and data of the first. It creates pods before anything that the operator could act on, so
 * each program checks this itself.
 */

export const madeForVariable = 'RAFTSMAN_MADE_FOR_NAMESPACE';
export const runsInVariable = 'RAFTSMAN_RUNS_IN_NAMESPACE';

export interface Misplaced {
  readonly code: 'POD_IN_OTHER_NAMESPACE';
  readonly message: string;
}

/**
 * Why this process must end before it connects or writes. Undefined if it may run, as a process outside of a pod always
 * may.
 */
export function findMisplaced(env: Readonly<Record<string, string | undefined>>): Misplaced | undefined {
  const { [madeForVariable]: madeFor, [runsInVariable]: runsIn } = env;
  if (!madeFor || !runsIn || madeFor === runsIn) return undefined;
  return {
    code: 'POD_IN_OTHER_NAMESPACE',
    message: `this pod was made for namespace "${madeFor}", but runs in "${runsIn}". It is a duplicate that would disturb the original, so it has opened no connection and changed no file. Delete the duplicate. For a clone, restore a snapshot into a new RaftCluster`,
  };
}
