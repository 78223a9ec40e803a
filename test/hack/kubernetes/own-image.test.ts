import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { configOf } from '../../../hack/kubernetes/own-image.ts';
import { root } from '../../../hack/kubernetes/own-programs.ts';

test('the image of a demo starts its process as the Dockerfile says', () => {
  const config = configOf(readFileSync(join(root, 'Dockerfile'), 'utf8'));
  expect(config as unknown).toEqual({
    Entrypoint: ['node', '/app/main.mjs'],
    Env: expect.arrayContaining(['NODE_ENV=production', 'NODE_COMPILE_CACHE=/app/compiled']),
    User: '65532:65532',
    WorkingDir: '/app',
  });
  for (const variable of config.Env!) expect(variable).toMatch(/^\w+=[\w/.:]+$/);
});
