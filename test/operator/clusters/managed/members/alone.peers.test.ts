/**
 * An etcd of three members, one of which a user has started alone (--force-new-cluster). Checks what the disks of the
 * other two keep, and that no update begins.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import type { ClusterAction } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import { readMemberOnDisk } from '../../../../../src/operator/clusters/managed/members/listed-members.ts';
import { Pods } from '../../../../engines/etcd/pods.ts';
import { patientClient } from '../../../../etcd/client.ts';
import { quickElections } from '../../../../setup/elections.ts';
import { until } from '../../../../setup/until.ts';
import { diskOf, formedStatus } from '../../../resources/objects.ts';
import { actionsOf, running, token } from '../scene.ts';
import { formSettled, viewsFrom } from './real-members.ts';

const stepOf = (actions: readonly ClusterAction[]) => actions.find((action) => action.kind === 'step')?.step;

test('their disks are kept, and with them a write that only they had confirmed', async () => {
  const pods = await Pods.of({ engine: { etcd: quickElections } });
  const client = (...names: string[]) => patientClient({ endpoints: names.map((name) => pods.endpoint(name).url) });
  let forced: ChildProcess | undefined;
  try {
    await formSettled(pods);
    const clusterId = (await pods.engine.status(pods.endpoint('e-0'))).clusterId;
    let disks = [0, 1, 2].map((ordinal) => diskOf('c', ordinal, token, true, { annotations: {} }));
    let asked: object = {};
    /** The operator's plan. What it records on disks is there at the next reconcile. */
    const plan = async () => {
      const engine = { type: 'Etcd' };
      const observed: ClusterObserved = running({
        spec: { engine, ...asked },
        status: { ...formedStatus, size: 3, clusterId },
        pods: running({ spec: { engine } }).pods,
        disks,
        views: await viewsFrom(pods),
      });
      const actions = actionsOf(observed);
      for (const action of actions)
        if (action.kind === 'markDisk')
          disks = disks.map((disk) => {
            const annotations = { ...disk.metadata.annotations, ...action.annotations } as Record<string, string>;
            return disk.metadata.name === action.name ? { ...disk, metadata: { ...disk.metadata, annotations } } : disk;
          });
      return actions;
    };
    expect(stepOf(await plan())).toBeUndefined();
    await until('the operator has recorded whose data each disk holds', async () => {
      await plan();
      return disks.every((disk) => readMemberOnDisk(disk)?.as === 'in');
    });
    expect(stepOf(await plan())).toBeUndefined();

    const command = readFileSync(`/proc/${pods.pid('e-0')}/cmdline`, 'utf8')
      .split('\0')
      .slice(0, -1);
    await pods.freeze('e-0');
    const others = client('e-1', 'e-2');
    const late = { key: Buffer.from('late'), value: Buffer.from('confirmed') };
    // If it led, another leader must be elected first.
    await until('a write is confirmed', () =>
      others
        .put(late)
        .then(() => true)
        .catch(() => false),
    );
    others.close();
    for (const name of ['e-0', 'e-1', 'e-2']) await pods.kill(name);
    forced = spawn(command[0]!, [...command.slice(1), '--force-new-cluster'], { stdio: 'ignore' });
    await until('it leads alone', async () => {
      const status = await pods.engine.status(pods.endpoint('e-0')).catch(() => undefined);
      return status?.members.length === 1 && status.leaderId === status.memberId;
    });

    // The steps that the operator takes by itself, also when users ask for something else meanwhile.
    for (let look = 0; look < 8; look++) {
      if (look === 4) asked = { podTemplate: { env: [{ name: 'A', value: 'b' }] } };
      const step = stepOf(await plan());
      expect(['renewDisk', 'replaceMember']).not.toContain(step?.kind);
      if (step?.kind !== 'addMember') continue;
      const peerUrl = pods.peerUrl(step.member.replace('c-', 'e-'));
      await pods.engine.addMember([pods.endpoint('e-0')], { peerUrls: [peerUrl], learner: true });
    }
    expect(disks.map((disk) => readMemberOnDisk(disk)?.as)).toEqual(['in', 'apart', 'apart']);
    const said = (await plan()).find((action) => action.kind === 'status')?.status;
    expect(JSON.stringify(said?.conditions)).toContain('pvc/data-c-1 pod/c-1');

    // The forced member would tell the others to stop.
    forced.kill('SIGKILL');
    await once(forced, 'exit');
    await Promise.all(['e-1', 'e-2'].map((name) => pods.start(name)));
    await pods.ready('e-1');
    const back = client('e-1', 'e-2');
    const { kvs } = await back.range({ key: Buffer.from('late') });
    back.close();
    expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(['confirmed']);
  } finally {
    if (forced?.exitCode === null && forced.signalCode === null) {
      forced.kill('SIGKILL');
      await once(forced, 'exit');
    }
    await pods.close();
  }
});
