/** One broken store stops backups, snapshots and changes. The screens give its message, which has the cure, only once. Pure. */
import { findCondition } from '../../api/conditions.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { describeStoreCommand, namedAs } from './cluster-state.ts';
import type { Policy } from './rows.ts';
import type { ShownTrouble } from './shown.ts';

export const listAwaitedStores = (policies: readonly Policy[]): string[] =>
  policies
    .filter((policy) => policy.kind === 'RaftSnapshotPolicy')
    .filter(
      ({ spec, status }) => !spec.suspend && findCondition(status?.conditions, 'Ready')?.reason === 'StoreNotReady',
    )
    .map(({ spec }) => spec.storeName);

/** No Job runs while `waiting` waits for a store, so there is no log to advise. Undefined without stores. */
export function blameStores(waiting: KubeObject, stores: readonly string[]) {
  const [name] = stores;
  return name === undefined ? undefined : { stores, command: describeStoreCommand({ ...namedAs(waiting), name }) };
}

export const explainsStore = (trouble: ShownTrouble | undefined, store: string): boolean =>
  trouble?.stores?.includes(store) ?? false;

/** `trouble` without what the trouble of the backups has said. A snapshot that waits for the same store adds nothing. */
export function dropRepetition(trouble?: ShownTrouble, ofBackups?: ShownTrouble): ShownTrouble | undefined {
  if (!trouble?.stores?.every((store) => explainsStore(ofBackups, store))) return trouble;
  return isOfSnapshot(trouble) ? undefined : { ...trouble, message: 'the store takes no snapshots either' };
}

export const isOfSnapshot = ({ about }: ShownTrouble): boolean => about?.startsWith('RaftSnapshot/') ?? false;
