/**
 * Undeletes as people type them: the plugin, the operator and its Jobs, for a second Kubernetes as an external cluster.
 *
 * @needs root conda go
 */
import { execFile } from 'node:child_process';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import type { Manifest, ResourceType } from '../../../../src/kube/objects.ts';
import { changes } from '../../../../src/tools/plugin/history/changes.ts';
import { undelete } from '../../../../src/tools/plugin/restore/undelete.ts';
import { patientClient } from '../../../etcd/client.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../../../operator/resources/plane.ts';
import { acknowledge, question, succeeded } from '../../../operator/restores/put-back/mistake.ts';
import { until } from '../../../setup/until.ts';
import { archive } from '../../archive/run.ts';
import { type Command, start } from '../../plugin/typing.ts';
import { objectPath, ownedBy, type RealKubernetes, startKubernetes } from './real-kubernetes.ts';
import { claimSpec, describeVolume, podTemplate } from './shop.ts';

let kubernetes: RealKubernetes;
let server: Plane;
beforeAll(async () => {
  server = await plane('deletions');
  kubernetes = await startKubernetes(`deletions-${process.pid}`);
  await kubernetes.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'stays', namespace: 'default' } });
});
afterAll(() => Promise.all([kubernetes?.stop(), server?.stop()]));

/** Types what follows `kubectl raftsman`. `onQuestion` runs before each answer, which is yes. */
function type(ground: Ground, line: string, onQuestion?: () => Promise<unknown>) {
  const run: Command = (session, command) => {
    // No kubelet serves the logs of the stand-in node.
    const stream = async ({ path }: { path: string }) =>
      Readable.from([ground.node.output(path.split('/').at(-2)!).replace(/^/gm, '2026-01-01T00:00:00Z ')]);
    Object.assign(session.transport, { stream });
    if (onQuestion) session.screen.ask = () => onQuestion().then(() => 'y');
    return undelete(session, command);
  };
  const words = line.replace(/^\s*kubectl raftsman | -n \S+/g, '');
  return start({ server, namespace: ground.namespace }, run, words, { answer: onQuestion && 'y' });
}

