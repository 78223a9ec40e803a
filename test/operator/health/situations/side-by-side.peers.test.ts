/**
 * All that a person sees in a situation, in one golden file. Read the file as that person would: what has happened, and
 * what do I type?
 *
 * @needs debian
 */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { describeState } from '../../../../src/operator/health/shown.ts';
import { formatReport } from '../../../../src/tools/plugin/check/report.ts';
import { clusterLines } from '../../../../src/tools/plugin/inspect/cluster-lines.ts';
import { wrapped } from '../../../../src/tools/plugin/screen.ts';
import { expectGoldenText } from '../../resources/golden.ts';
import { type Promtool, promtool } from '../../start/metrics/promtool.ts';
import { readScreens } from '../screens.ts';
import { listAlerts, readMetrics } from './alerts.ts';
import { formatTables } from './kubectl-get.ts';
import { clusterIn, listKinds, readRecording, type Situation, situations, surroundingsIn } from './sight.ts';

const screen = { columns: 120, toned: (_: unknown, text: string) => text, formatCommand: String };

let prometheus: Promtool;
beforeAll(async () => {
  prometheus = await promtool();
});

/** The recordings have no nodes, and no metrics of members. */
const unrecorded = ['node', 'zone', 'disks', 'network'];

async function readAll(situation: Situation) {
  const sight = readRecording(situation);
  const { details, check } = readScreens(clusterIn(sight), surroundingsIn(sight), sight.now, {
    pods: listKinds(sight, 'Pod'),
    claims: listKinds(sight, 'PersistentVolumeClaim'),
    hidden: new Set(['nodes', 'storageclasses']),
    backups: new Map(Object.entries(sight.backups ?? {})),
  });
  const notGood = Object.entries(check.lines).filter(
    ([id, line]) => line.result !== 'Good' && !unrecorded.includes(id),
  );
  const events = sight.events.map(
    ({ type, reason, regarding, note }) => `${type} ${reason} ${regarding?.kind}/${regarding?.name}: ${note}`,
  );
  const metrics = await readMetrics(sight);
  return {
    details,
    lines: check.lines,
    tables: formatTables(sight),
    events: [...new Set(events)],
    status: clusterLines(details, sight.now, screen, []),
    check: formatReport({ ...check, lines: Object.fromEntries(notGood) }, screen).slice(0, -2),
    headline: `${describeState(details.state)}${details.summary ? `: ${details.summary}` : ''}`,
    metrics,
    alerts: listAlerts(prometheus, metrics),
  };
}

const hanging = (texts: readonly string[]) =>
  texts.flatMap((text) => wrapped(text, screen.columns, '    ').map((line, at) => (at === 0 ? line.trim() : line)));

/** The commands that `status` prints, without `kubectl`. */
const cures: Record<Situation, readonly string[]> = {
  healthy: [],
  'wrong-bucket-key': ['edit secret archive-credentials -n shop'],
  'replaced-encryption-key': [
    'patch raftsnapshotstore backups',
    'patch secret archive-keys',
    'annotate raftsnapshotstore',
  ],
  'dead-node': [
    'taint node node-1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    'delete node node-1',
    'raftsman replace c -n default c-1',
  ],
  'lost-majority': ['raftsman recover c -n default'],
  'all-disks-lost': ['raftsman restore c -n default last moment'],
  'middle-of-rebuild': [],
  'after-rebuild': [],
  'after-restore': [],
};

/** The first is what `replace` does. The second prints the cure of a store. */
const forKubectlAlone = [
  'annotate raftcluster c -n default --overwrite raftsman.dev/replace-c-1=',
  'describe raftsnapshotstore backups -n shop',
];

