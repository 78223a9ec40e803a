/** Size, lag and leader of a cluster over the last hours, from a Prometheus that reads the operator's metrics. */

import { parseFields } from '../../base/parse-json.ts';
import type { Named } from '../health/shown.ts';
import { type PlainAnswer, plainGet, RefusedAnswer } from '../runtime/plain-get.ts';
import type { Sample } from '../screens/web-ui-answers.ts';

const TIMEOUT_MS = 5_000;
const MAX_REDIRECTS = 20;
/** A series of all steps takes some ten KiB, and each member has one. */
const MAX_BYTES = 4 << 20;
const STEPS = 360;

interface Series {
  readonly metric: { readonly member?: string };
  readonly values: readonly (readonly [seconds: number, value: string])[];
}

/** Rejects with a message that does not contain the address, which may have a password in it. */
export async function samplesFrom(address: string, cluster: Named, from: number, to: number): Promise<Sample[]> {
  const step = Math.ceil((to - from) / STEPS / 1000);
  // The last step is now.
  const end = Math.floor(to / 1000);
  const start = end - STEPS * step;
  const ask = (query: string) => queryRange(address, { query, start: `${start}`, end: `${end}`, step: `${step}` });
  const [sizes, lags, leaders] = await Promise.all([
    ask(`max(${seriesOf('raftsman_member_database_size_bytes', cluster)})`),
    ask(`max(${seriesOf('raftsman_cluster_lag_entries', cluster)})`),
    ask(`max by (member) (${seriesOf('raftsman_cluster_leader_info', cluster)})`),
  ]);
  const [size, lag] = [sizes, lags].map((found) => new Map(found[0]?.values.map(([at, value]) => [at, Number(value)])));
  const leader = new Map(leaders.flatMap(({ metric, values }) => values.map(([at]) => [at, metric.member] as const)));
  if (size!.size + leader.size === 0)
    throw new Error('it has no metrics of this cluster. Let it read those of the operator');
  return Array.from({ length: STEPS + 1 }, (_, count) => {
    const at = start + count * step;
    return { time: at * 1000, sizeBytes: size!.get(at), lag: lag!.get(at), leader: leader.get(at) };
  });
}

/** A Prometheus that does not honour labels, such as OpenShift's, renames `namespace`. */
function seriesOf(metric: string, { namespace, name }: Named): string {
  const where = JSON.stringify(namespace);
  const cluster = `raftcluster=${JSON.stringify(name)}`;
  return `${metric}{${cluster},namespace=${where},exported_namespace=""} or ${metric}{${cluster},exported_namespace=${where}}`;
}

async function queryRange(address: string, query: Readonly<Record<string, string>>): Promise<readonly Series[]> {
  const { origin, pathname, username, password } = new URL(address);
  const user = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
  const url = new URL(`${origin}${pathname.replace(/\/$/, '')}/api/v1/query_range?${new URLSearchParams(query)}`);
  const login: Record<string, string> = username === '' ? {} : { authorization: `Basic ${user}` };
  const { status, text } = await followRedirects(url, login).catch((error: NodeJS.ErrnoException) => {
    const code = typeof error.code === 'string' ? error.code : error.name;
    throw new Error(error instanceof RefusedAnswer ? `it ${error.message}` : `it does not answer (${code})`);
  });
  const result = status < 300 ? Object(parseFields(text)['data']).result : undefined;
  if (!Array.isArray(result)) throw new Error(`it answers ${status}, without data`);
  return result;
}

/** `login` goes to no other server than that of `first`. */
async function followRedirects(first: URL, login: Readonly<Record<string, string>>): Promise<PlainAnswer> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  for (let url = first, redirects = 0; ; redirects++) {
    const headers = url.origin === first.origin ? login : {};
    const answer = await plainGet(url, { signal, maxBytes: MAX_BYTES, headers });
    if (answer.location === undefined || redirects === MAX_REDIRECTS) return answer;
    url = new URL(answer.location, url);
  }
}
