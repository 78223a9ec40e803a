/** The order in which a snapshot's plan is carried out: names are recorded before anything is made. */

import { expect, test } from '@jest/globals';
import { type KubeObject, keyOf, type Live } from '../../../../src/kube/objects.ts';
import { snapshotController } from '../../../../src/operator/backups/snapshot/snapshot-controller.ts';
import { OUTCOME } from '../../../../src/operator/resources/conditions/outcome.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  ownerOf,
  snapshotOf,
  storeOf,
  view,
} from '../../resources/objects.ts';

/** Reconciles once, and returns the requests in order. `fails` is the first one that the server refuses. */
async function requests(snapshot: Live, jobs: readonly Live[] = [], pods: readonly Live[] = [], fails?: string) {
  const sent: string[] = [];
  const send = (what: string) => {
    sent.push(what);
    if (what === fails) throw new Error('the connection broke');
  };
  const snapshots = view(snapshot);
  const deps = fakeDependencies({
    client: {
      replace: async (_: unknown, object: KubeObject) => {
        send('status');
        return object;
      },
      patch: async (type: KubeObject, { name }: { name: string }, patch: unknown) => {
        const text = JSON.stringify(patch);
        send(
          text.includes(OUTCOME) ? 'outcome' : text.includes(ARCHIVE_FINALIZER) ? 'finalizer' : `${type.kind} patch`,
        );
        return name === snapshot.metadata.name ? snapshots.get(keyOf(snapshot)) : jobs[0];
      },
      create: async (type: KubeObject, object: KubeObject) => {
        send(`${type.kind} create`);
        return object;
      },
    },
    views: {
      snapshots,
      clusters: view(clusterOf('c', {}, formedStatus)),
      stores: view(storeOf()),
      jobs: view(...jobs),
      pods: view(...pods),
    },
  });
  const { definition, close } = snapshotController(deps, ({ metadata }) =>
    sent.push(`look at the stores of ${metadata.name}`),
  );
  await definition.reconcile(keyOf(snapshot), contextOf(deps)).catch(() => {});
  close();
  return sent;
}

const wanted = () => snapshotOf('n', { deletionPolicy: 'Delete' });

test('the key is in the status and the finalizer on the object before the first byte can be written', async () => {
  expect(await requests(wanted())).toEqual(['status', 'finalizer', 'Job create']);
});

test('a failed action ends the list: no Job runs whose key is not recorded', async () => {
  expect(await requests(wanted(), [], [], 'status')).toEqual(['status']);
  expect(await requests(wanted(), [], [], 'finalizer')).toEqual(['status', 'finalizer']);
});

test('the outcome is in the metadata before the status has it, and the Job may be deleted last', async () => {
  const job = jobOf('n-save', ownerOf('RaftSnapshot', 'n'), completeJob);
  const pods = [endedPod(job, JSON.stringify(archiveResult))];
  expect(await requests(snapshotOf(), [job], pods)).toEqual(['outcome', 'status', 'Job patch']);
  expect(await requests(snapshotOf(), [job], pods, 'outcome')).toEqual(['outcome']);
});

test('the store of a failed snapshot is checked again, once the failure is recorded', async () => {
  const job = jobOf('n-save', ownerOf('RaftSnapshot', 'n'), failedJob());
  expect(await requests(snapshotOf(), [job])).toEqual(['outcome', 'status', 'Job patch', 'look at the stores of n']);
});
