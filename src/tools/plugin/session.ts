/** One command's connection to Kubernetes, and what every command looks up there. */

import type { AnyCluster } from '../../api/cluster.ts';
import { raftCluster, raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../api/kinds.ts';
import { systemClock } from '../../base/clock.ts';
import { type ApiTransport, createTransport } from '../../kube/api-transport.ts';
import { createClient } from '../../kube/client.ts';
import type { KubeClient, ListSelection } from '../../kube/contract.ts';
import { ApiError, isNotFound } from '../../kube/errors.ts';
import { persistentVolumeClaims } from '../../kube/kinds.ts';
import { fromKubeconfig, type KubeconfigConnection } from '../../kube/kubeconfig.ts';
import type { KubeObject, Live, ResourceType } from '../../kube/objects.ts';
import type { Named } from '../../operator/health/shown.ts';
import { CLUSTER } from '../../operator/resources/labels.ts';
import { notFound } from '../../operator/resources/words/not-found.ts';
import { describeDeletedCluster } from '../../operator/screens/deleted-cluster.ts';
import { parseRequestTimeout, pickOverrides } from './flags/connection-flags.ts';
import type { PluginCommand, PluginFlags } from './flags/plugin-flags.ts';
import type { Screen } from './screen.ts';

export const anyCluster = raftCluster as ResourceType<AnyCluster>;
export const isForbidden = (error: unknown): boolean => error instanceof ApiError && error.status === 403;

/** For a request through `Session.transport`. None of them changes an object. */
export const patiently = { timeoutMs: 30_000, repeatable: true } as const;

/** The message is all that the user sees, with the commands below it. Exit status 1. */
export class Failure extends Error {
  readonly commands: readonly string[];
  constructor(message: string, ...commands: readonly string[]) {
    super(message);
    this.commands = commands;
  }
}

export class Session {
  readonly client: KubeClient;
  /** For what is no object: logs, and the proxy to a Service. */
  readonly transport: ApiTransport;
  readonly server: URL;
  /** The name of the kubeconfig's context, or words for the pod's own account where there is none. */
  readonly context: string;
  /** Only the name, if there is a context. */
  readonly contextName: string | undefined;
  readonly namespace: string;
  readonly flags: PluginFlags;
  readonly screen: Screen;
  /** Aborts when the user ends the command. */
  readonly signal: AbortSignal;
  /** With these flags, kubectl reaches the same server as the same user. */
  readonly kubectlFlags: readonly string[];
  readonly #interruptLogin: () => void;

  static async open({ flags }: Pick<PluginCommand, 'flags'>, screen: Screen, signal: AbortSignal): Promise<Session> {
    const { kubeconfig, context, 'request-timeout': timeout } = flags;
    const timeoutMs = timeout === undefined ? undefined : parseRequestTimeout(timeout);
    const connection = fromKubeconfig({ kubeconfig, context, overrides: pickOverrides(flags), orPod: true, timeoutMs });
    return new Session(connection, flags, screen, signal);
  }

  private constructor(connection: KubeconfigConnection, flags: PluginFlags, screen: Screen, signal: AbortSignal) {
    this.client = createClient(connection);
    this.transport = createTransport(connection, systemClock);
    this.server = connection.server;
    this.context = describeContext(connection, flags);
    this.contextName = connection.context;
    this.namespace = flags.namespace || connection.namespace;
    this.flags = flags;
    this.screen = screen;
    screen.context = flags.context;
    this.signal = signal;
    this.kubectlFlags = connection.kubectlFlags;
    this.#interruptLogin = connection.interruptLogin;
    signal.addEventListener('abort', this.#interruptLogin, { once: true });
  }

  /** Kubernetes' time, which objects have. The clock of this machine may be wrong. */
  get now(): number {
    return Date.now() - this.client.aheadMs;
  }

  ref(name: string): Named {
    return { namespace: this.namespace, name };
  }

  /** Undefined if there is no such cluster. */
  findCluster(name: string): Promise<Live<AnyCluster> | undefined> {
    return this.client.find(anyCluster, this.ref(name), { signal: this.signal }).catch(explainAbsence);
  }

  async cluster(name: string): Promise<Live<AnyCluster>> {
    const found = await this.findCluster(name);
    if (found) return found;
    const absent = notFound('RaftCluster', this.ref(name), await this.visible(anyCluster));
    const [snapshots, policies, stores, disks] = await Promise.all([
      this.visible(raftSnapshot),
      this.visible(raftSnapshotPolicy),
      this.visible(raftSnapshotStore),
      this.visible(persistentVolumeClaims, { labelSelector: `${CLUSTER}=${name}` }),
    ]);
    const remains = {
      disks,
      snapshots: snapshots.filter(({ spec }) => spec.clusterName === name),
      policies: policies.filter(({ spec }) => spec.clusterName === name),
      stores: this.hidden.has(raftSnapshotStore.plural) ? undefined : stores,
    };
    const { cure } = describeDeletedCluster(this.ref(name), remains, this.now) ?? {};
    if (cure) throw new Failure(`${absent}. ${cure.words}`, ...(cure.command ? [cure.command] : []));
    throw new Failure(`${absent}. "kubectl raftsman status -A" lists all namespaces`);
  }

  /** Without Raftsman, or without the right, this fails. */
  async clusters(where: ListSelection = { namespace: this.namespace }): Promise<readonly Live<AnyCluster>[]> {
    return (await this.client.listAll(anyCluster, { ...where, signal: this.signal }).catch(explainAbsence)).items;
  }

  /** The objects of a kind in the namespace. None if the user may not list them, or the kind is not installed. */
  async visible<T extends KubeObject>(type: ResourceType<T>, where: ListSelection = {}): Promise<readonly Live<T>[]> {
    try {
      return (await this.client.listAll(type, { namespace: this.namespace, ...where, signal: this.signal })).items;
    } catch (error) {
      const isElsewhere = (where.namespace ?? this.namespace) !== this.namespace;
      if (isForbidden(error))
        this.hidden.add(isElsewhere ? `${type.plural} in namespace ${where.namespace}` : type.plural);
      else if (!isNotFound(error)) throw error;
      return [];
    }
  }

  /** The kinds that `visible` was not allowed to list, each with its namespace if that is another one. */
  readonly hidden = new Set<string>();

  close(): void {
    this.#interruptLogin();
    this.client.close();
    this.transport.close();
  }
}

/** With --server or --cluster, the context's name alone would name the wrong Kubernetes. */
function describeContext({ context, server }: KubeconfigConnection, flags: PluginFlags): string {
  if (flags.server || flags.cluster) return context ? `${context} at ${server.origin}` : server.origin;
  return context ?? "this pod's service account";
}

function explainAbsence(error: unknown): never {
  if (!isNotFound(error)) throw error;
  throw new Failure(
    'Raftsman is not installed in this Kubernetes: it has no kind RaftCluster. Check the context, or install the chart',
    'kubectl config get-contexts',
  );
}

/** The operator that a cluster's status names. */
export function operatorOf({ status }: AnyCluster): Named | undefined {
  const [namespace, name] = status?.operator?.split('/') ?? [];
  return namespace && name ? { namespace, name } : undefined;
}
