/**
 * The real kustomize renames the examples and changes the operator's image, with the component that we ship.
 *
 * @needs conda
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { isReference, listFields } from '../../../hack/generate/kustomize.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { type OperatorFlags, parseOperatorFlags } from '../../../src/operator/start/operator-flags.ts';
import { newFolder } from '../../setup/folder.ts';

const root = resolve(import.meta.dirname, '../../..');
const ours = (kind: string, name: string, spec: object) => ({
  apiVersion: 'raftsman.dev/v1alpha1',
  kind,
  metadata: { name },
  spec,
});
const mounting = (secretName: string) => ({
  template: { spec: { volumes: [{ name: 'etcd', secret: { secretName } }] } },
});
const more = [
  ours('RaftClient', 'far', { cluster: { name: 'demo', namespace: 'platform' } }),
  ours('RaftCluster', 'outside', { external: { secretNames: ['archive-credentials', 'of-another-team'] } }),
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'shop' }, spec: mounting('api') },
];

test.each([undefined, 'staging'])(
  'references follow namePrefix and secretGenerator, with the namespace %s',
  async (namespace) => {
    const folder = newFolder();
    cpSync(join(root, 'examples/production.yaml'), join(folder, 'production.yaml'));
    cpSync(join(root, 'charts/kustomize'), join(folder, 'raftsman'), { recursive: true });
    writeFileSync(join(folder, 'more.yaml'), more.map((one) => JSON.stringify(one)).join('\n---\n'));
    const kustomization = {
      namespace,
      namePrefix: 'staging-',
      resources: ['production.yaml', 'more.yaml'],
      components: ['raftsman'],
      secretGenerator: [{ name: 'archive-credentials', literals: ['AWS_ACCESS_KEY_ID=a'] }],
    };
    writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify(kustomization));
    const built = execFileSync(await tool('kubectl'), ['kustomize', folder], { encoding: 'utf8' });
    const objects = parseAllDocuments(built).map((one) => one.toJS());
    const secret = objects.find(({ kind }) => kind === 'Secret').metadata.name;
    expect(secret).toMatch(/^staging-archive-credentials-\w+$/);
    expect(
      Object.fromEntries(objects.map(({ kind, metadata, spec }) => [`${kind} ${metadata.name}`, spec])),
    ).toMatchObject({
      'RaftCluster staging-demo': { autoRestore: { storeName: 'staging-backups' } },
      'RaftSnapshotStore staging-backups': { s3: { credentialsSecret: { name: secret } } },
      'RaftSnapshotPolicy staging-demo': { clusterName: 'staging-demo', storeName: 'staging-backups' },
      'RaftCompactionPolicy staging-demo': { clusterName: 'staging-demo' },
      'RaftClient staging-api': { cluster: { name: 'staging-demo' } },
      'RaftClient staging-far': { cluster: { name: 'demo', namespace: 'platform' } },
      'RaftCluster staging-outside': { external: { secretNames: [secret, 'of-another-team'] } },
      'Deployment staging-shop': mounting('staging-api'),
    });
  },
);

describe('`images`', () => {
  const name = 'registry.example/raftsman';
  const [released, other] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
  const application = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'shop' },
    spec: { template: { spec: { containers: [{ name: 'shop', env: [{ name: 'DATABASE', value: 'postgres' }] }] } } },
  };
  let install: string;
  beforeAll(async () => {
    const image = `--set=image.repository=${name},image.tag=1.0.0,image.digest=${released}`;
    const words = ['template', 'raftsman', join(root, 'charts/raftsman'), '--no-hooks', '--set=crds.install=false'];
    install = execFileSync(await tool('helm'), [...words, image], { encoding: 'utf8' });
  });

  /** The Deployments of an overlay, whose base has the operator and an application. */
  async function build(base: object, overlay: object) {
    const folder = newFolder();
    mkdirSync(join(folder, 'base'));
    cpSync(join(root, 'charts/kustomize'), join(folder, 'raftsman'), { recursive: true });
    writeFileSync(join(folder, 'base/install.yaml'), `${install}\n---\n${JSON.stringify(application)}`);
    writeFileSync(join(folder, 'base/kustomization.yaml'), JSON.stringify({ resources: ['install.yaml'], ...base }));
    writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify({ resources: ['base'], ...overlay }));
    const built = execFileSync(await tool('kubectl'), ['kustomize', folder], { encoding: 'utf8', stdio: 'pipe' });
    const objects = parseAllDocuments(built).map((one) => one.toJS());
    const find = (wanted: string) =>
      objects.find(({ kind, metadata }) => kind === 'Deployment' && metadata.name === wanted);
    return { operator: find('raftsman'), shop: find('shop') };
  }

  async function expectImage(base: object, overlay: object, image: string) {
    const { metadata, spec } = (await build(base, overlay)).operator.spec.template;
    const [container] = spec.containers;
    const { value, valueFrom } = container.env.find((one: { name: string }) => one.name === 'RAFTSMAN_IMAGE');
    // The API server refuses a variable that has both.
    expect([value, valueFrom]).toContain(undefined);
    const [, annotation = ''] = /^metadata\.annotations\['(.*)'\]$/.exec(valueFrom?.fieldRef.fieldPath) ?? [];
    const env = { RAFTSMAN_IMAGE: value ?? metadata.annotations[annotation] };
    const { settings } = parseOperatorFlags([], env) as OperatorFlags;
    expect({ operator: container.image, membersAndJobs: settings.image }).toEqual({
      operator: image,
      membersAndJobs: image,
    });
  }

  test.each([
    [{}, `${name}:1.0.0@${released}`],
    [{ newName: 'mirror.example:5000/raftsman' }, `mirror.example:5000/raftsman:1.0.0@${released}`],
    [{ newTag: '1.0.1' }, `${name}:1.0.1`],
    [{ digest: other }, `${name}@${other}`],
    [{ newName: 'mirror.example/r', newTag: '1.0.1', digest: other }, `mirror.example/r:1.0.1@${other}`],
  ])('with %j gives members and Jobs the image of the operator', (change, image) =>
    expectImage({}, { components: ['raftsman'], images: [{ name, ...change }] }, image),
  );

  const images = [{ name, newTag: '1.0.1' }];
  test.each([
    ['above the component', { components: ['../raftsman'] }, { images }],
    ['below the component', { images }, { components: ['raftsman'] }],
    ['between two uses of the component', { components: ['../raftsman'], images }, { components: ['raftsman'] }],
  ])('also counts %s', (_, base, overlay) => expectImage(base, overlay, `${name}:1.0.1`));

  test('changes no variable of an application that looks like an image', async () => {
    const { shop } = await build({}, { components: ['raftsman'], images: [{ name: 'postgres', newTag: '18' }] });
    expect(shop).toEqual(application);
  });

  test('never gives members the image of a container that a base has put before the operator', async () => {
    const spec = { template: { spec: { containers: [{ name: 'proxy', image: 'proxy:1' }] } } };
    const patch = JSON.stringify({ ...application, metadata: { name: 'raftsman', namespace: 'default' }, spec });
    await expect(build({ patches: [{ patch }] }, { components: ['raftsman'] })).rejects.toThrow('containers/0/name');
  });
});

test('each field that is called like a name is a reference, or known to be none', () => {
  const others =
    /(extraNames|clientWithoutName|serverName|schedulerName|(env|volumes|volumeMounts|newCluster|^spec\/cluster)\/name|(keys|objects)\/names)$/;
  const names = listFields().filter(({ path }) => /names?$/i.test(path));
  expect(names.filter(({ path }) => isReference(path) === others.test(path))).toEqual([]);
});
