import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Addresses } from './addresses.ts';
import type { Manifest } from './api.ts';
import type { PluginSettings } from './attached-plugin.ts';
import { NODE_NAME, pki, serverUrl } from './credentials.ts';
import { programInside } from './own-programs.ts';
import { inside } from './places.ts';
import type { ProvisionerSettings } from './provisioner.ts';
import { type Part, type Sandbox, startPart } from './sandbox.ts';

const PROVISIONER = 'local.raftsman.dev/folder';

const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';
export const ATTACHED_DRIVER = 'attached.local.raftsman.dev';

/** The default StorageClass: each claim gets a folder at once, which is deleted with its data after the claim. */
export const storageClass: Manifest = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { [IS_DEFAULT]: 'true' } },
  provisioner: PROVISIONER,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'Immediate',
};

/** Apply it to get volumes that are as large as their claims say. It needs loop devices and mkfs.ext4. */
export const sizedStorageClass: Manifest = { ...storageClass, metadata: { name: 'sized' } };

export const notDefault = (type: Manifest): Manifest => ({ ...type, metadata: { name: type.metadata.name } });

/** With `attachRequired`, Kubernetes' own controller gives a ReadWriteOnce volume to one node at a time. */
export const attachedDriver: Manifest = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSIDriver',
  metadata: { name: ATTACHED_DRIVER },
  spec: { attachRequired: true, fsGroupPolicy: 'File' },
};

/**
 * The default StorageClass of three nodes. Like a cloud's disk, a volume is created for its first pod, and follows pods
 * to other nodes.
 */
export const attachedClass: Manifest = {
  ...storageClass,
  metadata: { name: 'attached', annotations: { [IS_DEFAULT]: 'true' } },
  provisioner: ATTACHED_DRIVER,
  volumeBindingMode: 'WaitForFirstConsumer',
};

/** Lets a node mount volumes of `attachedClass`. `folder`: the node's own. */
export async function startAttachedPlugin(sandbox: Sandbox, folder: string, node: string): Promise<Part> {
  const settings: PluginSettings = { driver: ATTACHED_DRIVER, node, folder: inside.attached };
  const words = await programInside(folder, 'attached-plugin.ts');
  return startPart(sandbox, folder, 'attached-plugin', [...words, JSON.stringify(settings)]);
}

export async function startProvisioner(sandbox: Sandbox, folder: string, addresses: Addresses): Promise<Part> {
  mkdirSync(join(folder, 'volumes'), { recursive: true });
  const settings: ProvisionerSettings = {
    server: serverUrl(addresses),
    authority: pki.authority,
    certificate: pki.certificate('storage'),
    key: pki.key('storage'),
    className: storageClass.metadata.name,
    provisioner: PROVISIONER,
    sizedClassName: sizedStorageClass.metadata.name,
    node: NODE_NAME,
    folder: `${inside.state}/volumes`,
    attached: { driver: ATTACHED_DRIVER, folder: inside.attached },
  };
  const words = await programInside(folder, 'provisioner.ts');
  return startPart(sandbox, folder, 'local-provisioner', [...words, JSON.stringify(settings)]);
}
