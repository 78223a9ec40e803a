/**
 * The real Velero with its plugin for S3, on a node that ends with the test file. Velero backs up and restores all
 * objects. It has no access to the node's volumes, so copies of their folders stand in for volume snapshots and for its
 * file system backup.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { GetObjectCommand, paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3';
import { addressesOf, withPort } from '../../hack/kubernetes/addresses.ts';
import { run, tail } from '../../hack/kubernetes/command.ts';
import { pki } from '../../hack/kubernetes/credentials.ts';
import { buildParts, compiledTool } from '../../hack/kubernetes/go-build.ts';
import { sourcesOf } from '../../hack/kubernetes/go-settings.ts';
import { goParts } from '../../hack/kubernetes/parts.ts';
import { cachedInside, clusterFolder, inside } from '../../hack/kubernetes/places.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { readRecord } from '../../hack/kubernetes/record.ts';
import { s3, s3Address } from '../../hack/kubernetes/s3.ts';
import { type Part, startPart } from '../../hack/kubernetes/sandbox.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';
import { anywhere, localName, newNamespace } from './namespace.ts';
import { image } from './setup.ts';

const NAMESPACE = 'velero';
const PREFIX = 'velero';
const REGION = 'us-east-1';
const WAIT = 'restore-wait';
/** Velero's node agent leaves such a file in a volume that it has filled. */
const FILLED = '.velero/filled';

export interface Backup {
  readonly name: string;
  readonly namespace: string;
  /** Velero's own list of what it has saved, as `Kind/name`. */
  readonly objects: readonly string[];
  /** The names of the members whose volumes were copied. */
  readonly members: readonly string[];
}

const ofVelero = (kind: string, name: string, spec: object) =>
  JSON.stringify({ apiVersion: 'velero.io/v1', kind, metadata: { name }, spec });

/** A copy of a member's volume, relative to the node's folder. */
const savedVolume = (backup: string, member: string) => `saved-volumes/${backup}/${member}`;
const onHost = (path: string) => join(clusterFolder(localName()), path);

async function copyFolder(from: string, to: string): Promise<void> {
  mkdirSync(to, { recursive: true });
  await run('cp', ['--archive', '--sparse=always', `${from}/.`, to]);
}

async function applyDefinitions(kubectl: Kubectl): Promise<void> {
  const cwd = sourcesOf(goParts.velero);
  const { Dir } = JSON.parse(await run('go', ['mod', 'download', '-json', 'github.com/vmware-tanzu/velero'], { cwd }));
  const files = ['v1', 'v2alpha1'].map((version) => `--filename=${Dir}/config/crd/${version}/bases`);
  await kubectl.run(['apply', '--server-side', ...files]);
  await kubectl.run(['wait', '--for=condition=Established', `--timeout=${patienceMs}ms`, ...files]);
}

/** A workload of this kind that runs no pod. */
export function idleWorkload(kind: string, name: string): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image }] } };
  const spec = { replicas: 0, selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec };
}

export class Velero {
  #restores = 0;
  readonly #kubectl = anywhere().in(NAMESPACE);
  readonly #server: Part;
  readonly #bucket: S3Client;

