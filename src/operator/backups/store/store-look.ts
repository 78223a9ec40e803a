/**
 * Checks a store from the operator: the objects that it names in Kubernetes, and a bucket with the store's own
 * credentials.
 */
import { locationOf, placeOf, type RaftSnapshotStore } from '../../../api/store.ts';
import type { AuthoritiesSource } from '../../../archives/stores/authorities.ts';
import type { Environment, Store } from '../../../archives/stores/store.ts';
import { type StoreSecret, secretOf } from '../../../archives/stores/store-secret.ts';
import { plainSpec } from '../../../archives/stores/store-spec.ts';
import { tryStore } from '../../../archives/stores/store-trial.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { configMaps, persistentVolumeClaims, type Secret, secrets } from '../../../kube/kinds.ts';
import { keyOf, type Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { CLUSTER } from '../../resources/labels.ts';
import { describeStoreAccess, readAccessMode, trustOf } from '../../resources/stores/store-access.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { showsEarlierCluster } from './earlier-cluster.ts';
import { findLackOfKey } from './encryption-keys.ts';
import { isSettled } from './store-check.ts';
import { judgeSecret, labelLine, type StoreSecrets } from './store-credentials.ts';
import type { StoreFinding } from './store-plan.ts';

const CHECK_TIMEOUT_MS = 10_000;

/** Warnings about a store that works. */
export function notesOn({ spec }: RaftSnapshotStore): readonly string[] {
  const kind = placeOf(spec);
  const { endpoint } = spec[kind] as { readonly endpoint?: string };
  if (!endpoint?.startsWith('http:')) return [];
  return [`spec.${kind}.endpoint is plain http: anyone on the network path can read the archives, and change them`];
}

/**
 * `last`: the previous result, if nothing has changed since. The checks that are only needed once are then left out.
 */
export async function lookAt(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  allowed: StoreSecrets,
  signal: AbortSignal,
  last?: StoreFinding,
): Promise<StoreFinding> {
  const hadCluster = () => showsEarlierCluster(deps, store, () => openBucket(deps, store, allowed, signal), signal);
  const lacking = await findLackOfKey(deps.client, store, hadCluster, signal);
  const { claim } = describeStoreAccess(store.spec);
  if (claim === undefined) return lacking ?? lookAtSecret(deps, store, allowed, signal, last);
  const found = await lookAtClaim(deps, store, claim, signal);
  return lacking && found.kind === 'ready' ? { ...lacking, volume: found.volume } : (lacking ?? found);
}

async function lookAtClaim(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  claim: string,
  signal: AbortSignal,
): Promise<StoreFinding> {
  const namespace = store.metadata.namespace ?? '';
  const found = await deps.client.find(persistentVolumeClaims, { namespace, name: claim }, { signal });
  if (!found) return { kind: 'claimMissing', claim };
  if (found.metadata.deletionTimestamp !== undefined) return { kind: 'claimMissing', claim, isDeleted: true };
  const cluster = found.metadata.labels?.[CLUSTER] ?? clusterOfDisk(deps, namespace, claim);
  if (cluster !== undefined) return { kind: 'memberDisk', claim, cluster };
  if (found.status?.phase === 'Lost') return { kind: 'claimLost', claim };
  // A claim that waits for its first consumer is bound by the Job that checks its volume.
  const volume = {
    uid: found.metadata.uid,
    size: found.status?.capacity?.['storage'],
    accessMode: readAccessMode(found),
  };
  return { kind: 'ready', location: locationOf(store), notes: [], volume };
}

/** Adds how the server of a working bucket behaves, unless that is known for `id`. A failure costs only this result. */
export async function addTrial(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  allowed: StoreSecrets,
  signal: AbortSignal,
  { finding, id }: { readonly finding: StoreFinding; readonly id: string },
): Promise<StoreFinding> {
  if (finding.kind !== 'ready' || store.spec.readOnly) return finding;
  // A routine check brings the last trial along. It repeats only one that has failed before its large upload, which
  // costs traffic.
  if (finding.trial && finding.trial.fault !== 'Saves') return finding;
  const known = deps.views.stores.get(keyOf(store))?.status?.trial;
  if (isSettled(known, id)) return { ...finding, trial: known };
  const opened = await openBucket(deps, store, allowed, signal);
  if (!opened) return finding;
  const limit = new AbortController();
  const cancel = deps.clock.after(CHECK_TIMEOUT_MS, () => limit.abort());
  try {
    const result = await tryStore(opened, store.metadata.namespace ?? '', id, AbortSignal.any([signal, limit.signal]));
    return { ...finding, trial: result && { ...result, id } };
  } finally {
    cancel();
    opened.close();
  }
}

/** Checks the Secret and, with its credentials, the bucket. */
async function lookAtSecret(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  allowed: StoreSecrets,
  signal: AbortSignal,
  last: StoreFinding | undefined,
): Promise<StoreFinding> {
  const wanted = secretOf(store.spec);
  if (!wanted) throw new Error('a store without credentials is looked at by a Job');
  const namespace = store.metadata.namespace ?? '';
  const secret = await deps.client.find(secrets, { namespace, name: wanted.name }, { signal });
  if (!secret) return { kind: 'secretMissing', secret: wanted.name };
  const verdict = judgeSecret(wanted, secret, allowed);
  if (verdict.kind === 'secretRefused') {
    const { label, ...refused } = verdict;
    return { ...refused, remedy: label ? labelLine(wanted.name, namespace) : undefined };
  }
  if (verdict.kind !== 'credentials') return verdict;
  const unlabelled = `Secret "${wanted.name}" lacks the label that allows a store to name keys of its own. Add it: ${labelLine(wanted.name, namespace)}`;
  const notes = [...(verdict.unlabelled ? [unlabelled] : []), ...notesOn(store)];
  const finding = await lookAtBucket(deps, store, verdict.environment, notes, signal, last);
  const isDenied = finding.kind === 'refused' && finding.code === 'STORE_ACCESS_DENIED';
  const cure = isDenied && adviseOnUnnamedKey(store, wanted, secret);
  return cure ? { ...finding, message: `${cure}. Without it: ${finding.message}` } : finding;
}

/** For a key of the Secret that has its usual name, but is used only if the store names it: a session token. */
function adviseOnUnnamedKey({ spec }: RaftSnapshotStore, { name, variables, fields }: StoreSecret, { data }: Secret) {
  const unnamed = Object.keys(variables).find((key) => variables[key] === undefined && data?.[key]);
  const field = unnamed && fields?.[unnamed];
  return (
    field &&
    `Secret "${name}" has the key ${unnamed}, which the store does not use: set spec.${placeOf(spec)}.credentialsSecret.${field} to ${unnamed}`
  );
}

/** Opens the bucket with the credentials that the operator may use for it; undefined if there are none. */
export async function openBucket(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  allowed: StoreSecrets,
  signal: AbortSignal,
): Promise<Store | undefined> {
  const wanted = secretOf(store.spec);
  const { namespace = '' } = store.metadata;
  const secret = wanted && (await deps.client.find(secrets, { namespace, name: wanted.name }, { signal }));
  const verdict = secret && judgeSecret(wanted, secret, allowed);
  return verdict?.kind === 'credentials' ? openWith(deps, store, verdict.environment, signal) : undefined;
}

function openWith(
  { client, openStore }: Dependencies,
  { metadata, spec }: Live<RaftSnapshotStore>,
  environment: Environment,
  signal: AbortSignal,
): Promise<Store> {
  const trust = trustOf(spec);
  const authorities = trust && (() => readTrust(client, metadata.namespace ?? '', trust, signal));
  return openStore(plainSpec(spec), environment, authorities);
}

/** Reads the certificates of a store's private CA. Undefined if the object lacks the key. */
export async function readTrust(
  client: KubeClient,
  namespace: string,
  { kind, name, key }: AuthoritiesSource,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const ref = { namespace, name };
  const found = await (kind === 'Secret'
    ? client.find(secrets, ref, { signal }).then((secret) => ({ binaryData: secret?.data, data: undefined }))
    : client.find(configMaps, ref, { signal }));
  const encoded = found?.binaryData?.[key];
  const text = found?.data?.[key];
  if (encoded !== undefined) return Buffer.from(encoded, 'base64');
  return text === undefined ? undefined : Buffer.from(text);
}

/** A member's disk is recognized by its name, even before it has its label. */
function clusterOfDisk({ views }: Dependencies, namespace: string, claim: string): string | undefined {
  const name = /^data-(.+)-\d+$/.exec(claim)?.[1];
  return name !== undefined && views.clusters.get(keyOf({ namespace, name })) ? name : undefined;
}

async function lookAtBucket(
  deps: Dependencies,
  store: Live<RaftSnapshotStore>,
  environment: Environment,
  notes: readonly string[],
  signal: AbortSignal,
  last: StoreFinding | undefined,
): Promise<StoreFinding> {
  const { namespace = '' } = store.metadata;
  const limit = new AbortController();
  const cancel = deps.clock.after(CHECK_TIMEOUT_MS, () =>
    limit.abort(new DOMException('no answer in time', 'TimeoutError')),
  );
  let opened: Store | undefined;
  try {
    opened = await openWith(deps, store, environment, signal);
    const options = { signal: AbortSignal.any([signal, limit.signal]), within: `${namespace}/` };
    if (last?.kind === 'ready') {
      await opened.check(options);
      return last;
    }
    const lacking = await opened.check({ ...options, thorough: true });
    return { kind: 'ready', location: opened.location, notes: [...lacking, ...notes] };
  } catch (error) {
    if (signal.aborted) throw error;
    if (limit.signal.aborted) {
      const why =
        (await opened?.explainSilence?.(signal)) ??
        `check spec.${placeOf(store.spec)}.endpoint, and that the operator can reach it`;
      const message = `${locationOf(store)} does not answer within ${CHECK_TIMEOUT_MS / 1000} s: ${why}`;
      return { kind: 'refused', code: 'STORE_UNREACHABLE', message };
    }
    const { code } = error as { code?: unknown };
    return { kind: 'refused', code: typeof code === 'string' ? code : 'STORE_FAILED', message: messageOf(error) };
  } finally {
    cancel();
    opened?.close();
  }
}
