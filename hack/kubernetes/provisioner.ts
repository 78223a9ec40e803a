/**
 * A program in the cluster that creates a `local` volume, a folder of the node, for each claim of its class. Unlike
 * hostPath volumes, these support fsGroup, so that pods without root can write to them. It is also the controller of
 * the CSI driver for the class `attached`.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createLog } from '../../src/base/log.ts';
import { createClient } from '../../src/kube/client.ts';
import { isAlreadyExists } from '../../src/kube/errors.ts';
import { persistentVolumeClaims, storageClasses } from '../../src/kube/kinds.ts';
import type { KubeObject, Live, Manifest, ResourceType } from '../../src/kube/objects.ts';
import { quantity } from '../../src/kube/quantity.ts';
import { createReflector } from '../../src/kube/reflector.ts';

/** The settings of the program, as JSON. */
export interface ProvisionerSettings {
  readonly server: string;
  /** Paths of files. */
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
  /** The names of the default StorageClass and its provisioner. Other classes may name that one too. */
  readonly className: string;
  readonly provisioner: string;
  /** The class whose volumes are file systems of the claimed size. */
  readonly sizedClassName: string;
  readonly node: string;
  /** The folder for all volumes. */
  readonly folder: string;
  /** The name of the CSI driver, and the folder for its volumes. */
  readonly attached: { readonly driver: string; readonly folder: string };
}

interface Claim extends KubeObject {
  readonly spec: {
    readonly storageClassName?: string;
    readonly volumeName?: string;
    readonly accessModes?: readonly string[];
    readonly resources?: { readonly requests?: { readonly storage?: string } };
  };
}

interface Volume extends KubeObject {
  readonly spec: {
    readonly persistentVolumeReclaimPolicy?: string;
    readonly local?: { readonly path: string };
    readonly csi?: { readonly volumeHandle: string };
  };
  readonly status?: { readonly phase?: string };
}

interface Attachment extends KubeObject {
  readonly spec: { readonly attacher: string };
  readonly status?: { readonly attached?: boolean };
}

const provisionedBy = 'pv.kubernetes.io/provisioned-by';
const claimType = persistentVolumeClaims as unknown as ResourceType<Claim>;
const volumeType: ResourceType<Volume> = {
  group: '',
  version: 'v1',
  kind: 'PersistentVolume',
  plural: 'persistentvolumes',
  namespaced: false,
};

const attachmentType: ResourceType<Attachment> = {
  group: 'storage.k8s.io',
  version: 'v1',
  kind: 'VolumeAttachment',
  plural: 'volumeattachments',
  namespaced: false,
};

const settings = JSON.parse(process.argv[2]!) as ProvisionerSettings;
const log = createLog({ format: 'text' });
const file = (path: string) => readFileSync(path, 'utf8');
const credentials = {
  headers: {},
  tls: { ca: file(settings.authority), cert: file(settings.certificate), key: file(settings.key) },
};
const client = createClient({
  server: new URL(settings.server),
  namespace: 'default',
  credentials: async () => credentials,
  forget: () => {},
});

const volumeOf = ({ metadata }: Live<Claim>): string => `pvc-${metadata.uid}`;

const isMounted = (path: string): boolean => existsSync(path) && statSync(path).dev !== statSync(settings.folder).dev;

/** The image is sparse, and takes only as much of the machine's disk as its files do. */
function mountImage(path: string, bytes: number): void {
  execFileSync('mkfs.ext4', ['-qF', '-m0', `${path}.img`, `${Math.ceil(bytes / 1024)}k`]);
  execFileSync('mount', ['-o', 'loop,discard,noinit_itable', `${path}.img`, path]);
  // Otherwise the machine would cache what the pod's memory limit has no room for.
  const device = execFileSync('findmnt', ['-no', 'SOURCE', path], { encoding: 'utf8' }).trim();
  execFileSync('losetup', ['--direct-io=on', device]);
}

const provisionerOf = ({ metadata }: Live<Claim>) => metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];

/** Creates a folder that only the first node has. Returns the fields of its PersistentVolume. */
function createLocal(claim: Live<Claim>): object {
  const path = join(settings.folder, volumeOf(claim));
  mkdirSync(path, { recursive: true });
  if (claim.spec.storageClassName === settings.sizedClassName && !isMounted(path))
    mountImage(path, quantity(claim.spec.resources!.requests!.storage!)!);
  // Pods without fsGroup can write too. This sets the rights whatever the umask is.
  chmodSync(path, 0o777);
  const here = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [settings.node] }] };
  return { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [here] } } };
}

