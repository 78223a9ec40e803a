/**
 * Waits for the kubelet to stop and to start the static pods. The node may have neither crictl nor a working
 * kubeconfig.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { get } from 'node:https';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { askMembers } from '../ask-members.ts';
import { toUrlHost } from './old-members.ts';
import {
  type PodName,
  parseProgramFlags,
  podNames,
  readIfThere,
  type StaticPod,
  type StaticPods,
} from './static-pods.ts';

const POLL_MS = 250;
const ANSWER_MS = 5000;
const RESTART_MS = 60_000;
const FIRST_WORD_MS = 10_000;
const NEXT_WORD_MS = 30_000;

/** A flag that distinguishes the static pod's process from the same program in another pod. */
const marks: Readonly<Record<PodName, string>> = {
  etcd: 'data-dir',
  'kube-apiserver': 'etcd-servers',
  'kube-controller-manager': 'kubeconfig',
  'kube-scheduler': 'kubeconfig',
};

interface Waiting {
  readonly limitMs: number;
  readonly signal?: AbortSignal;
  /** Is told what still stands in the way, now and then. */
  onLong?(obstacle: string): void;
}

/** Resolves to what `findObstacle` said last, which is undefined unless the time ran out. */
export async function waitUntilGone(
  findObstacle: () => Promise<string | undefined>,
  { limitMs, signal, onLong }: Waiting,
): Promise<string | undefined> {
  const start = performance.now();
  for (let tellAt = start + FIRST_WORD_MS; ; await delay(POLL_MS, undefined, { signal })) {
    const obstacle = await findObstacle();
    const now = performance.now();
    if (obstacle === undefined || now > start + limitMs) return obstacle;
    if (now < tellAt) continue;
    onLong?.(obstacle);
    tellAt = now + NEXT_WORD_MS;
  }
}

type Started = Readonly<Partial<Record<PodName, Pick<StaticPod, 'flags'>>>>;

/** The pods whose process runs. */
export async function listRunning(pods: Started): Promise<PodName[]> {
  const running = await findProcesses(pods);
  return podNames.filter((name) => running.some((container) => container.name === name));
}

/** They hang without etcd, and have no data to lose. */
export const hangingPods: readonly PodName[] = ['kube-apiserver', 'kube-scheduler'];

/** If this fails, the kubelet does the same later. */
export async function killHanging(pods: Started): Promise<void> {
  for (const { name, id } of await findProcesses(pods)) {
    try {
      if (hangingPods.includes(name)) process.kill(id, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
  }
}

async function findProcesses(pods: Started): Promise<{ name: PodName; id: number }[]> {
  return (await listProcesses(podNames)).filter(
    ({ name, words }) =>
      pods[name] && new Map(parseProgramFlags(words)).get(marks[name]) === pods[name].flags.get(marks[name]),
  );
}

export const isKubeletRunning = async (): Promise<boolean> => (await listProcesses(['kubelet'])).length > 0;

/** `kubeadm init` and `kubeadm join` write the file. Without it, kubeadm's kubelet ends at once. */
export const isKubeletConfigured = async (kubernetesFolder: string): Promise<boolean> =>
  existsSync('/var/lib/kubelet/config.yaml') ||
  (await hasKubeletCertificate(kubernetesFolder)) ||
  (await isKubeletRunning());

/**
 * Finds a stopped kubelet that has other folders. It writes this file outside of the Kubernetes folder, so a copy of
 * that lacks it.
 */
async function hasKubeletCertificate(kubernetesFolder: string): Promise<boolean> {
  const kubeconfig = (await readIfThere(join(kubernetesFolder, 'kubelet.conf'))) ?? '';
  const file = /client-certificate: *(\/.*\/kubelet-client-current\.pem)/.exec(kubeconfig)?.[1];
  return file !== undefined && existsSync(file);
}

/** The processes of these programs that use the machine's network, as the kubelet and static pods do. */
async function listProcesses<Name extends string>(names: readonly Name[]) {
  const running: { name: Name; id: number; words: string[] }[] = [];
  // A process may end while it is read.
  const readNetwork = (id: string) => readlink(`/proc/${id}/ns/net`).catch(() => '');
  const network = await readNetwork('self');
  for (const id of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const [program = '', ...words] = (await readFile(`/proc/${id}/cmdline`, 'utf8').catch(() => '')).split('\0');
    const name = names.find((name) => name === basename(program));
    if (name && (await readNetwork(id)) === network) running.push({ name, id: Number(id), words });
  }
  return running;
}

/**
 * The kubelet delays a container that has ended repeatedly by up to five minutes, also after its manifest was away.
 * Only a restart makes it forget that. Other pods keep running. Resolves to false if it has failed.
 */
export const restartKubelet = (): Promise<boolean> =>
  new Promise((resolve) => {
    // In a process group of its own, it gets no Ctrl-C.
    spawn('systemctl', ['restart', 'kubelet'], { timeout: RESTART_MS, detached: true, stdio: 'ignore' })
      .once('error', () => resolve(false))
      .once('exit', (status) => resolve(status === 0));
  });

/** Waiting does not help. */
export class CertificateRefused extends Error {}

/** Why the control plane does not serve the restored data yet. Undefined once it does. */
export async function findWhyNotServing(
  { etcd, 'kube-apiserver': apiServer }: StaticPods,
  pkiFolder: string,
  revision: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [endpoints = ''] = (etcd?.flags.get('advertise-client-urls') ?? '').split(',');
  const tlsFolder = endpoints.startsWith('https:') ? join(pkiFolder, 'etcd') : undefined;
  try {
    const named = { endpoints, engine: 'Etcd', tlsFolder, user: undefined };
    const status = await askMembers(named, {}, (engine, [own]) => engine.status(own!, { signal }));
    if (status.revision < revision)
      return `etcd is at revision ${status.revision}, so it has not started with the restored data`;
  } catch (error) {
    const why = `etcd does not answer: ${(error as Error).message}`;
    if (error instanceof EngineError && /expired/i.test(error.message)) throw new CertificateRefused(why);
    return why;
  }
  return apiServer && (await askApiServer(apiServer, pkiFolder, signal));
}

async function askApiServer({ flags }: StaticPod, pkiFolder: string, stop: AbortSignal): Promise<string | undefined> {
  const url = `https://${toUrlHost(flags.get('advertise-address') ?? '127.0.0.1')}:${flags.get('secure-port') ?? 6443}/readyz`;
  const read = (name: string) => readFile(join(pkiFolder, name)).catch(() => undefined);
  // With a certificate, since anonymous requests may be turned off.
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'apiserver-kubelet-client.crt', 'apiserver-kubelet-client.key'].map(read),
  );
  return new Promise((resolve, reject) => {
    const fail = (error: NodeJS.ErrnoException) => {
      const why = `${url} does not answer: ${error.message}`;
      if (error.code === 'CERT_HAS_EXPIRED') reject(new CertificateRefused(why));
      else resolve(why);
    };
    const signal = AbortSignal.any([stop, AbortSignal.timeout(ANSWER_MS)]);
    get(url, { ca, cert, key, agent: false, signal }, async (answer) => {
      const text = Buffer.concat(await answer.toArray().catch(() => [])).toString();
      const failed = text.match(/(?<=^\[-\])\S+/gm)?.join(', ') ?? `status ${answer.statusCode}`;
      resolve(answer.statusCode === 200 ? undefined : `kube-apiserver is not ready (${failed})`);
    }).on('error', fail);
  });
}
