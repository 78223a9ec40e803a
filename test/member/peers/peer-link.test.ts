import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, jest, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { NameLookups } from '../../../src/member/peers/name-lookups.ts';
import { Link } from '../../../src/member/peers/peer-link.ts';
import { asMemberId } from '../../../src/member/raft/types.ts';

test('a link that is closed gives up a peer that has not answered yet, so that its process can end', async () => {
  // No time passes, so no timeout ends the connection.
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  const silent = createServer();
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const told = jest.fn();
  try {
    const link = new Link({
      meeting: { purpose: 'messages', clusterId: 'c', from: asMemberId('a'), to: asMemberId('b'), peerUrls: [] },
      urls: [`http://127.0.0.1:${(silent.address() as AddressInfo).port}`],
      certificates: undefined,
      log: createLog({ write: told }),
      lookups: new NameLookups(),
      ...{ onUp: told, onDown: told, onEnded: told, onRefused: told },
    });
    const [socket] = (await once(silent, 'connection')) as [Socket];
    await once(socket, 'data');
    link.close();
    await once(socket, 'close');
    expect(told).not.toHaveBeenCalled();
  } finally {
    jest.useRealTimers();
    silent.close();
  }
}, 30_000);

test.each([
  ['lookup', 'http', "the name m1 was not resolved in time: check the cluster's DNS"],
  ['connection', 'http', 'ECONNREFUSED'],
  ['TLS', 'https', 'the TLS handshake did not finish within 2000 ms'],
  ['answer', 'http', 'connected, but no answer within 2000 ms'],
])(
  'the log names the step that failed, and a slow lookup takes no time from the others: %s',
  async (step, scheme, words) => {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
    const silent = createServer((socket) =>
      socket.on('error', () => {}).once('data', () => jest.advanceTimersByTime(2000)),
    );
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    const { port } = silent.address() as AddressInfo;
    if (step === 'connection') silent.close();
    const answer = Promise.withResolvers<string[]>();
    const line = Promise.withResolvers<string>();
    const link = new Link({
      meeting: { purpose: 'messages', clusterId: 'c', from: asMemberId('a'), to: asMemberId('b'), peerUrls: [] },
      urls: [`${scheme}://m1:${port}`],
      certificates: undefined,
      log: createLog({ write: line.resolve }),
      lookups: new NameLookups(undefined, () => answer.promise),
    });
    try {
      jest.advanceTimersByTime(step === 'lookup' ? 10_000 : 9000);
      answer.resolve(['127.0.0.1']);
      expect(await line.promise).toMatch(new RegExp(`step\\W+${step}`));
      expect(await line.promise).toContain(words);
    } finally {
      link.close();
      jest.useRealTimers();
      silent.close();
    }
  },
);
