/** Compares a moment with this machine's files, and finds out what a restore would do. It changes nothing. */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { readEncryptionRules } from '../../../archives/kubernetes/encryption-config.ts';
import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { normalizeEtcdPrefix } from '../../../archives/kubernetes/object-keys.ts';
import type { HistoryAtMoment } from '../history/open-source.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import { checkAuthority, checkCertificates } from './check-certificates.ts';
import { checkEncryption, type EncryptionFile } from './check-encryption.ts';
import { readPresentData } from './data-folder.ts';
import { findReplacedNode } from './init-configuration.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { findOwnMember, hostOf, isOwnAddress, toUrlHost } from './old-members.ts';
import { type KubeadmBackup, readBackup } from './read-backup.ts';
import { activeFolder, findHostPath, type StaticPods, textAt } from './static-pods.ts';
import type { Verdict } from './verdict.ts';

export interface Examined {
  readonly backup: KubeadmBackup;
  readonly verdicts: readonly Verdict[];
  readonly dataFolder: string;
  /** Undefined if this machine is no member of the old etcd, and was given no address. */
  readonly peerUrl: string | undefined;
  /** The peer URLs of all members, without this machine's. */
  readonly others: readonly string[];
  /** Of the data that the folder has now. 0 if there are none. */
  readonly presentRevision: number;
}

/** A copy of `/etc/kubernetes` has the files that its manifests name there. */
function inCopy({ kubernetesFolder }: KubeadmCommand, path: string): string {
  const inside = relative(KUBERNETES_FOLDER, path);
  return inside.startsWith('..') ? path : join(kubernetesFolder, inside);
}

export function findPkiFolder(command: KubeadmCommand, pods: StaticPods, backup?: KubeadmBackup): string {
  const file = pods['kube-apiserver'] && findHostPath(pods['kube-apiserver'], 'client-ca-file');
  const folder = file ? dirname(file) : textAt(backup?.configuration, 'certificatesDir');
  return inCopy(command, folder ?? join(KUBERNETES_FOLDER, 'pki'));
}

export function findDataFolder(command: KubeadmCommand, { etcd }: StaticPods, backup?: KubeadmBackup): string {
  const used = etcd && findHostPath(etcd, 'data-dir');
  if (used !== undefined && (command.dataFolder ?? used) !== used)
    throw unsuited(`--data-dir is ${command.dataFolder}, but this node's etcd uses ${used}. Leave the flag out`);
  return used ?? command.dataFolder ?? textAt(backup?.configuration, 'etcd', 'local', 'dataDir') ?? '/var/lib/etcd';
}

const unsuited = (message: string) => new KubeadmError('KUBEADM_UNSUITED', message);

export async function examine(
  command: KubeadmCommand,
  pods: StaticPods,
  past: HistoryAtMoment,
  signal: AbortSignal,
): Promise<Examined> {
  const apiServer = pods['kube-apiserver'];
  const open = await readBackup(past, normalizeEtcdPrefix(apiServer?.flags.get('etcd-prefix') ?? 'registry'), signal);
  const file = await readEncryptionFile(command, pods, open());
  const backup = open(file.content?.all);
  expectSuited(command, pods, backup);
  const pkiFolder = findPkiFolder(command, pods, backup);
  const files = { kubernetesFolder: command.kubernetesFolder, pkiFolder, isNewMachine: pods.etcd === undefined };
  const dataFolder = findDataFolder(command, pods, backup);
  const listed = past.summary!.meta.configuration.servers.map(({ address }) => address);
  const peerUrl = await findPeerUrl(command, pods, listed);
  // On another machine, the folder is not this cluster's.
  const present = peerUrl === undefined ? undefined : await readPresentData(dataFolder);
  const initial = pods.etcd?.flags.get('initial-cluster')?.split(',') ?? [];
  const members = [
    ...listed,
    ...(present?.servers ?? []).map((one) => one.address),
    ...initial.map((one) => one.replace(/^[^=]*=/, '')),
  ];
  const verdicts = [
    ...(await checkEncryption(past, backup.prefix, { file, isAllowed: command.allowsUnreadable }, signal)),
    await checkAuthority(pkiFolder, backup.authorities, command.allowsOtherCa),
    ...(await checkCertificates(files, Date.now())),
    ...checkVersion(pods, backup),
    ...checkAddress(pods, backup, peerUrl),
  ];
  const others = [...new Set(members)].filter((url) => url !== peerUrl && url !== '');
  return { backup, verdicts, dataFolder, peerUrl, others, presentRevision: present?.revision ?? 0 };
}