describe.each(situations)('%s', (situation) => {
  let seen: Awaited<ReturnType<typeof readAll>>;
  beforeAll(async () => {
    seen = await readAll(situation);
  });

  test('the screens are as in the golden file', () => {
    const { name, namespace } = seen.details;
    const parts = {
      'kubectl get': seen.tables,
      'kubectl events': hanging(seen.events),
      [`kubectl raftsman status ${name} -n ${namespace}`]: seen.status,
      [`kubectl raftsman check ${name} -n ${namespace}, without the lines that are good`]: seen.check,
      'The headline of the web UI': [seen.headline],
      Alerts: hanging(seen.alerts),
    };
    const texts = Object.entries(parts).map(([title, lines]) => `===== ${title}\n${lines.join('\n') || '(none)'}\n`);
    expectGoldenText(`situations/${situation}.txt`, texts.join('\n'));
  });

  test('status fits a terminal, and says nothing twice', () => {
    expect(seen.status.length).toBeLessThanOrEqual(24);
    expect(seen.status.filter((line) => line.length > screen.columns && !/^ +kubectl /.test(line))).toEqual([]);
    const words = seen.status.join(' ').split(/\s+/);
    const phrases = words.map((_, at) => words.slice(at, at + 8).join(' '));
    expect(phrases.filter((one, at) => phrases.indexOf(one) < at)).toEqual([]);
  });

  test('no sentence has a chain of more than two colons', () => {
    const { troubles, runs } = seen.details;
    const notes = seen.events.map((one) => one.replace(/^.*?: /, ''));
    const messages = [...troubles, ...runs, ...Object.values(seen.lines)].map(({ message }) => message);
    const sentences = [...notes, ...messages, seen.headline].flatMap((text) => text.replace(/\{.*\}/, '').split('. '));
    expect(sentences.filter((one) => one.split(': ').length > 3)).toEqual([]);
  });

  test('status gives the cure, and no warning, alert or problem gives another command', () => {
    const { name, namespace } = seen.details;
    const cure = cures[situation];
    const cureInStatus = seen.status.map((line) => line.trim()).filter((line) => line.startsWith('kubectl '));
    expect(cureInStatus).toEqual(cure.map((one) => expect.stringContaining(one)));
    const problems = Object.values(seen.lines).filter(({ result }) => result === 'Problem');
    const texts = [
      ...seen.events.filter((one) => one.startsWith('Warning')),
      ...seen.alerts,
      ...problems.map(({ command = '' }) => command),
    ];
    const checks = seen.status.flatMap((line) => line.match(/(?<="kubectl )get node \S+"/) ?? []);
    const allowed = [...cure, ...checks, `raftsman status ${name} -n ${namespace}`, ...forKubectlAlone];
    const advised = texts.flatMap((text) => text.split('kubectl ').slice(1));
    expect(advised.filter((one) => !allowed.some((start) => one.startsWith(start)))).toEqual([]);
    expect(texts.filter((text) => /restore a (snapshot|backup)|start empty/i.test(text))).toEqual([]);
  });

  test('all screens have one figure for what is at risk', () => {
    const { atRiskSeconds, anyMomentSince } = seen.details.changes ?? {};
    const isKnown = atRiskSeconds !== undefined && anyMomentSince !== undefined;
    const figures = [
      /At risk +(\d+) second/.exec(seen.status.join('\n'))?.[1],
      /you would lose (\d+) second/.exec(seen.lines.data?.message ?? '')?.[1],
      isKnown
        ? /(\d+)s$/.exec(seen.tables[seen.tables.indexOf('$ kubectl get raftsnapshotpolicies') + 2]!)?.[1]
        : undefined,
      isKnown
        ? `${seen.metrics.find(({ series }) => series.startsWith('raftsman_changes_at_risk_seconds'))?.value}`
        : undefined,
    ];
    expect(figures).toEqual(figures.map(() => (isKnown ? `${atRiskSeconds}` : undefined)));
    const [inColumn, inStatus] = [seen.tables, seen.status].map((lines) => lines.join().includes('no moment yet'));
    expect(inColumn).toBe(inStatus);
    expect(seen.status.join('\n')).not.toContain('as of');
    if (isKnown) expect(seen.lines.rebuild?.message ?? '').not.toMatch(/ago|now/);
  });
});

test('a wrong key for the bucket raises no alert about the policies', async () => {
  const { alerts } = await readAll('wrong-bucket-key');
  expect(alerts.filter((one) => /^Raft(Store|Policy)/.test(one))).toEqual([
    expect.stringMatching(/^RaftStoreNotReady/),
  ]);
});

test.each(['after-restore', 'after-rebuild'] as const)('%s: the result begins with what came back', (situation) => {
  const sight = readRecording(situation);
  const { restores } = readScreens(clusterIn(sight), surroundingsIn(sight), sight.now).details;
  expect(restores[0]!.message).toMatch(/^Restored 300 keys, as of [\d :-]+ UTC\. /);
});

test.each([
  ['dead-node', 'switch it off'],
  ['lost-majority', 'Bring them back'],
  ['all-disks-lost', 'Bring their volumes back'],
] as const)('%s: check says what comes before its command', async (situation, words) => {
  expect((await readAll(situation)).lines.health?.advice).toContain(words);
});

test('after a restore in place, status says to restart applications', async () => {
  expect((await readAll('after-restore')).status.join()).toContain('Restart applications');
});