  static async start(): Promise<Velero> {
    await buildParts(['velero', 'velero-plugin-for-aws'], toStderr());
    const { sandbox, slot, isIPv4 } = readRecord(localName())!;
    const endpoint = `http://${withPort(s3Address(addressesOf(slot!, isIPv4)), s3.port)}`;
    const kubectl = await newNamespace(NAMESPACE);
    await applyDefinitions(kubectl);
    // A restore of pods reads the image of this Deployment.
    await kubectl.apply(JSON.stringify(idleWorkload('Deployment', 'velero')));
    await kubectl.apply(
      ofVelero('BackupStorageLocation', 'default', {
        provider: 'aws',
        default: true,
        objectStorage: { bucket: s3.bucket, prefix: PREFIX },
        config: { region: REGION, s3Url: endpoint, s3ForcePathStyle: 'true', checksumAlgorithm: '' },
      }),
    );
    const argv = [
      cachedInside(await compiledTool('velero')),
      'server',
      `--plugin-dir=${cachedInside(dirname(await compiledTool('velero-plugin-for-aws')))}`,
      '--metrics-address=127.0.0.1:18085',
      '--profiler-address=',
    ];
    // No flag sets the address of its second server for metrics, so Velero must run in the node's network namespace.
    const server = startPart(sandbox, clusterFolder(localName()), 'velero', argv, {
      HOME: '/tmp',
      KUBECONFIG: pki.kubeconfig('admin'),
      VELERO_NAMESPACE: NAMESPACE,
      AWS_ACCESS_KEY_ID: s3.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    });
    const velero = new Velero(server, endpoint);
    await velero.#untilPhase('backupstoragelocations', 'default', /^Available$/);
    return velero;
  }

  private constructor(server: Part, endpoint: string) {
    this.#server = server;
    const credentials = { accessKeyId: s3.accessKeyId, secretAccessKey: s3.secretAccessKey };
    this.#bucket = new S3Client({ endpoint, credentials, region: REGION, forcePathStyle: true });
  }

  close(): void {
    this.#bucket.destroy();
  }

  #untilPhase(plural: string, name: string, phases: RegExp): Promise<string> {
    const look = async () => {
      const phase = String((await this.#kubectl.get(`${plural}.velero.io`, name))?.status?.['phase']);
      return phases.test(phase) && phase;
    };
    const { check, log } = this.#server;
    return until(`Velero's ${plural}/${name}`, look, { everyMs: 500, check, seen: async () => tail(log) });
  }

  async #read(key: string): Promise<string> {
    const { Body } = await this.#bucket.send(new GetObjectCommand({ Bucket: s3.bucket, Key: `${PREFIX}/${key}` }));
    return gunzipSync(await Body!.transformToByteArray()).toString();
  }

