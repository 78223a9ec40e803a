/** What the web UI and the plugin say of a cluster that is gone, while its disks or backups exist. */

import { isProduct } from '../../api/external.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { chooseChanges } from '../health/changes-row.ts';
import { findLastMoment } from '../health/changes-words.ts';
import { pluginCommand } from '../health/cluster-state.ts';
import { snapshotRows } from '../health/rows.ts';
import { MAX_SNAPSHOTS, type Named } from '../health/shown.ts';
import { formatUtc } from '../health/time-words.ts';
import { listReportedDrops } from '../resources/key-drops/holds.ts';
import { CLUSTER } from '../resources/labels.ts';
import { DISK, ordinalOf } from '../resources/names.ts';
import type { DeletedCluster } from './web-ui-answers.ts';

/** The objects that name the cluster, and the stores of its namespace. */
interface Remains {
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  readonly snapshots: readonly RaftSnapshot[];
  readonly policies: readonly RaftSnapshotPolicy[];
  /** Undefined if the reader may not list them. */
  readonly stores: readonly RaftSnapshotStore[] | undefined;
}

export const APPLY_AGAIN = 'Its disks still exist. Apply its RaftCluster again, and it starts with their data.';

/** No backup has the size of the volumes, or the number of members. */
export const TO_FILL_IN = '--size SIZE --replicas MEMBERS';
export const HOW_TO_FILL_IN =
  'Fill in the old size of its volumes and its number of members. If tls.mode was not Managed, add --dry-run, put your tls into that manifest, and apply it. Afterwards, apply your RaftCluster, unless it had spec.external.';

/** Whether it is the disk of a member, and outlasts its cluster. One with an owner is about to be deleted too. */
export const isKeptDisk = ({ metadata }: Live<PersistentVolumeClaim>): boolean =>
  metadata.deletionTimestamp === undefined &&
  !metadata.ownerReferences?.length &&
  ordinalOf(metadata.labels?.[CLUSTER] ?? '', metadata.name, `${DISK}-`) !== undefined;

/** Undefined if it has left nothing. */
export function describeDeletedCluster(named: Named, remains: Remains, now: number): DeletedCluster | undefined {
  const { disks, snapshots, policies, stores } = remains;
  const rows = snapshotRows(snapshots);
  const hasDisks = disks.some(isKeptDisk);
  if (rows.length === 0 && !hasDisks) return undefined;
  const product = snapshots.map(({ status }) => status?.engine).find(isProduct);
  const exists = (store: string) => stores?.some(({ metadata }) => metadata.name === store) ?? true;
  const changes = chooseChanges(policies, now);
  const last = changes && findLastMoment(changes);
  const newest = rows.find(({ restoresFrom }) => restoresFrom.length > 0);
  const hasLaterChanges = last && !(newest && Date.parse(newest.time) > Date.parse(last));
  const places = hasLaterChanges ? [changes.store] : (newest?.restoresFrom ?? []);
  const store = places.find(exists);
  const formatRestore = (source: string) => pluginCommand('restore', named, `${source} ${TO_FILL_IN}`);

  function findCure(): DeletedCluster['cure'] {
    if (hasDisks) return { words: APPLY_AGAIN };
    if (product)
      return {
        words: `Start the servers of ${product} again, and apply their RaftCluster. Then you can restore them.`,
      };
    if (places.length === 0) return { words: 'None of its snapshots can be restored now.' };
    if (store === undefined)
      return {
        words: `Its newest backups are in RaftSnapshotStore ${places[0]}, which is gone too. Apply that again first.`,
      };
    const when = hasLaterChanges ? ` (${formatUtc(last)} or later)` : '';
    return {
      words: `The command below creates it again with its last archived moment${when}, which can be newer than its snapshots. ${HOW_TO_FILL_IN}`,
      command: formatRestore(`last moment --store ${store}`),
    };
  }

  const drop = policies.flatMap(listReportedDrops).at(-1);
  const warning = drop
    ? `Its newest data are from after a drop from ${drop.keysBefore} to ${drop.keysAfter} keys. Once it is back, its status shows how to get those keys. `
    : '';
  const cure = findCure();
  const canRestore = !hasDisks && !product;
  return {
    ...named,
    isDeleted: true,
    cure: { ...cure, words: warning + cure.words },
    snapshots: rows.slice(0, MAX_SNAPSHOTS).map((row) => ({
      ...row,
      restoreCommand: canRestore && row.restoresFrom.some(exists) ? formatRestore(`snapshot ${row.name}`) : undefined,
    })),
    snapshotCount: rows.length,
  };
}
