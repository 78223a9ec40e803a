/**
 * A namespace is deleted on a real node, and comes back while Kubernetes keeps running. The stories go on from each
 * other. They run on a Kubernetes that keeps its state in an etcd, and on one that keeps it in the embedded engine.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { Cluster } from '../../hack/kubernetes/cluster.ts';
import { ownStorage } from '../../hack/kubernetes/own-storage.ts';
import { CONTROL_PLANE, readStorageAccess, type StorageAccess } from '../../hack/kubernetes/storage-access.ts';
import type { RaftRestore } from '../../src/api/restore.ts';
import { patientClient } from '../etcd/client.ts';
import { mainFile } from '../setup/program.ts';
import { patienceMs } from '../setup/until.ts';
import { newKubernetes } from './anew.ts';
import { isCompacted, policyWithChanges, untilArchived, watchArchiving } from './archiving.ts';
import { install, operatorReady, systemNamespace } from './install.ts';
import { Kubectl } from './kubectl.ts';
import { example, helm, kubeconfig, localName, removeNamespace } from './namespace.ts';
import { recipe } from './pages.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { image } from './setup.ts';
import { deleteShop, openShop, readShop, SECRET_VALUE, SHOP_OBJECTS, type ShopState } from './shop.ts';
import type { Target } from './target.ts';

const namespace = 'e2e-undelete';
const laterShop = 'e2e-later-shop';

describe.each(['Etcd', 'Embedded'] as const)('a Kubernetes in %s', (engine) => {
  let second: Cluster | undefined;
  let kubectl: Kubectl;
  let shop: Kubectl;
  let user: PluginUser;
  let before: ShopState;
  let said: string;
  let storage: StorageAccess;

  beforeAll(async () => {
    if (engine === 'Embedded') second = await newKubernetes({ storage: ownStorage });
    const access = { kubeconfig: second?.kubeconfig ?? kubeconfig() };
    kubectl = new Kubectl({ ...access, kubectl: process.env['RAFTSMAN_E2E_KUBECTL']!, namespace });
    if (second) await install({ ...access, helm: helm(), kubectl, image }, patienceMs);
    storage = readStorageAccess(second?.name ?? localName());
    expect(storage.engine).toBe(engine);
    await kubectl.run(['create', 'namespace', namespace]);
    await kubectl.apply(storage.manifest);
    shop = kubectl.in('e2e-shop');
    [user, before] = await Promise.all([newPluginUser(kubectl), openShop(shop, image)]);
  });

  afterAll(async () => {
    user?.reader.leave();
    if (engine === 'Embedded') return second?.stop();
    await kubectl.run(['delete', 'namespace', shop.namespace, laterShop, '--ignore-not-found']);
    await removeNamespace(kubectl);
  }, patienceMs);

  test('a deleted namespace comes back with its uids, and the new pod reads the file on the old volume', async () => {
    expect(Object.keys(before.uids)).toHaveLength(SHOP_OBJECTS);
    await deleteShop(shop);
    await kubectl.run(['create', 'configmap', 'written-later']);

    expect(await user.type(`undelete ${CONTROL_PLANE}`)).toMatch(/Namespace +- +e2e-shop +deleted/);
    said = await user.answer(`undelete ${CONTROL_PLANE} namespace/e2e-shop`, 'y');
    expect(said).toMatch(
      new RegExp(`Comes back +${SHOP_OBJECTS} objects.*statefulset/db.*Go on\\? .*written +${SHOP_OBJECTS}\\b`, 's'),
    );
    expect(await readShop(shop)).toEqual(before);
    expect(await kubectl.get('configmap', 'written-later')).toBeDefined();
  });

  test('no value of a Secret is in the output, a status, an event, a log or the web UI', async () => {
    const system = kubectl.in(systemNamespace);
    const shown = {
      plugin: said,
      objects: await kubectl.run(['get', 'raftsman,jobs,pods', '--output=json']),
      events: await kubectl.run(['get', 'events', '--all-namespaces', '--output=json']),
      jobs: await kubectl.run(['logs', '--selector=job-name', '--tail=-1']),
      operator: await system.run(['logs', 'deployment/raftsman']),
      page: await readWebUi(system),
    };
    expect(shown.jobs).toContain('password-0');
    expect(shown.page).toContain('RaftRestore');
    const forms = [SECRET_VALUE, btoa(SECRET_VALUE)];
    expect(Object.entries(shown).filter(([, text]) => forms.some((form) => text.includes(form)))).toEqual([]);
  });

  test('the commands of undo delete the namespace again', async () => {
    const commands = (await user.type(`undelete ${CONTROL_PLANE} undo`)).match(/^kubectl .*/gm) ?? [];
    await user.reader.type(commands.join('\n').replaceAll('CONTEXT', '"$(kubectl config current-context)"'));
    expect(await kubectl.get('namespace', shop.namespace)).toBeUndefined();
  });

  test('the namespace comes back although the operator restarts while the Job writes', async () => {
    const restartOperator = async () => {
      await kubectl.until('the restore to write', patienceMs, async () => {
        const restore = (await kubectl.get('raftrestore', 'disturbed')) as RaftRestore | undefined;
        return restore?.status?.putBack?.mayHaveWritten;
      });
      await kubectl.in(systemNamespace).run(['delete', 'pods', '--all']);
      await operatorReady(kubectl, patienceMs);
    };
    const [told] = await Promise.all([
      user.type(`undelete ${CONTROL_PLANE} namespace/e2e-shop --name disturbed --yes`),
      restartOperator(),
    ]);
    expect(told).toMatch(new RegExp(`written +${SHOP_OBJECTS}$`, 'm'));
    expect(await readShop(shop)).toEqual(before);
  });

  test('a changed object is replaced with its earlier state, and loses the field that was added', async () => {
    const revision = await shop.run([
      'create',
      'configmap',
      'app',
      '--from-literal=size=1',
      '-o=jsonpath={.metadata.resourceVersion}',
    ]);
    await shop.run(['patch', 'configmap', 'app', '--patch={"data":{"size":"2","added":"yes"}}']);
    const block = recipe('replace-object')
      .replace('raftsman', `${process.execPath} ${mainFile}`)
      .replace('FILE', `--endpoints ${storage.url} --tls-dir ${storage.tlsFolder}`)
      .replace('shop --at 2h', `${shop.namespace} --at ${revision}`);
    await user.reader.type(block);
    expect((await shop.get('configmap', 'app'))?.data).toEqual({ size: '1' });
  });

  test('a namespace that no snapshot has, and whose deletion is compacted, comes back from archived changes', async () => {
    await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${namespace}` }));
    await kubectl.apply(policyWithChanges(CONTROL_PLANE, 2));
    await untilArchived(kubectl, CONTROL_PLANE);
    const snapshots = await kubectl.run(['get', 'raftsnapshots', '--output=name']);
    const later = kubectl.in(laterShop);
    const opened = await openShop(later, image);
    await deleteShop(later);
    const revision = Number(
      await kubectl.run(['create', 'configmap', 'written-last', '--output=jsonpath={.metadata.resourceVersion}']),
    );
    const pod = await watchArchiving(kubectl, CONTROL_PLANE);
    await pod.untilStored(revision).finally(pod.close);
    // kube-apiserver would compact this revision five to ten minutes later.
    const target = targetOf(storage);
    const client = patientClient({ endpoints: [target.url], tls: target.tls });
    await client.compact(revision, true).finally(() => client.close());
    expect(await isCompacted(target, revision - 1)).toBe(true);
    expect(await kubectl.run(['get', 'raftsnapshots', '--output=name'])).toBe(snapshots);

    // Only pods reach this store, so the plugin reads it through the Job that archives changes.
    expect(await user.type(`undelete ${CONTROL_PLANE}`)).toMatch(/Namespace +- +e2e-later-shop +deleted/);
    const told = await user.type(`undelete ${CONTROL_PLANE} namespace/${laterShop} --yes`);
    expect(told).toMatch(new RegExp(`written +${SHOP_OBJECTS}$`, 'm'));
    expect(await readShop(later)).toEqual(opened);
    expect(await kubectl.get('configmap', 'written-last')).toBeDefined();
    expect((await untilArchived(kubectl, CONTROL_PLANE)).gaps).toBe(0);
  });
});

function targetOf({ url, tlsFolder }: StorageAccess): Target {
  const read = (file: string) => readFileSync(join(tlsFolder, file));
  return { url, tls: { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') } };
}

/** All answers of the web UI that can mention the restore. */
async function readWebUi(system: Kubectl): Promise<string> {
  const token = (await system.run(['create', 'token', 'raftsman-reader'])).trim();
  const forward = await system.forward('service/raftsman-page', 8080);
  try {
    const views = ['cluster', 'history', 'events'].map((view) => `${view}/${namespace}/${CONTROL_PLANE}`);
    const answers = ['clusters', 'restores', ...views].map(async (path) => {
      const answer = await fetch(`${forward.url}/api/${path}`, { headers: { authorization: `Bearer ${token}` } });
      expect([path, answer.status]).toEqual([path, 200]);
      return answer.text();
    });
    return (await Promise.all(answers)).join('\n');
  } finally {
    forward.close();
  }
}
