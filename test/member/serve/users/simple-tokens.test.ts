/** Tests the life of tokens in states that apply the same log, with clocks that the test sets. */
import { beforeEach, expect, test } from '@jest/globals';
import { hashSync } from 'bcryptjs';
import { authMethods } from '../../../../src/etcd/methods.ts';
import { SimpleTokens } from '../../../../src/member/serve/users/simple-tokens.ts';
import { isProposable } from '../../../../src/member/state/entry-check.ts';
import { KeyValues } from '../../../../src/member/state/kv.ts';
import { isSignIn, type UsersChange, useEntry } from '../../../../src/member/state/users/user-changes.ts';
import { patientClient } from '../../../etcd/client.ts';
import { startSingle } from '../../../etcd/single.ts';

const ttlMs = 300_000;
const setUp: readonly UsersChange[] = [
  { type: 'addUser', name: 'root', password: hashSync('secret', 4) },
  { type: 'grantRole', user: 'root', role: 'root' },
  { type: 'addUser', name: 'alice', password: 'h' },
  { type: 'enable' },
];

let time: number;
let log: Uint8Array[];
let first: Member;

class Member {
  readonly keyValues = new KeyValues();
  readonly tokens: SimpleTokens;
  readonly #driver = {
    propose: (data: Uint8Array) => {
      expect(isProposable(data)).toBe(true);
      log.push(data);
      this.follow();
    },
  };

  constructor(aheadMs = 0) {
    const began = time;
    const clocks = { now: () => time - began, date: () => time + aheadMs };
    this.tokens = new SimpleTokens({ ttlMs, startedAt: log.length, ...clocks, onUnshared: () => {} });
  }

  async start(snapshot?: readonly Uint8Array[], clusterId = 'c1'): Promise<this> {
    if (snapshot) await this.keyValues.restore(snapshot);
    this.keyValues.watchSignIns(this.tokens, clusterId);
    this.follow();
    this.tokens.onCaughtUp();
    return this;
  }

  follow(): void {
    for (const data of log.slice(this.keyValues.appliedIndex))
      this.keyValues.apply(this.keyValues.appliedIndex + 1, 1, data);
  }

  change(change: UsersChange): Promise<void> {
    return this.keyValues.changeUsers(this.#driver, change, { user: 'root', revision: 0 });
  }

  signIn(dated: { at?: number } = { at: time }): Promise<string> {
    const { revision } = this.keyValues.users;
    return this.keyValues.signIn(this.#driver, { user: 'alice', revision, secret: 'drawn', ...dated });
  }

  /** Returns what proposes the entry. */
  gatherUses(): () => Promise<string> {
    const entry = useEntry({ revision: this.keyValues.users.revision, tokens: this.tokens.takeUses() }, time);
    return () => this.keyValues.signIn(this.#driver, entry);
  }

  snapshot(): Uint8Array[] {
    return Array.from(this.keyValues.snapshot().slices(), (slice) => slice.slice());
  }
}

beforeEach(async () => {
  time = 1_800_000_000_000;
  log = [];
  first = await new Member().start();
  for (const change of setUp) await first.change(change);
});

test.each([
  ['log', ttlMs - 1, 'alice'],
  ['log', ttlMs, undefined],
  ['snapshot', ttlMs - 1, 'alice'],
  ['snapshot', ttlMs, undefined],
])('a start from the %s gives a token no new time: after %d ms its user is %s', async (source, ageMs, user) => {
  const token = await first.signIn();
  time += 100_000;
  const restarted = await new Member().start(source === 'snapshot' ? first.snapshot() : undefined);
  time += ageMs - 100_000;
  expect(restarted.tokens.userOf(token)).toBe(user);
});

test('a running member accepts new tokens although its clock is an hour ahead', async () => {
  const ahead = await new Member(3_600_000).start();
  const token = await first.signIn();
  ahead.follow();
  expect(ahead.tokens.userOf(token)).toBe('alice');
});

test('a token in constant use costs ten entries in its lifetime', async () => {
  const token = await first.signIn();
  let entries = 0;
  for (const end = time + ttlMs; time < end;) {
    time += 1000;
    first.tokens.userOf(token);
    const uses = first.tokens.takeUses();
    entries += uses.length;
    first.tokens.onUse(uses, time);
  }
  expect(entries).toBe(10);
});

test('a token without a date is forgotten at a start, and known again once its use is shared', async () => {
  const token = await first.signIn({});
  const restarted = await new Member().start();
  expect(restarted.tokens.userOf(token)).toBeUndefined();
  time += ttlMs / 2;
  first.tokens.userOf(token);
  await first.gatherUses()();
  restarted.follow();
  expect(restarted.tokens.userOf(token)).toBe('alice');
});

test.each<[string, UsersChange[]]>([
  ['a new password', [{ type: 'changePassword', name: 'alice', password: 'other' }]],
  [
    'a new user of its name',
    [
      { type: 'deleteUser', name: 'alice' },
      { type: 'addUser', name: 'alice', password: 'h' },
    ],
  ],
  ['a pause of authentication', [{ type: 'disable' }, { type: 'enable' }]],
])('after %s, neither a late use nor an older snapshot brings a token back', async (_, changes) => {
  const token = await first.signIn();
  time += ttlMs / 2;
  first.tokens.userOf(token);
  const [share, snapshot] = [first.gatherUses(), first.snapshot()];
  for (const change of changes) await first.change(change);
  await expect(share()).rejects.toMatchObject({ code: 'ETCD_AUTH_OLD_REVISION' });
  for (const { tokens } of [first, await new Member().start(snapshot)]) expect(tokens.userOf(token)).toBeUndefined();
});

test('a member’s snapshot holds no token that a client could use, and none for another cluster', async () => {
  const token = await first.signIn();
  const snapshot = first.snapshot();
  expect(Buffer.concat(snapshot).includes('drawn')).toBe(false);
  const [digest] = first.tokens.listTokens()[0]!;
  expect((await new Member().start(snapshot)).tokens.userOf(digest)).toBeUndefined();
  expect((await new Member().start(snapshot, 'c2')).tokens.userOf(token)).toBeUndefined();
});

test('the snapshot for an archive says nothing of tokens', async () => {
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  try {
    for (const change of setUp) await single.keyValues.changeUsers(single.driver, change);
    const { token } = await client.call(authMethods.authenticate, { name: 'root', password: 'secret' });
    const pieces: Uint8Array[] = [];
    for await (const piece of (await client.snapshot({ token })).chunks) pieces.push(Uint8Array.from(piece));
    const sent = Buffer.concat(pieces).toString('latin1');
    expect(sent).toContain('"name":"alice"');
    expect(sent).not.toMatch(new RegExp(`signedIn|${token.split('.')[0]}`));
    expect(Buffer.concat([...single.keyValues.snapshot().slices()]).includes('signedIn')).toBe(true);
  } finally {
    client.close();
    await single.close();
  }
});

test.each([{ at: 'now' }, { used: null }, { used: { revision: 1 } }, { used: { revision: 1, tokens: [['digest']] } }])(
  'no member makes a sign-in with %j',
  (fields) => expect(isSignIn({ user: '', revision: -1, secret: '', ...fields })).toBe(false),
);
