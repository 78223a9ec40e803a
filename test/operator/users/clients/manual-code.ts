/** What the manual's code for applications needs to run outside a pod. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import type { Secret } from '../../../../src/kube/kinds.ts';
import { pageOf } from '../../../e2e/pages.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePort } from '../../../setup/ports.ts';
import type { Ground } from '../../resources/plane.ts';

const recipes = {
  Node: ['docs/run/clients.md', '```js\n'],
  NodeWatch: ['docs/run/clients.md', 'does not sign in again:\n\n```js\n'],
  CoreDNS: ['examples/values/coredns-values.yaml', '# coredns-values.yaml\n'],
  Patroni: ['docs/external/applications.md#patroni', '# container.yaml\n'],
  ApiServer: ['docs/external/applications.md#kube-apiserver', '# apiserver.yaml\n'],
} as const;

/** The code from the manual, with a folder in place of the mounted Secret. */
export function codeOf(name: keyof typeof recipes, { data = {} }: Secret): string {
  const folder = newFolder();
  for (const [key, value] of Object.entries(data)) writeFileSync(join(folder, key), value, 'base64');
  const [page, start] = recipes[name];
  const [code] = pageOf(page).split(start)[1]!.split('```');
  return code!.replaceAll('/etc/etcd', folder);
}

/** Forwards a port of localhost to the member `c-0`. Certificates of members are also valid for that name. */
export async function standInService({ node }: Ground): Promise<{ port: number; close(): void }> {
  const member = new URL(node.endpoint('c-0'));
  const service = createServer((socket) =>
    pipeline(socket, connect(Number(member.port), member.hostname), socket, () => {}),
  );
  const port = await freePort();
  await once(service.listen(port, '127.0.0.1'), 'listening');
  return { port, close: () => void service.close() };
}
