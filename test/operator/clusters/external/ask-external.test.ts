/** Which members of an external cluster a compaction reaches, and what it does to them. */
import { describe, expect, test } from '@jest/globals';
import type { ExternalCluster } from '../../../../src/api/cluster.ts';
import type { RaftCompactionStatus } from '../../../../src/api/compaction.ts';
import type { Engine, MemberStatus } from '../../../../src/engines/engine.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { askExternal } from '../../../../src/operator/clusters/external/ask-external.ts';
import { whatWasDone } from '../../../../src/operator/compaction/compaction-status.ts';
import { nextWork } from '../../../../src/operator/compaction/compaction-work.ts';
import type { Seen } from '../../../../src/operator/resources/external-members/external-members.ts';

const MiB = 1024 * 1024;
const ids = ['a', 'b', 'c'];
const list = ids.map((id) => ({ id, name: `m-${id}`, peerUrls: [], clientUrls: [], isLearner: false }));
const statusOf = (memberId: string) =>
  ({
    memberId,
    clusterId: 'c1',
    leaderId: 'a',
    isLearner: false,
    term: 2,
    index: 9,
    appliedIndex: 9,
    revision: 50,
    sizeBytes: 100 * MiB,
    sizeInUseBytes: 10 * MiB,
    alarms: [],
  }) as unknown as MemberStatus;

/**
 * `own`: members that the operator reaches at their own addresses. The others are behind one address, where `there`
 * answers.
 */
async function look(own: readonly string[], there: string | undefined) {
  const seen = {
    clusterId: 'c1',
    members: ids.map((id) => ({
      id,
      name: `m-${id}`,
      state: 'Serving',
      ...(own.includes(id)
        ? { url: `http://${id}` }
        : { url: id === there ? 'http://svc' : undefined, elusive: 'svc leads to all' }),
    })),
  } as unknown as Seen;
  const engine = {
    status: async ({ url }) => statusOf(url === 'http://svc' ? there! : url.slice(-1)),
    members: async () => list,
  } as Partial<Engine> as Engine;
  const polls = { access: () => undefined, seen: () => seen };
  const live = await askExternal(engine, polls, {} as Live<ExternalCluster>, new AbortController().signal);
  if ('waitsFor' in live) throw new Error(live.waitsFor);
  return live;
}

const spec = {
  clusterName: 'c',
  keepRevisions: 10,
  disarm: true,
  defragment: { freeRatioPercent: 50, minReclaimBytes: MiB },
};

/** All steps of a run, with its condition at the end. */
async function run(own: readonly string[], there: string | undefined) {
  const first = await look(own, there);
  let status: RaftCompactionStatus = {};
  let leads = 'a';
  const done: string[] = [];
  for (let at = 0; at < 20; at++) {
    const present = first.present.map((one) => ({ ...one, status: { ...one.status, leaderId: leads } }));
    const live = { ...first, present, leader: present.find(({ status: { memberId } }) => memberId === leads) };
    const work = nextWork({
      spec,
      status,
      live,
      samples: [],
      inUseBefore: new Map(present.map((one) => [one.name, one.status.sizeInUseBytes])),
      quota: { bytes: Number.POSITIVE_INFINITY, bounds: 'sizeBytes', raise: 'raise it' },
      now: new Date(0),
    });
    done.push('member' in work ? `${work.kind} ${work.member}` : work.kind);
    switch (work.kind) {
      case 'done':
        return { done: done.slice(0, -1), said: whatWasDone(spec, status, live, work.remarks) };
      case 'compact':
        status = { compactedAt: 'now', compactedRevision: work.revision };
        break;
      case 'skip':
        status = { ...status, members: [...(status.members ?? []), ...work.members] };
        break;
      case 'moveLeader':
        leads = work.toId;
        break;
      case 'defragment': {
        const one = { name: work.member, sizeBytesBefore: 1, inUseBytesBefore: 1, result: 'Defragmented' as const };
        status = { ...status, members: [...(status.members ?? []), one] };
        break;
      }
      default:
        throw new Error(JSON.stringify(work));
    }
  }
  throw new Error(done.join());
}

test('members at their own addresses are defragmented one after the other, the leader last', async () => {
  const { done } = await run(ids, undefined);
  expect(done).toEqual(['compact', 'defragment m-b', 'defragment m-c', 'moveLeader', 'defragment m-a']);
});

describe('behind one address the history is compacted through the member that answers', () => {
  test.each(ids)('%s', async (there) => {
    const { done, said } = await run([], there);
    expect(done).toEqual(['compact', 'skip']);
    expect(said).toBe('the oldest revision is 40; m-a, m-b, m-c were not defragmented: svc leads to all');
  });
});

test('a member without its own address is not defragmented, nor are those whose quorum needs it', async () => {
  const { done, said } = await run(['a', 'b'], undefined);
  expect(done).toEqual(['compact', 'skip']);
  expect(said).toContain(
    'm-a, m-b were not defragmented: a member does not serve while it is defragmented, and the operator cannot tell whether m-c',
  );
  expect(said).toContain('m-c was not defragmented: svc leads to all');
});

test('a common address that leads to the third member proves that it serves', async () => {
  const { done } = await run(['a', 'b'], 'c');
  expect(done).toEqual(['compact', 'skip', 'defragment m-b', 'moveLeader', 'defragment m-a']);
});
