import { expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { chooseLayout } from '../../../src/tools/plugin/history/change-layouts.ts';
import { findBursts } from '../../../src/tools/plugin/history/deleted-list.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { formatTable, Screen, wrapped } from '../../../src/tools/plugin/screen.ts';
import { clusterOf, condition, formedStatus, now, snapshotOf } from '../../operator/resources/objects.ts';

test('a text is wrapped without losing a character', async () => {
  const keeps = (text: string, columns: number) => {
    const lines = wrapped(text, columns, '  ');
    expect(lines.filter((line) => line.length > columns)).toEqual([]);
    expect(lines.join('').replaceAll(' ', '')).toBe(text.replaceAll(' ', ''));
  };
  await fc.assert(fc.property(fc.string({ maxLength: 300, size: 'max' }), fc.integer({ min: 20, max: 100 }), keeps), {
    seed: 37,
  });
});

test('a narrow table loses its last columns', () => {
  expect(formatTable([['name', 'state', 'a long reason']], 15)).toEqual(['name  state']);
});

test('a narrow terminal gets each time once, above its changes, and whole keys', () => {
  const key = Buffer.from('/registry/configmaps/shop/settings');
  const layout = chooseLayout({ wide: true }, { oldest: 1, newest: 812345 }, key.length, 60);
  const change = { key, version: 2, bytes: 5, lease: undefined, time: { by: 68_000, after: 66_000, absentAt: 61_000 } };
  expect(
    layout.line({ ...change, revision: 812344, what: 'put', lease: 'ab' }) +
      layout.line({ ...change, revision: 812345, what: 'delete' }),
  ).toBe(
    [
      '1970-01-01T00:01:01Z',
      `  812344  put     ${key}`,
      '    version 2, 5 B, lease ab',
      `  812345  delete  ${key}`,
      '    version 2',
      '',
    ].join('\n'),
  );
});

test('the status fits 60 columns, and no message can steer the terminal', () => {
  const message = `\x1b]52;c;cm0=\x07\x1b[2J${'a long reason '.repeat(20)}`;
  const name = 'n'.repeat(40);
  const members = [{ name: `${name}-0`, ready: false, state: 'Dead', role: 'Follower', message } as const];
  const conditions = [
    condition('Ready', 'False', 'MembersNotReady', message),
    condition('Degraded', 'True', 'MembersNotReady'),
  ];
  const failed = { completionTime: now.toISOString(), conditions: [condition('Complete', 'False', 'Failed', message)] };
  const around = { runs: [snapshotOf(name, { clusterName: name }, failed)], policies: [], stores: [] };
  const details = clusterDetails(
    clusterOf(name, {}, { ...formedStatus, members, conditions, lastSnapshot: { name, time: now.toISOString() } }),
    around,
    now.getTime(),
  );
  const lines = clusterLines(details, now.getTime(), { columns: 60, toned: (_, text) => text, formatCommand: String }, [
    'raftrestores',
  ]);
  // A command stays on one line, so that it can be copied.
  expect(lines.filter((line) => line.length > 60)).toEqual([`  kubectl raftsman logs ${name} -n default`]);
  expect(lines.join('')).not.toMatch(/\p{Cc}/u);
  expect(lines.join(' ')).toContain('Not shown, since you may not list them: raftrestores');
});

test.each([
  [undefined, 'kubectl raftsman recover demo', 'kubectl raftsman recover demo'],
  ['prod-eu', 'kubectl raftsman recover demo', 'kubectl raftsman recover demo --context=prod-eu'],
  ["ann's", 'kubectl get pods', `kubectl get pods --context='ann'\\''s'`],
  ['prod-eu', 'kubectl config get-contexts', 'kubectl config get-contexts'],
])('with the context %s, the advice %s is shown as %s', (context, line, shown) => {
  expect(Object.assign(new Screen(), { context }).formatCommand(line)).toBe(shown);
});

test('a step tells each new message once, and no mere change of a number', () => {
  const screen = new Screen();
  const tell = jest.spyOn(screen, 'tell').mockImplementation(() => {});
  for (const message of ['read 900 KiB', 'read 1.2 MiB', 'a webhook refuses', 'a webhook refuses'])
    screen.progress('Planning', message);
  expect(tell.mock.calls).toEqual([[expect.stringContaining('900')], [expect.stringContaining('a webhook refuses')]]);
});

test('only a certain pause separates two bursts of deletions', () => {
  const deletions = [
    [0, 3],
    [3, 50],
    [70, 73],
    [70, 73],
  ].map(([after, by], at) => ({ began: at + 1, time: { after: after! * 1000, by: by! * 1000 } }));
  expect(findBursts(deletions)).toEqual([
    { since: 1, until: 2 },
    { since: 3, until: 4 },
  ]);
});
