import { describe, expect, test } from '@jest/globals';
import { configurationOf } from '../../../src/member/raft/configuration.ts';
import { encodeConfiguration } from '../../../src/member/raft/membership.ts';
import { asIndex, asMemberId, asTerm } from '../../../src/member/raft/types.ts';
import {
  Addresses,
  decodeContext,
  encodeContext,
  MemberDirectory,
  type MembershipAction,
} from '../../../src/member/state/member-directory.ts';

const [a, b, c] = ['a', 'b', 'c'].map(asMemberId) as [
  ReturnType<typeof asMemberId>,
  ...ReturnType<typeof asMemberId>[],
];
const genesis = [
  { id: a, name: 'm0', peerUrls: ['http://a:1'] },
  { id: b!, name: 'm1', peerUrls: ['http://b:1'] },
];
const add: MembershipAction = { type: 'add', id: c!, peerUrls: ['http://c:1', 'http://c:2'], toVote: false };

describe('the directory of members', () => {
  test('begins with the cluster’s first members, none of which has started', () => {
    const directory = MemberDirectory.of(genesis);
    expect([...directory.members]).toEqual([
      ['a', { name: '', peerUrls: ['http://a:1'], clientUrls: [], toVote: true }],
      ['b', { name: '', peerUrls: ['http://b:1'], clientUrls: [], toVote: true }],
    ]);
    expect([directory.hasStarted(a), directory.hasStarted(c!)]).toEqual([false, false]);
  });

  test('follows changes of the members, and is the same after a snapshot', () => {
    const directory = MemberDirectory.of(genesis);
    directory.perform(add);
    directory.publish(c!, 'm2', ['http://c:3']);
    directory.perform({ type: 'promote', id: c! });
    directory.move(a, ['http://a:9']);
    directory.perform({ type: 'remove', id: b! });
    // The member was removed before, and must not come back.
    directory.publish(b!, 'm1', []);
    const copy = MemberDirectory.from(JSON.parse(JSON.stringify(directory.attachment)), genesis);
    for (const one of [directory, copy]) {
      expect(Object.fromEntries(one.members)).toEqual({
        a: { name: '', peerUrls: ['http://a:9'], clientUrls: [], toVote: true },
        c: { name: 'm2', peerUrls: ['http://c:1', 'http://c:2'], clientUrls: ['http://c:3'], toVote: true },
      });
      expect([one.wasRemoved(b!), one.wasRemoved(a), one.hasStarted(c!)]).toEqual([true, false, true]);
    }
  });

  test('GR-21 finds members by their addresses, and refuses a move to another member’s address or to an unknown member', () => {
    const directory = MemberDirectory.of(genesis);
    directory.perform(add);
    expect(directory.withUrls(['http://c:2', 'http://c:1'])).toBe('c');
    expect(directory.withUrls(['http://c:1'])).toBeUndefined();
    expect([directory.sharesUrls(['http://c:1']), directory.sharesUrls(['http://c:1'], c)]).toEqual([true, false]);
    expect(() => directory.move(a, ['http://b:1'])).toThrow(expect.objectContaining({ code: 'ETCD_PEER_URL_EXISTS' }));
    expect(() => directory.move(asMemberId('d'), ['http://d:1'])).toThrow(
      expect.objectContaining({ code: 'ETCD_MEMBER_NOT_FOUND' }),
    );
  });

  test('of an earlier version, which kept only names, gets the addresses of the cluster’s first members', () => {
    const directory = MemberDirectory.from({ members: { a: { name: 'm0', clientUrls: ['http://a:2'] } } }, genesis);
    expect(Object.fromEntries(directory.members)).toEqual({
      a: { name: 'm0', peerUrls: ['http://a:1'], clientUrls: ['http://a:2'], toVote: true },
      b: { name: '', peerUrls: ['http://b:1'], clientUrls: [], toVote: true },
    });
    for (const attachment of [undefined, {}, { members: { 'not an id': {} } }])
      expect(() => MemberDirectory.from(attachment, genesis)).toThrow(
        expect.objectContaining({ code: 'KV_SNAPSHOT_ATTACHMENT' }),
      );
  });
});

describe('the context of a configuration entry', () => {
  test('is read as it was written, and any other bytes are ignored', () => {
    const context = { process: 7, sequence: 9, action: add };
    expect(decodeContext(encodeContext(context))).toEqual(context);
    for (const text of [
      '',
      '{',
      'null',
      '{"process":1,"sequence":2}',
      '{"process":1,"sequence":2,"action":{"type":"x","id":"a"}}',
    ])
      expect(decodeContext(text)).toBeUndefined();
    expect(decodeContext(encodeContext({ ...context, action: { ...add, peerUrls: ['nowhere'] } }))).toBeUndefined();
  });

  test('has the address of a new member before its addition is applied', () => {
    const addresses = new Addresses();
    const data = encodeConfiguration(configurationOf([a]), encodeContext({ process: 1, sequence: 1, action: add }));
    addresses.learn([{ index: asIndex(1), term: asTerm(1), kind: 'configuration', data }]);
    expect(addresses.of(c!)).toEqual(['http://c:1', 'http://c:2']);
    expect(addresses.of(a)).toBeUndefined();
  });
});
