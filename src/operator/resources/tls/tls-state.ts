/**
 * What is known of the certificates of every cluster, or of root's password where there are none, for all code that
 * connects to members.
 */

import type { RaftCluster, RaftClusterStatus } from '../../../api/cluster.ts';
import { findCondition, type Observation } from '../../../api/conditions.ts';
import type { Endpoint } from '../../../engines/engine.ts';
import type { Pod } from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { same } from '../../runtime/manifests.ts';
import { clientUrl } from '../clients/client-urls.ts';
import { needsRootSecret } from '../clients/users-state.ts';
import type { ProgressReason } from '../conditions/progress-reasons.ts';
import { memberHost } from '../names.ts';
import { podEnded } from '../pods/pods.ts';

/** The certificates with which the operator and members authenticate each other, in PEM. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface CertificatesReport extends Omit<Observation, 'type' | 'observedGeneration'> {
  /** `Progressing` repeats it while it blocks the cluster. */
  readonly reason: ProgressReason;
  /** When the first of the certificates expires. RFC 3339. */
  readonly expires?: string;
}

export type TlsState =
  /** Plain text. */
  | { readonly kind: 'off' }
  | {
      readonly kind: 'on';
      /** Absent: the operator cannot connect to any member. */
      readonly credentials?: Credentials;
      /** A hash of the CAs that members trust. Absent: it is unknown, and no member may be created or changed. */
      readonly trust?: string;
      readonly report: CertificatesReport;
      /** Set while nothing is left to do. The cluster's status keeps it for the next operator. */
      readonly checked?: RaftClusterStatus['certificatesChecked'];
    };

export class TlsStates {
  readonly #states = new Map<Key, { readonly uid: string; readonly state: TlsState }>();
  readonly #roots = new Map<
    Key,
    { readonly uid: string; readonly user: Endpoint['user']; readonly hasNeededSecret: boolean }
  >();

  /** Undefined until it is known. */
  of(cluster: Live<RaftCluster>): TlsState | undefined {
    if (cluster.spec.tls.mode === 'Disabled') return this.awaitsRoot(cluster) ? undefined : { kind: 'off' };
    const known = this.#states.get(keyOf(cluster));
    return known?.uid === cluster.metadata.uid ? known.state : undefined;
  }

  /** Returns whether the state is new. */
  set(cluster: Live<RaftCluster>, state: TlsState): boolean {
    const before = this.of(cluster);
    this.#states.set(keyOf(cluster), { uid: cluster.metadata.uid, state });
    return !same(before, state);
  }

  forget(key: Key): void {
    this.#states.delete(key);
  }

  /** Whether members without TLS may ask for a password, and the operator has not looked for it since it started. */
  awaitsRoot(cluster: Live<RaftCluster>): boolean {
    const { metadata, spec, status } = cluster;
    const mayHaveUsers = spec.tls.mode === 'Disabled' && findCondition(status?.conditions, 'UsersReady') !== undefined;
    const known = this.#roots.get(keyOf(cluster));
    if (known?.uid !== metadata.uid) return mayHaveUsers || needsRootSecret(cluster);
    // A person may choose a backup for a cluster that would have started empty.
    return needsRootSecret(cluster) && !known.hasNeededSecret;
  }

  /** The user that signs in to members without TLS. Undefined: the operator has no password that works. */
  rootOf(cluster: Live<RaftCluster>): Endpoint['user'] {
    const known = this.#roots.get(keyOf(cluster));
    return known?.uid === cluster.metadata.uid ? known.user : undefined;
  }

  setRoot(cluster: Live<RaftCluster>, user: Endpoint['user']): void {
    this.#roots.set(keyOf(cluster), { uid: cluster.metadata.uid, user, hasNeededSecret: needsRootSecret(cluster) });
  }

  forgetRoot(key: Key): void {
    this.#roots.delete(key);
  }

  /**
   * Where the operator reaches a member, which has to prove its name. Undefined while the member has no address, or is
   * being deleted.
   */
  endpoint(cluster: Live<RaftCluster>, pod: Live<Pod>): Endpoint | undefined {
    // A member serves before the kubelet has reported that its container runs.
    if (podEnded(pod) || pod.metadata.deletionTimestamp !== undefined) return undefined;
    const state = this.of(cluster);
    if (state?.kind !== 'off') return state?.credentials && endpointOf(cluster, pod, state.credentials);
    const endpoint = endpointOf(cluster, pod);
    const user = this.rootOf(cluster);
    return endpoint && user ? { ...endpoint, user } : endpoint;
  }
}

export function endpointOf(cluster: RaftCluster, pod: Live<Pod>, credentials?: Credentials): Endpoint | undefined {
  const ip = pod.status?.podIP;
  if (!ip) return undefined;
  const url = clientUrl(cluster, ip);
  if (!credentials) return { url };
  const { name, namespace = 'default' } = cluster.metadata;
  return { url, tls: { ...credentials, serverName: memberHost(name, namespace, pod.metadata.name) } };
}
