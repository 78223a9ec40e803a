import type { StartStorage } from './control-plane-parts.ts';
import { raftsmanInside } from './own-programs.ts';
import { inside } from './places.ts';
import { startPart } from './sandbox.ts';
import { LOCAL_STORAGE_URL, prepareStorageAccess } from './storage-access.ts';

const peer = 'http://127.0.0.1:2380';

/** The storage of a Kubernetes that uses one member of the embedded engine in place of an etcd. */
export const ownStorage: StartStorage = async (sandbox, folder, _programs, addresses) => {
  const member = startPart(sandbox, folder, 'raftsman', [
    ...(await raftsmanInside(folder)),
    'node',
    '--name=m0',
    `--data-dir=${inside.state}/etcd/m0`,
    ...prepareStorageAccess(folder, addresses, 'Embedded'),
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=m0=${peer}`,
    '--log-format=text',
  ]);
  return { endpoints: [LOCAL_STORAGE_URL], parts: [member] };
};
