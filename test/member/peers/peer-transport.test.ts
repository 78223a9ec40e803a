import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { afterEach, describe, expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { askToJoin, dial, type JoinRequest, type Meeting, protocolVersion } from '../../../src/member/peers/hello.ts';
import type { ClusterMember } from '../../../src/member/peers/member-ids.ts';
import { encodeMessage, type WireMessage } from '../../../src/member/peers/message-codec.ts';
import { Channel, controlOf } from '../../../src/member/peers/peer-channel.ts';
import { frameOf } from '../../../src/member/peers/peer-frames.ts';
import { type Peers, PeerTransport, type TransportHandlers } from '../../../src/member/peers/peer-transport.ts';
import { dialUrl } from '../../../src/member/peers/tls-connections.ts';
import { asIndex, asMemberId, asTerm, type MemberId } from '../../../src/member/raft/types.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';

const running: PeerTransport[] = [];
afterEach(async () => {
  await Promise.all(running.splice(0).map((transport) => transport.close()));
});

async function twoMembers() {
  const ports = await freePorts(2);
  const members = ports.map(
    (port, i): ClusterMember => ({ id: asMemberId(`a${i}`), name: `m${i}`, peerUrls: [`http://127.0.0.1:${port}`] }),
  );
  const make = (self: ClusterMember, clusterId = 'c1') => {
    const received: WireMessage[] = [];
    const lines: string[] = [];
    const events: string[] = [];
    const ended: MemberId[] = [];
    const removed = new Set<MemberId>();
    const joins: JoinRequest[] = [];
    const handlers: TransportHandlers = {
      onMessage: (message) => received.push(message),
      onUp: (peer) => events.push(`up ${peer}`),
      onDown: (peer) => events.push(`down ${peer}`),
      onEnded: (peer) => ended.push(peer),
      onSnapshot: () => events.push('snapshot'),
      onLeases: () => events.push('leases'),
      knows: () => true,
      wasRemoved: (id) => removed.has(id),
      onRemoved: (by) => events.push(`removed by ${by}`),
      onJoin: async (request) => {
        joins.push(request);
        return { ok: true, clusterId, memberId: members[1]!.id, genesis: { token: 't', members } };
      },
    };
    const log = createLog({ write: (line) => lines.push(line) });
    const transport = new PeerTransport({ clusterId, memberId: self.id, peerUrls: self.peerUrls }, handlers, log);
    running.push(transport);
    const listen = (): Promise<void> => transport.start(self.peerUrls);
    const peersOf = (known: readonly ClusterMember[]): Peers =>
      new Map(known.filter(({ id }) => id !== self.id).map(({ id, peerUrls }) => [id, peerUrls]));
    const start = async (known: readonly ClusterMember[] = members): Promise<void> => {
      await listen();
      transport.connect(peersOf(known));
    };
    return { transport, received, lines, events, ended, removed, joins, peersOf, start };
  };
  return { members, make, ports };
}

const heartbeat = (round: number): WireMessage => ({
  type: 'heartbeat',
  from: asMemberId('a0'),
  to: asMemberId('a1'),
  term: asTerm(3),
  commit: asIndex(0),
  round,
});

const meeting = (purpose: Meeting['purpose']): Meeting => ({
  purpose,
  process: 'dialer',
  clusterId: 'c1',
  from: asMemberId('a1'),
  to: asMemberId('a0'),
  peerUrls: [],
});

describe('two members', () => {
  test('connect whichever starts first, and again after one was away; meanwhile messages are dropped', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    expect(first.transport.send(heartbeat(1))).toBe(false);
    const second = make(members[1]!);
    await second.start();
    await until('both ways', async () => first.events.includes('up a1') && second.events.includes('up a0'));
    expect(first.transport.send(heartbeat(2))).toBe(true);
    first.transport.flush();
    await until('the message', async () => second.received.length === 1);
    expect(second.received[0]).toEqual(heartbeat(2));
    await second.transport.close();
    await until('down', async () => first.events.includes('down a1'));
    expect(first.transport.send(heartbeat(3))).toBe(false);
    const again = make(members[1]!);
    await again.start();
    await until('up again', async () => first.events.filter((event) => event === 'up a1').length === 2);
    first.transport.send(heartbeat(4));
    first.transport.flush();
    await until('the next message', async () => again.received.length === 1);
    expect(first.transport.counters.droppedMessages).toBe(2);
  });

  test('get questions about leases only while they are connected', async () => {
    const { members, make } = await twoMembers();
    const [first, second] = [make(members[0]!), make(members[1]!)];
    await first.start();
    await expect(first.transport.openLeaseChannel(members[1]!.id)).rejects.toThrow(
      'there is no connection to member a1',
    );
    await second.start();
    await until('the connection', async () => first.events.includes('up a1'));
    const channel = await first.transport.openLeaseChannel(members[1]!.id);
    expect(second.events).toContain('leases');
    channel.close();
  });

  test('RS-07 a member whose port refuses connections counts as ended, one that does not answer does not', async () => {
    const { members, make, ports } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    await until('the second counts as ended', async () => first.ended.includes(members[1]!.id));
    const silent = createServer();
    const connections: Socket[] = [];
    silent.on('connection', (socket) => connections.push(socket.on('error', () => {})));
    await new Promise<void>((resolve) => silent.listen(ports[1], '127.0.0.1', resolve));
    await until('it is found', async () => connections.length > 0);
    const before = first.ended.length;
    // A closed connection does not show that the machine refuses the port, so it must not count as the end of the
    // process.
    for (let n = 1; n < 4; n++) {
      connections.at(-1)!.destroy();
      await until('it is dialled again', async () => connections.length > n);
    }
    expect(first.ended).toHaveLength(before);
    for (const socket of connections) socket.destroy();
    silent.close();
  });

  test('RS-07 over TLS as well: a name whose addresses all refuse is not reported as a problem of certificates', () => {
    const refused = ['127.0.0.1', '::1'].map((address) => Object.assign(new Error(address), { code: 'ECONNREFUSED' }));
    // Node gives this error for a name with several addresses.
    const error = Object.assign(new AggregateError(refused), { code: 'ECONNREFUSED' });
    for (const scheme of ['http', 'https']) {
      const { socket, explain } = dialUrl(`${scheme}://127.0.0.1:1`, undefined);
      socket.on('error', () => {}).destroy();
      expect(explain(error)).toBe(error);
    }
  });

  test.each([
    ['as soon as it is dialled', false],
    ['as soon as it has answered', true],
  ])('one that closes every connection %s is dialled less and less often', async (_, answers) => {
    const { members, make, ports } = await twoMembers();
    const dialled: number[] = [];
    const server = createServer((socket) => {
      const at = performance.now();
      socket.on('error', () => {});
      if (!answers) {
        dialled.push(at);
        socket.destroy();
        return;
      }
      socket.once('data', (greeting) => {
        // The link for heartbeats follows each main one.
        if (!greeting.includes('"urgent"')) dialled.push(at);
        socket.end(frameOf(Buffer.from(JSON.stringify({ ok: true, knowsYou: true }))));
      });
    });
    await new Promise<void>((resolve) => server.listen(ports[1], '127.0.0.1', resolve));
    const first = make(members[0]!);
    await first.start();
    await until('it was dialled often', async () => dialled.length > 8);
    // The first pause is 10 ms, and each next one half as long again. Timers may be a millisecond early.
    expect(dialled[8]! - dialled[0]!).toBeGreaterThan(480);
    expect(first.ended).toEqual([]);
    server.close();
  });

  test('one whose name cannot be resolved is dialled at the address from which it last connected', async () => {
    const { members, make, ports } = await twoMembers();
    const nameless = { ...members[1]!, peerUrls: [`http://nobody.invalid:${ports[1]}`] };
    const first = make(members[0]!);
    await first.start([members[0]!, nameless]);
    await until('it was tried', async () => first.lines.some((line) => line.includes('nobody.invalid')));
    const second = make(members[1]!);
    await second.start();
    await until('both ways', async () => first.events.includes('up a1') && second.events.includes('up a0'));
  });

  test('of different clusters refuse each other, and log it once', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    const stranger = make(members[1]!, 'c2');
    await Promise.all([first.start(), stranger.start()]);
    await until('several attempts', async () => first.transport.counters.refusedConnections > 2);
    expect(first.lines.filter((line) => line.includes('refused a connection'))).toHaveLength(1);
    expect(first.lines.join()).toMatch(/this is a member of cluster c1/);
    expect([first.events, stranger.events]).toEqual([[], []]);
  });

  test('a probe learns what the member list contains', async () => {
    const { members, make } = await twoMembers();
    await make(members[0]!).start();
    const { channel, welcome } = await dial(members[0]!.peerUrls[0]!, meeting('probe'), 1000);
    channel.close();
    expect(welcome).toEqual({ knowsYou: true, process: expect.any(String) });
    await expect(
      dial(members[0]!.peerUrls[0]!, { ...meeting('probe'), to: asMemberId('ff') }, 1000),
    ).rejects.toMatchObject({
      code: 'PEER_REFUSED',
      message: expect.stringMatching(/member ff was meant/),
    });
  });
});

