import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import { raftCluster } from '../../../../src/api/kinds.ts';
import { complete } from '../../../../src/tools/plugin/completion.ts';
import { UsageError } from '../../../../src/tools/plugin/flags/flag.ts';
import { parseObjectName } from '../../../../src/tools/plugin/flags/object-names.ts';
import { helpOf, parsePluginCommand, verbs } from '../../../../src/tools/plugin/flags/plugin-flags.ts';
import type { Screen } from '../../../../src/tools/plugin/screen.ts';

const parse = (line: string) => parsePluginCommand(line.split(' '), ['node']);

test('flags stand anywhere, as kubectl takes them, and a command after -- keeps its own', () => {
  expect(parse('-n=shop connect demo -ojson -- etcdctl get -w json')).toEqual({
    verb: 'connect',
    words: ['demo'],
    rest: ['etcdctl', 'get', '-w', 'json'],
    flags: { namespace: 'shop', output: 'json' },
  });
  expect(parse('snapshot demo --dry-run=client -o yaml').flags).toMatchObject({ 'dry-run': true });
});

test.each([
  ['status raftcluster demo', ['demo']],
  ['status raft', ['raft']],
  ['restore raft undo', ['raft', 'undo']],
  ['restore RaftCluster demo undo', ['demo', 'undo']],
  ['restore raft/demo before deletion of /a/b', ['demo', 'before', 'deletion', 'of', '/a/b']],
  ['move-leader raft 1', ['raft', '1']],
  ['move-leader raft demo pod/demo-1', ['demo', 'demo-1']],
])('%s names %j', (line, words) => {
  expect(parse(line).words).toEqual(words);
});

test('flags take the names of objects as kubectl prints them', () => {
  expect(parse('restore a undo --into raft/b --store raftsnapshotstore.raftsman.dev/c').flags).toEqual({
    into: 'b',
    store: 'c',
  });
  expect(parse('status -l=a=b -o=wide').flags).toEqual({ selector: 'a=b', wide: true });
});

test('any word is a name without a slash, or is refused with a sentence', async () => {
  const part = fc.oneof(fc.constantFrom('raft', 'RaftCluster', '.', '/', 'raftsman.dev', 'v1alpha1'), fc.string());
  const holds = (parts: readonly string[]) => {
    const word = parts.join('');
    let name: string;
    try {
      name = parseObjectName(word, raftCluster);
    } catch (error) {
      return error instanceof UsageError;
    }
    return word.endsWith(name) && !name.includes('/');
  };
  await fc.assert(fc.property(fc.array(part, { maxLength: 5 }), holds), { seed: 45 });
});

test.each([
  ['stauts', 'unknown command "stauts": did you mean status?'],
  ['backup demo', 'did you mean snapshot?'],
  ['backups', 'did you mean snapshots?'],
  ['nod', 'did you mean node?'],
  ['constructor', 'unknown command'],
  ['snapshot', 'snapshot takes CLUSTER'],
  ['connect demo --root --client api', 'connect takes --root or --client, not both'],
  ['restore demo', 'restore takes CLUSTER MOMENT, such as: restore demo 10 minutes ago'],
  ['snapshot demo --stor s', 'unknown flag --stor: did you mean --store?'],
  ['recover demo --yes', 'unknown flag --yes'],
  ['status -o xml', 'use json, yaml or wide'],
  ['snapshot demo -o wide', 'use json or yaml'],
  ['help restor', 'did you mean restore?'],
  ['status demo -l a=b', 'a CLUSTER or --selector, not both'],
  ['status shop/demo', 'use NAME or raftcluster/NAME. If shop is a namespace, add -n shop'],
  ['status raftcluster/', 'names no RaftCluster'],
  ['move-leader demo raft/demo-1', 'names no Pod'],
])('%s is refused', (line, words) => {
  expect(() => parse(line)).toThrow(words);
});

test.each([
  ['re', ['resume', 'restore', 'recover', 'replace', ':4']],
  ['compact demo --k', ['--keep', '--kubeconfig', ':4']],
  ['restore demo before ', ['deletion', 'revision', ':4']],
  ['status -o ', ['json', 'yaml', 'wide', ':4']],
  ['help res', ['resume', 'restore', ':4']],
  ['support-bundle demo --file ', [':0']],
  ['status --kubeconfig /absent ', [':4']],
])('"%s" is completed', async (line, offers) => {
  const print = jest.fn<Screen['print']>();
  await complete(line.split(' '), { print } as unknown as Screen);
  expect(print.mock.calls[0]![0].map((offer) => offer.split('\t')[0])).toEqual(offers);
});

test('the help has each command in one of four groups', () => {
  const { groups } = helpOf(undefined);
  expect(groups.map(({ title }) => title)).toEqual(['Look:', 'Back up:', 'Restore:', 'Maintain:']);
  expect(groups.flatMap(({ rows }) => rows.map(([name]) => name!.trim())).sort()).toEqual(Object.keys(verbs).sort());
});
