import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Addresses } from './addresses.ts';
import type { Manifest } from './api.ts';
import { NODE_NAME, pki, serverUrl } from './credentials.ts';
import { programInside } from './own-programs.ts';
import { inside } from './places.ts';
import type { ProvisionerSettings } from './provisioner.ts';
import { type Part, type Sandbox, startPart } from './sandbox.ts';

const PROVISIONER = 'local.raftsman.dev/folder';

/** The default StorageClass: each claim gets a folder at once, which is deleted with its data after the claim. */
export const storageClass: Manifest = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: PROVISIONER,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'Immediate',
};

/** Apply it to get volumes that are as large as their claims say. It needs loop devices and mkfs.ext4. */
export const sizedStorageClass: Manifest = { ...storageClass, metadata: { name: 'sized' } };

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
  };
  const words = await programInside(folder, 'provisioner.ts');
  return startPart(sandbox, folder, 'local-provisioner', [...words, JSON.stringify(settings)]);
}
