/** Counts the cure of each broken store on whole screens. */
import { expect, test } from '@jest/globals';
import { backedUp } from '../../../src/operator/resources/backups/cluster-backups.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { checkRebuild } from '../../../src/tools/plugin/check/rebuild.ts';
import { checkStores } from '../../../src/tools/plugin/check/upkeep.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, condition, formedStatus, now, policyOf, snapshotOf, storeOf } from '../resources/objects.ts';

const before = new Date(now.getTime() - 30 * 60_000).toISOString();
const old = (...said: Parameters<typeof condition>) => ({
  ...condition(...said),
  lastTransitionTime: before,
  observedGeneration: 1,
});
const cure = (store: string) => `${'the server refuses the key. '.repeat(7)}cure-${store}`;
const waits = (type: string, store: string) =>
  old(type, 'False', 'StoreNotReady', `RaftSnapshotStore "${store}" is not ready: ${cure(store)}`);
const listCures = (text: string) =>
  text
    .match(/(?<=cure-)\w/g)
    ?.sort()
    .join('');

/** The stores a and b are broken. Each letter names the store of a policy, or of a snapshot that waits. */
function setUp({ ofPolicies = 'a', ofSnapshots = '', hasFailed = false, autoRestore = 'a' }) {
  const stores = ['a', 'b'].map((name) => ({
    ...storeOf(name),
    status: { conditions: [old('Ready', 'False', 'AccessDenied', cure(name))] },
  }));
  const failed = hasFailed ? [old('Degraded', 'True', 'RunsFail', 'the last snapshot ran out of time')] : [];
  const policies = [...ofPolicies].map((name) =>
    policyOf(
      { storeName: name, changes: {} },
      { conditions: [waits('Ready', name), waits('ChangesArchived', name), ...failed] },
      { name },
    ),
  );
  const runs = [...ofSnapshots].map((name) =>
    snapshotOf(name, { storeName: name }, { conditions: [waits('Complete', name)] }, { creationTimestamp: before }),
  );
  const { type, reason, message } = backedUp({ cluster: clusterOf(), policies, snapshots: [] }, undefined, now)!;
  const conditions = [old('Ready', 'True', 'MembersReady'), old(type, 'False', reason, message)];
  const cluster = clusterOf('c', { autoRestore: { storeName: autoRestore } }, { ...formedStatus, conditions });
  const around = { runs, policies, stores };
  return { cluster, around, details: clusterDetails(cluster, around, +now), now: +now, hidden: new Set() };
}

test.each([
  ['a', {}],
  ['a', { ofSnapshots: 'a' }],
  ['a', { hasFailed: true }],
  ['a', { hasFailed: true, ofSnapshots: 'a' }],
  ['ab', { ofSnapshots: 'ab' }],
  ['ab', { ofPolicies: 'ab' }],
  ['ab', { ofPolicies: 'ab', ofSnapshots: 'ab' }],
])('status -o wide and the troubles each give the cures of %s once: %j', (cures, scene) => {
  const { details } = setUp(scene);
  const screen = { columns: 80, toned: (_: unknown, text: string) => text, formatCommand: String };
  const lines = clusterLines(details, +now, screen, [], true);
  // The cause comes first, so the usual screen has its cure too.
  expect(clusterLines(details, +now, screen, []).join(' ')).toContain('cure-a');
  expect([lines.join(' '), JSON.stringify(details.troubles)].map(listCures)).toEqual([cures, cures]);
  expect(lines).toContain('Changes are not archived: store not ready');
});

test.each([
  ['a', {}],
  ['ab', { autoRestore: 'b' }],
  ['ab', { autoRestore: 'b', ofPolicies: 'ab' }],
])('check gives the cures of %s once: %j', (cures, scene) => {
  const facts = setUp(scene);
  const findings = [checkRebuild(facts as never, facts.cluster), checkStores(facts as never)];
  expect(listCures(JSON.stringify(findings))).toBe(cures);
});
