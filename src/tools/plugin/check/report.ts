/** All lines of `check` for one cluster, as data and as a screen. */
import { isOwn, type RaftCluster } from '../../../api/cluster.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { type Screen, type Tone, wrapped } from '../screen.ts';
import { checkAgreement } from './agreement.ts';
import { checkClocks } from './clocks.ts';
import { checkControlPlaneLoss } from './control-plane.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';
import { checkHeartbeat } from './heartbeat.ts';
import { checkLeftArchives } from './left-archives.ts';
import { checkBucketLoss, checkDiskLoss, checkKubernetesLoss, checkNamespaceLoss } from './lost-data.ts';
import { checkMemberLoss, checkNodeLoss, checkZoneLoss } from './lost-members.ts';
import { checkHealth, checkNotes, unknownIfUnattended } from './present.ts';
import { checkRebuild } from './rebuild.ts';
import { checkRetention } from './retention.ts';
import { checkSize } from './size.ts';
import { checkDisks, checkNetwork } from './speed.ts';
import { checkCompaction, checkStores } from './upkeep.ts';
import { checkUsersSeed } from './users-seed.ts';

/** For lines that need the pods of the members. */
const ifOwn = (check: (facts: CheckFacts, cluster: RaftCluster) => CheckFinding | undefined) => (facts: CheckFacts) =>
  isOwn(facts.cluster) ? check(facts, facts.cluster) : undefined;

const NOW = 'Right now';
const LOSS = 'If you lose';
const REBUILD = 'If you apply your files again';
const ALARM = 'If backups stop';
const FITNESS = 'Is it fast and large enough?';

/** `id` is the line's name in JSON. A check without a finding does not apply to the cluster. */
export const checkLines = [
  // It depends on the answers of the other lines.
  { id: 'health', part: NOW, label: 'health', check: () => undefined },
  { id: 'keys', part: NOW, label: 'keys', check: checkNotes('keys') },
  { id: 'history', part: NOW, label: 'history', check: checkNotes('history') },
  { id: 'clients', part: NOW, label: 'clients', check: checkNotes('clients') },
  { id: 'member', part: LOSS, label: 'a member', check: checkMemberLoss },
  { id: 'node', part: LOSS, label: 'a node', check: ifOwn(checkNodeLoss) },
  { id: 'zone', part: LOSS, label: 'a zone', check: ifOwn(checkZoneLoss) },
  { id: 'data', part: LOSS, label: 'all disks', check: checkDiskLoss },
  { id: 'namespace', part: LOSS, label: 'the namespace', check: checkNamespaceLoss },
  { id: 'kubernetes', part: LOSS, label: 'this Kubernetes', check: checkKubernetesLoss },
  { id: 'controlPlane', part: LOSS, label: 'control plane', check: checkControlPlaneLoss },
  { id: 'bucket', part: LOSS, label: 'the bucket', check: checkBucketLoss },
  { id: 'rebuild', part: REBUILD, label: 'autoRestore', check: ifOwn(checkRebuild) },
  { id: 'ca', part: REBUILD, label: 'your CA seed', check: ifOwn(checkUsersSeed) },
  { id: 'heartbeat', part: ALARM, label: 'heartbeat', check: checkHeartbeat },
  { id: 'disks', part: FITNESS, label: 'disks', check: ifOwn(checkDisks) },
  { id: 'network', part: FITNESS, label: 'network', check: ifOwn(checkNetwork) },
  { id: 'size', part: FITNESS, label: 'memory, volume', check: ifOwn(checkSize) },
  { id: 'compaction', part: FITNESS, label: 'compaction', check: checkCompaction },
  { id: 'store', part: FITNESS, label: 'store', check: checkStores },
  { id: 'retention', part: FITNESS, label: 'retention', check: checkRetention },
  { id: 'archives', part: FITNESS, label: 'other archives', check: checkLeftArchives },
  { id: 'clocks', part: FITNESS, label: 'clocks', check: checkClocks },
  { id: 'agreement', part: FITNESS, label: 'equal data', check: ifOwn(checkAgreement) },
] as const;

export interface CheckReport extends Named {
  readonly problems: number;
  readonly lines: { readonly [Id in (typeof checkLines)[number]['id']]?: CheckFinding };
}

/** Their advice would be about a cluster that does not exist yet, and would hide what it waits for. */
const ofFormed = ['data', 'namespace', 'kubernetes', 'bucket', 'rebuild', 'compaction', 'archives', 'agreement'];
const NOT_FORMED: CheckFinding = { result: 'Unknown', message: 'its members have not served yet' };

export function checkCluster(facts: CheckFacts): CheckReport {
  const { namespace, name, unformed } = facts.details;
  const others = Object.fromEntries(
    checkLines.flatMap(({ id, check }) => {
      const found = check(facts);
      const line = found && unformed && ofFormed.includes(id) ? NOT_FORMED : found;
      // These two come from the members themselves.
      return line ? [[id, id === 'disks' || id === 'network' ? line : unknownIfUnattended(facts, line)] as const] : [];
    }),
  );
  const health = checkHealth(facts, others);
  const lines = { ...(health && { health }), ...others };
  return { namespace, name, problems: countResults(lines, 'Problem'), lines };
}

const countResults = (lines: CheckReport['lines'], wanted: CheckFinding['result']) =>
  Object.values(lines).filter(({ result }) => result === wanted).length;

const resultMarks: Readonly<Record<CheckFinding['result'], readonly [string, Tone]>> = {
  Good: ['✓', 'green'],
  Problem: ['✗', 'red'],
  Note: ['!', 'yellow'],
  Unknown: ['?', 'dim'],
};

const LABEL_COLUMNS = 16;
const INDENT = ' '.repeat(4 + LABEL_COLUMNS);

export function formatReport(
  { lines, problems }: CheckReport,
  screen: Pick<Screen, 'columns' | 'toned' | 'formatCommand'>,
): string[] {
  const formatFinding = (
    { id, label }: (typeof checkLines)[number],
    at: number,
    all: (typeof checkLines)[number][],
  ) => {
    const { result, message, advice, command } = lines[id]!;
    const [mark, tone] = resultMarks[result];
    const isRepeated = at > 0 && lines[all[at - 1]!.id]!.message === message;
    const [first = '', ...rest] = wrapped(isRepeated ? 'the same' : message, screen.columns, INDENT);
    const head = `  ${screen.toned(tone, mark)} ${label.padEnd(LABEL_COLUMNS)}${first.trimStart()}`;
    const steps = [
      ...wrapped(advice ?? '', screen.columns - INDENT.length - 2),
      ...(command ? [screen.toned('cyan', screen.formatCommand(command))] : []),
    ];
    return [head, ...rest, ...(isRepeated ? [] : steps.map((step, at) => `${INDENT}${at === 0 ? '→' : ' '} ${step}`))];
  };
  const parts = [NOW, LOSS, REBUILD, ALARM, FITNESS].flatMap((title) => {
    const shown = checkLines.filter(({ id, part }) => part === title && lines[id]);
    return shown.length === 0 ? [] : [screen.toned('bold', title), ...shown.flatMap(formatFinding), ''];
  });
  const unknown = countResults(lines, 'Unknown');
  return [
    ...parts,
    `${counted(problems, 'problem')}, ${counted(countResults(lines, 'Note'), 'note')}${unknown > 0 ? `, ${unknown} not known` : ''}`,
  ];
}
