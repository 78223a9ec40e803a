import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { ContentsReader, entriesIn, MAX_KINDS } from '../../../../src/archives/format/products/contents.ts';
import { EntrySet } from '../../../../src/archives/format/products/entry-set.ts';
import { endOfValue } from '../../../../src/archives/format/products/message-pack.ts';
import { weighEvidence } from '../../../../src/archives/format/products/restore-evidence.ts';
import { consulState, nomadState, type Packed, packed, type Typed, vaultState } from './states.ts';

const seeded = { seed: 20261225, numRuns: 200 };

function read(state: Buffer, size = state.length || 1) {
  const set = new EntrySet();
  const reader = new ContentsReader(set.add);
  for (let at = 0; at < state.length; at += size) reader.write(state.subarray(at, at + size));
  return { contents: reader.end(), set };
}

const bytes = fc.uint8Array({ maxLength: 300 }).map((one) => Buffer.from(one));
const { value } = fc.letrec<{ value: Packed }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constant(null),
    fc.boolean(),
    fc.nat(2 ** 32 - 1),
    fc.string({ maxLength: 40 }),
    bytes,
    fc.array(tie('value'), { maxLength: 18 }),
    fc.dictionary(fc.string(), tie('value'), { maxKeys: 18 }),
  ),
}));
const records = fc.array(fc.tuple(fc.nat(255), value), { maxLength: 8 });
const states = fc.oneof(
  records.map((all) => ({ product: 'Consul', state: consulState(all), entries: all.length })),
  records.map((all) => ({ product: 'Nomad', state: nomadState(all), entries: all.length + 1 })),
  fc
    .array(fc.tuple(fc.string({ minLength: 1 }), bytes))
    .map((all) => ({ product: 'Vault', state: vaultState(all), entries: all.length + 1 })),
);

describe('the contents of a state', () => {
  test('are the same however it is cut into chunks', async () => {
    await fc.assert(
      fc.property(states, fc.integer({ min: 1, max: 200 }), ({ product, state, entries }, size) => {
        const { contents } = read(state, size);
        expect([contents?.product, entriesIn(contents!.kinds!)]).toEqual([product, entries]);
        expect(contents).toEqual(read(state).contents);
      }),
      seeded,
    );
  });

  test('are unknown, and no error, if any bytes are changed or missing', async () => {
    await fc.assert(
      fc.property(states, fc.nat(), bytes, ({ state }, at, other) => {
        const damaged = Buffer.concat([state.subarray(0, at % state.length), other]);
        const kinds = read(damaged, 7).contents?.kinds ?? [];
        expect(kinds.reduce((sum, one) => sum + one.bytes, 0)).toBeLessThanOrEqual(damaged.length);
      }),
      seeded,
    );
    expect(read(Buffer.concat([consulState([]), Buffer.of(2, 0xc1)])).contents).toEqual({ product: 'Consul' });
    expect(read(Buffer.from('the state of any other program, whatever it is')).contents).toBeUndefined();
  });

  test('name nothing that users chose, and have room for any number of kinds', () => {
    const { contents } = read(
      vaultState([
        ['logical/0a1b/payroll', 'x'],
        ['namespaces/7f/logical/0a1b/payroll', 'x'],
        ['sys/policy/payroll', 'x'],
        ['Payroll', 'x'],
      ]),
    );
    expect(contents?.kinds?.map(({ kind, entries }) => `${kind} ${entries}`)).toEqual([
      'logical 2',
      'sys/policy 1',
      'core 1',
      'other 1',
    ]);
    const many = read(consulState(Array.from({ length: 200 }, (_, type): Typed => [type, null]))).contents!.kinds!;
    expect([many.length, entriesIn(many)]).toEqual([MAX_KINDS, 200]);
  });

  test('say which version wrote them, what unseals them, and of which cluster they are', () => {
    const seal = '{"type":"shamir","secret_shares":5,"secret_threshold":3}';
    const versions = ['1.15.10', '1.9.4'].map((one) => [`core/versions/${one}`, 'x'] as const);
    expect(read(vaultState([['core/seal-config', seal], ...versions])).contents).toMatchObject({
      version: '1.15.10',
      seal: { type: 'shamir', shares: 5, threshold: 3 },
    });
    expect(read(nomadState([[14, { ClusterID: 'a-b' }]])).contents?.clusterId).toBe('a-b');
  });

  test('keep no more than an entry, and give up on one that never ends', () => {
    const reader = new ContentsReader();
    reader.write(Buffer.concat([consulState([]), Buffer.of(2, 0xdb, 255, 255, 255, 255)]));
    const chunk = Buffer.alloc(2 ** 20);
    const before = process.memoryUsage().arrayBuffers;
    for (let n = 0; n < 4000; n++) reader.write(chunk);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(600 * 2 ** 20);
    expect(reader.end()).toEqual({ product: 'Consul' });
  });
});

