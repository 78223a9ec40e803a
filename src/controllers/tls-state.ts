/** What is known of the certificates of every cluster, for all code that connects to members. */
import type { RaftCluster, RaftClusterStatus } from '../api/cluster.ts';
import type { Observation } from '../api/conditions.ts';
import type { Endpoint } from '../engines/engine.ts';
import type { Pod } from '../kube/kinds.ts';
import { type Key, keyOf, type Live } from '../kube/objects.ts';
import { same } from '../runtime/manifests.ts';
import { clientUrl } from './client-urls.ts';
import { memberHost } from './names.ts';
import { podEnded } from './pods.ts';

/** The certificates with which the operator and members authenticate each other, in PEM. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface CertificatesReport extends Omit<Observation, 'type' | 'observedGeneration'> {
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

export class Certificates {
  readonly #states = new Map<Key, { readonly uid: string; readonly state: TlsState }>();

  /** Undefined until it is known. */
  of(cluster: Live<RaftCluster>): TlsState | undefined {
    if (cluster.spec.tls.mode === 'Disabled') return { kind: 'off' };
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

  /** Where the operator reaches a member, which has to prove its name. Undefined while the member has no address, or is being deleted. */
  endpoint(cluster: Live<RaftCluster>, pod: Live<Pod>): Endpoint | undefined {
    // A member serves before the kubelet has reported that its container runs.
    if (podEnded(pod) || pod.metadata.deletionTimestamp !== undefined) return undefined;
    const state = this.of(cluster);
    if (state?.kind === 'off') return endpointOf(cluster, pod);
    return state?.credentials && endpointOf(cluster, pod, state.credentials);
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
