/** `changes`: which keys were put and deleted since the last compaction, from a snapshot that a member sends. It prints no values. */
import { isExternal, productOf, type RaftCluster } from '../../api/cluster.ts';
import { joinTimes } from '../../archives/format/revision-times.ts';
import { EngineError } from '../../base/engine-error.ts';
import { textOf } from '../../engines/connection-credentials.ts';
import type { Endpoint } from '../../engines/engine.ts';
import { type MemberState, openMemberState } from '../../engines/member-state.ts';
import { openEngine } from '../../engines/register.ts';
import { isNotFound } from '../../kube/errors.ts';
import { configMaps, secrets } from '../../kube/kinds.ts';
import { pluginCommand } from '../../operator/overview/cluster-state.ts';
import { rootSecretName, secretsOf } from '../../operator/resources/certificates.ts';
import { schemeOf } from '../../operator/resources/names.ts';
import { decodeRecord, recordRefOf } from '../../operator/resources/revision-record.ts';
import type { Bound } from '../archive/history-flags.ts';
import { listChanges, spanOf, type WantedChanges } from '../archive/list-changes.ts';
import { chooseLayout } from './change-layouts.ts';
import { MemberForward, readCertificates } from './member-forward.ts';
import { durationIn, momentIn } from './moment-words.ts';
import type { Flags, PluginCommand } from './plugin-flags.ts';
import { Failure, isForbidden, type Session } from './session.ts';
import { UsageError } from './usage.ts';

const PROGRESS_MS = 250;

type Access = Pick<Endpoint, 'tls' | 'user'>;

export async function changes(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<void> {
  const { client, screen, signal } = session;
  const wanted = parseWanted(flags, session.now);
  const cluster = await session.cluster(name);
  if (isExternal(cluster)) {
    if (productOf(cluster)) throw new Failure(`${name} is ${productOf(cluster)}, which keeps no history of changes`);
    throw new Failure(
      `Raftsman does not run the members of ${name}, so it has no pod to connect to. Where they can be reached, the program raftsman lists the changes:`,
      `raftsman archive log --endpoints ${cluster.spec.external.endpoints.join(',')}`,
    );
  }
  const record = await client
    .find(configMaps, recordRefOf(cluster), { signal })
    .catch((error) =>
      isForbidden(error)
        ? screen.tell('Times are not shown, since you may not read ConfigMaps.')
        : Promise.reject(error),
    );
  const { history, reached, close } = await fetchState(session, cluster);
  try {
    const samples = decodeRecord(cluster, record ?? undefined)?.times ?? [];
    // The samples are by the clock of Kubernetes, and so is this one. It is rounded up like them: by then the revision was reached.
    const newest = { ...reached, time: Math.ceil((reached.time + session.now - Date.now()) / 1000) * 1000 };
    const times = joinTimes([...samples, newest], history.newest);
    const { from, to, isShort } = spanOf(wanted, history, times);
    const room = screen.isTerminal ? screen.columns : Number.POSITIVE_INFINITY;
    const way = await listChanges(wanted, {
      history,
      times,
      chooseLayout: (longestKey) => chooseLayout(flags, history, longestKey, room),
      write: (text) => screen.write(text),
      signal,
    });
    if (isShort || (way === undefined && wanted.since === undefined && history.oldest > 1))
      screen.tell(`Changes until revision ${history.oldest} are compacted. An older snapshot may have them.`);
    if (flags.output) return;
    if (way === undefined)
      return screen.tell(
        from <= to
          ? `There is no such change from revision ${from} to ${to}.`
          : `There is no such change. The newest revision is ${history.newest}.`,
      );
    if (way.doubt) screen.tell(way.doubt);
    const { revision } = way;
    screen.tell(
      way.words,
      ...(revision === undefined ? [] : [pluginCommand('restore', session.ref(name), `revision ${revision}`)]),
    );
  } finally {
    await close();
  }
}

function parseWanted({ prefix = '', since, until, what = 'put,delete' }: Flags, now: number): WantedChanges {
  const kinds = what.toLowerCase().split(',');
  if (kinds.some((kind) => kind !== 'put' && kind !== 'delete'))
    throw new UsageError(`--what is "${what}": use put, delete or put,delete`);
  return { prefix, since: parseBound('since', since, now), until: parseBound('until', until, now), what: kinds };
}

/** A revision, how long ago it was, or a time as `restore` takes it. */
function parseBound(flag: string, text: string | undefined, now: number): Bound | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return { revision: Number(text) };
  const ago = durationIn(text);
  if (ago !== undefined) return { time: now - ago };
  const cure = 'use a revision, a time such as 14:03, or 10m for a time ago';
  try {
    const moment = momentIn([text], now);
    if ('revision' in moment || 'time' in moment) return moment;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`--${flag}: ${error.message}`);
  }
  throw new UsageError(`--${flag} is "${text}": ${cure}`);
}

/** The snapshot is in a temporary file without a name, so nothing of it stays on this machine. */
async function fetchState(session: Session, cluster: RaftCluster): Promise<MemberState> {
  const { screen, signal } = session;
  const { name } = cluster.metadata;
  const forward = new MemberForward(session, 'changes');
  const engine = openEngine(cluster.spec.engine.type);
  let showing: NodeJS.Timeout | undefined;
  try {
    const { member, url } = await forward.open(cluster);
    showing = setInterval(() => screen.progress(`${member} sends a snapshot`, ''), PROGRESS_MS);
    const fetchAs = (access: Access) => openMemberState(engine, [{ url, ...access }], { signal });
    const tls = await readCertificates(session, cluster, secretsOf(cluster).client);
    return await fetchAs({ tls }).catch(async (error) => {
      const lacksRole = error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN' && error.reason !== 'tls';
      if (!lacksRole) throw error;
      return fetchAs(await readRootAccess(session, cluster));
    });
  } catch (error) {
    if (!(error instanceof EngineError) || signal.aborted) throw error;
    throw new Failure(
      `${name} sends no snapshot: ${error.message}. Try another --member, or see why:`,
      pluginCommand('status', session.ref(name)),
    );
  } finally {
    clearInterval(showing);
    screen.endProgress();
    engine.close();
    forward.close();
  }
}

/** With users on, only the role root gets a snapshot. This is what the operator's Jobs use: its certificate, or without TLS root's password. */
async function readRootAccess(session: Session, cluster: RaftCluster): Promise<Access> {
  const { name } = cluster.metadata;
  const hasTls = schemeOf(cluster) === 'https';
  const secret = hasTls ? secretsOf(cluster).operator : rootSecretName(name);
  try {
    if (hasTls) return { tls: await readCertificates(session, cluster, secret) };
    const { data = {} } = await session.client.get(secrets, session.ref(secret));
    return { user: { name: 'root', password: textOf(Buffer.from(data['password'] ?? '', 'base64')) } };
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
