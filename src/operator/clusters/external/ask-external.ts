/** Asks the members of an external cluster for their present state, in order to compact or defragment them. */
import type { ExternalCluster } from '../../../api/cluster.ts';
import { type Endpoint, type Engine, knowsLeader } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import type { ExternalPolls } from '../../resources/external-members/external-polls.ts';
import { inOrder, type Maintained, type Postponed, type Present } from '../managed/members/ask-members.ts';

const ASK_TIMEOUT_MS = 2_000;
const LIST_TIMEOUT_MS = 5_000;

export async function askExternal(
  engine: Engine,
  polls: Pick<ExternalPolls, 'access' | 'seen'>,
  cluster: Live<ExternalCluster>,
  signal: AbortSignal,
): Promise<Maintained | Postponed> {
  const seen = polls.seen(cluster);
  if ('obstacle' in seen) return { waitsFor: seen.obstacle.message };
  const access = polls.access(cluster);
  const names = new Map(seen.members.map(({ id, name }) => [id, name]));
  const answers = seen.members.map(async ({ id, url, elusive }): Promise<Present[]> => {
    if (url === undefined) return [];
    const endpoint: Endpoint = { url, ...access };
    const status = await engine.status(endpoint, { signal, timeoutMs: ASK_TIMEOUT_MS }).catch(() => undefined);
    // At an address that members share, any of them may answer. At a member's own address no other one may.
    const name = status && (status.memberId === id || elusive !== undefined) && names.get(status.memberId);
    return name ? [{ name, endpoint, status }] : [];
  });
  const met = (await Promise.all(answers)).flat();
  const elusive = new Map(
    seen.members.flatMap((member) => (member.elusive === undefined ? [] : [[member.id, member.elusive]])),
  );
  const isOwn = ({ status, endpoint }: Present) =>
    seen.members.some(({ id, url }) => id === status.memberId && url === endpoint.url);
  // A member that answered at two addresses counts at its own.
  const present = [
    ...new Map(
      [...met].sort((a, b) => Number(isOwn(a)) - Number(isOwn(b))).map((present) => [present.name, present]),
    ).values(),
  ];
  const { leader, endpoints } = inOrder(present);
  if (!present.some(({ status }) => knowsLeader(status))) return { waitsFor: 'no member that answers knows a leader' };
  const list = await engine.members(endpoints, { signal, timeoutMs: LIST_TIMEOUT_MS });
  return { engine, present, leader, endpoints, list, elusive };
}
