/** Gets the history of a cluster from its snapshots and archived changes. The user's own rights open the store. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { describeRunning } from '../../../archives/contract/running-cluster.ts';
import { expectEngine } from '../../../archives/format/check.ts';
import { keysOfSecret } from '../../../archives/format/keys.ts';
import { ArchiveError, type Keys } from '../../../archives/format/types.ts';
import { openSpan } from '../../../archives/moments/open-archives.ts';
import { openPlan } from '../../../archives/moments/open-moment.ts';
import type { Span } from '../../../archives/moments/sample-snapshots.ts';
import type { ClusterArchives } from '../../../archives/moments/try-plans.ts';
import type { HistoryOptions, OpenedHistory } from '../../../archives/state/open-history.ts';
import { openStore } from '../../../archives/stores/open-store.ts';
import { type Environment, isColdError, type Store, StoreError } from '../../../archives/stores/store.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { parseStoreSpec } from '../../../archives/stores/store-spec.ts';
import { configMaps, secrets } from '../../../kube/kinds.ts';
import { trustOf } from '../../../operator/resources/stores/store-access.ts';
import { asChecked, storeFor } from '../../../operator/resources/stores/store-readiness.ts';
import { formatCommand, toFlags } from '../../archive/history/typed-command.ts';
import { Failure, isForbidden, type Session } from '../session.ts';
import { execStore } from './exec-store.ts';
import type { MemberHistory } from './member-history.ts';

export interface StoreHistory extends MemberHistory, Pick<OpenedHistory, 'changes'> {
  readonly clusterId: string | undefined;
}

/** A user waits for the answer, and can ask again. */
const PATIENCE_SECONDS = '5';

interface Reading {
  readonly cluster: string;
  /** Absent: it is gone. */
  readonly found: AnyCluster | undefined;
  readonly store: string;
  /** The command that needs it. */
  readonly verb: string;
}

interface StoreAccess {
  readonly store: Store;
  readonly keys?: Keys | undefined;
}

export function readStoreHistory(
  session: Session,
  reading: Reading,
  wanted: (Span & Pick<HistoryOptions, 'onlyKeys'>) | { readonly key: string },
): Promise<StoreHistory> {
  const { screen } = session;
  return withArchives(session, reading, async (archives) => {
    const step = `Reading store ${reading.store}`;
    screen.progress(step, '');
    const onProgress = (bytes: number, total: number) => screen.progress(step, '', Math.floor((100 * bytes) / total));
    const opening = { ...archives, onProgress };
    const opened =
      'key' in wanted
        ? await openPlan(archives.store, { objects: [wanted.key] }, opening)
        : await openSpan({ ...opening, focus: wanted, onlyKeys: wanted.onlyKeys }, wanted, screen.note);
    if (!opened) throw new Failure(`store ${reading.store} has no archive of ${archives.prefix.slice(0, -1)}`);
    return { ...opened, clusterId: expectEngine(opened.summary.meta, 'Etcd').clusterId };
  });
}

/**
 * Runs `work` with the store as this machine reaches it, or else through its Job for changes. Throws a Failure, with
 * another way to the same data, if neither can be read.
 */
export async function withArchives<T>(
  session: Session,
  reading: Reading,
  work: (archives: ClusterArchives) => Promise<T>,
): Promise<T> {
  const { screen, signal, namespace, flags } = session;
  const hints = { clusterId: flags['cluster-id'], running: describeRunning(reading.found) };
  const attempt = async (open: () => Promise<StoreAccess>) => {
    const access = await open();
    return work({ ...access, ...hints, prefix: `${namespace}/${reading.cluster}/`, signal }).finally(() =>
      access.store.close(),
    );
  };
  const isClosed = (error: unknown) =>
    !signal.aborted && !isColdError(error) && (error instanceof StoreError || isForbidden(error));
  try {
    return await attempt(() => openWithSecrets(session, reading.store)).catch((direct: unknown) => {
      if (!isClosed(direct)) throw direct;
      return attempt(() => openThroughJob(session, reading)).catch((error: unknown) => {
        throw isClosed(error) ? describeClosed(session, reading, [direct, error] as Error[]) : error;
      });
    });
  } catch (error) {
    throw error instanceof ArchiveError || isColdError(error)
      ? new Failure(`store ${reading.store}: ${error.message}`)
      : error;
  } finally {
    screen.endProgress();
  }
}

function describeClosed(
  { namespace, flags }: Session,
  { cluster, store, verb }: Reading,
  errors: readonly Error[],
): Failure {
  const source = formatCommand(
    toFlags({ store: 'STORE.yaml', cluster: `${namespace}/${cluster}`, 'cluster-id': flags['cluster-id'] }),
  );
  const why = [...new Set(errors.map(({ message }) => message.replace(/\.$/, '')))].join(', and ');
  return new Failure(
    `this machine cannot read store ${store}: ${why}. restore and undelete still reach its moments. To read them, run the program raftsman where the store can be read:`,
    `raftsman archive ${['usage', 'get'].includes(verb) ? `${verb} ${source}` : `log ${source} --since 1h`}`,
  );
}

const refuse = (why: string) => new StoreError('STORE_ACCESS_DENIED', why);

async function findStore(session: Session, name: string): Promise<RaftSnapshotStore> {
  const ref = session.ref(name);
  const live = await session.client.find(raftSnapshotStore, ref, { signal: session.signal });
  // The operator checks that a store may name its Secret. Otherwise the author of a store could have any Secret sent to
  // a server.
  const found = storeFor('read', live && asChecked(live), ref, await session.visible(raftSnapshotStore));
  if (found.reason !== undefined) throw new Failure(found.message);
  return found.store;
}

export async function openWithSecrets(session: Session, name: string): Promise<StoreAccess> {
  const found = await findStore(session, name);
  const { spec } = found;
  if (spec.volume) throw refuse('only pods can mount its volume');
  const environment = { ...(await readCredentials(session, found)), RAFTSMAN_STORE_PATIENCE: PATIENCE_SECONDS };
  const trust = trustOf(spec);
  const authorities = trust && (await readData(session, trust.name, trust.kind))?.get(trust.key);
  const keys = await readKeys(session, found);
  return { store: openStore(parseStoreSpec(spec), { environment, authorities: async () => authorities }), keys };
}

/** The Job passes bytes as they are stored, so the user needs the right to the key's Secret all the same. */
async function openThroughJob(session: Session, { cluster, store }: Reading): Promise<StoreAccess> {
  const keys = await readKeys(session, await findStore(session, store));
  return { store: await execStore(session, store, cluster), keys };
}

async function readKeys(session: Session, { spec }: RaftSnapshotStore): Promise<Keys | undefined> {
  const secretName = spec.encryption?.secretName;
  if (secretName === undefined) return undefined;
  const entries = await readData(session, secretName);
  return keysOfSecret(secretName, async () => entries);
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