test.each([
  ['a negative number', 'ff'],
  ['a double', 'cb3ff0000000000000'],
  ['a number of 64 bits', 'd30000000000000001'],
  ['a short string', 'd903616263'],
  ['a time', 'd7ff0000000000000000'],
  ['an extension', 'c70205aabb'],
])('MessagePack: %s ends where it does', (_, hex) => {
  const whole = Buffer.from(hex, 'hex');
  expect(endOfValue(Buffer.concat([whole, packed(1)]), 0)).toBe(whole.length);
  expect(endOfValue(whole.subarray(0, -1), 0)).toBeUndefined();
});

describe('what users have stored', () => {
  const key = (more: object): Typed => [2, { Key: 'a', Value: Buffer.from('1'), ModifyIndex: 7, ...more }];
  const differs = (one: Typed, other: Typed) =>
    read(consulState([one])).set.without(read(consulState([other])).set).size;

  test('is equal whatever order and further fields a version writes', () => {
    expect(differs(key({}), [2, { Partition: 'default', ModifyIndex: 7, Value: '1', Key: 'a' }])).toBe(0);
  });

  test.each([{ Value: '2' }, { Key: 'b' }, { ModifyIndex: 8 }])('differs by %j', (more) => {
    expect(differs(key({}), key(more))).toBe(1);
  });

  test('leaves out what servers change by themselves', () => {
    const ending: Typed[] = [
      key({ Session: 's' }),
      [17, { ModifyIndex: 7, ExpirationTime: 1 }],
      [0, { ModifyIndex: 7 }],
    ];
    expect(read(consulState(ending)).set.size).toBe(0);
    const job = (ModifyIndex: number) => read(nomadState([[1, { ID: 'web', JobModifyIndex: 5, ModifyIndex }]])).set;
    expect([job(6).size, job(6).without(job(9)).size]).toEqual([1, 0]);
  });

  const setOf = (product: 'Consul' | 'Nomad', record: Typed) =>
    read((product === 'Consul' ? consulState : nomadState)([record])).set;
  const configEntry = (Kind: string, more: object, wrap = (entry: Packed) => entry): Typed => [
    22,
    Buffer.concat([packed(Kind), packed({ Op: '', Entry: wrap({ Kind, Name: 'web', ModifyIndex: 7, ...more }) })]),
  ];
  /** A message of protobuf with these fields of bytes. */
  const message = (...fields: (readonly [number, string])[]) =>
    Buffer.concat(fields.map(([number, text]) => Buffer.from([8 * number + 2, text.length, ...Buffer.from(text)])));
  const external = (more: object, node: object = {}): Typed => [
    0,
    { Node: 'db', ID: '', Service: { ID: 'db', Port: 5432, ...more }, ...node },
  ];
  const volume = (type: number, more: object): Typed => [type, { ID: 'a', CreateIndex: 5, ModifyIndex: 5, ...more }];

  // Each row: a record, the same after servers have written it again, and after a user has changed it.
  test.each<[string, 'Consul' | 'Nomad', Typed, Typed, Typed]>([
    [
      'an intention',
      'Consul',
      [12, { ID: 'a', ModifyIndex: 7 }],
      [12, { ID: 'a', ModifyIndex: 7, Precedence: 9 }],
      [12, { ID: 'a', ModifyIndex: 8 }],
    ],
    [
      'a config entry',
      'Consul',
      configEntry('service-intentions', {}),
      configEntry('service-intentions', { Hash: 5 }),
      configEntry('service-intentions', { Sources: [{ Name: 'db', Action: 'deny' }] }),
    ],
    [
      'proxy-defaults',
      'Consul',
      configEntry('proxy-defaults', { Config: { a: 1, b: 2 } }, packed),
      configEntry('proxy-defaults', { Config: { b: 2, a: 1 } }, packed),
      configEntry('proxy-defaults', { ModifyIndex: 8 }, packed),
    ],
    [
      'a route',
      'Consul',
      configEntry('http-route', { Hostnames: ['a'], Status: {} }),
      configEntry('http-route', { Hostnames: ['a'], Status: { Conditions: ['Bound'] }, ModifyIndex: 9, Meta: {} }),
      configEntry('http-route', { Hostnames: ['b'], Status: {} }),
    ],
    ['an external service', 'Consul', external({}), external({ ModifyIndex: 9 }), external({ Port: 5433 })],
    [
      'a peering',
      'Consul',
      [35, message([1, 'id'], [2, 'eu'], [10, 'old'])],
      [35, message([1, 'id'], [2, 'eu'], [10, 'new'])],
      [35, message([1, 'other'], [2, 'eu'], [10, 'old'])],
    ],
    [
      'a resource',
      'Consul',
      [42, message([1, 'id'], [5, 'a'], [5, 'b'])],
      [42, message([1, 'id'], [5, 'b'], [5, 'a'])],
      [42, message([1, 'id'], [5, 'a'])],
    ],
    [
      'a CSI volume',
      'Nomad',
      volume(18, { Secrets: { a: '1', b: '2' } }),
      volume(18, { Secrets: { b: '2', a: '1' }, ModifyIndex: 9, WriteClaims: { a: true } }),
      volume(18, { Secrets: { a: '2', b: '1' } }),
    ],
    [
      'a host volume',
      'Nomad',
      volume(31, { State: 'pending' }),
      volume(31, { State: 'ready', ModifyIndex: 9 }),
      volume(31, { RequestedCapacityMinBytes: 9 }),
    ],
    ...(['Consul', 'Nomad'] as const).map((product): [string, typeof product, Typed, Typed, Typed] => [
      'an unknown type',
      product,
      [99, { a: [1, { b: 2, c: 3 }], d: true }],
      [99, { d: true, a: [1, { c: 3, b: 2 }], new: '' }],
      [99, { a: [{ b: 2, c: 3 }, 1], d: true }],
    ]),
  ])('includes %s of %s', (_, product, record, rewritten, changed) => {
    const set = setOf(product, record);
    expect([rewritten, changed].map((other) => set.without(setOf(product, other)).size)).toEqual([0, 1]);
  });

  test.each<[string, 'Consul' | 'Nomad', Typed]>([
    ['the service of an agent', 'Consul', external({}, { ID: 'uuid' })],
    ['the service of a peer', 'Consul', external({}, { PeerName: 'eu' })],
    ['a peering that is being deleted', 'Consul', [35, message([1, 'id'], [4, 'now'])]],
    ['a binding of a gateway', 'Consul', configEntry('bound-api-gateway', {})],
    ['a variable with a lock', 'Nomad', [22, { Path: 'a', ModifyIndex: 7, Lock: { ID: 'a' } }]],
    ['a version of a job without a tag', 'Nomad', [9, { ID: 'a', VersionTag: null }]],
  ])('leaves out %s', (_, product, record) => {
    expect(setOf(product, record).size).toBe(0);
  });

  test.each([
    ['core/mounts', 1],
    ['namespaces/7f/core/auth/0a', 1],
    ['sys/token/roles/ci', 1],
    ['sys/of-a-newer-version/a', 1],
    ['sys/token/id/h0a', 0],
    ['namespaces/7f/sys/expire/id/a', 0],
    ['core/leader/0a', 0],
  ])('in Vault, %s counts %i times', (path, count) => {
    expect(read(vaultState([[path, 'x']])).set.without(read(vaultState([])).set).size).toBe(count);
  });

  test('is read from any record without an error, and is equal in any order of its fields', async () => {
    const reverse = (one: Packed): Packed => {
      if (one === null || typeof one !== 'object' || Buffer.isBuffer(one)) return one;
      if (Array.isArray(one)) return one.map(reverse);
      return Object.fromEntries(
        Object.entries(one)
          .reverse()
          .map(([name, part]) => [name, reverse(part)]),
      );
    };
    await fc.assert(
      fc.property(fc.constantFrom('Consul', 'Nomad'), fc.nat(70), value, (product, type, record) => {
        const { contents, set } = read((product === 'Consul' ? consulState : nomadState)([[type, record]]));
        expect(contents?.kinds).toBeDefined();
        expect(set.without(setOf(product, [type, reverse(record)])).size).toBe(0);
      }),
      seeded,
    );
  });

  test('is compared entry by entry, also by the thousand', () => {
    const range = (from: number, to: number) =>
      read(vaultState(Array.from({ length: to - from }, (_, n) => [`logical/m/${from + n}`, 'x'] as const))).set;
    expect([range(0, 3000).without(range(1000, 5000)).size, range(1000, 5000).without(range(0, 3000)).size]).toEqual([
      1000, 2000,
    ]);
  });
});

