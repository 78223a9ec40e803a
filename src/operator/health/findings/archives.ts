/** Findings of archives that do not restore, and of their stores. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { type RaftSnapshot, STORED } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import {
  describeFault,
  isMarkedMissing,
  judgeArchive,
  KEY_REASONS,
  newestFirst,
} from '../../resources/backups/restorable.ts';
import { POLICY } from '../../resources/labels.ts';
import { describeStoreCommand, kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Cause } from '../finding.ts';
import { describeLackingKeys, type LackingKeys } from '../lacking-keys.ts';
import { nameWithKind } from '../related.ts';
import { storeRow } from '../rows.ts';
import type { Run } from '../run-state.ts';
import type { SnapshotRow } from '../shown.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';
import { byKindAndName } from './runs.ts';

export const encryptionKeyGone = defineTrouble({
  id: 'EncryptionKeyGone',
  weight: { ...NEEDS_YOU, check: 'data', followsOutage: false },
  manual: '[No encryption key opens some archives](../back-up/encryption.md#a-replaced-or-removed-key).',
  describe({ title, message, steps, snapshots }: LackingKeys, store: RaftSnapshotStore) {
    const tells = snapshots.map(({ metadata }): Cause => `archive/${metadata.name}`);
    return { title, message, command: describeStoreCommand(namedAs(store)), steps, about: nameWithKind(store), tells };
  },
});

export const oldEncryptionKeyGone = defineFinding({
  id: 'OldEncryptionKeyGone',
  weight: NOTE,
  manual:
    'Older archives lack [an encryption key](../back-up/encryption.md#a-replaced-or-removed-key) that was removed before the upgrade to 0.9.0.',
  describe: ({ title, message }: LackingKeys, store: RaftSnapshotStore) => ({
    title,
    message: `${message} This shows what to do:`,
    command: describeStoreCommand(namedAs(store)),
  }),
});

export function findLackingKeys(store: RaftSnapshotStore, snapshots: readonly RaftSnapshot[], now: number) {
  const lacking = describeLackingKeys(store, snapshots, now);
  const entry = lacking?.reason === KEY_REASONS.removedEarlier ? oldEncryptionKeyGone : encryptionKeyGone;
  return lacking && entry.describe(lacking, store);
}

const listNewest = (runs: readonly Run[], counts: (snapshot: RaftSnapshot) => boolean): RaftSnapshot[] =>
  runs
    .filter((run): run is RaftSnapshot => run.kind === 'RaftSnapshot' && counts(run))
    .sort((a, b) => newestFirst(a, b) || byKindAndName(a, b));

export const archiveBad = defineTrouble({
  id: 'ArchiveBad',
  weight: { ...NEEDS_YOU, check: 'data', followsOutage: false },
  manual: 'An archive has failed [verification](../back-up/verification.md).',
  /** The status of a cluster does not say that one of its archives has failed verification. */
  find(runs: readonly Run[]) {
    const [newest] = listNewest(
      runs,
      (snapshot) => describeFault(snapshot) !== undefined && !isMarkedMissing(snapshot),
    );
    return (
      newest && {
        title: 'A backup is bad',
        message: `RaftSnapshot "${newest.metadata.name}": ${describeFault(newest)}`,
        command: kubectlCommand('describe', newest.kind, namedAs(newest)),
        about: nameWithKind(newest),
        tells: [`archive/${newest.metadata.name}`],
      }
    );
  },
});

export const archiveMissing = defineTrouble({
  id: 'ArchiveMissing',
  // HEALTH reports a lost archive until a person accepts the loss. A silence that long would hide the operator's death.
  weight: { ...NEEDS_YOU, stopsHeartbeat: false, check: 'data', followsOutage: false },
  manual: '[An archive is missing](../back-up/stores.md#missing-and-cold-archives).',
  /** Newer snapshots do not end this trouble: what has deleted one archive may delete the next. */
  find(cluster: AnyCluster, runs: readonly Run[]) {
    const missing = listNewest(runs, (snapshot) => judgeArchive(snapshot) === 'Missing');
    const [newest] = missing;
    return (
      newest && {
        title: missing.length === 1 ? 'An archive is missing' : `${missing.length} archives are missing`,
        message: `RaftSnapshot "${newest.metadata.name}": ${findCondition(newest.status?.conditions, STORED)?.message}`,
        command: pluginCommand('snapshots', namedAs(cluster)),
        about: nameWithKind(newest),
        tells: [`archive/${newest.metadata.name}`],
      }
    );
  },
});

export const storeRemark = defineFinding({
  id: 'StoreRemark',
  weight: { ...NOTE, place: 'backups' },
  manual: 'A store is not ready.',
  find(store: RaftSnapshotStore) {
    const { name, problem } = storeRow(store);
    return problem ? { title: name, message: problem, follows: [`store/${name}`] } : undefined;
  },
});

export const snapshotRemark = defineFinding({
  id: 'SnapshotRemark',
  weight: { ...NOTE, place: 'backups' },
  manual: 'One of the newest snapshots has failed, or has a remark.',
  /** `isNewest`: of those that have ended. */
  find({ name, message, outcome }: SnapshotRow, isNewest: boolean, snapshots: readonly RaftSnapshot[]) {
    const policy = snapshots.find(({ metadata }) => metadata.name === name)?.metadata.labels?.[POLICY];
    const cause: Cause = isNewest && outcome === 'Failed' ? `failure/${policy}` : `archive/${name}`;
    return message ? { title: name, message, follows: [cause] } : undefined;
  },
});
