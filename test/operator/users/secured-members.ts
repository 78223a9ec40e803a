/** An embedded member that knows users by their certificates, like `SecuredEtcd`. */
import { join } from 'node:path';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { TestCluster } from '../../member/members.ts';
import { bundle, clientOf, MountedSecret, serving } from '../../member/tls-files.ts';
import { newFolder } from '../../setup/folder.ts';
import type { Secured } from './users-world.ts';

export interface Members extends Secured {
  ctl(commonName: string, ...args: readonly string[]): Promise<string>;
  close(): Promise<void>;
}

export async function embedded(): Promise<Members> {
  const authority = newAuthority('secured');
  const mount = (commonName: string) =>
    MountedSecret.create(join(newFolder(), 'tls'), { pair: serving(authority, commonName), authorities: [authority] });
  const [own, anybody] = [await mount('member'), await mount('anybody')];
  const tls = { flags: [...own.flags('client'), ...own.flags('peer')], client: clientOf(authority) };
  const cluster = await TestCluster.create(1, ['--bcrypt-cost=4'], 'test', tls);
  await cluster.start();
  const url = cluster.members[0]!.clientUrl;
  const engine = new EmbeddedEngine();
  const pairs = new Map<string, ReturnType<typeof issue>>();
  const files = Object.entries({ cacert: 'ca.crt', cert: 'tls.crt', key: 'tls.key' });
  const flags = files.map(([flag, file]) => `--${flag}=${join(anybody.folder, file)}`);
  const tools = await etcdTools(versions.etcd);
  return {
    engine,
    as: (commonName) => {
      const pair = pairs.get(commonName) ?? issue(authority, { commonName });
      pairs.set(commonName, pair);
      return [
        { url, tls: { ca: bundle([authority]), cert: Buffer.from(pair.certificate), key: Buffer.from(pair.key) } },
      ];
    },
    ctl: (_, ...args) => etcdctl(tools.etcdctl, url, [...flags, ...args]),
    close: async () => {
      engine.close();
      await cluster.end();
    },
  };
}
