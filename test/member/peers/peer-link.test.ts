import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, jest, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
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
      seen: () => undefined,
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
