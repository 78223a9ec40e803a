/**
 * Gets the history of a cluster from a member, with the user's own rights: for `changes`, `usage` and the list of
 * `undelete`.
 */
import {
  type AnyCluster,
  type ExternalCluster,
  engineTypeOf,
  isExternal,
  productOf,
  type RaftCluster,
} from '../../../api/cluster.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { parsePassword } from '../../../base/bare-text.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { joinTimes, type RevisionTimes } from '../../../base/revision-times.ts';
import type { Access } from '../../../engines/connection-credentials.ts';
import type { Endpoint, Engine } from '../../../engines/engine.ts';
import { type MemberState, openMemberState } from '../../../engines/member-state.ts';
import { openEngine } from '../../../engines/register.ts';
import { isNotFound } from '../../../kube/errors.ts';
import { configMaps, secrets } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { findExternalAccess } from '../../../operator/resources/external-members/external-access.ts';
import { schemeOf } from '../../../operator/resources/names.ts';
import { decodeRecord, recordRefOf } from '../../../operator/resources/space/revision-record.ts';
import { rootSecretName, secretsOf } from '../../../operator/resources/tls/certificates.ts';
import { UsageError } from '../flags/flag.ts';
import { MemberForward, readCertificates } from '../member-forward.ts';
import { Failure, isForbidden, type Session } from '../session.ts';

const PROGRESS_MS = 250;

export interface MemberHistory {
  readonly history: ChangeHistory;
  readonly times: RevisionTimes;
  /** The revision of the operator's last saved sample. Of later ones, `times` knows only that they exist now. */
  readonly lastDated?: number | undefined;
  close(): Promise<void>;
}

/**
 * `verb`: the command that needs it. The snapshot is in a temporary file without a name, so nothing of it stays on this
 * machine.
 */
export async function fetchHistory(
  session: Session,
  cluster: Live<AnyCluster>,
  verb: string,
): Promise<MemberHistory & Pick<MemberState, 'history'>> {
  const { client, screen, signal } = session;
  if (productOf(cluster))
    throw new Failure(
      `${cluster.metadata.name} is ${productOf(cluster)}, which ${verb === 'usage' ? 'has no keys of etcd. status.kinds of a RaftSnapshot says what fills it' : 'keeps no old revisions'}`,
    );
  const samples = await client.find(configMaps, recordRefOf(cluster), { signal }).then(
    (record) => decodeRecord(cluster, record)?.times ?? [],
    (error) =>
      isForbidden(error)
        ? void screen.tell('Times are not shown, since you may not read ConfigMaps.')
        : Promise.reject(error),
  );
  const { history, reached, close } = await askMembers(session, cluster, verb, (engine, endpoints, sender) => {
    const showing = setInterval(() => screen.progress(`${sender} sends a snapshot`, ''), PROGRESS_MS);
    return openMemberState(engine, endpoints, { signal }).finally(() => {
      clearInterval(showing);
      screen.endProgress();
    });
  });
  // The samples are by the clock of Kubernetes, and so is this one. It is rounded up like them: by then the revision
  // was reached.
  const newest = { ...reached, time: Math.ceil((reached.time + session.now - Date.now()) / 1000) * 1000 };
  const times = joinTimes([...(samples ?? []), newest], history.newest);
  return { history, times, lastDated: samples && (samples.at(-1)?.revision ?? 0), close };
}

/** `revision`: that of the newest change in a list. */
export function explainUndated({ screen }: Session, { lastDated }: MemberHistory, revision: number): void {
  if (lastDated !== undefined && revision > lastDated)
    screen.tell(
      'The newest changes have no time yet: the operator saves times once a minute. Their revisions are exact.',
    );
}

/** `sender`: the name of the member or cluster that answers. */
type Ask<T> = (engine: Engine, endpoints: readonly Endpoint[], sender: string) => Promise<T>;

/** Its failures speak of a snapshot, which is the last resort of every command. */
export const askMembers = <T>(session: Session, cluster: Live<AnyCluster>, verb: string, ask: Ask<T>): Promise<T> =>
  isExternal(cluster) ? askExternal(session, cluster, verb, ask) : askOwn(session, cluster as RaftCluster, verb, ask);

