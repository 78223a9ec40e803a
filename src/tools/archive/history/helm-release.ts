/**
 * Finds an upgrade in Helm's records. Helm keeps each revision of a release in a Secret or ConfigMap. It creates that
 * record with a `pending-` state before its first change, and writes the result into it after its last.
 */
import { gunzipSync } from 'node:zlib';
import { fieldAt, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { type ObjectKey, parseObjectKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { mapKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { parseYaml } from '../../../base/saved-yaml.ts';

const RECORD_MARK = '/sh.helm.release.v1.';
const MAX_RECORD_BYTES = 64 << 20;

export interface HelmRelease {
  readonly name: string;
  readonly namespace: string;
}

export interface Manifest {
  /** Without hooks. */
  readonly objects: readonly KubernetesObject[];
  /** Only Helm 4 applies on the server side. */
  readonly isServerSide: boolean;
}

/** The newest revision of a release, if a rollback to the one before it reverts nothing else. */
export interface Upgrade {
  /** Helm's revision. */
  readonly number: number;
  /** Its first and last revision in the history. */
  readonly began: number;
  readonly ended: number;
  readonly old: Manifest;
  readonly next: Manifest;
}

/** `doubt`: why no rollback can be advised, as a clause. */
export type HelmWork = { readonly isUnderway: boolean } & (Upgrade | { readonly doubt: string });

interface RecordWrite {
  readonly number: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** Undefined if the record is encrypted. */
  readonly state: string | undefined;
}

export const isRecordKey = (key: string): boolean => key.includes(RECORD_MARK);

/** Undefined for any other object. */
export function parseRecord({ resource, namespace, name }: ObjectKey): (HelmRelease & { number: number }) | undefined {
  const [, release, number] = /^sh\.helm\.release\.v1\.(.+)\.v(\d+)$/.exec(name) ?? [];
  if (!release || !namespace || !['secrets', 'configmaps'].includes(resource)) return undefined;
  return { name: release, namespace, number: Number(number) };
}

export function readRelease({ metadata: { annotations = {} } }: KubernetesObject): HelmRelease | undefined {
  const [name, namespace] = ['name', 'namespace'].map((part) => annotations[`meta.helm.sh/release-${part}`]);
  return name && namespace ? { name, namespace } : undefined;
}

/** Without the keys, the version tells: only hooks make Helm write a record in between. */
const isPending = ({ state, version }: RecordWrite): boolean => state?.startsWith('pending-') ?? version === 1;

/**
 * What Helm had last begun by the revision `at`. Undefined for an installation, and for a release that is uninstalled.
 * `prefix`: of its Kubernetes.
 */
export async function findHelmWork(
  history: ChangeHistory,
  { prefix, at, name, namespace }: HelmRelease & { readonly prefix: string; readonly at: number },
  signal: AbortSignal,
): Promise<HelmWork | undefined> {
  const writes: RecordWrite[] = [];
  const kept = await mapKeysAt(
    history,
    history.newest,
    (key) => key.includes(`/${namespace}${RECORD_MARK}${name}.v`),
    (listed, read) => {
      const key = parseObjectKey(prefix, listed.key);
      const found = key && parseRecord(key);
      if (found?.name !== name) return undefined;
      const stored = decodeObject(read());
      const record = stored.kind === 'object' ? stored.object : undefined;
      const write = { ...listed, number: found.number, state: record && (record.metadata.labels?.['status'] ?? '') };
      writes.push(write);
      return { ...write, record };
    },
    signal,
  );
  const records = [...kept.values()].sort((a, b) => b.number - a.number);
  const began = writes.reduce(
    (last, { createRevision: created }) => (created <= at ? Math.max(last, created) : last),
    0,
  );
  const own = writes.filter(({ createRevision }) => createRevision === began);
  const [first] = own;
  if (first === undefined) return { isUnderway: false, doubt: 'its record is missing' };
  const { number } = first;
  if (number === 1 || records.length === 0) return undefined;
  const end = own.find((write) => !isPending(write));
  const isUnderway = end === undefined || at < end.modRevision;
  const doubt = (doubt: string) => ({ isUnderway, doubt });
  const [newest, earlier] = records;
  const previous = writes.findLast((write) => write.number === number - 1 && write.modRevision < began);
  if (first.state === undefined)
    return doubt("its records open only with --encryption-config and the API server's file");
  if (began <= history.oldest) return doubt('the beginning of that is compacted');
  if (first.state === 'pending-rollback') return doubt(`its revision ${number} is a rollback itself`);
  if (first.state !== 'pending-upgrade') return doubt(`its revision ${number} is no upgrade`);
  if (end === undefined) return doubt(`its revision ${number} is still pending`);
  if (newest?.createRevision !== began || newest.state !== end.state) return doubt('Helm has changed it again since');
  if (previous?.state !== 'deployed' || earlier?.number !== number - 1)
    return doubt(`its revision ${number - 1} had failed, or is not known`);
  const [old, next] = [earlier, newest].map(({ record }) => record && readManifest(record));
  return old && next
    ? { isUnderway, number, began, ended: end.modRevision, old, next }
    : doubt('its records cannot be read');
}

/** Kubernetes stores the `stringData` of a Secret in its `data`. */
export function toStored(object: KubernetesObject): KubernetesObject {
  const { stringData, ...rest } = object;
  if (object.kind !== 'Secret' || !stringData) return object;
  const encoded = Object.entries(stringData).map(([name, text]) => [
    name,
    Buffer.from(`${text ?? ''}`).toString('base64'),
  ]);
  return { ...rest, data: { ...Object(object['data']), ...Object.fromEntries(encoded) } };
}

function readManifest(record: KubernetesObject): Manifest | undefined {
  try {
    const data = String(fieldAt(record, 'data', 'release'));
    const packed = Buffer.from(record.kind === 'Secret' ? atob(data) : data, 'base64');
    const release = JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_RECORD_BYTES }).toString());
    const objects = [...parseYaml(Buffer.from(release.manifest ?? ''), Error)]
      .flatMap((document) => (fieldAt(document, 'kind') === 'List' ? fieldAt(document, 'items') : document))
      .filter((document): document is KubernetesObject => fieldAt(document, 'metadata', 'name') !== undefined)
      .map(toStored);
    return { objects, isServerSide: release.apply_method === 'ssa' };
  } catch {
    // Any client may have written it.
    return undefined;
  }
}
