/**
 * Follows the pages about Vault, Nomad and Consul with real servers: from a running cluster to a scheduled snapshot and
 * a restore test, then through the loss of all data to a restore whose contents are compared. The commands come from
 * the pages. Vault and Consul use TLS, and get another CA with the loss.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { productPrograms, productVersions } from '../../hack/kubernetes/products.ts';
import { type Product, products } from '../../src/api/external.ts';
import type { Admin } from '../engines/products/real-servers.ts';
import { until } from '../setup/until.ts';
import { operatorMetrics } from './install.ts';
import { condition, type Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { commandsOf, pageOf, Reader, recipe } from './pages.ts';
import { ProductPod } from './theirs/products.ts';

const restoring = 'docs/external/products.md#restoring-them';
const patienceMs = 600_000;

/**
 * `access` and `lost`: the recipes for the first login, and for new servers. `keys`: the end of a restore test's
 * message.
 */
const chapters: Readonly<Record<Product, { readonly access: string; readonly lost: string; readonly keys: string }>> = {
  Vault: {
    access: recipe('vault-access'),
    lost: recipe('vault-is-gone'),
    keys: ', and was unsealed with it',
  },
  Nomad: {
    access: recipe('nomad-access'),
    lost: recipe('nomad-restore-token'),
    keys: ', and unwrapped the keys of its variables',
  },
  Consul: { access: recipe('consul-access'), lost: recipe('consul-is-gone'), keys: '' },
};

/** Describes the servers, with the changes that their page names for TLS. */
async function describeServers(reader: Reader, product: Product, pod: ProductPod): Promise<void> {
  const name = product.toLowerCase();
  const [plain] = commandsOf(
    pageOf(`docs/external/products.md#${name === 'vault' ? 'vault-and-openbao' : name}`),
    'Tell Raftsman where it is',
  );
  const block = plain!.replace(/http:[^\]]+/, pod.url);
  if (product === 'Nomad') return void (await reader.typeTwice(block));
  // As Consul's chart stores its CA. Vault's page has no commands for that, so they are the same here.
  await reader.type(`kubectl create secret generic ${name}-${name}-ca-cert --from-literal=tls.crt='${pod.ca}'`);
  await reader.typeTwice(recipe('consul-ca').replaceAll('consul', name));
  await reader.typeTwice(
    block.replace('access]', 'access, consul-ca]').replace('    login:', '    secretNames: [vault-ca]\n    login:'),
  );
}

/** What the reader has done before: logged in to Vault, or set the variables of the other two. */
async function asAdministrator(reader: Reader, kubectl: Kubectl, { product, url, token }: Admin): Promise<string> {
  if (product === 'Vault')
    await kubectl.run(['exec', '-i', 'vault-0', '--', 'vault', 'login', '-no-print', '-'], token);
  await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
  return `export PATH=${await productPrograms()}:$PATH NOMAD_ADDR=${url} NOMAD_TOKEN=${token} CONSUL_HTTP_ADDR=${url} CONSUL_HTTP_TOKEN=${token}`;
}

