/** An etcd that others run: they restore it, and replace its certificates and passwords. */
import { execFileSync, spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { all, atEnd, clientOf, placeFor, put, putMany, useStore } from './following.ts';

useStore();

describe.each([versions.etcd, '3.5.37'] as const)('etcd %s, restored under the same ID', (version) => {
  const bump = ['--bump-revision=1000', '--mark-compacted'];
  test.each([
    ['to a lower revision, beside the pod', 'beside', [], 0, false],
    ['with a higher revision, beside the pod', 'beside', bump, 0, false],
    ['to a lower revision, between two pods', 'between', [], 0, false],
    ['and written to up to the same revision', 'between', [], 20, false],
    ['and written to beyond it', 'between', [], 60, false],
    ['and written to beyond it, and compacted', 'between', [], 60, true],
    ['with a higher revision, between two pods', 'between', bump, 3, false],
  ] as const)('%s: a new folder begins', async (_, when, flags, writes, isCompacted) => {
    const etcd = await SecuredEtcd.start({ isSecure: false, version });
    atEnd(() => etcd.close());
    const client = clientOf(etcd.urls);
    const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
    let follower = await place.follow();
    await follower.archives(1);
    await putMany(client, 30);
    const snapshot = join(etcd.folder, 'snapshot.db');
    await etcd.ctl('', 'snapshot', 'save', snapshot);
    const old = await follower.archives(await putMany(client, 20, () => 'lost'));
    const peerUrl = (await client.memberList()).members[0]!.peerURLs[0]!;
    if (when === 'between') await follower.stop();

    await etcd.kill('m0');
    const data = join(etcd.folder, 'm0');
    rmSync(data, { recursive: true });
    const names = ['--name=m0', `--initial-cluster=m0=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    execFileSync(etcd.tools.etcdutl, ['snapshot', 'restore', snapshot, `--data-dir=${data}`, ...names, ...flags], {
      stdio: 'ignore',
    });
    etcd.start('m0');
    await until('it serves', () => client.readHeader());
    for (let at = 0; at < writes; at++) await put(client, 'other', `${at}`);
    const { revision: after } = (await client.readHeader()).header!;
    if (isCompacted) await client.compact(after);
    if (when === 'between') follower = await place.follow();

    const folder = old.folder!.replace(/\/$/, '-2/');
    const { clusterId } = await follower.says(
      'a new folder',
      (one) => one.folder === folder && one.archivedRevision === after,
    );
    expect(clusterId).toBe(old.clusterId);
    await follower.archives(await putMany(client, 40));
    await place.expectWhole(client, { after, folder });
    expect(await place.runs(old.folder)).toEqual([[2, old.archivedRevision]]);

    await follower.stop();
    await (await place.follow()).archives(await put(client, 'next pod'));
    expect(await place.folders()).toEqual([old.folder, folder]);
  });
});

test('certificates are read again when the members refuse them', async () => {
  const etcd = await SecuredEtcd.start();
  atEnd(() => etcd.close());
  const { tls } = etcd.as('archiver')[0]!;
  const client = patientClient({ endpoints: etcd.urls, tls });
  atEnd(() => client.close());
  const folder = newFolder();
  const mount = (certificate: string | Uint8Array, key: string | Uint8Array) => {
    for (const [name, content] of Object.entries({ 'ca.crt': tls!.ca!, 'tls.crt': certificate, 'tls.key': key }))
      writeFileSync(join(folder, name), content);
  };
  const strange = issue(newAuthority('strange'), { commonName: 'archiver', hosts: [] });
  mount(strange.certificate, strange.key);
  const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
  const follower = await place.follow({ credentialsDirs: [newFolder(), folder], serverName: 'localhost' });
  await follower.says('the certificate is named', ({ message }) =>
    /do not accept the client certificate/.test(`${message}`),
  );
  mount(tls!.cert!, tls!.key!);
  await follower.archives(1);
  await follower.archives(await putMany(client, 10));
  await place.expectWhole(client);
});

test('a user needs the right to read all keys, and may get a new password', async () => {
  const etcd = await SecuredEtcd.start({ isSecure: false });
  atEnd(() => etcd.close());
  await etcd.enableByHand();
  const asRoot = (words: string) => etcd.ctl('', '--user=root:secret', ...words.split(' '));
  for (const words of ['user add reader:one', 'role add reading', 'user grant-role reader reading'])
    await asRoot(words);
  const client = patientClient({ endpoints: etcd.urls, user: { name: 'root', password: 'secret' } });
  atEnd(() => client.close());
  const folder = newFolder();
  const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
  const follower = await place.follow({ credentialsDirs: [folder] });
  const tells = (words: RegExp) =>
    follower.says(`${words}`, ({ code, message }) => code === 'ENGINE_FORBIDDEN' && words.test(message!));
  await tells(/no user is named/);
  writeFileSync(join(folder, 'username'), 'reader\n');
  writeFileSync(join(folder, 'password'), 'one\n');
  await tells(/user reader may not watch all keys/);
  await etcd.ctl('', '--user=root:secret', 'role', 'grant-permission', 'reading', '--prefix', 'read', '');
  await follower.archives(1);
  await follower.archives(await putMany(client, 10));

  for (const words of ['user delete reader', 'user add reader:two', 'user grant-role reader reading'])
    await asRoot(words);
  await tells(/has another password/);
  const last = await putMany(client, 10);
  writeFileSync(join(folder, 'password'), 'two\n');
  await follower.archives(last);
  await place.expectWhole(client);
});

test('a cluster whose users are turned on is followed as root, once its password is there', async () => {
  const etcd = await SecuredEtcd.start({ isSecure: false });
  atEnd(() => etcd.close());
  const rootPasswordFile = join(newFolder(), 'password');
  const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
  const follower = await place.follow({ rootPasswordFile });
  await follower.archives(1);
  await etcd.enableByHand();
  await follower.is('ClusterAway');
  const client = patientClient({ endpoints: etcd.urls, user: { name: 'root', password: 'secret' } });
  atEnd(() => client.close());
  const last = await putMany(client, 10);
  writeFileSync(rootPasswordFile, 'secret');
  await follower.archives(last);
  await place.expectWhole(client);
});

test.each(['many revisions', 'the last revision'])(
  "%s that etcd's proxy sends in too large an answer: a gap",
  async (what) => {
    const etcd = await SecuredEtcd.start({ isSecure: false });
    atEnd(() => etcd.close());
    const address = `127.0.0.1:${await freePort()}`;
    const flags = [
      `--endpoints=${etcd.urls}`,
      `--listen-addr=${address}`,
      `--advertise-client-url=${address}`,
      `--data-dir=${newFolder()}`,
    ];
    const proxy = spawn(etcd.tools.etcd, ['grpc-proxy', 'start', ...flags], { stdio: 'ignore' });
    atEnd(() => proxy.kill('SIGKILL'));
    const client = clientOf(etcd.urls);
    const place = await placeFor({ engine: 'Etcd', endpoints: [`http://${address}`] });
    const first = await place.follow();
    await first.archives(await put(client, 'before'));
    await first.stop();
    let after = 0;
    for (let at = 0; at < 70; at++) after = await put(client, `${at}`.padEnd(1_000_000, 'k'), '');
    await client.deleteRange(all);
    after = what === 'many revisions' ? await put(client, 'small') : after + 1;
    const second = await place.follow();
    expect(await second.says('the need', (one) => one.needsSnapshotAfter === after)).toMatchObject({ gapCount: 1 });
    await second.archives(await putMany(client, 5));
    await place.expectWhole(client, { after });
  },
);