describe('members that come and go', () => {
  test('one that is not known yet is accepted, and answered at the address that it gives, until it disconnects', async () => {
    const { members, make } = await twoMembers();
    const [old, fresh] = [make(members[0]!), make(members[1]!)];
    await old.start([members[0]!]);
    await fresh.start();
    await until('both ways', async () => old.events.includes('up a1') && fresh.events.includes('up a0'));
    expect(old.transport.send(heartbeat(1))).toBe(true);
    old.transport.flush();
    await until('the answer', async () => fresh.received.length === 1);
    // The connection stays when the other side becomes a member.
    old.transport.connect(old.peersOf(members));
    expect(old.transport.connected()).toEqual(['a1']);
    old.transport.connect(old.peersOf([members[0]!]));
    expect(old.transport.connected()).toEqual(['a1']);
    await fresh.transport.close();
    await until('forgotten', async () => old.transport.connected().length === 0);
    expect(old.events).toContain('down a1');
  });

  test('only a few unknown members are accepted, so that a stranger cannot make a member dial any number of addresses; known ones always are', async () => {
    const { members, make, ports } = await twoMembers();
    const { transport, start } = make(members[0]!);
    await start();
    const url = `http://127.0.0.1:${ports[0]}`;
    const visit = (from: string) => dial(url, { ...meeting('messages'), from: asMemberId(from) }, 1000);
    const visitors = await Promise.all(Array.from({ length: 16 }, (_, i) => visit(`b${i.toString(16)}`)));
    await expect(visit('bbb')).rejects.toThrow('16 members unknown here are connected already');
    expect(transport.counters.refusedConnections).toBe(1);
    const { channel } = await visit('a1');
    channel.close();
    visitors[0]!.channel.close();
    await until('there is room again', async () => {
      const visitor = await visit('bbb');
      visitors.push(visitor);
      return true;
    });
    for (const visitor of visitors) visitor.channel.close();
  });

  test('one that moved is dialled at its new address', async () => {
    const { members, make } = await twoMembers();
    const [first, second] = [make(members[0]!), make(members[1]!)];
    const [nowhere] = await freePorts(1);
    await first.start([members[0]!, { ...members[1]!, peerUrls: [`http://127.0.0.1:${nowhere}`] }]);
    // Only the second one can connect: the first has a wrong address of the second.
    await second.start();
    await until('heard', async () => first.lines.join().includes('cannot reach a member yet'));
    expect(first.transport.connected()).toEqual([]);
    first.transport.connect(first.peersOf(members));
    await until('both ways', async () => first.events.includes('up a1') && second.events.includes('up a0'));
  });

  test('one that was removed is told so on its open connection, and whenever it dials', async () => {
    const { members, make } = await twoMembers();
    const [first, gone] = [make(members[0]!), make(members[1]!)];
    await Promise.all([first.start(), gone.start()]);
    await until('both ways', async () => first.events.includes('up a1') && gone.events.includes('up a0'));
    first.removed.add(members[1]!.id);
    first.transport.connect(first.peersOf([members[0]!]));
    await until('told', async () => gone.events.includes('removed by a0'));
    await gone.transport.close();
    const again = make(members[1]!);
    await again.start();
    await until('told again', async () => again.events.includes('removed by a0'));
    expect(first.lines.join()).toMatch(/member a1 was removed from this cluster/);
    expect(first.transport.connected()).toEqual([]);
  });

  test('one without data asks for its id and learns the cluster’s first members', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    const request: JoinRequest = { purpose: 'join', name: 'm1', peerUrls: members[1]!.peerUrls };
    expect(await askToJoin(members[0]!.peerUrls[0]!, request, 1000)).toEqual({
      clusterId: 'c1',
      memberId: 'a1',
      genesis: { token: 't', members },
    });
    expect(first.joins).toMatchObject([request]);
  });
});