test.concurrent.each([...products])(
  '%s: a scheduled snapshot, a restore test, the alert of a disaster, and all data back',
  async (product) => {
    const name = product.toLowerCase();
    const kubectl = await newNamespace(name);
    const pod = new ProductPod(product, kubectl);
    await pod.install();
    const first = await pod.begin();
    for (let n = 0; n < 30; n++) await first.put(`item-${n}`, `value ${n} of ${name}`);
    const written = await first.all();
    expect(Object.keys(written)).toHaveLength(30);
    const reader = await Reader.of(kubeconfig(), {
      'policy-external.yaml': 'policy-product.yaml',
    });
    const file = (fileName: string, text: string) => writeFileSync(join(reader.folder, fileName), `${text}\n`);
    const says = (kind: string, of: string, type: string, words: string) =>
      kubectl.until(
        `${kind}/${of} to say "${words}"`,
        patienceMs,
        async () => condition(await kubectl.get(kind, of), type)?.message.includes(words),
        () => kubectl.run(['describe', `${kind}/${of}`]),
      );
    try {
      const login = await asAdministrator(reader, kubectl, first);
      await reader.typeTwice(`${login}\n${chapters[product].access}`);
      if (product !== 'Vault') {
        const tokens = JSON.stringify(await first.ask('GET', 'acl/tokens'));
        expect(tokens.match(/"(Name|Description)":"raftsman","(Type|Policies)"/g)).toHaveLength(1);
      }
      await describeServers(reader, product, pod);
      await reader.follow('docs/external/README.md', 'Check the connection', 'A snapshot every night');
      expect((await kubectl.get('raftcluster', 'theirs'))?.status).toMatchObject({
        membersReady: '1/1',
        leader: expect.any(String),
        version: productVersions[product],
        lastSnapshot: { name: expect.stringMatching(/^theirs-nightly-\d+$/) },
      });

      if (product === 'Vault') {
        file('unseal-keys', first.keys.join('\n'));
        await reader.typeTwice(recipe('vault-unseal-keys'));
      }
      const proof = await reader.follow(restoring, 'A restore test');
      expect(proof).toContain(`${product} ${productVersions[product]} has taken archive`);
      expect(proof).toContain(`that users have stored${chapters[product].keys}\n`);

      const snapshot = await kubectl.run([
        'get',
        'raftcluster/theirs',
        '--output=jsonpath={.status.lastSnapshot.name}',
      ]);
      await pod.burn();
      // This is what the alert RaftClusterQuorumLost looks at.
      const isDown = `raftsman_cluster_available{namespace="${name}",raftcluster="theirs"} 0`;
      await until('the metric of the alert', async () => (await operatorMetrics(kubectl)).includes(isDown));

      const second = await pod.begin();
      await second.put('only-in-the-new-one', 'is lost');
      file('token', second.token);
      file('ca.crt', pod.ca);
      const { lost } = chapters[product];
      await reader.typeTwice(pod.hasTls ? lost.replace('\n', ' --from-file=ca.crt\n') : lost);
      const [ask] = commandsOf(pageOf(restoring), 'A restore');
      const asked = await reader.type(ask!.replace('SNAPSHOT', snapshot));
      expect(asked).toContain('The archive is of ANOTHER cluster');
      expect(asked.includes('only 2 of the 3 unseal keys of the day of the snapshot open it')).toBe(
        product === 'Vault',
      );
      expect(await second.all()).toEqual({ 'only-in-the-new-one': 'is lost' });
      const accepted = reader.type(
        recipe('accept-product-restore').replace('replace-9f3c1a', /replace-[0-9a-f]{6}/.exec(asked)![0]),
      );
      accepted.catch(() => {});
      if (product === 'Vault') {
        await says('raftrestore', 'back', 'Complete', 'is sealed: unseal it');
        await second.unseal(first.keys);
      }
      await accepted;
      expect(condition(await kubectl.get('raftrestore', 'back'), 'Complete')).toMatchObject({
        status: 'True',
        message: expect.stringMatching(
          /has the data of the archive: \d+ of its .* restore RaftSnapshot "back-before"$/,
        ),
      });
      second.token = first.token;
      expect(await until('the data', () => second.all())).toEqual(written);
      await kubectl.untilCondition('raftcluster', 'theirs', { type: 'Ready', status: 'True' }, patienceMs);
      expect((await kubectl.get('raftcluster', 'theirs'))?.status?.['operation']).toBeUndefined();
      await kubectl.apply(example('snapshot.yaml', { 'clusterName: demo': 'clusterName: theirs' }));
      await kubectl.untilCondition('raftsnapshot', 'demo-first', { type: 'Complete', status: 'True' }, patienceMs);
    } catch (error) {
      const seen = await kubectl.run(['describe', 'raftclusters,raftsnapshots,raftrestores']);
      throw new Error(`${(error as Error).message}\n${seen}`, { cause: error });
    } finally {
      reader.leave();
    }
    await removeNamespace(kubectl);
  },
  1_200_000,
);
