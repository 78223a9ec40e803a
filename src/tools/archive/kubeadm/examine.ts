/** Compares a moment with this machine's files, and finds out what a restore would do. It changes nothing. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { readEncryptionRules } from '../../../archives/kubernetes/encryption-config.ts';
import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { normalizeEtcdPrefix } from '../../../archives/kubernetes/object-keys.ts';
import type { HistoryAtMoment } from '../history/open-source.ts';
import { KUBERNETES_FOLDER, type KubeadmCommand } from '../kubeadm-flags.ts';
import { type Carried, carrySettings } from './carried-settings.ts';
import { checkAuthority, checkCertificates } from './check-certificates.ts';
import { checkEncryption, type EncryptionFile } from './check-encryption.ts';
import { readPresentData } from './data-folder.ts';
import { findReplacedNode } from './init-configuration.ts';
import { pkiFolderOf } from './kubeadm-defaults.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { listNeeds, type MachineNeeds, minorOf } from './machine-needs.ts';
import { checkNodeAddresses, chooseNodeAddresses } from './node-addresses.ts';
import { findOwnMember, hostOf, isOwnAddress, toUrlHost } from './old-members.ts';
import { type KubeadmBackup, readBackup } from './read-backup.ts';
import { activeFolder, findHostPath, inCopy, type StaticPods, textAt } from './static-pods.ts';
import type { Verdict } from './verdict.ts';

export interface Examined {
  readonly backup: KubeadmBackup;
  /** For a new machine, as are `needs`. */
  readonly carried: Carried;
  readonly needs: MachineNeeds;
  /** For the kubelet's `--node-ip`. */
  readonly nodeAddresses: readonly string[];
  readonly verdicts: readonly Verdict[];
  readonly dataFolder: string;
  /** Undefined if this machine is no member of the old etcd, and was given no address. */
  readonly peerUrl: string | undefined;
  /** The peer URLs of all members, without this machine's. */
  readonly others: readonly string[];
  /** See `RestoreRecord.replaced`. */
  readonly replaced: string | undefined;
  /** Of the data that the folder has now. 0 if there are none. */
  readonly presentRevision: number;
}

const NO_MIRROR = 'this moment has no mirror pod of kube-apiserver';

export function findPkiFolder(command: KubeadmCommand, pods: StaticPods, backup?: KubeadmBackup): string {
  const file = pods['kube-apiserver'] && findHostPath(pods['kube-apiserver'], 'client-ca-file');
  return inCopy(command.kubernetesFolder, file ? dirname(file) : pkiFolderOf(backup?.configuration));
}

/** `old`: the folder that the backup names. */
export function findDataFolder(command: KubeadmCommand, { etcd }: StaticPods, old = '/var/lib/etcd'): string {
  const used = etcd && findHostPath(etcd, 'data-dir');
  if (used !== undefined && (command.dataFolder ?? used) !== used)
    throw unsuited(`--data-dir is ${command.dataFolder}, but this node's etcd uses ${used}. Leave the flag out`);
  return used ?? command.dataFolder ?? old;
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
  const listed = past.summary!.meta.configuration.servers.map(({ address }) => address);
  const peerUrl = await findPeerUrl(command, pods, listed);
  const read = (decryption?: Decryption) => {
    const backup = open(decryption);
    // With another address, a machine replaces none of several nodes, but it still needs the flags of one.
    const node = (peerUrl === undefined ? undefined : findReplacedNode(backup, peerUrl)) ?? backup.nodes[0];
    return { backup, node, carried: carrySettings(backup.configuration, node) };
  };
  const plain = read().carried;
  const used = findEncryptionFile(command, pods, plain);
  if (used !== undefined) expectFileUsed(command, pods, plain, false);
  const file = await readEncryptionFile(command, used);
  const { backup, node, carried } = read(file.content?.all);
  expectSuited(command, pods, carried);
  if (used === undefined) expectFileUsed(command, pods, carried, true);
  const whyUnknown = explainUnknownFile(pods, carried);
  const pkiFolder = findPkiFolder(command, pods, backup);
  const files = { kubernetesFolder: command.kubernetesFolder, pkiFolder, isNewMachine: pods.etcd === undefined };
  const ranWith = node?.pods.etcd && findHostPath(node.pods.etcd, 'data-dir');
  const dataFolder = findDataFolder(command, pods, ranWith ?? textAt(backup.configuration, 'etcd', 'local', 'dataDir'));
  // On another machine, the folder is not this cluster's.
  const present = peerUrl === undefined ? undefined : await readPresentData(dataFolder);
  const known = [...listed, ...(present?.servers ?? []).map((server) => server.address)];
  // The flag keeps the members of the day on which this node joined, so it is only the last resort.
  const initial = known.includes(peerUrl ?? '') ? [] : (pods.etcd?.flags.get('initial-cluster')?.split(',') ?? []);
  const members = [...known, ...initial.map((entry) => entry.replace(/^[^=]*=/, ''))];
  const addresses = chooseNodeAddresses(node, hostOf(peerUrl ?? ''));
  const verdicts = [
    ...(await checkEncryption(
      past,
      backup.prefix,
      { file: { ...file, whyUnknown }, isAllowed: command.allowsUnreadable },
      signal,
    )),
    await checkAuthority(pkiFolder, backup.authorities, command.allowsOtherCa),
    ...(await checkCertificates(files, Date.now())),
    ...checkMirror(carried),
    ...checkVersion(pods, backup),
    ...checkAddress(pods, backup, peerUrl),
    ...(files.isNewMachine && peerUrl !== undefined ? checkNodeAddresses(addresses) : []),
  ];
  const others = [...new Set(members)].filter((url) => url !== peerUrl && url !== '');
  const needs = listNeeds(carried, node);
  const replaced =
    command.address !== undefined && listed.length === 1 ? others.find((url) => url === listed[0]) : undefined;
  const presentRevision = present?.revision ?? 0;
  const nodeAddresses = addresses.kept;
  return { backup, carried, needs, nodeAddresses, verdicts, dataFolder, peerUrl, others, replaced, presentRevision };
}

