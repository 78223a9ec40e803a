/**
 * Replaces kubelet, DNS and storage when there is only a control plane. It runs the containers of a namespace's pods as
 * real processes, each on its own loopback address, and reports their status like kubelet. Members and Jobs are real,
 * only without a container around them.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { type EtcdProgram, type EtcdVersion, etcdVersions, versions } from '../../../hack/kubernetes/parts.ts';
import { SERVER_PORT } from '../../../src/archives/contract/archive-server.ts';
import { AUTHORITIES_FOLDER } from '../../../src/archives/stores/authorities.ts';
import { KEYS_FOLDER } from '../../../src/archives/stores/store-spec.ts';
import { createLog } from '../../../src/base/log.ts';
import { probeServer } from '../../../src/base/reach.ts';
import { progressPort } from '../../../src/engines/member-containers.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { isNotFound } from '../../../src/kube/errors.ts';
import { configMaps, events, type Pod, pods, secrets } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { createReflector } from '../../../src/kube/reflector.ts';
import { ARCHIVE_SERVER } from '../../../src/operator/resources/labels.ts';
import { podEnded } from '../../../src/operator/resources/pods/pods.ts';
import { releasedProgram } from '../../member/released-program.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePort } from '../../setup/ports.ts';
import { compiled, mainFile, standInNames } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';
import { secretVolumes } from './stand-in-secrets.ts';
import { standInVolumes } from './stand-in-volumes.ts';

interface Container {
  readonly name: string;
  /** The command of an etcd, if the container does not run our program. */
  readonly command?: readonly string[];
  readonly args: readonly string[];
  readonly image: string;
  readonly terminationMessagePolicy?: string;
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: {
      readonly fieldRef?: { readonly fieldPath: string };
      readonly configMapKeyRef?: { readonly name: string; readonly key: string; readonly optional?: boolean };
      readonly secretKeyRef?: { readonly name: string; readonly key: string; readonly optional?: boolean };
    };
  }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[];
}

interface Running {
  readonly uid: string;
  readonly ip: string;
  child?: ChildProcess;
  stopped: boolean;
  output: string;
}

export interface StandInNode {
  /** The folder that a claim's volume has on this machine: the "disk". */
  disk(claim: string): string;
  /** Deletes the disk as a storage class does with a claim. The next claim of the name begins empty. */
  eraseDisk(claim: string): void;
  /** Reads the progress of a Job, although several Jobs share port 8082 of this machine. */
  fetchProgress(url: string, signal: AbortSignal): Promise<string>;
  /** The address of a member, for clients. */
  endpoint(member: string, scheme?: 'http' | 'https'): string;
  /** Ends a member's process as a crash does. The container is restarted, as by kubelet. */
  kill(member: string, signal?: NodeJS.Signals): void;
  /** Images that cannot be pulled. */
  readonly badImages: Set<string>;
  /** Pods that come from now on never start, and an event gives this as the reason. */
  mountFailure?: string | undefined;
  /** While it is true, the pods of archive servers do not start. */
  holdsServers?: boolean;
  /** The same for the pods of members. */
  holdsMembers?: boolean;
  /** Adds a proxy to the pods of Jobs, as service meshes do. It runs until its pod is deleted. */
  proxies: boolean;
  /** Runs a pod only once a scheduler has given it a Node. */
  awaitsScheduler: boolean;
  /**
   * Keeps probing members that start from now on, so a pod is running before it is ready, and stops being ready when
   * its member does.
   */
  keepsProbing: boolean;
  /** The last output of the pod's processes. */
  output(pod: string): string;
  stop(): Promise<void>;
}

/** Gives pods their own network, with all ports free. */
export interface PodNetwork {
  /** Adds the pod to the network, and returns its address. */
  join(pod: string, namespace: string): string;
  /** The words before a command that run it in the pod's network. */
  command(pod: string): readonly string[];
}

let networks = 1;

