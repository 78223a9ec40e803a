/**
 * Checks the workflows without running them.
 *
 * @needs conda git
 */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { silent } from '../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../hack/kubernetes/ready.ts';

const root = join(import.meta.dirname, '../..');
const workflows = globSync(join(root, '.github/workflows/*.yml'));

test('actionlint accepts the workflows', async () => {
  const actionlint = join(await unpackPackages(['actionlint=1.7.12'], silent), 'actionlint');
  expect(spawnSync(actionlint, workflows, { cwd: root, encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
}, 600_000);

test('each workflow calls make, with targets that exist', () => {
  const targets = readFileSync(join(root, 'Makefile'), 'utf8').match(/^[a-z0-9-]+(?=:)/gm);
  expect(workflows).toHaveLength(4);
  for (const file of workflows) {
    const called = [...readFileSync(file, 'utf8').matchAll(/(?:run: .*\bmake |target: \[)([a-z0-9, -]+)/g)].flatMap(
      ([, words]) => words!.trim().split(/,? /),
    );
    expect(called).not.toEqual([]);
    expect(targets).toEqual(expect.arrayContaining(called));
  }
});