function expectSuited(
  { isConfirmed, kubernetesFolder }: KubeadmCommand,
  pods: StaticPods,
  { configuration, extras }: Carried,
): void {
  const cure = 'Restore it with its own tools, from the file of: raftsman archive export';
  if (pods.etcd === undefined && (pods['kube-apiserver'] || fieldAt(configuration, 'etcd', 'external')))
    throw unsuited(`this cluster's etcd is no static pod of kubeadm. ${cure}`);
  // etcd would apply the old log to the restored data.
  if ((pods.etcd ?? extras.etcd).flags.has('wal-dir'))
    throw unsuited(`this cluster's etcd has --wal-dir, and this command replaces only its data folder. ${cure}`);
  // With a copy that has no manifests, this node would count as a new machine, and keep running.
  if (
    isConfirmed &&
    kubernetesFolder !== KUBERNETES_FOLDER &&
    existsSync(join(activeFolder(KUBERNETES_FOLDER), 'etcd.yaml'))
  )
    throw unsuited(`this node uses ${KUBERNETES_FOLDER}. Put your files there, and leave out --kubernetes-dir`);
}

/** The file that kube-apiserver will read after the restore. */
function findEncryptionFile(command: KubeadmCommand, pods: StaticPods, { extras }: Carried): string | undefined {
  const named = findHostPath(pods['kube-apiserver'] ?? extras['kube-apiserver'], 'encryption-provider-config');
  return named && inCopy(command.kubernetesFolder, named);
}

async function readEncryptionFile(
  { encryptionConfig: given }: KubeadmCommand,
  used: string | undefined,
): Promise<EncryptionFile> {
  const path = given ?? used;
  const isRead = path !== undefined && (given !== undefined || existsSync(path));
  return { path, content: isRead ? await readEncryptionRules(path) : undefined };
}

/** Undefined unless a new kube-apiserver would get no file, and only the missing mirror pod could have named one. */
function explainUnknownFile(pods: StaticPods, { configuration, extras, hasMirror }: Carried): string | undefined {
  if (hasMirror || pods['kube-apiserver'] || configuration === undefined) return undefined;
  if (findHostPath(extras['kube-apiserver'], 'encryption-provider-config')) return undefined;
  return `${NO_MIRROR}, so a new one would get no encryption configuration. Choose another moment with --at`;
}

/**
 * The check of the Secrets would pass with a file that kube-apiserver never sees. `isSealed`: only the given file has
 * opened the backup's flags.
 */
function expectFileUsed(command: KubeadmCommand, pods: StaticPods, carried: Carried, isSealed: boolean): void {
  const { encryptionConfig: given, isConfirmed } = command;
  const used = findEncryptionFile(command, pods, carried);
  const isNew = pods['kube-apiserver'] === undefined;
  if (given === undefined || given === used) return;
  if (used === undefined && isNew && carried.configuration !== undefined)
    throw unsuited(
      explainUnknownFile(pods, carried) ??
        `at this moment, kube-apiserver had no --encryption-provider-config, so a new one would not read ${given}. Leave out --encryption-config, or choose another moment with --at`,
    );
  if (!isConfirmed) return;
  if (used !== undefined) {
    const cure = isSealed ? 'name that file' : 'leave out --encryption-config';
    throw unsuited(`kube-apiserver reads ${used}, not ${given}. Put the keys there, and ${cure}`);
  }
  if (!isNew)
    throw unsuited(`the manifest of kube-apiserver lacks --encryption-provider-config, so it would not read ${given}`);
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

function checkMirror({ hasMirror }: Carried): Verdict[] {
  if (hasMirror) return [];
  const message = `${NO_MIRROR}, so a new machine would lack the flags, files and static pods that you have added by hand. Add them there, or choose another moment with --at`;
  return [{ label: 'flags', result: 'Warning', message }];
}

function checkVersion(pods: StaticPods, { configuration }: KubeadmBackup): Verdict[] {
  const own = minorOf(pods['kube-apiserver']?.image);
  const then = minorOf(textAt(configuration, 'kubernetesVersion'));
  if (!own || !then || own === then) return [];
  const message = `the backup is of Kubernetes ${then}, and this node runs ${own}. kubeadm keeps the manifests from before an upgrade in /etc/kubernetes/tmp`;
  return [{ label: 'version', result: 'Warning', message }];
}

function checkAddress(pods: StaticPods, backup: KubeadmBackup, peerUrl: string | undefined): Verdict[] {
  const node = pods.etcd === undefined && peerUrl !== undefined ? findReplacedNode(backup, peerUrl) : undefined;
  const old = node?.address;
  if (!old || old === hostOf(peerUrl!)) return [];
  const users = textAt(backup.configuration, 'controlPlaneEndpoint')
    ? 'your load balancer'
    : 'each kubelet, the ConfigMaps kube-proxy and cluster-info,';
  const message = `the old machine had ${old}. Change that address in ${users} and in the RaftCluster, or give it to this machine`;
  return [{ label: 'address', result: 'Warning', message }];
}