/** Without a `podNetwork` all pods are on loopback addresses of this machine, and share its ports. */
export function standInNode(client: KubeClient, namespace: string, podNetwork?: PodNetwork): StandInNode {
  // 127.x.y.z: each stand-in has its own network, away from the addresses of other tests.
  const network = `127.${100 + (process.pid % 100)}.${networks++}`;
  const addresses = new Map<string, string>();
  const progressPorts = new Map<string, number>();
  const running = new Map<string, Running>();
  const outputs = new Map<string, string>();
  const disks = new Map<string, string>();
  const badImages = new Set<string>();
  /** The final status, by uid, of pods in which only the proxy still runs. */
  const idle = new Map<string, Pod['status']>();
  const folder = newFolder();
  const certificates = secretVolumes(client, namespace, folder);
  const stop = new AbortController();
  const pending = new Set<Promise<void>>();

  const hosts = join(folder, 'hosts.json');
  const addressOf = (name: string): string => {
    const known = addresses.get(name);
    if (known !== undefined) return known;
    const address = podNetwork?.join(name, namespace) ?? `${network}.${addresses.size + 1}`;
    addresses.set(name, address);
    // Renamed into place, since members read the file at any time.
    writeFileSync(`${hosts}.new`, JSON.stringify(Object.fromEntries(addresses)));
    renameSync(`${hosts}.new`, hosts);
    return address;
  };
  const disk = (claim: string): string => {
    const known = disks.get(claim) ?? mkdtempSync(join(folder, 'disk-'));
    disks.set(claim, known);
    return known;
  };

  /** The uid of each claim. A claim that was created again gets a new disk, without its predecessor's data. */
  const claims = new Map<string, string>();
  const volumes = standInVolumes(client, namespace, stop.signal);
  const provision = async (pod: Live<Pod>): Promise<void> => {
    const spec = pod.spec as { volumes?: { persistentVolumeClaim?: { claimName: string } }[] };
    for (const { persistentVolumeClaim } of spec.volumes ?? []) {
      const name = persistentVolumeClaim?.claimName;
      if (name === undefined) continue;
      const uid = await volumes.bound(name);
      if (claims.has(name) && claims.get(name) !== uid) disks.delete(name);
      claims.set(name, uid);
    }
  };

  /** With the uid, as a kubelet does: a late report must not reach the next pod of that name. */
  const report = async (pod: Live<Pod>, status: Pod['status']): Promise<void> => {
    const { name, uid } = pod.metadata;
    try {
      await client.patch(pods, { namespace, name }, { metadata: { uid }, status }, { subresource: 'status' });
    } catch (error) {
      if (isNotFound(error) || stop.signal.aborted) return;
      const present = await client.find(pods, { namespace, name });
      if (present?.metadata.uid === uid) throw error;
    }
  };

  /** The place on this machine of each path in the container. */
  const mountsOf = (pod: Live<Pod>, container: Container): [string, string][] => {
    const spec = pod.spec as {
      volumes?: { name: string; persistentVolumeClaim?: { claimName: string } }[];
    };
    return (container.volumeMounts ?? []).flatMap(({ name, mountPath }): [string, string][] => {
      const claim = spec.volumes?.find((volume) => volume.name === name)?.persistentVolumeClaim?.claimName;
      if (claim !== undefined) return [[mountPath, disk(claim)]];
      if (name === 'job-spool') return [[mountPath, disk(`spool-${pod.metadata.uid}`)]];
      if (name === 'data') return [[mountPath, disk(`node-${pod.metadata.uid}`)]];
      const secret = certificates.folderOf(pod, name);
      return secret === undefined ? [] : [[mountPath, secret]];
    });
  };

  const argumentsOf = (pod: Live<Pod>, container: Container, ip: string): string[] => {
    const name = pod.metadata.name;
    const mounts = mountsOf(pod, container);
    return container.args.map((argument) => {
      let text = argument.replaceAll('$(POD_NAME)', name);
      if (podNetwork === undefined) text = text.replaceAll('0.0.0.0', ip);
      // Members keep their names in URLs: the operator finds them in the member list by these, and certificates are
      // issued for them. Other Jobs only need to reach the members.
      if (podNetwork === undefined && container.args[0] === 'job' && !argument.includes('https://'))
        text = text.replace(/([a-z0-9-]+)\.[a-z0-9-]+-peers\.[a-z0-9-]+\.svc/g, (_, member: string) =>
          addressOf(member),
        );
      for (const [inside, outside] of mounts) text = text.replaceAll(inside, outside);
      return text;
    });
  };

  /** Undefined if the variable stays unset. */
  const variableOf = async (pod: Live<Pod>, { value, valueFrom }: NonNullable<Container['env']>[number]) => {
    const { fieldRef, secretKeyRef: secret, configMapKeyRef: from } = valueFrom ?? {};
    if (fieldRef?.fieldPath === 'metadata.name') return pod.metadata.name;
    if (fieldRef?.fieldPath === 'metadata.namespace') return namespace;
    if (secret) {
      const found = await client[secret.optional ? 'find' : 'get'](secrets, { namespace, name: secret.name });
      return found && Buffer.from(found.data?.[secret.key] ?? '', 'base64').toString();
    }
    if (!from) return value;
    const map = await client[from.optional ? 'find' : 'get'](configMaps, { namespace, name: from.name });
    return map?.data?.[from.key] ?? '';
  };

  const environmentOf = async (pod: Live<Pod>, container: Container): Promise<Record<string, string>> => {
    const environment: Record<string, string> = {};
    for (const variable of container.env ?? []) {
      const value = await variableOf(pod, variable);
      if (value !== undefined) environment[variable.name] = value;
    }
    for (const [inside, outside] of mountsOf(pod, container)) {
      if (inside === KEYS_FOLDER) environment['RAFTSMAN_STORE_KEYS'] = outside;
      if (inside === AUTHORITIES_FOLDER) environment['RAFTSMAN_STORE_CA'] = outside;
      // `/store`, or `/source/store` and `/target/store`.
      const [, part = ''] = /^(\/\w+)?\/store$/.exec(inside) ?? [undefined, undefined];
      if (inside.endsWith('/store'))
        environment[`${part && `${part.slice(1).toUpperCase()}_`}RAFTSMAN_STORE_MOUNT`] = outside;
    }
    return environment;
  };

  const launch = async (pod: Live<Pod>, container: Container, state: Running, more: Record<string, string>) => {
    const environment = await environmentOf(pod, container);
    const args = argumentsOf(pod, container, state.ip).map((argument) =>
      argument.replaceAll(/\$\$|\$\((\w+)\)/g, (whole, name?: string) => (name ? (environment[name] ?? whole) : '$')),
    );
    const etcd = container.command && basename(container.command[0]!);
    // All pods have one image here. A Job with flags comes from the operator of the last release.
    const main = container.name === 'job' && args[2]?.startsWith('--') ? await releasedProgram() : mainFile;
    const ours = ['--disable-warning=ExperimentalWarning', `--import=${pathToFileURL(standInNames)}`, main];
    const program =
      etcd === undefined ? process.execPath : (await etcdTools(versionIn(container)))[etcd as EtcdProgram];
    const words = [program, ...(etcd === undefined ? ours : []), ...args];
    const [command, ...rest] = [...(podNetwork?.command(pod.metadata.name) ?? []), ...words];
    const child = spawn(command!, rest, {
      env: { PATH: process.env['PATH'] ?? '', ...compiled, RAFTSMAN_STAND_IN_HOSTS: hosts, ...environment, ...more },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        state.output = (state.output + chunk.toString('utf8')).slice(-20_000);
        outputs.set(pod.metadata.name, state.output);
      });
    }
    state.child = child;
    if (state.stopped) child.kill('SIGKILL');
    return new Promise<number>((done) => {
      child.once('exit', (code) => done(code ?? 137));
      child.once('error', (error) => {
        outputs.set(pod.metadata.name, `stand-in: ${error.message}`);
        done(127);
      });
    });
  };

  const asJob = async (pod: Live<Pod>, container: Container, state: Running, statuses: 'init' | 'main') => {
    const port = podNetwork === undefined ? await freePort() : progressPort;
    progressPorts.set(state.ip, port);
    const log = join(folder, `termination-${pod.metadata.uid}-${container.name}`);
    const exitCode = await launch(pod, container, state, {
      RAFTSMAN_PROGRESS_PORT: String(port),
      RAFTSMAN_TERMINATION_LOG: log,
    });
    const finishedAt = stamp();
    const reason = exitCode === 0 ? 'Completed' : 'Error';
    const fallsBack = exitCode !== 0 && container.terminationMessagePolicy === 'FallbackToLogsOnError';
    const terminated = {
      exitCode,
      message: fallsBack ? state.output.slice(-2048) : readMessage(log),
      reason,
      finishedAt,
    };
    return { exitCode, statuses: { [statuses]: [containerStatus(container, { terminated })] } };
  };

  const asServer = async (pod: Live<Pod>, container: Container, state: Running) => {
    let hasEnded = false;
    const request = container.args[2]!;
    const args = request.startsWith('--')
      ? [...container.args, `--host=${state.ip}`]
      : container.args.with(2, JSON.stringify({ ...JSON.parse(request), host: state.ip }));
    const end = asJob(pod, { ...container, args }, state, 'main').finally(() => {
      hasEnded = true;
    });
    const isOpen = async () => (await probeServer(`http://${hostOf(state.ip)}:${SERVER_PORT}`, {})) === undefined;
    await until(async () => hasEnded || (await isOpen()), { withinMs: Number.POSITIVE_INFINITY });
    if (!hasEnded) await report(pod, { conditions: [{ type: 'Ready', status: 'True' }] });
    return end;
  };

  const failToMount = async (pod: Live<Pod>, container: Container, note: string): Promise<void> => {
    const { name, uid } = pod.metadata;
    const waiting = { reason: 'ContainerCreating' };
    await report(pod, { phase: 'Pending', containerStatuses: [containerStatus(container, { waiting })] });
    await client.create(events, {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { namespace, name: `mount-${uid}` },
      regarding: { apiVersion: 'v1', kind: 'Pod', namespace, name, uid },
      eventTime: new Date().toISOString().replace('Z', '000Z'),
      reportingController: 'kubelet',
      reportingInstance: 'stand-in',
      type: 'Warning',
      action: 'Mount',
      reason: 'FailedMount',
      note,
    });
  };

  /** Starts an init container again until it succeeds. Resolves to false if the pod was stopped first. */
  const asInit = async (pod: Live<Pod>, init: Container, state: Running, alive: Pod['status']): Promise<boolean> => {
    let earlier: object = {};
    for (let restartCount = 0; ; restartCount++) {
      await report(pod, {
        ...alive,
        phase: 'Pending',
        initContainerStatuses: [{ ...containerStatus(init, { running: { startedAt: alive?.startTime } }), ...earlier }],
      } as Pod['status']);
      const { exitCode, statuses } = await asJob(pod, init, state, 'init');
      if (state.stopped) return false;
      if (exitCode === 0) {
        await report(pod, { initContainerStatuses: statuses['init'] } as Pod['status']);
        return true;
      }
      earlier = { lastState: statuses['init']![0]!.state, restartCount };
      const waiting = { reason: 'CrashLoopBackOff', message: 'back-off' };
      await report(pod, {
        ...alive,
        phase: 'Pending',
        initContainerStatuses: [{ ...containerStatus(init, { waiting }), ...earlier }],
      } as Pod['status']);
      await new Promise((done) => setTimeout(done, 300));
    }
  };

  const run = async (pod: Live<Pod>): Promise<void> => {
    const { name, uid } = pod.metadata;
    // The pod of an archive server has the address of its Service.
    const service = pod.metadata.labels?.[ARCHIVE_SERVER];
    const state: Running = { uid, ip: addressOf(service ?? name), stopped: false, output: '' };
    running.set(name, state);
    const spec = pod.spec as { containers: Container[]; initContainers?: Container[] };
    // A proxy that admission has added is not run.
    const container = spec.containers.find((one) => one.name !== 'proxy');
    if (!container) return;
    const isHeld = () => (service ? node.holdsServers : container.name === 'member' && node.holdsMembers);
    if (isHeld()) await until(async () => state.stopped || !isHeld(), { withinMs: Number.POSITIVE_INFINITY });
    await provision(pod);
    await certificates.provide(pod);
    if (node.mountFailure !== undefined) return failToMount(pod, container, node.mountFailure);
    if (badImages.has(container.image)) {
      const waiting = { reason: 'ErrImagePull', message: `${container.image}: not found` };
      await report(pod, { phase: 'Pending', containerStatuses: [containerStatus(container, { waiting })] });
      return;
    }
    const startTime = stamp();
    const alive = { podIP: state.ip, podIPs: [{ ip: state.ip }], startTime } as Pod['status'];
    for (const init of spec.initContainers ?? []) if (!(await asInit(pod, init, state, alive))) return;
    await report(pod, {
      ...alive,
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'False' }],
    } as Pod['status']);
    if (container.args[0] === 'job') {
      const { exitCode, statuses } = await (service
        ? asServer(pod, container, state)
        : asJob(pod, container, state, 'main'));
      if (state.stopped) return;
      const end = { phase: exitCode === 0 ? 'Succeeded' : 'Failed', containerStatuses: statuses['main']! };
      if (!node.proxies) return report(pod, end as Pod['status']);
      idle.set(uid, end as Pod['status']);
      const proxy = containerStatus({ ...container, name: 'proxy' }, { running: {} });
      return report(pod, { phase: 'Running', containerStatuses: [proxy, ...end.containerStatuses] } as Pod['status']);
    }
    await asMember(pod, container, state);
  };

  const asMember = async (pod: Live<Pod>, container: Container, state: Running): Promise<void> => {
    let restartCount = 0;
    while (!state.stopped) {
      let ended = false;
      const startedAt = stamp();
      const exit = launch(pod, container, state, {}).finally(() => {
        ended = true;
      });
      if (node.keepsProbing && restartCount === 0)
        await report(pod, {
          containerStatuses: [containerStatus(container, { running: { startedAt } })],
        } as Pod['status']);
      for (let ready = true; (await probeSays(ready, state, () => ended)) && !state.stopped; ready = !ready) {
        await report(pod, {
          phase: 'Running',
          conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
          containerStatuses: [{ ...containerStatus(container, { running: {} }), ready, restartCount }],
        } as Pod['status']);
        if (!node.keepsProbing) break;
      }
      const exitCode = await exit;
      if (state.stopped) return;
      restartCount += 1;
      const message = exitCode === 0 ? undefined : state.output.slice(-2048);
      await report(pod, {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: 'False' }],
        containerStatuses: [
          {
            ...containerStatus(container, { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } }),
            lastState: { terminated: { exitCode, message, startedAt, finishedAt: stamp() } },
            restartCount,
          },
        ],
      } as Pod['status']);
      await new Promise((done) => setTimeout(done, 300));
    }
  };

  /** Resolves to false if the member ends first. */
  const probeSays = async (ready: boolean, state: Running, ended: () => boolean): Promise<boolean> => {
    const probe = async () => {
      if (state.stopped || ended()) return 'ended';
      const answer = await fetch(`http://${hostOf(state.ip)}:2381/readyz`);
      await answer.text();
      return answer.ok === ready && 'said';
    };
    // A kubelet never gives up.
    return (await until(probe, { withinMs: Number.POSITIVE_INFINITY })) === 'said';
  };

  const halt = (name: string): void => {
    const state = running.get(name);
    if (!state) return;
    state.stopped = true;
    running.delete(name);
    certificates.forget(state.uid);
    state.child?.kill('SIGKILL');
  };

  const see = (pod: Live<Pod>): void => {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const end = idle.get(uid);
    if (end && deletionTimestamp !== undefined) {
      idle.delete(uid);
      void report(pod, end);
    }
    // The API server leaves the deletion of a scheduled pod to its kubelet.
    if (node.awaitsScheduler && deletionTimestamp !== undefined)
      void client.delete(pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } }).catch(() => {});
    if (running.get(name)?.uid === uid || deletionTimestamp !== undefined) return;
    if (podEnded(pod)) return;
    halt(name);
    const work: Promise<void> = (node.awaitsScheduler && !pod.spec.nodeName ? provision(pod) : run(pod))
      .catch((error) => {
        if (!stop.signal.aborted) outputs.set(name, `stand-in: ${(error as Error).stack}`);
      })
      .finally(() => pending.delete(work));
    pending.add(work);
  };

  const reflector = createReflector<Pod>({
    client,
    type: pods,
    selection: { namespace },
    log: createLog({ level: 'error' }),
    sink: {
      replace: (objects) => {
        for (const name of [...running.keys()]) if (!objects.some(({ metadata }) => metadata.name === name)) halt(name);
        for (const pod of objects) see(pod);
      },
      upsert: see,
      remove: ({ metadata }) => {
        if (running.get(metadata.name)?.uid === metadata.uid) halt(metadata.name);
      },
    },
  });
  const watching = Promise.all([reflector.run(stop.signal), certificates.run(stop.signal)]);

  const node: StandInNode = {
    proxies: false,
    awaitsScheduler: false,
    keepsProbing: false,
    disk,
    eraseDisk: (claim) => void disks.delete(claim),
    badImages,
    endpoint: (member, scheme = 'http') => `${scheme}://${hostOf(addressOf(member))}:2379`,
    kill: (member, signal = 'SIGKILL') => void running.get(member)?.child?.kill(signal),
    output: (pod) => outputs.get(pod) ?? '',
    async fetchProgress(url, signal) {
      const { hostname: ip, pathname, search } = new URL(url);
      const own = `http://127.0.0.1:${progressPorts.get(ip)}${pathname}${search}`;
      const answer = await fetch(podNetwork === undefined ? own : url, { signal });
      return answer.text();
    },
    async stop() {
      stop.abort();
      for (const name of [...running.keys()]) halt(name);
      await watching;
      await Promise.all(pending);
      await volumes.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
  return node;
}

const stamp = (): string => new Date().toISOString().replace(/\.\d+Z/, 'Z');

const hostOf = (address: string): string => (isIPv6(address) ? `[${address}]` : address);

/** The version of etcd in a public image that the tests also have as a program. */
function versionIn({ image }: Container): EtcdVersion {
  return etcdVersions.find((version) => image.endsWith(`:v${version}`)) ?? versions.etcd;
}

function containerStatus(container: Container, state: object) {
  return {
    name: container.name,
    image: container.image,
    imageID: '',
    ready: false,
    restartCount: 0,
    state: state as { terminated?: { exitCode: number; message: string } },
  };
}

function readMessage(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