  /** Throws unless Velero completes the work without an error. */
  async #order(kind: 'Backup' | 'Restore', name: string, spec: object): Promise<void> {
    const plural = `${kind.toLowerCase()}s`;
    await this.#kubectl.apply(ofVelero(kind, name, spec));
    const phase = await this.#untilPhase(plural, name, /^(Completed|PartiallyFailed|Failed|FailedValidation)$/);
    if (phase === 'Completed') return;
    const results = `${plural}/${name}/${kind === 'Restore' ? 'restore-' : ''}${name}-results.gz`;
    throw new Error(`${kind} ${name} is ${phase}: ${await this.#read(results).catch(() => tail(this.#server.log))}`);
  }

  /** Every object below this prefix of the bucket, with all that a write would change. */
  async listBucket(prefix: string): Promise<string[]> {
    const found: string[] = [];
    for await (const page of paginateListObjectsV2({ client: this.#bucket }, { Bucket: s3.bucket, Prefix: prefix }))
      for (const { Key, ETag, LastModified } of page.Contents ?? [])
        found.push(`${Key} ${ETag} ${LastModified?.toISOString()}`);
    return found;
  }

  /**
   * Backs up the namespace of these clusters. Each member is stopped while its volume is copied, since a snapshot is of
   * one moment.
   */
  async backUp(name: string, clusters: readonly LiveCluster[], beforeCopy?: () => Promise<unknown>): Promise<Backup> {
    const { namespace } = clusters[0]!.kubectl;
    await this.#order('Backup', name, { includedNamespaces: [namespace], snapshotVolumes: false });
    const members: string[] = [];
    for (const cluster of clusters)
      for (const { metadata } of await cluster.pods()) {
        const folder = await cluster.diskFolder(metadata.name);
        await beforeCopy?.();
        await cluster.signal(metadata.name, 'SIGSTOP');
        await copyFolder(folder, onHost(savedVolume(name, metadata.name))).finally(() =>
          cluster.signal(metadata.name, 'SIGCONT'),
        );
        members.push(metadata.name);
      }
    const list: Record<string, string[]> = JSON.parse(
      await this.#read(`backups/${name}/${name}-resource-list.json.gz`),
    );
    const objects = Object.entries(list).flatMap(([type, keys]) =>
      keys.map((key) => `${type.split('/').at(-1)}/${key.split('/').at(-1)}`),
    );
    return { name, namespace, objects, members };
  }

  async #restore(name: string, backup: Backup, into: string, resourceModifierRules: readonly object[]): Promise<void> {
    const data = { rules: JSON.stringify({ version: 'v1', resourceModifierRules }) };
    await this.#kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }));
    await this.#order('Restore', name, {
      backupName: backup.name,
      ...(into !== backup.namespace && { namespaceMapping: { [backup.namespace]: into } }),
      resourceModifier: { kind: 'ConfigMap', name },
    });
  }

  /** As from volume snapshots: each claim is bound to a volume that already has the data. */
  async restoreWithVolumes(backup: Backup, into: string): Promise<void> {
    const rules: object[] = [];
    for (const member of backup.members) {
      const name = `${into}-${member}`;
      const folder = `restored-volumes/${name}`;
      await copyFolder(onHost(savedVolume(backup.name, member)), onHost(folder));
      const { spec } = (await anywhere().in(backup.namespace).get('pvc', `data-${member}`))!;
      const { claimRef: _, ...original } = (await anywhere().get('pv', String(spec!['volumeName'])))!.spec!;
      const own = { local: { path: `${inside.state}/${folder}` }, persistentVolumeReclaimPolicy: 'Retain' };
      await this.#kubectl.apply(
        JSON.stringify({
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name },
          spec: { ...original, ...own },
        }),
      );
      rules.push({
        conditions: { groupResource: 'persistentvolumeclaims', resourceNameRegex: `^data-${member}$` },
        mergePatches: [{ patchData: JSON.stringify({ spec: { volumeName: name } }) }],
      });
    }
    await this.#restore(into, backup, into, rules);
  }

  /**
   * As from a file system backup: the volumes are empty, and the first init container of each member waits for `fill`.
   */
  restoreWithoutVolumes(backup: Backup): Promise<void> {
    const wait = {
      name: WAIT,
      image,
      command: ['node', '-e', `setInterval(() => fs.existsSync('/restores/data/${FILLED}') && process.exit(), 200)`],
      volumeMounts: [{ name: 'data', mountPath: '/restores/data' }],
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    };
    const rule = {
      conditions: { groupResource: 'pods', resourceNameRegex: `^(${backup.members.join('|')})$` },
      // A strategic merge puts a new container before the others.
      strategicPatches: [{ patchData: JSON.stringify({ spec: { initContainers: [wait] } }) }],
    };
    // Velero runs a Restore only once.
    return this.#restore(`${backup.name}-back-${++this.#restores}`, backup, backup.namespace, [rule]);
  }

  /**
   * Waits until the pod that Velero has created waits for its data. Throws if the pod is gone, since Velero can fill no
   * other.
   */
  async untilWaiting(cluster: LiveCluster, member: string): Promise<void> {
    await cluster.kubectl.until(`${member} to wait for its data`, patienceMs, async () => {
      const pod = await cluster.pod(member);
      if (pod?.metadata.deletionTimestamp !== undefined || pod?.spec?.initContainers?.[0]?.name !== WAIT)
        throw new Error(`the pod ${member} that Velero has restored was deleted before its volume was filled`);
      return pod.status?.initContainerStatuses?.[0]?.state?.running !== undefined;
    });
  }

  /** Does the work of Velero's node agent for one member. */
  async fill(backup: Backup, cluster: LiveCluster, member: string): Promise<void> {
    await this.untilWaiting(cluster, member);
    const folder = await cluster.diskFolder(member);
    await copyFolder(onHost(savedVolume(backup.name, member)), folder);
    mkdirSync(dirname(join(folder, FILLED)));
    writeFileSync(join(folder, FILLED), '');
  }
}
