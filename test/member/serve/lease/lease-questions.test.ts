import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Channel } from '../../../../src/member/peers/peer-channel.ts';
import { asMemberId } from '../../../../src/member/raft/types.ts';
import { Asking, answerOn } from '../../../../src/member/serve/lease/lease-questions.ts';
import type { LeaseQuestion } from '../../../../src/member/serve/lease/lessor.ts';
import { freePorts } from '../../../setup/ports.ts';

const leader = asMemberId('1');
const handlers = { onPayload: () => {}, onClose: () => {} };

let server: Server;
let port: number;
/** Questions to the leader without an answer so far. */
let asked: LeaseQuestion[];
let accepted: Channel[];
let asking: Asking;

beforeEach(async () => {
  asked = [];
  accepted = [];
  [port] = (await freePorts(1)) as [number];
  server = createServer((socket) => {
    const channel = new Channel(socket, handlers);
    accepted.push(channel);
    answerOn(channel, (questions) => asked.push(...questions));
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  asking = new Asking(
    leader,
    () =>
      new Promise((resolve, reject) => {
        const socket: Socket = connect(port, '127.0.0.1', () => resolve(new Channel(socket, handlers)));
        socket.once('error', reject);
      }),
  );
});

afterEach(async () => {
  asking.close();
  for (const channel of accepted) channel.close();
  await new Promise((resolve) => server.close(resolve));
});

/** Asks these questions together, and returns the answer to each. */
function ask(...questions: readonly (readonly [LeaseQuestion['kind'], string])[]): Promise<number | undefined>[] {
  const answers = questions.map(() => Promise.withResolvers<number | undefined>());
  void asking.ask(questions.map(([kind, id], n) => ({ kind, id, answer: answers[n]!.resolve })));
  return answers.map(({ promise }) => promise);
}

async function arrived(count: number): Promise<void> {
  while (asked.length < count) await new Promise((done) => setImmediate(done));
}

describe('questions about leases between members', () => {
  test('are answered each in its own time', async () => {
    const answers = ask(['renew', '7'], ['left', '-8'], ['renew', '9']);
    await arrived(3);
    expect(asked.map(({ kind, id }) => [kind, id])).toEqual([
      ['renew', '7'],
      ['renew', '9'],
      ['left', '-8'],
    ]);
    asked[2]!.answer(5);
    expect(await answers[1]).toBe(5);
    asked[1]!.answer(undefined);
    asked[0]!.answer(60);
    expect(await Promise.all(answers)).toEqual([60, 5, undefined]);
    expect(accepted.length).toBe(1);
  });

  test('fail when the connection ends, and the next question opens another', async () => {
    const answers = ask(['renew', '7']);
    await arrived(1);
    accepted[0]!.close();
    expect(await answers[0]).toBe(undefined);
    const again = ask(['renew', '7']);
    await arrived(2);
    asked[1]!.answer(60);
    expect(await again[0]).toBe(60);
  });

  test('fail when the leader is not reached', async () => {
    await new Promise((resolve) => server.close(resolve));
    expect(await ask(['renew', '7'])[0]).toBe(undefined);
  });

  test('end the connection when they are malformed', async () => {
    for (const bad of [
      { first: 1, renew: ['x'], left: [] },
      { first: 1, renew: [7], left: [] },
      { renew: [], left: [] },
      {},
    ]) {
      const closed = Promise.withResolvers<Error | undefined>();
      const socket = connect(port, '127.0.0.1');
      const channel = new Channel(socket, { onPayload: () => {}, onClose: closed.resolve });
      channel.sendControl(bad);
      await closed.promise;
    }
    expect(asked).toEqual([]);
  });
});
