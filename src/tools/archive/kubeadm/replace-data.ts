/** The steps of a restore from the moment that its new data are whole. Each can be repeated after a kill. */
import { addAbortListener } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { writeAside } from '../../../archives/format/file.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import { reword } from '../terminal-words.ts';
import {
  CertificateRefused,
  findWhyNotServing,
  hangingPods,
  isKubeletRunning,
  killHanging,
  listRunning,
  restartKubelet,
  waitUntilGone,
} from './control-plane.ts';
import {
  dropStaged,
  type EarlierRun,
  initFile,
  keptFolder,
  markEnded,
  putInPlace,
  type RestoreRecord,
  readPresentData,
} from './data-folder.ts';
import { findPkiFolder } from './examine.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { findMissing, listCopied } from './machine-needs.ts';
import { describeStart } from './machine-words.ts';
import { isListening } from './old-members.ts';
import { describeMoveBack } from './other-nodes.ts';
import { describeFinish, describeRest, describeUndo } from './restore-words.ts';
import {
  activeFolder,
  isAnyParked,
  type PodName,
  parkedFolder,
  parkManifests,
  returnManifests,
  type StaticPods,
} from './static-pods.ts';

/** How long kube-apiserver and the scheduler get to end by themselves, once the other pods have. */
const HANGING_MS = 2_000;

export interface NodeRun {
  readonly command: KubeadmCommand;
  readonly pods: StaticPods;
  readonly signal: AbortSignal;
  /** How long the kubelet may take to stop the pods, and to start them. */
  readonly limitMs: number;
  say(...lines: readonly string[]): void;
}

export async function finishRestore(
  run: NodeRun,
  data: string,
  { record, isInPlace }: Omit<EarlierRun, 'hasEnded'>,
): Promise<void> {
  const { command, pods, signal, say } = run;
  if (!isInPlace) await stopOrCancel(run, data, record);
  // From here on, a stop would leave the control plane down, or running with either data.
  using _told = addAbortListener(signal, () =>
    say('it is too late to cancel, so the restore only skips its last wait'),
  );
  if (!isInPlace) await putInPlace(data, record);
  say(`${data} has the restored data. etcd begins with them at revision ${record.revision}`);
  const kept = keptFolder(data, record);
  // An etcd that has started empty is far behind the backup, although kube-apiserver has written to it.
  const isWorthUndoing = ((await readPresentData(kept))?.revision ?? 0) >= (record.momentRevision ?? 2);
  const undo = [
    ...(existsSync(kept) ? [`The old data are in ${kept}. Delete that folder once you are sure.`] : []),
    ...(isWorthUndoing ? describeUndo(command, kept, record) : []),
  ];
  const rest = [...(undo.length > 0 ? ['', ...undo] : []), '', ...describeRest(command, record)];
  if (pods.etcd === undefined) {
    say('', ...(await prepareInit(command, data, record)));
  } else {
    const fault = await startControlPlane(run, record);
    if (fault !== undefined) {
      await markEnded(data);
      const again = signal.aborted ? describeFinish(command, record, 'To wait for it again:') : [];
      throw new KubeadmError('KUBEADM_NOT_STARTED', `the data are restored, but ${fault}`, [...again, ...rest]);
    }
    say('Kubernetes answers again');
  }
  say(...rest);
  await markEnded(data);
}

/** Resolves to the steps that are left on a new machine. */
async function prepareInit(command: KubeadmCommand, data: string, record: RestoreRecord): Promise<string[]> {
  const { initConfiguration, needs } = record;
  if (initConfiguration !== undefined) await writeAside(initFile(data), (file) => file.writeFile(initConfiguration));
  const copied = await listCopied(command);
  const hasRun = copied.length === 0 && existsSync(join(command.kubernetesFolder, 'kubelet.conf'));
  const moved = `If you have moved the static pods' manifests, move them back to ${activeFolder(command.kubernetesFolder)}, and skip these steps.`;
  const missing = needs && (await findMissing(command, needs));
  return [...(hasRun ? [moved] : []), ...describeStart({ command, data, record, missing, copied })];
}

/**
 * At Ctrl-C, it takes back what this run has done. It does not know how far an earlier run, or a person, has come with
 * a parked node.
 */
