/** A new member, and this test in the place of the other one, which says that it knows that member. */
import { expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { parseFlags } from '../../../src/member/flags/node-options.ts';
import { dial } from '../../../src/member/peers/hello.ts';
import { PeerTransport } from '../../../src/member/peers/peer-transport.ts';
import { asIndex, asTerm } from '../../../src/member/raft/types.ts';
import { RunningMember } from '../../../src/member/start/member.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';

async function startPair() {
  const [client, own, other, metrics] = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    ...['--name=a', `--data-dir=${newFolder()}`, `--initial-cluster=a=${own},b=${other}`],
    ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-metrics-urls=${metrics}`],
    ...[`--listen-peer-urls=${own}`, `--initial-advertise-peer-urls=${own}`],
    ...['--heartbeat-interval=20', '--election-timeout=200'],
  ];
  const { options } = parseFlags(flags, {}) as Extract<ReturnType<typeof parseFlags>, { options: unknown }>;
  const seen = { log: '', isProposed: false, failure: undefined as unknown };
  const member = await RunningMember.start(options, createLog({ write: (line) => (seen.log += line) }));
  void member.failed.then((failure) => (seen.failure = failure));
  const { clusterId, memberId: to, genesis } = member.identity;
  const from = genesis.members.find(({ name }) => name === 'b')!.id;
  const nothing = () => {};

  async function connect(knowsIt: boolean): Promise<PeerTransport> {
    const transport = new PeerTransport(
      { clusterId, memberId: from, peerUrls: [other!] },
      {
        ...{ onUp: nothing, onDown: nothing, onEnded: nothing, onSnapshot: nothing, onLeases: nothing },
        onMessage: ({ type }) => (seen.isProposed ||= type === 'propose'),
        knows: () => knowsIt,
        wasRemoved: () => false,
        onRemoved: nothing,
        onJoin: async () => ({ ok: false, reason: 'no' }),
      },
      createLog({ write: nothing }),
    );
    await transport.start([other!]);
    transport.connect(new Map([[to, [own!]]]));
    return transport;
  }
  const lead = (transport: PeerTransport) => {
    transport.send({ type: 'heartbeat', from, to, term: asTerm(9), commit: asIndex(0), round: 0 });
    transport.flush();
  };
  /** As the process that is connected already. */
  async function dialAgain() {
    const probe = await dial(other!, { purpose: 'probe', clusterId, from: to, to: from, peerUrls: [own!] }, 30_000);
    probe.channel.close();
    const { process } = probe.welcome;
    return dial(own!, { purpose: 'messages', clusterId, from, to, peerUrls: [other!], process }, 30_000);
  }
  return { member, seen, connect, lead, dialAgain };
}

test('a member without data ends if another one knows it', async () => {
  const { member, seen, connect } = await startPair();
  const transport = await connect(true);
  try {
    expect(await until('its end', () => seen.failure)).toMatchObject({ code: 'NODE_DATA_LOST' });
  } finally {
    await Promise.all([transport.close(), member.stop()]);
  }
});

test('but not if it has sent its name itself, and has lost its leader before the answer', async () => {
  const { member, seen, connect, lead, dialAgain } = await startPair();
  let transport = await connect(false);
  try {
    const hasProposed = () => {
      lead(transport);
      return seen.isProposed;
    };
    await until('its name', hasProposed, { everyMs: 20 });
    await transport.close();
    transport = await connect(true);
    await until('it to give up for now', () => seen.log.includes('could not publish'), { everyMs: 5 });
    const { channel } = await dialAgain();
    seen.log = '';
    await until('its next try', () => seen.failure ?? seen.log.includes('could not publish'));
    channel.close();
    expect(seen.failure).toBeUndefined();
  } finally {
    await Promise.all([transport.close(), member.stop()]);
  }
});
