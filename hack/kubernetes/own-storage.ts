import type { StartStorage } from './control-plane-parts.ts';
import { raftsmanInside } from './own-programs.ts';
import { inside } from './places.ts';
import { startPart } from './sandbox.ts';
import { prepareStorageAccess } from './storage-access.ts';

const peer = 'http://127.0.0.1:2380';

/** The storage of a Kubernetes that uses one member of the embedded engine in place of an etcd. */
export const ownStorage: StartStorage = async (sandbox, folder, _programs, addresses) => {
  // Unlike etcd, a member that asks for certificates has no second address without TLS.
  const { url, storageFlags, apiServerFlags } = prepareStorageAccess(folder, addresses, 'Embedded');
  const member = startPart(sandbox, folder, 'raftsman', [
    ...(await raftsmanInside(folder)),
    'node',
    '--name=m0',
    `--data-dir=${inside.state}/etcd/m0`,
    `--listen-client-urls=${url}`,
    ...storageFlags,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=m0=${peer}`,
    '--log-format=text',
  ]);
  return { endpoints: [url], flags: apiServerFlags, parts: [member] };
};