/** Like a new disk with ext4, the folder belongs to root and has a lost+found. So pods without root need fsGroup. */
function createAttached(claim: Live<Claim>): object {
  const { driver, folder } = settings.attached;
  const path = join(folder, volumeOf(claim));
  mkdirSync(join(path, 'lost+found'), { recursive: true, mode: 0o700 });
  chmodSync(path, 0o755);
  return { csi: { driver, volumeHandle: volumeOf(claim) } };
}

async function provision(claim: Live<Claim>): Promise<void> {
  const isAttached = provisionerOf(claim) === settings.attached.driver;
  const source = isAttached ? createAttached(claim) : createLocal(claim);
  const provisioner = isAttached ? settings.attached.driver : settings.provisioner;
  const { name, namespace, uid, resourceVersion } = claim.metadata;
  const type = await client.find(storageClasses, { name: claim.spec.storageClassName! });
  const volume: Manifest = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: volumeOf(claim), annotations: { [provisionedBy]: provisioner } },
    spec: {
      capacity: { storage: claim.spec.resources?.requests?.storage },
      accessModes: claim.spec.accessModes,
      persistentVolumeReclaimPolicy: type?.reclaimPolicy ?? 'Delete',
      storageClassName: claim.spec.storageClassName,
      volumeMode: 'Filesystem',
      ...source,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid, resourceVersion },
    },
  };
  await client.create(volumeType, volume as unknown as Volume).catch((error: unknown) => {
    if (!isAlreadyExists(error)) throw error;
  });
}

async function remove({ metadata, spec }: Live<Volume>): Promise<void> {
  const path = spec.local?.path ?? join(settings.attached.folder, spec.csi!.volumeHandle);
  if (spec.local && isMounted(path)) execFileSync('umount', [path]);
  for (const each of [path, `${path}.img`]) rmSync(each, { recursive: true, force: true });
  await client.delete(volumeType, { name: metadata.name });
}

/**
 * Kubernetes has already decided that the node may have the volume. Every node sees the folder, so there is nothing
 * else to do.
 */
async function attach({ metadata }: Live<Attachment>): Promise<void> {
  await client.patch(
    attachmentType,
    { name: metadata.name },
    { status: { attached: true } },
    { subresource: 'status' },
  );
}

const attachments = new Map<string, Live<Attachment>>();
const claims = new Map<string, Live<Claim>>();
const volumes = new Map<string, Live<Volume>>();
const isOurs = (provisioner: string | undefined) =>
  provisioner === settings.provisioner || provisioner === settings.attached.driver;
/** With WaitForFirstConsumer, Kubernetes names the provisioner only after the scheduler has chosen a node. */
const needed = (claim: Live<Claim>) =>
  (claim.spec.storageClassName === settings.className || isOurs(provisionerOf(claim))) &&
  !claim.spec.volumeName &&
  claim.metadata.deletionTimestamp === undefined;
const requested = ({ spec, status }: Live<Attachment>) =>
  spec.attacher === settings.attached.driver && !status?.attached;
const released = ({ metadata, spec, status }: Live<Volume>) =>
  isOurs(metadata.annotations?.[provisionedBy]) &&
  metadata.deletionTimestamp === undefined &&
  status?.phase === 'Released' &&
  spec.persistentVolumeReclaimPolicy === 'Delete';

let waits = Promise.resolve();
let asked = false;

/** Checks all claims, volumes and attachments again, after the check that is running. */
function look(): void {
  if (asked) return;
  asked = true;
  waits = waits.then(async () => {
    asked = false;
    const work = [
      ...[...claims.values()].filter((claim) => needed(claim) && !volumes.has(volumeOf(claim))).map(provision),
      ...[...volumes.values()].filter(released).map(remove),
      ...[...attachments.values()].filter(requested).map(attach),
    ];
    const failures = (await Promise.allSettled(work)).filter(({ status }) => status === 'rejected');
    for (const { reason } of failures as PromiseRejectedResult[]) log.error('not done yet', { reason });
    if (failures.length > 0) setTimeout(look, 500);
  });
}

function keep<T extends KubeObject>(type: ResourceType<T>, known: Map<string, Live<T>>): Promise<void> {
  const upsert = (object: Live<T>) => {
    known.set(object.metadata.name + (object.metadata.namespace ?? ''), object);
    look();
  };
  const sink = {
    replace(objects: readonly Live<T>[]) {
      known.clear();
      for (const object of objects) upsert(object);
    },
    upsert,
    remove: (object: Live<T>) => void known.delete(object.metadata.name + (object.metadata.namespace ?? '')),
  };
  return createReflector({ client, type, sink, log, retryMs: [100, 2_000] }).run(new AbortController().signal);
}

await Promise.all([keep(claimType, claims), keep(volumeType, volumes), keep(attachmentType, attachments)]);
