import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { NameLookups } from '../../../src/member/peers/name-lookups.ts';
import { Channel, controlOf } from '../../../src/member/peers/peer-channel.ts';
import { isUrgent, Lanes } from '../../../src/member/peers/peer-lanes.ts';
import { asMemberId } from '../../../src/member/raft/types.ts';
import { until } from '../../setup/until.ts';

test('heartbeats and votes have a connection of their own, for as long as the main one lasts', async () => {
  const greeted: { purpose: unknown; channel: Channel }[] = [];
  const peer = createServer((socket) => {
    const channel: Channel = new Channel(socket, {
      onPayload: (payload) => {
        greeted.push({ purpose: controlOf(payload)?.['purpose'], channel });
        channel.sendControl({ ok: true });
      },
      onClose: () => {},
    });
  });
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const events: string[] = [];
  const lanes = new Lanes({
    meeting: { purpose: 'messages', clusterId: 'c', from: asMemberId('a'), to: asMemberId('b'), peerUrls: [] },
    urls: [`http://127.0.0.1:${(peer.address() as AddressInfo).port}`],
    certificates: undefined,
    log: createLog({ write: () => {} }),
    lookups: new NameLookups(),
    onUp: () => events.push('up'),
    onDown: () => events.push('down'),
  });
  const urgent = ['heartbeat', 'heartbeatResponse', 'vote', 'voteResponse'] as const;
  const types = [...urgent, 'commit', 'timeoutNow', 'appendResponse', 'propose', 'proposeResponse'] as const;
  const overtaking = () => types.filter((type) => lanes.linkFor(type) !== lanes.linkFor('append'));
  try {
    await until('the second connection', async () => overtaking().length > 0);
    expect(overtaking()).toEqual(urgent);
    expect(types.filter(isUrgent)).toEqual(urgent);

    greeted[1]!.channel.close();
    await until('it is dialled again', async () => greeted.length === 3 && overtaking().length > 0);
    expect(events).toEqual(['up']);

    greeted[0]!.channel.close();
    await until('both are back', async () => greeted[2]!.channel.isClosed && greeted.length === 5);
    expect(events).toEqual(['up', 'down', 'up']);
    expect(greeted.map(({ purpose }) => purpose)).toEqual(['messages', 'urgent', 'urgent', 'messages', 'urgent']);
  } finally {
    lanes.close();
    peer.close();
  }
});