function expectSuited(
  { isConfirmed, kubernetesFolder }: KubeadmCommand,
  pods: StaticPods,
  backup: KubeadmBackup,
): void {
  const cure = 'Restore it with its own tools, from the file of: raftsman archive export --raise-revision';
  if (pods.etcd === undefined && (pods['kube-apiserver'] || fieldAt(backup.configuration, 'etcd', 'external')))
    throw unsuited(`this cluster's etcd is no static pod of kubeadm. ${cure}`);
  // etcd would apply the old log to the restored data.
  const extraArgs = JSON.stringify(fieldAt(backup.configuration, 'etcd', 'local', 'extraArgs') ?? null);
  if (pods.etcd?.flags.has('wal-dir') ?? extraArgs.includes('"wal-dir"'))
    throw unsuited(`this cluster's etcd has --wal-dir, and this command replaces only its data folder. ${cure}`);
  // With a copy that has no manifests, this node would count as a new machine, and keep running.
  if (
    isConfirmed &&
    kubernetesFolder !== KUBERNETES_FOLDER &&
    existsSync(join(activeFolder(KUBERNETES_FOLDER), 'etcd.yaml'))
  )
    throw unsuited(`this node uses ${KUBERNETES_FOLDER}. Put your files there, and leave out --kubernetes-dir`);
}

async function readEncryptionFile(
  command: KubeadmCommand,
  pods: StaticPods,
  backup: KubeadmBackup,
): Promise<EncryptionFile> {
  const apiServer = pods['kube-apiserver'];
  const named = findHostPath(apiServer ?? backup.apiServer, 'encryption-provider-config');
  const used = named && inCopy(command, named);
  const { encryptionConfig: given } = command;
  // The check would pass with a file that kube-apiserver never sees.
  if (command.isConfirmed && given !== undefined && given !== used && (used || apiServer))
    throw unsuited(
      used
        ? `kube-apiserver reads ${used}, not ${given}. Put the keys there, and leave out --encryption-config`
        : `the manifest of kube-apiserver lacks --encryption-provider-config, so it would not read ${given}`,
    );
  const path = given ?? used;
  const isRead = path !== undefined && (given !== undefined || existsSync(path));
  return { path, content: isRead ? await readEncryptionRules(path) : undefined };
}

async function findPeerUrl({ address }: KubeadmCommand, { etcd }: StaticPods, listed: readonly string[]) {
  const [advertised] = etcd?.flags.get('initial-advertise-peer-urls')?.split(',') ?? [];
  if (advertised !== undefined && address !== undefined && address !== hostOf(advertised))
    throw unsuited(`--address is for a new machine. This node's etcd is ${advertised}: leave the flag out`);
  if (advertised !== undefined) return findOwnMember([advertised]);
  if (address === undefined) return findOwnMember(listed);
  if (!(await isOwnAddress(address))) throw unsuited(`--address is ${address}, which is no address of this machine`);
  return listed.find((url) => hostOf(url) === address) ?? `https://${toUrlHost(address)}:2380`;
}

function checkVersion(pods: StaticPods, { configuration }: KubeadmBackup): Verdict[] {
  const minorOf = (text = '') => /(?:^|:)v(\d+\.\d+)\./.exec(text)?.[1];
  const [own, then] = [minorOf(pods['kube-apiserver']?.image), minorOf(textAt(configuration, 'kubernetesVersion'))];
  if (!own || !then || own === then) return [];
  const message = `the backup is of Kubernetes ${then}, and this node runs ${own}. kubeadm keeps the manifests from before an upgrade in /etc/kubernetes/tmp`;
  return [{ label: 'version', result: 'Warning', message }];
}

function checkAddress(pods: StaticPods, backup: KubeadmBackup, peerUrl: string | undefined): Verdict[] {
  const node = pods.etcd === undefined && peerUrl !== undefined ? findReplacedNode(backup, peerUrl) : undefined;
  const old = node && hostOf(`https://${node.host}`);
  if (!old || old === hostOf(peerUrl!)) return [];
  const users = textAt(backup.configuration, 'controlPlaneEndpoint')
    ? 'your load balancer'
    : 'each kubelet, the ConfigMaps kube-proxy and cluster-info,';
  const message = `the old machine had ${old}. Change that address in ${users} and in the RaftCluster, or give it to this machine`;
  return [{ label: 'address', result: 'Warning', message }];
}
