/** All members of an etcd cluster end at the same time, as when it hibernates. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { graceSeconds } from '../../../src/operator/clusters/managed/cluster-plan.ts';
import { patientClient } from '../../etcd/client.ts';
import { bytes, textOf } from '../../member/members.ts';
import { Pods } from './pods.ts';

const names = ['e-0', 'e-1', 'e-2'];
let pods: Pods;
beforeAll(async () => {
  // Before a leader hands over, it waits for its open writes, which fail after a second here. A leader that hears from
  // no member for an election timeout steps down, and then needs no successor. So the timeout is far longer than that
  // second.
  pods = await Pods.of({ engine: { etcd: { heartbeatMilliseconds: 100, electionMilliseconds: 4_000 } } });
  await pods.form(3);
  Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true' });
});
afterAll(() => pods?.close());

/**
 * Ends them while clients write to the leader. Resolves to the seconds that the leader takes, and its log. All
 * confirmed writes must be there afterwards. The others stand still first: when all get the signal at once, it is
 * chance whether the leader's successor ends before or after it was chosen.
 */
async function endAndReturn(grace: number): Promise<{ seconds: number; log: string }> {
  const statuses = await Promise.all(names.map((name) => pods.engine.status(pods.endpoint(name))));
  const leader = names[statuses.findIndex(({ memberId, leaderId }) => memberId === leaderId)]!;
  const client = patientClient({ endpoints: [pods.endpoint(leader).url] });
  const confirmed: string[] = [];
  let isOver = false;
  const writing = Array.from({ length: 8 }, async (_, writer) => {
    for (let count = 0; !isOver; count++) {
      const key = `${grace}/${writer}/${count}`;
      await client.put({ key: bytes(key) }, { deadlineMs: 1_000 }).then(
        () => confirmed.push(key),
        () => {},
      );
    }
  });
  while (confirmed.length < 200) await new Promise((resolve) => setImmediate(resolve));
  const others = names.filter((name) => name !== leader);
  await Promise.all(others.map((name) => pods.freeze(name)));
  const from = performance.now();
  await pods.stop(leader, 1_000 * grace);
  const seconds = (performance.now() - from) / 1_000;
  const log = pods.wholeLog(leader);
  await Promise.all(others.map((name) => pods.kill(name)));
  isOver = true;
  await Promise.all(writing);
  await Promise.all(names.map((name) => pods.start(name)));
  await Promise.all(names.map((name) => pods.ready(name)));
  const { kvs } = await client.range({ key: bytes(`${grace}/`), rangeEnd: bytes(`${grace}0`) });
  expect(kvs.map(({ key }) => textOf(key))).toEqual(expect.arrayContaining(confirmed));
  client.close();
  return { seconds, log };
}

test('the leader waits for a successor that ends as well, and need not', async () => {
  const usual = await endAndReturn(20);
  const short = await endAndReturn(graceSeconds);
  expect(usual.log).toContain('leadership transfer starting');
  expect(usual.seconds - short.seconds).toBeGreaterThan(3);
});
