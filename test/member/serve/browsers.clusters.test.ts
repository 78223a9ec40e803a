/** A web page that a user opens must not reach a member on that user's machine or network. */
import { expect, test } from '@jest/globals';
import { bytes, TestCluster } from '../members.ts';

test.each([
  [[], [403, 403, 200]],
  [['--cors=https://UI.example/keys, http://localhost:3000'], [200, 403, 200]],
  [['--cors=*'], [200, 200, 200]],
])('with %j, a listed page, another page and a program get %j', async (flags, statuses) => {
  const cluster = await TestCluster.create(1, flags);
  try {
    const { client, clientUrl } = (await cluster.start()).members[0]!;
    for (const [at, origin] of ['https://ui.example', 'https://other.example', undefined].entries()) {
      const body = JSON.stringify({ key: btoa(`${at}`) });
      const answer = await fetch(`${clientUrl}/v3/kv/put`, { method: 'POST', body, headers: origin ? { origin } : {} });
      const isLetIn = statuses[at] === 200;
      expect([answer.status, (await client.range({ key: bytes(`${at}`) })).count]).toEqual([statuses[at], +isLetIn]);
      expect(answer.headers.has('access-control-allow-origin')).toBe(isLetIn && origin !== undefined);
    }
  } finally {
    await cluster.end();
  }
});