/** Runs a line that begins with `kubectl`, in the second Kubernetes. */
async function paste(line: string, input?: string): Promise<string> {
  const env = { ...process.env, KUBECONFIG: kubernetes.kubeconfig };
  const running = promisify(execFile)(await tool('kubectl'), line.replace(/^kubectl /, '').split(' '), { env });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

/** Each story has an operator of its own, and a namespace of this name in the second Kubernetes. */
const story =
  (name: string, tell: (ground: Ground, inside: Awaited<ReturnType<RealKubernetes['namespace']>>) => Promise<void>) =>
  () =>
    server.on(name, async (ground) => {
      await ground.create(kinds.cluster, 'c', { external: { endpoints: [kubernetes.etcdUrl], allowPutBack: true } });
      await ground.condition(kinds.cluster, 'c', 'Available', { status: 'True' });
      await tell(ground, await kubernetes.namespace(name));
    });

const findLine = (text: string, pattern: RegExp) =>
  text.split('\n').find((line) => pattern.test(line)) ?? `no ${pattern} in ${text}`;
const expectBack = async (...objects: { metadata: { uid: string } }[]) => {
  for (const one of objects) expect((await kubernetes.get(one))?.metadata.uid).toBe(one.metadata.uid);
};

async function compact(): Promise<void> {
  const client = patientClient({ endpoints: [kubernetes.etcdUrl] });
  const { header } = await client.put({ key: Buffer.from('tick'), value: Buffer.alloc(0) });
  await client.compact(header!.revision).finally(() => client.close());
}

test.concurrent(
  '--since brings the last values and new objects, and no expired Job',
  story('generous', async (ground, { make }) => {
    const secret = await make('v1', 'Secret', 'db', { stringData: { password: 'old' } });
    const template = podTemplate('once', { restartPolicy: 'Never' });
    const job = await make('batch/v1', 'Job', 'once', { spec: { completions: 0, template } });
    await until(async () => (await kubernetes.get(job)).status.completionTime);
    const since = (await kubernetes.live.revision()) + 1;
    await kubernetes.patch(secret, { stringData: { password: 'new' } });
    await kubernetes.patch(job, { spec: { ttlSecondsAfterFinished: 0 } });
    await until(async () => !(await kubernetes.get(job)));
    const young = await make('v1', 'ConfigMap', 'young');
    await kubernetes.remove(secret, young);

    const { told, printed } = await type(ground, `undelete c --in generous --since ${since} --yes`).ended;
    await expectBack(secret, young);
    expect(atob((await kubernetes.get(secret)).data.password)).toBe('new');
    expect(told).toMatch(/Job 1\. The Job had finished/);
    expect(told + printed).not.toMatch(/gone again|may have been/);
  }),
);

test.concurrent(
  'an object that was deleted after --until stays deleted',
  story('revoked', async (ground, { make }) => {
    const [lost, revoked] = [await make('v1', 'ConfigMap', 'lost'), await make('v1', 'ServiceAccount', 'revoked')];
    const since = (await kubernetes.live.revision()) + 1;
    await kubernetes.remove(lost);
    const list = `changes c --since ${since} --prefix /registry/configmaps/revoked/lost -o json`;
    const madeBy = await until(
      'the operator to date the deletion',
      async () => {
        const { printed } = await start({ server, namespace: ground.namespace }, changes, list).ended;
        const { madeAfter, madeBy } = JSON.parse(printed).changes[0];
        // Without `madeAfter`, the time is only that of the plugin's own look. `madeBy` is rounded up.
        return madeAfter && Date.parse(madeBy) < Date.now() && madeBy;
      },
      { everyMs: 2000 },
    );
    await kubernetes.remove(revoked);
    await type(ground, `undelete c --in revoked --since ${since} --until ${madeBy} --yes`).ended;
    await expectBack(lost);
    expect(await kubernetes.get(revoked)).toBeUndefined();
  }),
);

test.concurrent(
  'the list has an object whose owner stays, and a command for all that went together',
  story('listed', async (ground, { make }) => {
    const owner = await make('v1', 'ConfigMap', 'owner');
    const lost = [await make('v1', 'ConfigMap', 'owned', {}, ownedBy(owner)), await make('v1', 'ConfigMap', 'other')];
    await kubernetes.remove(...lost);
    const { printed, told } = await type(ground, 'undelete c --in listed').ended;
    expect(printed).toContain('configmap/owned');
    await type(ground, `${findLine(told, /--since \d/)} --yes`).ended;
    await expectBack(...lost);
  }),
);

test.concurrent(
  'a namespace names what was deleted in it just before, with the command for that',
  story('last', async (ground, { self, make }) => {
    const lost = [await make('v1', 'ConfigMap', 'app'), await make('v1', 'Secret', 's')];
    await kubernetes.remove(...lost, self);
    const { told } = await type(ground, 'undelete c namespace/last --yes').ended;
    expect(told).toMatch(/deleted shortly before.*configmap\/app, secret\/s/s);
    await type(ground, `${findLine(told, /--since \d/)} --yes`).ended;
    await expectBack(self, ...lost);
  }),
);

for (const name of ['set-first', 'claim-first'])
  test.concurrent(
    `a StatefulSet brings the claims of its templates: ${name}`,
    story(name, async (ground, { make }) => {
      await kubernetes.create(describeVolume(name, 'data-db-0'));
      const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimSpec }];
      const spec = { selector: { matchLabels: { app: 'db' } }, template: podTemplate('db'), volumeClaimTemplates };
      const claim = await make(
        'v1',
        'PersistentVolumeClaim',
        'data-db-0',
        { spec: claimSpec },
        { finalizers: ['shop.test/in-use'] },
      );
      const set = await make('apps/v1', 'StatefulSet', 'db', { spec });
      const isBound = async () => (await kubernetes.get(claim)).status.phase === 'Bound';
      await until(isBound);
      for (const one of name === 'set-first' ? [set, claim] : [claim, set])
        await kubernetes.call('DELETE', objectPath(one));
      await kubernetes.patch(claim, { metadata: { finalizers: [] } });
      const { printed } = await type(ground, `undelete c --in ${name}`).ended;
      await type(ground, `${findLine(printed, /statefulset\/db/)} --yes`).ended;
      await expectBack(set, claim);
      await until(isBound);

      const second = type(ground, `${findLine(printed, /\/data-db-0/)} --yes`);
      await expect(second.ended).rejects.toThrow('nothing to put back. Left out: Exists 1. Nothing was changed');
      await expectBack(set, claim);
      expect(await isBound()).toBe(true);
    }),
  );

test.concurrent(
  'the printed undo deletes a custom resource, and not its built-in namesake',
  story('namesakes', async (ground, { make }) => {
    await kubernetes.define('NetworkPolicy');
    const builtIn = await make('networking.k8s.io/v1', 'NetworkPolicy', 'deny', { spec: { podSelector: {} } });
    const custom = await make('shop.test/v1', 'NetworkPolicy', 'deny');
    await kubernetes.remove(custom);
    const listed = await type(ground, 'undelete c --in namesakes').ended;
    const { told } = await type(ground, `${findLine(listed.printed, /\/deny/)} --yes`).ended;
    await expectBack(builtIn, custom);

    const { printed } = await type(ground, findLine(told, /undelete .* undo /)).ended;
    const context = (await paste('kubectl config current-context')).trim();
    await paste(printed.trim().replace('CONTEXT', context));
    expect(await kubernetes.get(custom)).toBeUndefined();
    await expectBack(builtIn);
  }),
);

