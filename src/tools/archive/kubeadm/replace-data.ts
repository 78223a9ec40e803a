/** The steps of a restore from the moment that its new data are whole. Each can be repeated after a kill. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { writeAside } from '../../../archives/format/file.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import {
  CertificateRefused,
  findWhyNotServing,
  killApiServer,
  listRunning,
  restartKubelet,
  waitUntilGone,
} from './control-plane.ts';
import {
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
import { isListening } from './old-members.ts';
import { describeCopy, describeInit, describeRest, describeUndo } from './restore-words.ts';
import { activeFolder, parkedFolder, parkManifests, returnManifests, type StaticPods } from './static-pods.ts';

/** How long kube-apiserver gets to end by itself, once the other pods have. */
const API_SERVER_MS = 2_000;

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
  const { command, pods, say } = run;
  if (!isInPlace) {
    await stopControlPlane(run, data, record);
    await putInPlace(data, record);
  }
  say(`${data} has the restored data. etcd begins with them at revision ${record.revision}`);
  const kept = keptFolder(data, record);
  const hasData = ((await readPresentData(kept))?.revision ?? 0) > 1;
  const undo = [
    ...(existsSync(kept) ? [`The old data are in ${kept}. Delete that folder once you are sure.`] : []),
    ...(hasData ? describeUndo(command, kept, record) : []),
  ];
  if (pods.etcd === undefined) {
    const { initConfiguration } = record;
    if (initConfiguration !== undefined) await writeAside(initFile(data), (file) => file.writeFile(initConfiguration));
    const hasRun = existsSync(join(command.kubernetesFolder, 'kubelet.conf'));
    const moved = `If you have moved the static pods' manifests, move them back to ${activeFolder(command.kubernetesFolder)}. Otherwise:`;
    say('', ...(hasRun ? [moved] : []), ...describeCopy(command), ...describeInit(data, record));
  } else {
    const fault = await startControlPlane(run, record);
    if (fault !== undefined) {
      await markEnded(data);
      throw new KubeadmError('KUBEADM_NOT_STARTED', `the data are restored, but ${fault}`, undo);
    }
    say('Kubernetes answers again');
  }
  say(...(undo.length > 0 ? ['', ...undo] : []), '', ...describeRest(command, record));
  await markEnded(data);
}

async function stopControlPlane(
  { command, pods, signal, limitMs, say }: NodeRun,
  data: string,
  { peerUrl }: RestoreRecord,
) {
  const { kubernetesFolder } = command;
  const findRunning = async () => {
    const running = await listRunning({ etcd: { flags: new Map([['data-dir', data]]) }, ...pods });
    if (running.length > 0) return running.join(', ');
    return (await isListening(peerUrl)) ? `the etcd at ${peerUrl}` : undefined;
  };
  if (pods.etcd === undefined) {
    const running = await findRunning();
    if (running === undefined) return;
    const message = `${running} runs, and ${activeFolder(kubernetesFolder)} has no etcd.yaml. Stop it, and run this command again`;
    throw new KubeadmError('KUBEADM_NOT_STOPPED', message);
  }
  say(
    `stopping the control plane, whose manifests wait in ${parkedFolder(kubernetesFolder)}. If this is interrupted, run the same command again`,
  );
  await parkManifests(kubernetesFolder);
  const findOthers = () => findRunning().then((names) => (names === 'kube-apiserver' ? undefined : names));
  let running = await waitUntilGone(findOthers, limitMs, signal);
  if (running === undefined) {
    // Without etcd it hangs for its whole grace period of 30 s. Its clients would back off meanwhile, and return up to a minute late.
    if ((await waitUntilGone(findRunning, API_SERVER_MS, signal)) === 'kube-apiserver') await killApiServer(pods);
    running = await waitUntilGone(findRunning, limitMs, signal);
  }
  if (running === undefined) return;
  // Otherwise a kubelet that returns would stop the control plane at an unexpected time.
  await returnManifests(kubernetesFolder);
  throw new KubeadmError(
    'KUBEADM_NOT_STOPPED',
    `the kubelet has not stopped ${running}. The manifests are back, and etcd's data are as they were. Check the kubelet with systemctl status kubelet, and run this command again`,
  );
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
  try {
    const why = await waitUntilGone(() => findWhyNotServing(pods, pkiFolder, revision), limitMs, signal);
    return why && `${why}. Check the kubelet with systemctl status kubelet, and the logs in /var/log/pods`;
  } catch (error) {
    if (!(error instanceof CertificateRefused)) throw error;
    return `${error.message}. Run kubeadm certs renew all, and then this command with --again`;
  }
}