/**
 * An external etcd has no pod to forward a port to. So this machine connects to its endpoints, with the Secrets that
 * the operator uses.
 */
async function askExternal<T>(session: Session, cluster: ExternalCluster, verb: string, ask: Ask<T>): Promise<T> {
  const { client, signal, flags } = session;
  const { name } = cluster.metadata;
  const { endpoints, secretNames = [] } = cluster.spec.external;
  if (flags.member !== undefined) throw new UsageError(`${name} is external, so --member names no pod: leave it out`);
  const source = `--endpoints ${endpoints.join(',')}`;
  const refuse = (why: string) =>
    new Failure(
      `${why}. On a machine that reaches the members, the program raftsman can do this. For https, add --tls-dir with your certificates:`,
      `raftsman archive ${verb === 'usage' ? `usage ${source}` : `log ${source} --what delete`}`,
    );
  const given = await Promise.all(
    secretNames.map((secretName) => client.find(secrets, session.ref(secretName), { signal })),
  ).catch((error) => {
    if (!isForbidden(error)) throw error;
    throw refuse(`to connect to ${name}, you need the right to read the Secret ${secretNames.join(' and ')}`);
  });
  const found = findExternalAccess(
    cluster,
    given.flatMap((secret) => secret ?? []),
  );
  if ('obstacle' in found) throw new Failure(found.obstacle.message);
  const engine = openEngine(engineTypeOf(cluster)!);
  const members = endpoints.map((url) => ({ url, ...found.access }));
  try {
    return await ask(engine, members, name);
  } catch (error) {
    if (!(error instanceof EngineError) || signal.aborted) throw error;
    throw refuse(`${name} sends no snapshot to this machine: ${error.message}`);
  } finally {
    engine.close();
  }
}

async function askOwn<T>(session: Session, cluster: RaftCluster, verb: string, ask: Ask<T>): Promise<T> {
  const { signal } = session;
  const { name } = cluster.metadata;
  const forward = new MemberForward(session, verb);
  const engine = openEngine(cluster.spec.engine.type);
  try {
    const { member, url } = await forward.open(cluster);
    const askAs = (access: Access) => ask(engine, [{ url, ...access }], member);
    const tls = await readCertificates(session, cluster, secretsOf(cluster).client);
    return await askAs({ tls }).catch(async (error) => {
      const lacksRole = error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN' && error.reason !== 'tls';
      if (!lacksRole) throw error;
      return askAs(await readRootAccess(session, cluster));
    });
  } catch (error) {
    if (!(error instanceof EngineError) || signal.aborted) throw error;
    throw new Failure(
      `${name} sends no snapshot: ${error.message}. Try another --member, or see why:`,
      pluginCommand('status', session.ref(name)),
    );
  } finally {
    engine.close();
    forward.close();
  }
}

/**
 * With users on, only the role root gets a snapshot. This is what the operator's Jobs use: its certificate, or without
 * TLS root's password.
 */
async function readRootAccess(session: Session, cluster: RaftCluster): Promise<Access> {
  const { name } = cluster.metadata;
  const hasTls = schemeOf(cluster) === 'https';
  const secret = hasTls ? secretsOf(cluster).operator : rootSecretName(name);
  try {
    if (hasTls) return { tls: await readCertificates(session, cluster, secret) };
    const { data = {} } = await session.client.get(secrets, session.ref(secret));
    return { user: { name: 'root', password: parsePassword(Buffer.from(data['password'] ?? '', 'base64')) } };
  } catch (error) {
    const why = `${name} has users, and sends a snapshot only to a user with the role root`;
    if (isForbidden(error)) throw new Failure(`${why}. You need the right to read the Secret ${secret}`);
    if (!isNotFound(error)) throw error;
    throw new Failure(
      `${why}. The Secret ${secret} does not exist. To see why:`,
      pluginCommand('status', session.ref(name)),
    );
  }
}
