/**
 * The most needed commands of etcdctl, for machines that lack it. It takes the same variables, and prints keys and
 * members in the same way.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';
import { rangeOf } from '../../engines/count-keys.ts';
import { EtcdClient } from '../../etcd/client.ts';
import { EtcdError } from '../../etcd/errors.ts';
import { Failure } from './session.ts';

const usage = [
  'etcdctl get KEY [END] [--prefix] [--keys-only] [--print-value-only] [--rev N] [--limit N]',
  'etcdctl put KEY VALUE',
  'etcdctl del KEY [END] [--prefix]',
  'etcdctl member list',
  'etcdctl endpoint status',
];

const options = {
  prefix: { type: 'boolean' },
  'keys-only': { type: 'boolean' },
  'print-value-only': { type: 'boolean' },
  rev: { type: 'string' },
  limit: { type: 'string' },
  user: { type: 'string' },
} as const;

/** A member reads this many values for one answer. */
const PAGE = 100;

const unknown = (why: string) =>
  new Failure(
    `${why}. This is a small stand-in for etcdctl, which knows --user NAME:PASSWORD and these commands:`,
    ...usage,
  );
const write = (...lines: readonly (string | Uint8Array)[]) =>
  process.stdout.write(Buffer.concat(lines.flatMap((line) => [Buffer.from(line), Buffer.from('\n')])));
const hex = (id: string | undefined) => BigInt(id ?? 0).toString(16);

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    throw unknown(flagFault(error, (name) => nearest(name, Object.keys(options))));
  }
}

export async function smallClient(argv: readonly string[]): Promise<number> {
  const { values, positionals } = parse(argv);
  const { ETCDCTL_ENDPOINTS: address = 'http://127.0.0.1:2379', ETCDCTL_USER, ETCDCTL_PASSWORD } = process.env;
  const [name, password = ETCDCTL_PASSWORD ?? ''] = (values.user ?? ETCDCTL_USER)?.split(/:(.*)/s) ?? [];
  const [ca, cert, key] = ['CACERT', 'CERT', 'KEY']
    .map((part) => process.env[`ETCDCTL_${part}`])
    .map((file) => file && readFileSync(file));
  const tls = { ca, cert, key, serverName: process.env['RAFTSMAN_SERVER_NAME'] };
  const client = new EtcdClient({ endpoints: [address], tls, user: name ? { name, password } : undefined });
  try {
    await carryOut(client, address, positionals, values);
    return 0;
  } catch (error) {
    throw error instanceof EtcdError ? new Failure(error.message) : error;
  } finally {
    client.close();
  }
}

async function carryOut(
  client: EtcdClient,
  address: string,
  words: readonly string[],
  flags: ReturnType<typeof parse>['values'],
) {
  const [verb, first, second, ...more] = words;
  if (first === undefined || more.length > 0 || (flags.prefix && second !== undefined))
    throw unknown('these words are not understood');
  const range = flags.prefix
    ? rangeOf({ prefix: first })
    : { key: Buffer.from(first), rangeEnd: Buffer.from(second ?? '') };
  if (verb === 'get') {
    let [revision = 0, left = 0] = [flags.rev, flags.limit].map((text) => Number(text ?? 0));
    if (![revision, left].every(Number.isSafeInteger)) throw unknown('--rev and --limit take whole numbers');
    left ||= Number.POSITIVE_INFINITY;
    for (let { key } = range; left > 0;) {
      const page = await client.range({
        ...range,
        key,
        revision,
        limit: Math.min(PAGE, left),
        keysOnly: flags['keys-only'],
      });
      write(...page.kvs.flatMap((record) => (flags['print-value-only'] ? [record.value] : [record.key, record.value])));
      if (!page.more) return;
      revision ||= page.header?.revision ?? 0;
      left -= page.kvs.length;
      key = Buffer.concat([page.kvs.at(-1)!.key, Buffer.of(0)]);
    }
  } else if (verb === 'put' && second !== undefined) {
    await client.put({ key: range.key, value: Buffer.from(second) });
    write('OK');
  } else if (verb === 'del') {
    write(`${(await client.deleteRange(range)).deleted}`);
  } else if (words.join(' ') === 'member list') {
    for (const { ID, name, peerURLs, clientURLs, isLearner } of (await client.memberList()).members)
      write([hex(ID), name ? 'started' : 'unstarted', name, peerURLs, clientURLs, isLearner].join(', '));
  } else if (words.join(' ') === 'endpoint status') {
    const { header, version, dbSize, leader, raftTerm, raftIndex } = await client.status();
    const role = leader === header?.memberId ? 'leader' : 'follower';
    write(
      [
        address,
        hex(header?.memberId),
        version,
        `${dbSize} B`,
        role,
        `term ${raftTerm}`,
        `index ${raftIndex}`,
        `revision ${header?.revision}`,
      ].join(', '),
    );
  } else throw unknown(`"${words.join(' ')}" is not known`);
}
