/** Waits for the kubelet to stop and to start the static pods. The node may have neither crictl nor a working kubeconfig. */
import { execFile } from 'node:child_process';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { get } from 'node:https';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { askMembers } from '../ask-members.ts';
import { toUrlHost } from './old-members.ts';
import { type PodName, parseProgramFlags, podNames, type StaticPod, type StaticPods } from './static-pods.ts';

const POLL_MS = 250;
const ANSWER_MS = 5000;
const RESTART_MS = 60_000;

/** A flag that distinguishes the static pod's process from the same program in another pod. */
const marks: Readonly<Record<PodName, string>> = {
  etcd: 'data-dir',
  'kube-apiserver': 'etcd-servers',
  'kube-controller-manager': 'kubeconfig',
  'kube-scheduler': 'kubeconfig',
};

/** Resolves to what `findObstacle` said last, which is undefined unless the time ran out. */
export async function waitUntilGone(
  findObstacle: () => Promise<string | undefined>,
  limitMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const end = performance.now() + limitMs;
  for (;;) {
    const obstacle = await findObstacle();
    if (obstacle === undefined || performance.now() > end) return obstacle;
    await delay(POLL_MS, undefined, { signal });
  }
}

type Started = Readonly<Partial<Record<PodName, Pick<StaticPod, 'flags'>>>>;

/** The pods whose process runs. */
export async function listRunning(pods: Started): Promise<PodName[]> {
  const running = await findProcesses(pods);
  return podNames.filter((name) => running.some((one) => one.name === name));
}

/** It has no data to lose. If this fails, the kubelet does the same later. */
export async function killApiServer(pods: Started): Promise<void> {
  for (const { name, id } of await findProcesses(pods)) {
    try {
      if (name === 'kube-apiserver') process.kill(id, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
  }
}

/** Static pods use the machine's network. */
async function findProcesses(pods: Started): Promise<{ name: PodName; id: number }[]> {
  const running: { name: PodName; id: number }[] = [];
  // A process may end while it is read.
  const readNetwork = (id: string) => readlink(`/proc/${id}/ns/net`).catch(() => '');
  const network = await readNetwork('self');
  for (const id of (await readdir('/proc')).filter((one) => /^\d+$/.test(one))) {
    const [program = '', ...words] = (await readFile(`/proc/${id}/cmdline`, 'utf8').catch(() => '')).split('\0');
    const name = podNames.find((one) => one === basename(program));
    const pod = name && pods[name];
    if (!name || !pod || parseProgramFlags(words).get(marks[name]) !== pod.flags.get(marks[name])) continue;
    if ((await readNetwork(id)) === network) running.push({ name, id: Number(id) });
  }
  return running;
}

/**
 * The kubelet delays a container that has ended repeatedly by up to five minutes, also after its manifest was away. Only a restart makes it
 * forget that. Other pods keep running. Resolves to false if it has failed.
 */
export const restartKubelet = (): Promise<boolean> =>
  new Promise((resolve) => {
    execFile('systemctl', ['restart', 'kubelet'], { timeout: RESTART_MS }, (error) => resolve(error === null));
  });

/** Waiting does not help. */
export class CertificateRefused extends Error {}

/** Why the control plane does not serve the restored data yet. Undefined once it does. */
export async function findWhyNotServing(
  { etcd, 'kube-apiserver': apiServer }: StaticPods,
  pkiFolder: string,
  revision: number,
): Promise<string | undefined> {
  const [endpoints = ''] = (etcd?.flags.get('advertise-client-urls') ?? '').split(',');
  const tlsFolder = endpoints.startsWith('https:') ? join(pkiFolder, 'etcd') : undefined;
  try {
    const named = { endpoints, engine: 'Etcd', tlsFolder, user: undefined };
    const status = await askMembers(named, {}, (engine, [own]) => engine.status(own!));
    if (status.revision < revision)
      return `etcd is at revision ${status.revision}, so it has not started with the restored data`;
  } catch (error) {
    const why = `etcd does not answer: ${(error as Error).message}`;
    if (error instanceof EngineError && /expired/i.test(error.message)) throw new CertificateRefused(why);
    return why;
  }
  return apiServer && (await askApiServer(apiServer, pkiFolder));
}

async function askApiServer({ flags }: StaticPod, pkiFolder: string): Promise<string | undefined> {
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
    get(url, { ca, cert, key, agent: false, signal: AbortSignal.timeout(ANSWER_MS) }, async (answer) => {
      const text = Buffer.concat(await answer.toArray().catch(() => [])).toString();
      const failed = text.match(/(?<=^\[-\])\S+/gm)?.join(', ') ?? `status ${answer.statusCode}`;
      resolve(answer.statusCode === 200 ? undefined : `kube-apiserver is not ready (${failed})`);
    }).on('error', fail);
  });
}