async function stopOrCancel(run: NodeRun, data: string, record: RestoreRecord): Promise<void> {
  const { command, pods, signal } = run;
  try {
    signal.throwIfAborted();
    await stopControlPlane(run, data, record);
    signal.throwIfAborted();
  } catch (error) {
    if (signal.aborted && !isAnyParked(pods) && !existsSync(keptFolder(data, record))) {
      const hasParked = existsSync(join(parkedFolder(command.kubernetesFolder), 'etcd.yaml'));
      await returnManifests(command.kubernetesFolder);
      await dropStaged(data);
      if (hasParked)
        run.say('the manifests are back, and the kubelet starts the control plane again. The new data are deleted');
    }
    throw error;
  }
}

const START_KUBELET = [
  'no kubelet runs, so this waits for it. Start it in another terminal:',
  '  systemctl start kubelet',
];

async function stopControlPlane(
  { command, pods, signal, limitMs, say }: NodeRun,
  data: string,
  { peerUrl }: RestoreRecord,
) {
  const { kubernetesFolder } = command;
  const findRunning = async (ignored: readonly PodName[] = []) => {
    const running = await listRunning({ etcd: { flags: new Map([['data-dir', data]]) }, ...pods });
    if (running.some((name) => !ignored.includes(name))) return running.join(', ');
    return (await isListening(peerUrl)) ? `the etcd at ${peerUrl}` : undefined;
  };
  if (pods.etcd === undefined) {
    const running = await findRunning();
    if (running === undefined) return;
    const message = `${running} runs, and ${activeFolder(kubernetesFolder)} has no etcd.yaml. Stop it, and run this command again`;
    throw new KubeadmError('KUBEADM_NOT_STOPPED', message);
  }
  say(`stopping the control plane, whose manifests wait in ${parkedFolder(kubernetesFolder)}. Ctrl-C cancels`);
  await parkManifests(kubernetesFolder);
  if (!(await isKubeletRunning()) && (await findRunning())) say(...START_KUBELET);
  const waiting = { limitMs, signal, onLong: (names: string) => say(`waiting for the kubelet to stop ${names}`) };
  let running = await waitUntilGone(() => findRunning(hangingPods), waiting);
  if (running === undefined) {
    // Without etcd they hang for their whole grace period of 30 s. Clients would back off meanwhile, and return up to a
    // minute late.
    if (await waitUntilGone(findRunning, { limitMs: HANGING_MS, signal })) await killHanging(pods);
    running = await waitUntilGone(findRunning, waiting);
  }
  if (running === undefined) return;
  // Otherwise a kubelet that returns would stop the control plane at an unexpected time.
  await returnManifests(kubernetesFolder);
  throw new KubeadmError(
    'KUBEADM_NOT_STOPPED',
    `the kubelet has not stopped ${running}. The manifests are back, and etcd's data are as they were. Check the kubelet with systemctl status kubelet, and run this command again`,
    await adviseMoveBack(command, data),
  );
}

/** For a restore that has replaced no data. */
export async function adviseMoveBack({ areOthersMoved }: KubeadmCommand, data: string): Promise<string[]> {
  // After an earlier restore this member is alone, and the others' old data would make a second Kubernetes.
  const isAlone = (await readPresentData(data))?.servers.length === 1;
  return areOthersMoved && !isAlone ? describeMoveBack(data) : [];
}

/** Resolves to what is wrong and its cure, or to undefined if Kubernetes serves the restored data. */
async function startControlPlane(run: NodeRun, { revision }: RestoreRecord): Promise<string | undefined> {
  const { command, pods, signal, limitMs, say } = run;
  say('starting the control plane');
  // Another folder may not be that of this machine's kubelet.
  const needsRestart =
    command.kubernetesFolder === KUBERNETES_FOLDER && existsSync(join(parkedFolder(KUBERNETES_FOLDER), 'etcd.yaml'));
  if (needsRestart && !(await restartKubelet()))
    say(
      'systemctl could not restart the kubelet. Restart it yourself, or it may wait five minutes before it starts etcd',
    );
  await returnManifests(command.kubernetesFolder);
  const pkiFolder = findPkiFolder(command, pods);
  const onLong = (why: string) => say(`waiting for the control plane, since ${reword(why)}`);
  try {
    const why = await waitUntilGone(() => findWhyNotServing(pods, pkiFolder, revision, signal), {
      limitMs,
      signal,
      onLong,
    });
    return why && `${why}. Check the kubelet with systemctl status kubelet, and the logs in /var/log/pods`;
  } catch (error) {
    if (!(error instanceof CertificateRefused)) {
      if (!signal.aborted) throw error;
      return 'the wait for Kubernetes was interrupted. The manifests are back, and the kubelet goes on starting it';
    }
    return `${error.message}. Run kubeadm certs renew all, and then this command with --again`;
  }
}
