import { expect, jest, test } from '@jest/globals';
import { complete } from '../../src/plugin/completion.ts';
import { parsePluginCommand } from '../../src/plugin/plugin-flags.ts';
import type { Screen } from '../../src/plugin/screen.ts';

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
  ['stauts', 'unknown command "stauts": did you mean status?'],
  ['nod', 'did you mean node?'],
  ['constructor', 'unknown command'],
  ['snapshot', 'snapshot takes CLUSTER'],
  ['restore demo', 'restore takes CLUSTER MOMENT'],
  ['snapshot demo --stor s', 'unknown flag --stor: did you mean --store?'],
  ['recover demo --yes', 'unknown flag --yes'],
  ['status -o xml', 'use json or yaml'],
])('%s is refused', (line, words) => {
  expect(() => parse(line)).toThrow(words);
});

test.each([
  ['re', ['restore', 'recover', ':4']],
  ['compact demo --k', ['--keep', '--kubeconfig', ':4']],
  ['restore demo before ', ['deletion', 'revision', ':4']],
  ['support-bundle demo --file ', [':0']],
  ['status --kubeconfig /absent ', [':4']],
])('"%s" is completed', async (line, offers) => {
  const print = jest.fn<Screen['print']>();
  await complete(line.split(' '), { print } as unknown as Screen);
  expect(print.mock.calls[0]![0].map((offer) => offer.split('\t')[0])).toEqual(offers);
});
