/**
 * All that Kubernetes has about a cluster at one moment of a situation. A running operator made each recording, in the
 * simulated world or with a real store. The golden files are drawn from the recordings, so they have real figures and
 * still never change by chance.
 */

import { deepEqual } from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { kinds } from '../../../../src/api/kinds.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import type { FoundBackups } from '../../../../src/archives/contract/found-backups.ts';
import { type Event, persistentVolumeClaims, pods } from '../../../../src/kube/kinds.ts';
import type { KubeObject, Live, ResourceType } from '../../../../src/kube/objects.ts';
import { isLasting } from '../../../../src/operator/resources/labels.ts';
import { clusterDetails, type Surroundings } from '../../../../src/operator/screens/cluster-details.ts';

export const situations = [
  'healthy',
  'wrong-bucket-key',
  'replaced-encryption-key',
  'dead-node',
  'lost-majority',
  'all-disks-lost',
  'middle-of-rebuild',
  'after-rebuild',
  'after-restore',
] as const;

export type Situation = (typeof situations)[number];

export const shownKinds = [...kinds, pods, persistentVolumeClaims] as ResourceType[];

export interface Sight {
  readonly now: number;
  readonly objects: readonly Live[];
  /** The operator's events since the situation began. */
  readonly events: readonly Pick<Event, 'type' | 'reason' | 'note' | 'regarding'>[];
  /** What `check` finds in the stores that it can read. */
  readonly backups?: Readonly<Record<string, FoundBackups>>;
}

export const listKinds = <T extends KubeObject>({ objects }: Sight, ...names: readonly string[]) =>
  objects.filter(({ kind }) => names.includes(kind)) as Live<T>[];

export const clusterIn = (sight: Sight) => listKinds<RaftCluster>(sight, 'RaftCluster').find(isLasting)!;

export const surroundingsIn = (sight: Sight) =>
  ({
    runs: listKinds(sight, 'RaftRecovery', 'RaftRestore', 'RaftCompaction', 'RaftSnapshot'),
    policies: listKinds(sight, 'RaftSnapshotPolicy', 'RaftCompactionPolicy'),
    stores: listKinds(sight, 'RaftSnapshotStore'),
  }) as Surroundings;

const folder = join(import.meta.dirname, 'testdata');

export const readRecording = (situation: Situation): Sight =>
  JSON.parse(readFileSync(join(folder, `${situation}.json`), 'utf8'));

/** No screen reads these fields, and they would be most of a recording. */
const leaveOutBulk = (name: string, value: unknown) =>
  ['managedFields', 'args', 'env', 'volumes', 'volumeMounts', 'securityContext'].includes(name) ? undefined : value;

function record(situation: Situation, { objects, events, ...rest }: Sight): void {
  const formatList = (all: readonly object[]) => all.map((one) => JSON.stringify(one, leaveOutBulk)).join(',\n');
  const told = events.map(({ type, reason, note, regarding }) => ({
    type,
    reason,
    note,
    regarding: { kind: regarding?.kind, name: regarding?.name },
  }));
  const lists = `"objects":[\n${formatList(objects)}\n],"events":[\n${formatList(told)}\n]`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${situation}.json`), `${JSON.stringify(rest).slice(0, -1)},${lists}}\n`);
}

/** The verdict and the advice, without the figures and names that differ in each run. */
function readGist(sight: Sight): string[] {
  const cluster = clusterIn(sight);
  const { state, command } = cluster.status?.health ?? {};
  const { troubles } = clusterDetails(cluster, surroundingsIn(sight), sight.now);
  const warnings = sight.events.filter(({ type, regarding }) => type === 'Warning' && regarding?.kind === cluster.kind);
  const ended = listKinds<RaftRestore>(sight, 'RaftRestore').filter(
    (one) => isLasting(one) && one.status?.completionTime,
  );
  const texts = [
    `${state} ${command}`,
    ...troubles.map(({ title, message, command }) => `${title} ${message} ${command}`),
    ...warnings.map(({ note }) => `${note}`),
    ...ended.map(({ status }) => `${findCondition(status?.conditions, 'Complete')?.message}`),
  ];
  return [...new Set(texts.map((text) => text.replace(/[\w.:-]*\d[\w.:-]*( seconds?)?/g, '#')))].sort();
}

/** `UPDATE_GOLDEN=1` records it again. Then renew the golden files too, and read them. */
export function expectAsRecorded(situation: Situation, sight: Sight): void {
  if (process.env['UPDATE_GOLDEN']) record(situation, sight);
  deepEqual(readGist(sight), readGist(readRecording(situation)));
}