test.each<[string, readonly Typed[], object]>([
  [
    'wraps them itself',
    [[30, { KeyID: 'a', State: 'active', WrappedKeys: [{ ProviderID: 'aead' }] }]],
    { keyIds: ['a'], kms: [], isInKeystore: false },
  ],
  [
    'has a KMS, and the ID of a lost key',
    [
      [30, { KeyID: 'a', State: 'inactive', WrappedKeys: [{ ProviderID: 'awskms.eu' }] }],
      [30, { KeyID: 'b', State: 'active', WrappedKeys: [{ ProviderID: 'awskms.eu' }] }],
      [30, { KeyID: 'lost', State: 'inactive', WrappedKeys: null }],
    ],
    { keyIds: ['a', 'b'], kms: ['awskms.eu'], isInKeystore: false },
  ],
  ['is older than 1.9', [[24, { KeyID: 'a', State: 'active' }]], { keyIds: ['a'], kms: [], isInKeystore: true }],
])('the state says which root keys a Nomad needs that %s', (_, records, keyring) => {
  expect(read(nomadState(records)).contents?.keyring).toEqual(keyring);
});

// A capital letter is a key of Consul, which has an index. A small one is an entry without.
test.each([
  // the archive, the data of before, the data now
  ['A', 'B', 'A', true, true],
  ['A', 'B', 'B', false, true],
  ['AB', 'C', 'AD', true, true],
  ['A', '', '', false, true],
  ['A', 'Bx', 'Ax', true, true],
  ['Aa', 'Ab', 'Ab', false, false],
  ['Aa', 'Ab', 'Aa', true, false],
  ['Aa', 'A', 'A', false, false],
  ['A', 'Ab', 'Ab', false, false],
  ['A', 'Ab', 'A', true, false],
  ['A', 'A', 'A', true, false],
])('the archive %j over %j, and now %j: applied is %s, proven is %s', (archive, before, now, isApplied, isProven) => {
  const setOf = (names: string) =>
    read(consulState([...names].map((Key): Typed => [Key < 'a' ? 2 : 99, { Key, ModifyIndex: 7 }]))).set;
  expect(weighEvidence(setOf(archive), setOf(before), setOf(now))).toEqual({ isApplied, isProven });
});
