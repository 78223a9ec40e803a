/** What is known of the users of every cluster, for the controller that writes the clusters' status, and for restores. */
import { firstArchiveOf, type RaftCluster } from '../../api/cluster.ts';
import type { Observation } from '../../api/conditions.ts';
import { type Key, keyOf, type Live } from '../../kube/objects.ts';
import { same } from '../runtime/manifests.ts';

/** The condition `UsersReady`. */
export type UsersReport = Omit<Observation, 'type' | 'observedGeneration'>;

/** The report from the moment when other data are to replace the cluster's, until the operator has seen their users. */
export const notSeenYet: UsersReport = {
  status: 'Unknown',
  reason: 'Restoring',
  message: 'the data of this cluster are replaced, and the operator has not seen their users yet',
};

/** Whether the operator cannot turn users on without a person. Members that refuse the operator have them on. */
export const staysOff = (report: UsersReport | undefined): boolean =>
  report?.status === 'False' && report.reason !== 'AuthenticationRequired';

/** What is known of the users in one lineage. */
export interface KnownUsers {
  /** Undefined: nothing is known, or there is nothing to report. */
  readonly report?: UsersReport | undefined;
  /** Clients gain nothing by waiting any longer. */
  readonly isSettled?: boolean;
  /** Clients need not wait until the members say that authentication is on. */
  readonly admitsClientsFirst?: boolean;
  /** How the users differ from those of the lineage before. */
  readonly changes?: readonly string[];
}

export interface Settled {
  readonly isSettled: boolean;
  /** Phrases such as `it brings back user "ann"`, where "it" is the restore. Empty if nothing has changed, or if that is not known. */
  readonly changes: readonly string[];
}

export const lineageOfStatus = ({ status }: RaftCluster): number => status?.lineage ?? 1;

/** `users.enabled` of the cluster's engine. Undefined: spec leaves users as they are. */
export const wantsUsers = ({ spec: { engine } }: RaftCluster): boolean | undefined =>
  (engine.type === 'Etcd' ? engine.etcd : engine.embedded)?.users?.enabled;

/** Whether members give root the password of its Secret in data from an archive. With TLS, the operator needs no password. */
export const resetsRoot = (cluster: RaftCluster): boolean =>
  cluster.spec.tls.mode === 'Disabled' && wantsUsers(cluster) === true;

/** Whether the members of a new cluster may be about to do that, so that the Secret must exist before their pods. */
export const needsRootSecret = (cluster: RaftCluster): boolean =>
  resetsRoot(cluster) && (firstArchiveOf(cluster) ?? cluster.spec.autoRestore) !== undefined && !cluster.status?.formed;

export class UsersState {
  readonly #known = new Map<Key, KnownUsers & { readonly uid: string; readonly lineage: number }>();

  /** Undefined: nothing is known, or there is nothing to report. `lineage`: the one that the status is about to name. */
  of(cluster: Live<RaftCluster>, lineage = lineageOfStatus(cluster)): UsersReport | undefined {
    const known = this.#known.get(keyOf(cluster));
    if (known?.uid !== cluster.metadata.uid) return undefined;
    return known.lineage === lineage ? known.report : known.report && notSeenYet;
  }

  /**
   * Whether a restore may let clients in: the users of the lineage in the cluster's status are as spec says, or the operator can do no more
   * about them for now.
   */
  settled(cluster: Live<RaftCluster>): Settled {
    const { isSettled = false, changes = [] } = this.#inLineageOf(cluster) ?? {};
    // Without TLS, root gets the password of its Secret also where spec leaves users as they are.
    const signsIn = cluster.spec.tls.mode === 'Disabled' && this.of(cluster) !== undefined;
    return { isSettled: isSettled || (wantsUsers(cluster) === undefined && !signsIn), changes };
  }

  /** Whether clients that are kept out have to wait for authentication. */
  mustBeOn(cluster: Live<RaftCluster>): boolean {
    return wantsUsers(cluster) === true && !this.#inLineageOf(cluster)?.admitsClientsFirst;
  }

  /** Adds to what is known of the lineage in this cluster's status. Returns whether the report is new. */
  set(cluster: Live<RaftCluster>, learnt: KnownUsers): boolean {
    const report = this.of(cluster);
    const known = { report, ...this.#inLineageOf(cluster), ...learnt };
    this.#known.set(keyOf(cluster), { ...known, uid: cluster.metadata.uid, lineage: lineageOfStatus(cluster) });
    return !same(report, known.report);
  }

  forget(key: Key): void {
    this.#known.delete(key);
  }

  #inLineageOf(cluster: Live<RaftCluster>): KnownUsers | undefined {
    const known = this.#known.get(keyOf(cluster));
    return known?.uid === cluster.metadata.uid && known.lineage === lineageOfStatus(cluster) ? known : undefined;
  }
}
