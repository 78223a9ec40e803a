/**
 * The questions of the one-file plugin in a real terminal of 60 columns, in a zone with half hours. The tests write
 * each status.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { raftRecovery } from '../../../src/api/kinds.ts';
import { configMaps } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { formatRestoreQuestion } from '../../../src/operator/resources/replacement/question.ts';
import { encodeRecord } from '../../../src/operator/resources/space/revision-record.ts';
import { planQuestion } from '../../../src/operator/restores/recovery/asking.ts';
import { describeQuestion } from '../../../src/tools/plugin/runs.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { condition, LONG_AGO, Place, small } from '../../operator/web-ui/world.ts';
import { compiled } from '../../setup/program.ts';
import { serving } from './typing.ts';

const oneFile = join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'kubectl-raftsman');

let server: Plane;
let here: Place;

beforeAll(async () => {
  server = await plane('plugin-consent');
  here = await Place.in(server, 'plugin-consent');
  await here.put(kinds.cluster, 'demo', small, serving('demo'));
  const cluster = await server.client.get(kinds.cluster, here.ref('demo'));
  const times = [700, 700, 1000].map((revision, hour) => ({ time: Date.UTC(2020, 0, 1, 10 + hour), revision }));
  await server.client.create(configMaps, encodeRecord(cluster, { times, clusterId: 'id', since: 0 }));
});
afterAll(() => server?.stop());

/** What the terminal shows. `keys`: what the user types. `after`: the rest of the shell's line. */
async function inTerminal(words: string, keys: string, after = ''): Promise<string> {
  const line = `stty cols 60; '${process.execPath}' '${oneFile}' ${words} -n ${here.namespace} ${after}`;
  const env = { ...compiled, PATH: process.env['PATH'], KUBECONFIG: server.kubeconfig, TZ: 'Australia/Adelaide' };
  const child = spawn('script', ['-qec', line, '/dev/null'], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdin.end(keys);
  const [shown] = await Promise.all([text(child.stdout), once(child, 'close')]);
  const lines = stripVTControlCharacters(shown).split(/\r*\n/);
  // A command stays on one line, so that it can be copied.
  expect(lines.filter((one) => one.length > 60 && !one.includes('kubectl'))).toEqual([]);
  return lines.join('\n').replace(/\n {3,}/g, ' ');
}

const where = /\n {2}Context +\S+ \(\S+\)\n {2}Cluster +\S+\/demo\n/;

test.each([
  ['refused', '', 'n\n', '', true, false],
  ['agreed', '', 'y\n', '', true, true],
  ['flag', '--yes', '', '', false, true],
  ['piped', '', '', '| cat', false, true],
  ['no-input', '', '', '< /dev/null', false, true],
])('compact asks a person, and no script: %s', async (name, flag, keys, after, isAsked, isCreated) => {
  const shown = await inTerminal(`compact demo --keep 300 --name ${name} --no-wait ${flag}`, keys, after);
  expect(shown).toMatch(where);
  expect(shown).toMatch(/before revision 700,.*\n {2}Time +2020-01-01 20:30:00 Australia\/Adelaide = 10:00:00 UTC/);
  expect(shown.includes('Go on? [y/N]')).toBe(isAsked);
  expect((await server.client.find(kinds.compaction, here.ref(name))) !== undefined).toBe(isCreated);
});

test('compact does not wait for the answer to a question that goes to a log', async () => {
  const shown = await inTerminal('compact demo --keep 300 --name logged --no-wait', '', '2> /dev/null');
  expect(shown).toContain('RaftCompaction logged: created');
});

test('restore repeats what it has understood', async () => {
  const shown = await inTerminal('restore demo 2020-01-01 9pm', 'n\n');
  expect(shown).toMatch(where);
  expect(shown).toMatch(/21:00:00 Australia\/Adelaide = 10:30:00 UTC.*Revision +700,.*at least 300 revisions.*Go on/s);
});

test('restore refuses a time before the cluster was created, also while the operator has saved no samples', async () => {
  await here.put(kinds.cluster, 'young', small, serving('young'));
  const shown = await inTerminal('restore young 2 days ago', 'n\n');
  expect(shown).toContain('young was created after that time');
  expect(shown).not.toContain('Go on?');
});

test("recover repeats it too, with the operator's warning and without its command", async () => {
  await here.put(kinds.recovery, 'tonight', { clusterName: 'demo', acknowledge: 'lose-1s-abcdef' });
  const recovery = await server.client.get(kinds.recovery, here.ref('tonight'));
  const cluster = await server.client.get(kinds.cluster, here.ref('demo'));
  const left = {
    survivors: [{ member: 'demo-1', index: 80, revision: 70, hasAllUntil: LONG_AGO }],
    others: [{ member: 'demo-0', stopped: 'Unproven', node: 'node-a' } as const],
    lostAt: '2020-01-01T00:00:04Z',
  };
  const { actions } = planQuestion({ recovery, cluster } as never, cluster as never, left, new Date());
  const { status } = actions.find((action) => 'status' in action) as { status: object };
  await here.setStatus(raftRecovery, 'tonight', status);
  const shown = await inTerminal('recover demo', '\n');
  expect(shown).toMatch(where);
  expect(shown).toMatch(/facts have changed.*10:30:00 Australia\/Adelaide = 00:00:00 UTC.*node-a.*type lose-4s-/s);
  expect(shown).not.toMatch(/patch|spec\.acknowledge|To go on/);
});

test.each([undefined, 'earlier'])(
  "of the operator's question for a restore, only the doubt is shown (%s)",
  (acknowledge) => {
    const restore = {
      kind: 'RaftRestore',
      metadata: here.ref('oops'),
      spec: { source: { snapshotName: 'nightly' }, target: { cluster: {} }, acknowledge },
    };
    const message = formatRestoreQuestion(restore as unknown as Live<never>, 'It is doubtful.', 'replace-abc');
    const conditions = [condition('Complete', 'False', 'NeedsAcknowledgement', message)];
    const run = { ...restore, status: { acknowledge: 'replace-abc', conditions } };
    expect(describeQuestion(run as never)).toBe('It is doubtful.');
  },
);
