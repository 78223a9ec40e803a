/** Runs the libraries' stories as the operator sets a cluster up: with TLS, and with a certificate for each client. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe } from '@jest/globals';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { issueLeaf, newAuthority } from '../../src/operator/tls/x509.ts';
import type { TestCluster } from '../member/members.ts';
import { bundle, MountedSecret } from '../member/tls-files.ts';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { newFolder } from '../setup/folder.ts';
import { startMembers, tried } from './engines.ts';
import { describeLibraries, type Setting } from './libraries.ts';

// The operator's own certificates, since Python refuses one without the identifiers of keys.
const lifetime = { notBefore: Date.now() - 3600_000, notAfter: Date.now() + 24 * 3600_000 };
const authority = { name: 'clients', ...newAuthority('clients', lifetime) };
const authorities = [authority];
const issue = (commonName: string | undefined, hosts: readonly string[] = []) =>
  issueLeaf(authority, { commonName, hosts, usages: hosts.length > 0 ? ['client', 'server'] : ['client'] }, lifetime);
const root = issue('root');
const password = 'of the stories';
/** The stories that take a snapshot, or compact. */
const needRoot = ['snapshot', 'watch'];

/** As with a RaftClient, `app` has rights on keys, and is not root. */
async function enableUsers({ members }: TestCluster): Promise<void> {
  const { folder } = await MountedSecret.create(newFolder(), { pair: root, authorities });
  const connection = [
    `--endpoints=${members[0]!.clientUrl}`,
    `--cacert=${join(folder, 'ca.crt')}`,
    `--cert=${join(folder, 'tls.crt')}`,
    `--key=${join(folder, 'tls.key')}`,
  ];
  for (const command of [
    ['user', 'add', `root:${password}`],
    ['user', 'add', `app:${password}`],
    ['role', 'add', 'app'],
    ['role', 'grant-permission', 'app', 'readwrite', '', '--prefix'],
    ['user', 'grant-role', 'app', 'app'],
    ['auth', 'enable'],
  ])
    await run(await tool('etcdctl'), [...connection, ...command]);
}

/** Each story runs with a real etcd first, which shows that it expects the right answers. */
export function describeSecured(authentication: 'Certificate' | 'Password', without: Setting['without']): void {
  const hasPassword = authentication === 'Password';
  describe.each(['etcd', tried] as const)('%s', (engine) => {
    let cluster: TestCluster;
    let files: MountedSecret;
    beforeAll(async () => {
      const members = await MountedSecret.create(newFolder(), {
        pair: issue('member', ['127.0.0.1', 'localhost']),
        authorities,
      });
      const flags = [...electionFlags(quickElections), '--bcrypt-cost=4'];
      // With its default tokens, etcd ends watches of a client that uses several members: one of them may not know the
      // token.
      if (engine === 'etcd') flags.push(`--auth-token=jwt,sign-method=HS256,priv-key=${members.folder}/tls.key`);
      cluster = await startMembers(engine, flags, 3, {
        flags: [...members.flags('client'), ...members.flags('peer')],
        client: { ca: bundle(authorities), cert: Buffer.from(root.certificate), key: Buffer.from(root.key) },
      });
      if (hasPassword) await enableUsers(cluster);
      // With users, etcd refuses JSON from a certificate that has a common name.
      const pair = issue(hasPassword ? undefined : 'app');
      files = await MountedSecret.create(newFolder(), { pair, authorities });
    });
    afterAll(() => cluster?.end());

    describeLibraries({
      cluster: () => cluster,
      env: (story) => ({
        STORY_TLS: files.folder,
        ...(hasPassword && { STORY_USER: needRoot.includes(story) ? 'root' : 'app', STORY_PASSWORD: password }),
      }),
      without,
    });
  });
}
