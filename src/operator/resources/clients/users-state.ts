/**
 * What is known of the users of every cluster, for the controller that writes the clusters' status, and for restores.
 */
import { firstArchiveOf, type RaftCluster } from '../../../api/cluster.ts';
import type { Observation } from '../../../api/conditions.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { same } from '../../runtime/manifests.ts';

/** The condition `UsersReady`. */
export type UsersReport = Omit<Observation, 'type' | 'observedGeneration'>;

/** The report from the moment when other data are to replace the cluster's, until the operator has seen their users. */
export const notSeenYet: UsersReport = {
  status: 'Unknown',
  reason: 'Restoring',
  message: 'the data of this cluster are replaced, and the operator has not seen their users yet',
};

/** The reason once authentication is on, and the users of RaftClients are as these say. */
export const ENABLED = 'Enabled';

/** Whether the operator cannot turn users on without a person. Members that refuse the operator have them on. */
export const staysOff = (report: UsersReport | undefined): boolean =>
  report?.status === 'False' && report.reason !== 'AuthenticationRequired';

/**
 * What clients wait for while an alarm keeps them out.
 *
 * - `users`: the operator still has work to do, such as root's password and the users of RaftClients. A restore waits
 *   for a limited time.
 * - `authentication`: the members have to confirm that it is on, right before clients enter. No time ends this wait.
 */
type Awaited = 'users' | 'authentication';

export type Admission = { readonly kind: 'admit' } | { readonly kind: 'wait'; readonly why: readonly Awaited[] };

export function admitUnless(awaited: Readonly<Record<Awaited, boolean>>): Admission {
  const why = (['users', 'authentication'] as const).filter((part) => awaited[part]);
  return why.length === 0 ? { kind: 'admit' } : { kind: 'wait', why };
}

export const waitsFor = (admission: Admission, awaited: Awaited): boolean =>
  admission.kind === 'wait' && admission.why.some((reason) => reason === awaited);

/** What is known of the users in one lineage. */
export interface KnownUsers {
  /** Undefined: nothing is known, or there is nothing to report. */
  readonly report?: UsersReport | undefined;
  readonly admission?: Admission;
  /** How the users differ from those of the lineage before. */
  readonly changes?: readonly string[];
}

export interface Settled {
  readonly isSettled: boolean;
  /**
   * Phrases such as `it brings back user "ann"`, where "it" is the restore. Empty if nothing has changed, or if that is
   * not known.
   */
  readonly changes: readonly string[];
}

export const lineageOfStatus = ({ status }: RaftCluster): number => status?.lineage ?? 1;

/** `users.enabled` of the cluster's engine. Undefined: spec leaves users as they are. */
export const wantsUsers = ({ spec: { engine } }: RaftCluster): boolean | undefined =>
  (engine.type === 'Etcd' ? engine.etcd : engine.embedded)?.users?.enabled;

/** Whether the operator restarts members to end watches. A smaller cluster would stop serving, so its owner decides. */
export const restartsForWatches = ({ spec, status }: RaftCluster): boolean =>
  Math.min(spec.replicas, status?.size ?? 0) >= 3;

/**
 * Whether members give root the password of its Secret in data from an archive. With TLS, the operator needs no
 * password.
 */
export const resetsRoot = (cluster: RaftCluster): boolean =>
  cluster.spec.tls.mode === 'Disabled' && wantsUsers(cluster) === true;

/** Whether the members of a new cluster may be about to do that, so that the Secret must exist before their pods. */
export const needsRootSecret = (cluster: RaftCluster): boolean =>
  resetsRoot(cluster) && (firstArchiveOf(cluster) ?? cluster.spec.autoRestore) !== undefined && !cluster.status?.formed;

export class UsersState {
  readonly #known = new Map<Key, KnownUsers & { readonly uid: string; readonly lineage: number }>();

  /**
   * Undefined: nothing is known, or there is nothing to report. `lineage`: the one that the status is about to name.
   */
  of(cluster: Live<RaftCluster>, lineage = lineageOfStatus(cluster)): UsersReport | undefined {
    const known = this.#known.get(keyOf(cluster));
    if (known?.uid !== cluster.metadata.uid) return undefined;
    return known.lineage === lineage ? known.report : known.report && notSeenYet;
  }

  /** What `planUsers` has decided for the lineage in the cluster's status. Until it has, clients wait. */
  admission(cluster: Live<RaftCluster>): Admission {
    return this.#inLineageOf(cluster)?.admission ?? admitUnless({ users: true, authentication: true });
  }

  /**
   * Whether a restore has no `users` to wait for. This and `mustBeOn` read the newest spec, so that a person can end a
   * wait at once.
   */
  settled(cluster: Live<RaftCluster>): Settled {
    // Without TLS, root gets the password of its Secret also where spec leaves users as they are.
    const signsIn = cluster.spec.tls.mode === 'Disabled' && this.of(cluster) !== undefined;
    const hasWork = wantsUsers(cluster) !== undefined || signsIn;
    const { changes = [] } = this.#inLineageOf(cluster) ?? {};
    return { isSettled: !(hasWork && waitsFor(this.admission(cluster), 'users')), changes };
  }

  /** Whether clients wait for `authentication`. */
  mustBeOn(cluster: Live<RaftCluster>): boolean {
    return wantsUsers(cluster) === true && waitsFor(this.admission(cluster), 'authentication');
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
