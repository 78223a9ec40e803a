/** Checks what kubectl and a real API server say to users whose manifest is slightly wrong. The API server is empty. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../hack/kubernetes/index.ts';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds } from '../../src/api/kinds.ts';
import { group } from '../../src/api/meta.ts';
import { type ApiServer, apiServer } from '../kube/api-server.ts';
import { until } from '../setup/until.ts';
import { crds } from './install-kinds.ts';
import { mistakes } from './mistakes.ts';
import { findWrongAnswers } from './wrong-answers.ts';

let server: ApiServer;
beforeAll(async () => {
  server = await apiServer('api-mistakes', { alone: true });
  await Promise.all(kinds.map((kind) => server.client.apply(crds, customResourceDefinition(kind) as never)));
}, 20 * 60_000);
afterAll(async () => {
  await server?.stop();
});

test(`${mistakes.length} manifests as users type them work, or are refused with the name of the field`, async () => {
  await until(async () => {
    const established = await Promise.all(
      kinds.map(async ({ plural }) => {
        const crd = (await server.client.get(crds, { name: `${plural}.${group}` })) as unknown as {
          status?: { conditions?: readonly { type: string; status: string }[] };
        };
        return crd.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True');
      }),
    );
    return established.every(Boolean);
  });
  expect(findWrongAnswers(await tool('kubectl'), server.kubeconfig)).toEqual([]);
});
