/**
 * Helm upgrades the chart of an earlier release to that of this work tree.
 *
 * @needs root conda history tar
 */
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { version } from '../../../src/base/version.ts';
import { type ApiServer, apiServer } from '../../kube/api-server.ts';
import { newFolder } from '../../setup/folder.ts';

const root = resolve(import.meta.dirname, '../../..');

let server: ApiServer;
beforeAll(async () => {
  server = await apiServer('chart-upgrade', { alone: true });
});
afterAll(() => server?.stop());

async function unpackChart(commit: string): Promise<string> {
  const folder = newFolder();
  await run('git', ['archive', `--output=${folder}/chart.tar`, commit, 'charts/raftsman'], { cwd: root });
  await run('tar', ['-xf', 'chart.tar'], { cwd: folder });
  return folder;
}

test('an upgrade from before 0.11.0 is refused with advice, and works by way of the commit that it names', async () => {
  const [helm, kubectl] = [await tool('helm'), await tool('kubectl')];
  const where = ['--kubeconfig', server.kubeconfig, '--namespace', await server.namespace('raftsman-system')];
  const upgrade = (clone: string) =>
    run(helm, [
      'upgrade',
      '--install',
      'raftsman',
      join(clone, 'charts/raftsman'),
      '--reset-then-reuse-values',
      ...where,
    ]);
  const readImage = () => run(kubectl, ['get', 'deployment/raftsman', '--output=jsonpath={..image}', ...where]);

  await upgrade(await unpackChart('6fe5b63e'));
  const refusal = await upgrade(root).catch((error: Error) => error.message);
  expect(refusal).toMatch(/Raftsman 0\.10\.0 is installed.*UpToDate.*pinned, paused and hibernated/);
  expect(await readImage()).toContain('raftsman:0.10.0');

  await upgrade(await unpackChart(/which is commit (\w+)/.exec(refusal)![1]!));
  expect(await readImage()).toContain('raftsman:0.11.0');
  for (let again = 0; again < 2; again++) await upgrade(root);
  expect(await readImage()).toContain(`raftsman:${version}`);
});
