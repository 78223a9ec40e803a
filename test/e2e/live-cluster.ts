/** A RaftCluster on a real node: its status, the addresses of its members, and their processes and disks. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { MemberState, MemberStatus, RaftCluster } from '../../src/api/cluster.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import { raftCluster } from '../../src/api/kinds.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { connect } from '../../src/kube/api-connection.ts';
import { createClient } from '../../src/kube/client.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import {
  type PersistentVolumeClaim,
  type Pod,
  persistentVolumeClaims,
  pods as podType,
  secrets,
  services,
} from '../../src/kube/kinds.ts';
import type { Live } from '../../src/kube/objects.ts';
import { clusterNames, ordinalOf } from '../../src/operator/resources/names.ts';
import { secretNames } from '../../src/operator/resources/tls/certificates.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { clientTls } from './target.ts';

export class LiveCluster {
  readonly name: string;
  readonly kubectl: Kubectl;
  readonly kube: KubeClient;
  /** The certificate with which members are asked. */
  readonly #as: 'client' | 'operator';
  readonly #followed = new AbortController();
  readonly #following: Promise<void>;
  #serviceUrl: string | undefined;
  #tls: ClientTls | undefined;
  #memberUrls: readonly string[] = [];

  static async of(kubectl: Kubectl, name: string, as: 'client' | 'operator' = 'client'): Promise<LiveCluster> {
    const { kubeconfig } = kubectl;
    const kube = createClient(await connect(kubeconfig === undefined ? {} : { kubeconfig }));
    return new LiveCluster(kubectl, name, kube, as);
  }

  private constructor(kubectl: Kubectl, name: string, kube: KubeClient, as: 'client' | 'operator') {
    this.#as = as;
    this.kubectl = kubectl;
    this.name = name;
    this.kube = kube;
    this.#following = this.#follow();
  }

  #ref(name: string) {
    return { name, namespace: this.kubectl.namespace };
  }

  /** Endpoints for a client. Half of the clients know the Service, and the others know the members. */
  endpoints(writer: number): readonly string[] {
    return writer % 2 === 0 && this.#serviceUrl !== undefined ? [this.#serviceUrl] : this.#memberUrls;
  }

  /** What a client needs beside the endpoint: the present certificates. */
  connection(): { readonly tls?: ClientTls } {
    return this.#tls === undefined ? {} : { tls: this.#tls };
  }

  #url(address: string): string {
    return `${this.#tls === undefined ? 'http' : 'https'}://${address}:2379`;
  }

  /** Must come first, since the certificates decide whether addresses begin with https. */
  async #lookUpCertificates(): Promise<void> {
    const secret = await this.kube.find(secrets, this.#ref(secretNames[this.#as](this.name)));
    this.#tls = secret?.data && clientTls(secret.data, this.name, this.kubectl.namespace);
  }

  /**
   * Keeps the endpoints current. Members that are about to be removed are left out, and those that are not ready yet
   * are included.
   */
  async #follow(): Promise<void> {
    while (!this.#followed.signal.aborted) {
      try {
        await this.#lookUpCertificates();
        const service = await this.kube.find(services, this.#ref(clusterNames(this.name).client));
        const { clusterIP } = (service as { spec?: { clusterIP?: string } } | undefined)?.spec ?? {};
        this.#serviceUrl = clusterIP === undefined ? undefined : this.#url(clusterIP);
        const pods = await this.pods();
        this.#memberUrls = pods.flatMap(({ metadata, status }) =>
          status?.podIP === undefined || metadata.deletionTimestamp !== undefined ? [] : [this.#url(status.podIP)],
        );
      } catch {
        // The API server is busy, so the endpoints stay as they are.
      }
      await delay(400, undefined, { signal: this.#followed.signal }).catch(() => {});
    }
  }

  async close(): Promise<void> {
    this.#followed.abort();
    await this.#following;
    this.kube.close();
  }

  get(): Promise<Live<RaftCluster>> {
    return this.kube.get(raftCluster, this.#ref(this.name));
  }

  /** The pods of the members, by ordinal. */
  async pods(): Promise<Live<Pod>[]> {
    const { items } = await this.kube.listAll(podType, { namespace: this.kubectl.namespace });
    return items
      .flatMap((pod) => {
        const ordinal = ordinalOf(this.name, pod.metadata.name);
        return ordinal === undefined ? [] : [{ ordinal, pod }];
      })
      .sort((a, b) => a.ordinal - b.ordinal)
      .map(({ pod }) => pod);
  }

  async pod(member: string): Promise<Live<Pod> | undefined> {
    return this.kube.find(podType, this.#ref(member));
  }

  async disks(): Promise<Live<PersistentVolumeClaim>[]> {
    const { items } = await this.kube.listAll(persistentVolumeClaims, { namespace: this.kubectl.namespace });
    return items.filter(({ metadata }) => ordinalOf(this.name, metadata.name, 'data-') !== undefined);
  }

  /** The URLs of the members that have an address, by ordinal. */
  async urls(): Promise<string[]> {
    await this.#lookUpCertificates();
    return (await this.pods()).flatMap(({ status }) => (status?.podIP === undefined ? [] : [this.#url(status.podIP)]));
  }

  /** The leader in the cluster's status. The status can be some seconds old, so the member must confirm it. */
  async leader(): Promise<string> {
    const cluster = await this.until(
      'to name its leader',
      patienceMs,
      async ({ status }) => status?.leader !== undefined && (await this.#leads(status.leader)),
    );
    return cluster.status!.leader!;
  }

  async #leads(member: string): Promise<boolean> {
    const { podIP } = (await this.pod(member))?.status ?? {};
    if (podIP === undefined) return false;
    const client = patientClient({ endpoints: [this.#url(podIP)], deadlineMs: 2_000, ...this.connection() });
    try {
      const { header, leader } = await client.status();
      return header?.memberId === leader;
    } catch {
      return false;
    } finally {
      client.close();
    }
  }

  async follower(): Promise<string> {
    const leader = await this.leader();
    const found = (await this.pods()).find(({ metadata }) => metadata.name !== leader);
    if (found === undefined) throw new Error(`${this.name} has no follower`);
    return found.metadata.name;
  }

  async memberStatus(member: string): Promise<MemberStatus | undefined> {
    return (await this.get()).status?.members?.find(({ name }) => name === member);
  }

  /** Waits until `holds` returns true for the cluster, and returns the cluster. */
  async until(
    what: string,
    milliseconds: number,
    holds: (cluster: Live<RaftCluster>) => boolean | Promise<boolean>,
  ): Promise<Live<RaftCluster>> {
    let cluster: Live<RaftCluster>;
    const look = async () => {
      cluster = await this.get();
      return (await holds(cluster)) && cluster;
    };
    const seen = async () =>
      `${JSON.stringify(cluster.status, null, 1)}\n${await this.kubectl.run(['get', 'pods,pvc', '-o', 'wide'])}`;
    return this.kubectl.until(`${this.name} ${what}`, milliseconds, look, seen);
  }

  /** Waits until the cluster has this number of members, all of them serve, and no change is under way. */
  calm(size: number, milliseconds = patienceMs): Promise<Live<RaftCluster>> {
    return this.until(`to be calm with ${size} members`, milliseconds, async (cluster) => {
      if (!isCalm(cluster, size)) return false;
      // Removed members must have ended, too.
      return (await this.pods()).length === cluster.status?.replicas;
    });
  }

  untilMember(member: string, state: MemberState, milliseconds: number): Promise<Live<RaftCluster>> {
    return this.until(`to show ${member} as ${state}`, milliseconds, ({ status }) =>
      (status?.members ?? []).some((one) => one.name === member && one.state === state),
    );
  }

  untilCondition(
    type: string,
    wanted: { readonly status?: string; readonly reason?: string; readonly message?: RegExp },
    milliseconds: number,
  ): Promise<Live<RaftCluster>> {
    return this.until(`to say ${type} ${JSON.stringify(wanted)} ${wanted.message}`, milliseconds, ({ status }) => {
      const found = findCondition(status?.conditions, type);
      return (
        found !== undefined &&
        (wanted.status ?? found.status) === found.status &&
        (wanted.reason ?? found.reason) === found.reason &&
        (wanted.message?.test(found.message) ?? true)
      );
    });
  }

  /** Waits for an event with this reason whose message begins with `words`. */
  async untilTold(reason: string, words: string): Promise<void> {
    const about = `--field-selector=reason=${reason},involvedObject.kind=RaftCluster,involvedObject.name=${this.name}`;
    await this.until(`to tell "${words}" by an event ${reason}`, patienceMs, async () => {
      const text = await this.kubectl.run(['get', 'events', about, '-o', 'json']);
      return (JSON.parse(text) as { items: { message: string }[] }).items.some(({ message }) =>
        message.startsWith(words),
      );
    });
  }

  /** Changes the spec, as a user does. */
  edit(spec: object): Promise<string> {
    const patch = JSON.stringify({ spec });
    return this.kubectl.run(['patch', 'raftcluster', this.name, '--type=merge', `--patch=${patch}`]);
  }

  scale(replicas: number): Promise<string> {
    return this.kubectl.run(['scale', 'raftcluster', this.name, `--replicas=${replicas}`]);
  }

  /**
   * Sends a signal to the member's own process, which is the last one in its pod. Kubernetes does not know of it. If
   * the process has just ended, this waits until the kubelet has restarted it.
   */
  async signal(member: string, signal: NodeJS.Signals): Promise<void> {
    const look = async () => {
      const pod = await this.pod(member);
      const found = pod === undefined ? [] : processesOf(pod.metadata.uid);
      return found.length > 0 && found;
    };
    const seen = () => this.kubectl.run(['get', 'pods', '-o', 'wide']);
    for (const pid of await this.kubectl.until(`a process of ${member}`, patienceMs, look, seen))
      process.kill(pid, signal);
  }

  /**
   * Stops the member's process, lets `damage` change its files, and kills it, so that it cannot write good data over
   * them.
   */
  async rot(member: string, damage: (folder: string) => void | Promise<void>): Promise<void> {
    await this.signal(member, 'SIGSTOP');
    await damage(await this.diskFolder(member));
    await this.signal(member, 'SIGKILL');
  }

  /** The folder with the member's disk, on the host. */
  async diskFolder(member: string): Promise<string> {
    const claim = await this.kube.get(persistentVolumeClaims, this.#ref(`data-${member}`));
    const { volumeName } = (claim as { spec?: { volumeName?: string } }).spec ?? {};
    return join(dirname(this.kubectl.kubeconfig ?? ''), 'volumes', volumeName ?? '');
  }
}

function isCalm({ metadata, spec, status }: Live<RaftCluster>, size: number): boolean {
  return (
    status !== undefined &&
    status.observedGeneration === metadata.generation &&
    status.size === size &&
    (status.readyReplicas ?? 0) === (spec.replicas === 0 ? 0 : size) &&
    (status.members?.length ?? 0) === (spec.replicas === 0 ? 0 : size) &&
    status.operation === undefined &&
    !isTrue(status.conditions, 'Progressing') &&
    (spec.replicas === 0 || isTrue(status.conditions, 'Ready'))
  );
}

/**
 * The processes of a pod, except the one that holds its namespaces. The kubelet names the pod's cgroup after its UID.
 */
export function processesOf(uid: string): number[] {
  const group = new RegExp(`pod${uid.replaceAll('-', '[-_]')}`);
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        if (!group.test(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))) return false;
        const [program] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
        return program !== '' && program !== '/busybox';
      } catch {
        return false; // it ended meanwhile
      }
    })
    .map(Number);
}

/** Leaves out those that the kubelet has ended meanwhile. */
export function signalProcesses(processes: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of processes)
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
}
