/** Gets the history of a cluster from its snapshots and archived changes. This machine reads the store, with the user's own rights to its Secrets. */
import zlib from 'node:zlib';
import type { AnyCluster } from '../../../api/cluster.ts';
import { raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { describeRunning } from '../../../archives/contract/running-cluster.ts';
import { expectEngine } from '../../../archives/format/check.ts';
import { keysOfSecret } from '../../../archives/format/keys.ts';
import { ArchiveError, type Keys } from '../../../archives/format/types.ts';
import { planSpan, type Span } from '../../../archives/moments/plan-span.ts';
import { type MomentPlan, type OpenedHistory, openHistory } from '../../../archives/state/open-history.ts';
import { openStore } from '../../../archives/stores/open-store.ts';
import { type Environment, isColdError, type Store, StoreError } from '../../../archives/stores/store.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { parseStoreSpec } from '../../../archives/stores/store-spec.ts';
import { configMaps, secrets } from '../../../kube/kinds.ts';
import { trustOf } from '../../../operator/resources/stores/store-access.ts';
import { asChecked, storeFor } from '../../../operator/resources/stores/store-readiness.ts';
import { Failure, isForbidden, type Session } from '../session.ts';
import type { MemberHistory } from './member-history.ts';

export interface StoreHistory extends MemberHistory, Pick<OpenedHistory, 'changes'> {
  readonly clusterId: string | undefined;
}

/** A user waits for the answer, and can ask again. */
const PATIENCE_SECONDS = '5';

/** Throws a Failure, with another way to the same list, if this machine cannot read the store. */
export async function readStoreHistory(
  session: Session,
  cluster: string,
  storeName: string,
  wanted: Span | { readonly key: string },
  verb: string,
  found?: AnyCluster,
): Promise<StoreHistory> {
  const { screen, signal, namespace } = session;
  const { 'cluster-id': clusterId } = session.flags;
  let store: Store | undefined;
  try {
    const access = await openWithSecrets(session, storeName);
    store = access.store;
    const options = { clusterId, running: describeRunning(found), keys: access.keys, signal };
    const step = `Reading store ${storeName}`;
    screen.progress(step, '');
    const plan: MomentPlan | undefined =
      'key' in wanted ? { objects: [wanted.key] } : await planSpan(store, `${namespace}/${cluster}/`, wanted, options);
    if (plan === undefined) throw new Failure(`store ${storeName} has no archive of ${namespace}/${cluster}`);
    const onProgress = (bytes: number, total: number) => screen.progress(step, '', Math.floor((100 * bytes) / total));
    const opened = await openHistory(store, plan, { ...options, onProgress });
    screen.endProgress();
    for (const note of plan.notes ?? []) screen.tell(`Note: ${note}.`);
    return { ...opened, clusterId: expectEngine(opened.summary.meta, 'Etcd').clusterId };
  } catch (error) {
    screen.endProgress();
    if (error instanceof ArchiveError || isColdError(error)) throw new Failure(`store ${storeName}: ${error.message}`);
    if (signal.aborted || !(error instanceof StoreError || isForbidden(error))) throw error;
    const source = `--store STORE.yaml --cluster ${namespace}/${cluster}${clusterId ? ` --cluster-id ${clusterId}` : ''}`;
    throw new Failure(
      `this machine cannot read store ${storeName}: ${(error as Error).message.replace(/\.$/, '')}. restore and undelete still reach its moments. For the list, run the program raftsman where the store can be read:`,
      `raftsman archive ${verb === 'usage' ? `usage ${source}` : `log ${source} --since 1h`}`,
    );
  } finally {
    store?.close();
  }
}

const refuse = (why: string) => new StoreError('STORE_ACCESS_DENIED', why);

export async function openWithSecrets(session: Session, name: string): Promise<{ store: Store; keys?: Keys }> {
  const ref = session.ref(name);
  const live = await session.client.find(raftSnapshotStore, ref, { signal: session.signal });
  // The operator checks that a store may name its Secret. Otherwise the author of a store could have any Secret sent to a server.
  const found = storeFor('read', live && asChecked(live), ref, await session.visible(raftSnapshotStore));
  if (found.reason !== undefined) throw new Failure(found.message);
  const { spec } = found.store;
  if (spec.volume) throw refuse('only pods can mount its volume');
  // That version also brought the list of trusted CAs, to which a private one is added.
  if (!zlib.zstdDecompress) throw refuse('that needs Node.js 22.15 or newer');
  const environment = { ...(await readCredentials(session, found.store)), RAFTSMAN_STORE_PATIENCE: PATIENCE_SECONDS };
  const trust = trustOf(spec);
  const authorities = trust && (await readData(session, trust.name, trust.kind))?.get(trust.key);
  const secretName = spec.encryption?.secretName;
  const held = secretName === undefined ? undefined : await readData(session, secretName);
  return {
    store: openStore(parseStoreSpec(spec), { environment, authorities: async () => authorities }),
    keys: secretName === undefined ? undefined : keysOfSecret(secretName, async () => held),
  };
}

/** Never this machine's own identity: the server is one that the author of the store has chosen. */
async function readCredentials(session: Session, { spec }: RaftSnapshotStore): Promise<Environment> {
  const wanted = secretOf(spec);
  if (wanted === undefined) throw refuse('it has no credentialsSecret, so only pods have access');
  const data = await readData(session, wanted.name);
  const entries = Object.entries(wanted.variables).flatMap(([variable, key]) => {
    const value = key === undefined ? undefined : data?.get(key);
    return value === undefined ? [] : [[variable, value.toString()] as const];
  });
  if (!entries.some(([variable]) => wanted.oneOf?.includes(variable) ?? variable !== 'AWS_SESSION_TOKEN'))
    throw refuse(`the Secret ${wanted.name} is missing, or has no credentials`);
  return Object.fromEntries(entries);
}

async function readData(
  { client, signal, namespace }: Session,
  name: string,
  kind: 'Secret' | 'ConfigMap' = 'Secret',
): Promise<Map<string, Buffer> | undefined> {
  const isSecret = kind === 'Secret';
  const ref = { namespace, name };
  const found = await (isSecret ? client.find(secrets, ref, { signal }) : client.find(configMaps, ref, { signal }));
  const decode = (text: string) => Buffer.from(text, isSecret ? 'base64' : 'utf8');
  return found && new Map(Object.entries(found.data ?? {}).map(([key, text]) => [key, decode(text)]));
}
