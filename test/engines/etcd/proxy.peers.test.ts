/** Where a real etcd sends its peer traffic, with the variables of a member behind a company's proxy. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { memberTemplate } from '../../../src/operator/clusters/managed/objects/member-template.ts';
import { clusterOf, settings } from '../../operator/resources/objects.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';

test('etcd calls its peer directly, although NO_PROXY in the spec does not name it', async () => {
  const [proxyPort, peerPort, ownPort, clientPort] = await freePorts(4);
  const first = Promise.withResolvers<string>();
  const listen = (name: string, port: number) =>
    createServer((socket) => {
      first.resolve(name);
      socket.destroy();
    }).listen(port, '127.0.0.1');
  await using proxy = listen('the proxy', proxyPort!);
  await using peer = listen('the peer', peerPort!);
  await Promise.all([once(proxy, 'listening'), once(peer, 'listening')]);

  const env = [
    { name: 'HTTPS_PROXY', value: `http://127.0.0.1:${proxyPort}` },
    { name: 'NO_PROXY', value: '.cluster.local' },
  ];
  const cluster = clusterOf('e', { engine: { type: 'Etcd' }, podTemplate: { env } });
  const [container] = memberTemplate({ cluster, settings, token: 'e' }).spec.containers;
  const own = `http://127.0.0.1:${ownPort}`;
  const flags = [
    '--name=e-0',
    `--data-dir=${newFolder()}`,
    `--listen-client-urls=http://127.0.0.1:${clientPort}`,
    `--advertise-client-urls=http://127.0.0.1:${clientPort}`,
    `--listen-peer-urls=${own}`,
    `--initial-advertise-peer-urls=${own}`,
    // Go never uses a proxy for 127.0.0.1. It does for 0.0.0.0, which leads to the same listener.
    `--initial-cluster=e-0=${own},e-1=https://0.0.0.0:${peerPort}`,
  ];
  const plain = container!.env!.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]]));
  const etcd = spawn(await tool('etcd'), flags, { env: Object.fromEntries(plain), stdio: 'ignore' });
  const ended = once(etcd, 'exit').then(() => 'nothing: etcd has ended');
  try {
    expect(await Promise.race([first.promise, ended])).toBe('the peer');
  } finally {
    etcd.kill('SIGKILL');
    await ended;
  }
});
