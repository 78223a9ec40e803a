/** The real kubeconform reads the schemas of a release, with the option that the page on releases gives. */
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { writeKindSchemas } from '../../../hack/generate/kind-schemas.ts';
import { kinds } from '../../../src/api/kinds.ts';
import { go } from '../../compat/go-program.ts';
import { example, root } from '../../e2e/namespace.ts';
import { pageOf } from '../../e2e/pages.ts';
import { newFolder } from '../../setup/folder.ts';

const folder = newFolder();
beforeAll(() => writeKindSchemas(folder));

async function check(...files: string[]): Promise<{ kind: string; version: string; status: string; msg: string }[]> {
  const location = /-schema-location '(.*?)'/
    .exec(pageOf('hack/release/README.md'))![1]!
    .replace('dist/release', folder);
  const flags = ['-schema-location', location, '-ignore-missing-schemas', '-verbose', '-output=json'];
  const said = await go(join(import.meta.dirname, 'kubeconform'), 'tool', 'kubeconform', ...flags, ...files).catch(
    (error: Error & { stdout?: string }) => error.stdout || Promise.reject(error),
  );
  return JSON.parse(said).resources;
}

test('all examples are valid, and they have every kind', async () => {
  const ours = (await check(...globSync(join(root, 'examples/*.yaml')))).filter(({ version }) =>
    version.startsWith('raftsman.dev/'),
  );
  expect(ours.filter(({ status }) => status !== 'statusValid')).toEqual([]);
  expect(new Set(ours.map(({ kind }) => kind))).toEqual(new Set(kinds.map(({ kind }) => kind)));
});

test.each([
  ['keepDays', 'keepDay', "'keepDay' not allowed"],
  ['replicas: 3', 'replicas: three', 'want integer'],
  ['replicas: 3', 'replicas: 30', 'maximum'],
  ['mode: Automatic', 'mode: Auto', 'must be one of'],
  ['  cluster: {name: demo}\n', '', "missing property 'cluster'"],
  ['raftsman.dev/v1alpha1\nkind: RaftClient', 'raftsman.io/v1alpha1\nkind: RaftClient', 'raftsman.dev/v1alpha1'],
])('%j as %j is refused: %s', async (right, wrong, message) => {
  const file = join(newFolder(), 'wrong.yaml');
  writeFileSync(file, example('production.yaml', { [right]: wrong }));
  const refused = (await check(file)).filter(({ status }) => status !== 'statusValid');
  expect(refused).toMatchObject([{ status: 'statusInvalid', msg: expect.stringContaining(message) }]);
});