describe('two processes with one ID', () => {
  /**
   * A main connection of a1 from this address, which also names its process. It sends a heartbeat without waiting for
   * the answer.
   */
  function dialFrom(port: number, localAddress: string, round: number, purpose: Meeting['purpose'] = 'messages') {
    const socket = connect({ port, host: '127.0.0.1', localAddress });
    const { promise: answer, resolve } = Promise.withResolvers<unknown>();
    const channel = new Channel(socket, { onPayload: (payload) => resolve(controlOf(payload)), onClose: resolve });
    channel.sendControl({ protocol: protocolVersion, version: 'test', ...meeting(purpose), process: localAddress });
    channel.send(encodeMessage({ ...heartbeat(round), from: asMemberId('a1'), to: asMemberId('a0') }));
    channel.flush();
    return { channel, answer };
  }

  /** The member a0, and a listener at the URL of a1, which is 127.0.0.1. */
  async function besideListener() {
    const { members, make, ports } = await twoMembers();
    const server = createServer((socket) => {
      const channel: Channel = new Channel(socket, {
        onPayload: () => channel.sendControl({ ok: true, knowsYou: true, process: '127.0.0.1' }),
        onClose: () => {},
      });
    });
    await once(server.listen(ports[1], '127.0.0.1').unref(), 'listening');
    const first = make(members[0]!);
    await first.start();
    return { first, server, port: ports[0]! };
  }

  test('the one that answers stays, and nothing of the other is heard on any connection', async () => {
    const { first, server, port } = await besideListener();
    const real = dialFrom(port, '127.0.0.1', 1);
    expect(await real.answer).toMatchObject({ ok: true });
    for (const purpose of ['messages', 'messages', 'urgent', 'snapshot', 'leases'] as const)
      expect(await dialFrom(port, '127.0.0.2', 2, purpose).answer).toMatchObject({ ok: false });
    expect(real.channel.isClosed).toBe(false);
    expect(first.received).toMatchObject([{ round: 1 }]);
    expect(first.events.filter((event) => event !== 'up a1')).toEqual([]);
    expect(first.transport.counters.idConflicts).toBe(5);
    expect(first.lines.filter((line) => line.includes('two processes'))).toEqual([
      expect.stringContaining('"keptAddress":"127.0.0.1","refusedAddress":"127.0.0.2"'),
    ]);
    server.close();
  });

  test('a copy that came first gives way to the one at the member’s URL', async () => {
    const { server, port } = await besideListener();
    const copy = dialFrom(port, '127.0.0.2', 1);
    await copy.answer;
    expect(await dialFrom(port, '127.0.0.1', 2).answer).toMatchObject({ ok: true });
    await until('the copy is cut off', async () => copy.channel.isClosed);
    expect(await dialFrom(port, '127.0.0.2', 3).answer).toMatchObject({ ok: false });
    server.close();
  });

  test('a member that restarts does not wait for the end of its earlier connection, and causes no warning', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    // This connection never times out, so only the answer at the member's URL can replace it.
    const { channel } = await dial(members[0]!.peerUrls[0]!, { ...meeting('messages'), process: 'earlier' }, 60_000);
    const again = make(members[1]!);
    await again.start();
    await until('both ways', async () => again.events.includes('up a0') && first.events.includes('up a1'));
    await until('the earlier connection has ended', async () => channel.isClosed);
    expect(first.transport.counters.idConflicts).toBe(0);
  });

  test('one that names no process may only probe', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    const dialFor = (purpose: Meeting['purpose']) => {
      const { process: _, ...nameless } = meeting(purpose);
      return dial(members[0]!.peerUrls[0]!, nameless, 60_000);
    };
    for (const purpose of ['messages', 'urgent', 'snapshot', 'leases'] as const)
      await expect(dialFor(purpose)).rejects.toThrow('is too old: it names no process ID');
    (await dialFor('probe')).channel.close();
    expect(first.events).toEqual([]);
  });

  test('one with the ID of the member that it dials is refused', async () => {
    const { members, make } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    const own = { ...meeting('messages'), from: members[0]!.id };
    await expect(dial(members[0]!.peerUrls[0]!, own, 60_000)).rejects.toThrow('it claims to be this very member');
    expect(first.events).toEqual([]);
  });
});

describe('bytes that no member sends', () => {
  test.each([
    ['rubbish', Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n')],
    ['no greeting', frameOf(Buffer.from('{"hello":"?"}'))],
    ['no JSON', frameOf(Buffer.from('{{'))],
  ])('%s: the connection is closed, it is counted, and the member goes on', async (_, bytes) => {
    const { members, make, ports } = await twoMembers();
    const first = make(members[0]!);
    await first.start();
    for (let i = 0; i < 3; i++) {
      const socket = connect(ports[0]!, '127.0.0.1');
      socket.on('error', () => {});
      socket.write(bytes);
      await once(socket, 'close');
    }
    expect(first.transport.counters.badFrames).toBe(3);
    expect(first.lines.filter((line) => line.includes('what no member sends'))).toHaveLength(1);
    const second = make(members[1]!);
    await second.start();
    await until('still there', async () => first.events.includes('up a1'));
  });
});
