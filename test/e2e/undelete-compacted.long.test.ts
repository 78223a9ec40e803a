/**
 * A deleted namespace is missed only after kube-apiserver has compacted its history. It is newer than the only snapshot, so it can come back
 * from nothing but archived changes. To the operator, the storage of this Kubernetes is an external cluster.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { type StartStorage, startEtcd } from '../../hack/kubernetes/control-plane-parts.ts';
import { ownStorage } from '../../hack/kubernetes/own-storage.ts';
import { CONTROL_PLANE, readStorageAccess, type StorageAccess } from '../../hack/kubernetes/storage-access.ts';
import { patienceMs, until } from '../setup/until.ts';
import { newKubernetes } from './anew.ts';
import { isCompacted, policyWithChanges, untilArchived } from './archiving.ts';
import { readData } from './data.ts';
import { install } from './install.ts';
import { Kubectl } from './kubectl.ts';
import { example, helm } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { image } from './setup.ts';
import { deleteShop, openShop, readShop, SHOP_OBJECTS } from './shop.ts';
import type { Target } from './target.ts';

/** By default, kube-apiserver compacts every five minutes. */
const compactingOften =
  (start: StartStorage): StartStorage =>
  async (...place) => {
    const storage = await start(...place);
    return { ...storage, flags: [...(storage.flags ?? []), '--etcd-compaction-interval=20s'] };
  };

function targetOf({ url, tlsFolder }: StorageAccess): Target {
  const read = (file: string) => readFileSync(join(tlsFolder, file));
  return { url, tls: { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') } };
}

test.each([
  ['etcd', startEtcd],
  ['the embedded engine', ownStorage],
])(
  'a Kubernetes in %s: a namespace that was deleted before the last compaction comes back with its uids',
  async (_, start) => {
    const kubernetes = await newKubernetes({ storage: compactingOften(start) });
    const { kubeconfig } = kubernetes;
    const kubectl = new Kubectl({ kubeconfig, kubectl: process.env['RAFTSMAN_E2E_KUBECTL']!, namespace: 'default' });
    try {
      await install({ kubeconfig, helm: helm(), kubectl, image }, patienceMs);
      const storage = readStorageAccess(kubernetes.name);
      const policy = policyWithChanges(CONTROL_PLANE, 2);
      for (const manifest of [storage.manifest, example('store-s3.yaml'), policy]) await kubectl.apply(manifest);
      await untilArchived(kubectl, CONTROL_PLANE);
      const snapshots = await kubectl.run(['get', 'raftsnapshots', '--output=name']);

      const shop = kubectl.in('shop');
      const [user, before] = await Promise.all([newPluginUser(kubectl), openShop(shop, image)]);
      await deleteShop(shop);
      await kubectl.run(['create', 'configmap', 'written-later']);
      const { revision } = await readData(targetOf(storage), ['\0', '\x01']);
      await until('kube-apiserver to compact the deletion', () => isCompacted(targetOf(storage), revision));
      expect(await kubectl.run(['get', 'raftsnapshots', '--output=name'])).toBe(snapshots);

      // Only pods reach this store, so the plugin cannot list the deletion. It must say how to go on.
      expect(await user.type(`undelete ${CONTROL_PLANE}`)).toMatch(/are compacted\. .*looks in the archived changes/);
      const said = await user.type(`undelete ${CONTROL_PLANE} namespace/shop --yes`);
      expect(said).toMatch(new RegExp(`written +${SHOP_OBJECTS}$`, 'm'));
      expect(await readShop(shop)).toEqual(before);
      expect(await kubectl.get('configmap', 'written-later')).toBeDefined();
      expect((await untilArchived(kubectl, CONTROL_PLANE)).gaps).toBe(0);
      user.reader.leave();
    } finally {
      await kubernetes.stop();
    }
  },
  900_000,
);