test.concurrent(
  'a claim whose volume was deleted first comes with the command that rescues the volume',
  story('in-use', async (ground, { make }) => {
    const volume = await kubernetes.create(describeVolume('in-use', 'data', 'Delete'));
    const held = { finalizers: ['shop.test/in-use'] };
    const claim = await make('v1', 'PersistentVolumeClaim', 'data', { spec: claimSpec }, held);
    const both = 'pv/in-use-data pvc/data -n in-use';
    const readStates = async () => (await paste(`kubectl get ${both}`)).match(/Bound|Terminating/g);
    await until(async () => (await readStates())?.length === 2);
    await paste(`kubectl delete ${both} --wait=false`);

    const { told } = await type(ground, 'undelete c pvc/data --in in-use --yes').ended;
    expect(await readStates()).toEqual(['Terminating', 'Bound']);
    await type(ground, `${findLine(told, /undelete .* persistentvolume\/in-use-data/)} --yes`).ended;
    expect(await readStates()).toEqual(['Bound', 'Bound']);
    await expectBack(volume, claim);
  }),
);

test.concurrent(
  'an overwritten object and a mistyped name get their answers from the first Job',
  story('answers', async (ground, { make }) => {
    const app = await make('v1', 'ConfigMap', 'app', { data: { mode: 'good' } });
    await kubernetes.patch(app, { data: { mode: 'bad', debug: 'on' } });
    await kubernetes.remove(await make('v1', 'ConfigMap', 'settings'));
    await volumeStore(ground);
    const exists = type(ground, 'undelete c cm/app --in answers --name exists');
    await expect(exists.ended).rejects.toThrow('cm/app exists');
    expect((await ground.get(kinds.restore, 'exists'))?.status?.putBack?.job).toBe('exists-put-1');
    const [get = '', replace = ''] = findLine(exists.screen.told.join('\n'), /--for-replace/).split(' | ');
    await paste(replace, (await archive(...get.split(' ').slice(2))).out);
    await expectBack(app);
    expect((await kubernetes.get(app)).data).toEqual({ mode: 'good' });

    const mistyped = type(ground, 'undelete c cm/setings --in answers --name mistyped');
    await expect(mistyped.ended).rejects.toThrow('Check the name');
    expect(mistyped.screen.told[0]).toContain('Did you mean configmap/settings');
  }),
);

test.concurrent(
  'if no pod can start, the plugin prints a command that needs none',
  story('refused', async (ground, { make }) => {
    const lost = await make('v1', 'ConfigMap', 'lost');
    await kubernetes.remove(lost);
    const quotas: ResourceType<Manifest> = {
      group: '',
      version: 'v1',
      kind: 'ResourceQuota',
      plural: 'resourcequotas',
      namespaced: true,
    };
    const metadata = { namespace: ground.namespace, name: 'none' };
    await ground.client.create(quotas, {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata,
      spec: { hard: { pods: '0' } },
    });
    await ground.until(quotas, 'none', (one) => JSON.stringify(one).includes('"used"'));
    const { screen, interrupt, ended } = type(ground, 'undelete c cm/lost --in refused');
    const command = await until(() => screen.told.find((line) => line.startsWith('raftsman archive put-back')));
    interrupt();
    await expect(ended).rejects.toThrow();
    expect(await archive(...command.split(' ').slice(2), '--yes')).toMatchObject({ status: 0 });
    await expectBack(lost);
  }),
);

// Alone, since it compacts.
test(
  'a manifest finds an older snapshot, and a plan that changes shows how',
  story('older', async (ground, { make }) => {
    const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => make('v1', 'ConfigMap', name)));
    await volumeStore(ground);
    const save = async (name: string) => {
      await ground.create(kinds.snapshot, name, { clusterName: 'c', storeName: 'archives' });
      await ground.condition(kinds.snapshot, name, 'Complete', succeeded);
    };
    await save('day-1');
    await kubernetes.remove(a, b);
    await compact();
    await save('day-2');
    await ground.create(kinds.restore, 'a', {
      source: { moment: { clusterName: 'c', before: { deletionOf: 'cm/a' } } },
      target: { objects: { clusterName: 'c', namespaces: ['older'], names: ['cm/a'] } },
    });
    const { conditions, putBack } = await question(ground, 'a');
    expect(putBack?.olderSnapshot).toMatchObject({ name: 'day-1', tried: 2 });
    expect(JSON.stringify(conditions)).toContain('Later changes to them are lost');
    await acknowledge(ground, 'a');
    await expectBack(a);

    const deleteAnother = async () => (await kubernetes.get(c)) && kubernetes.remove(c).then(compact);
    const { told } = await type(ground, 'undelete c configmaps --in older --at day-1', deleteAnother).ended;
    expect(told).toMatch(/Changed +ConfigMap 2 instead of 1\nNow also +in older: configmap\/c\n/);
    await expectBack(b, c);
  }),
);
