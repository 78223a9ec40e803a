/** Checks what kubectl and a real API server say to users whose manifest is slightly wrong. The API server is empty. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../hack/kubernetes/index.ts';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds } from '../../src/api/kinds.ts';
import { group } from '../../src/api/meta.ts';
import type { Manifest, ResourceType } from '../../src/kube/objects.ts';
import { type ApiServer, apiServer } from '../kube/api-server.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';
import { mistakes } from './mistakes.ts';

const crds: ResourceType<Manifest> = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  namespaced: false,
};

let server: ApiServer;
let folder: string;
beforeAll(async () => {
  server = await apiServer('api-mistakes', { alone: true });
  folder = newFolder();
  await Promise.all(kinds.map((kind) => server.client.apply(crds, customResourceDefinition(kind) as never)));
}, 20 * 60_000);
afterAll(async () => {
  if (folder) await server?.stop();
});

/** The answer to each manifest, by the name of its object. One call is enough for all of them, since kubectl continues after an error. */
async function answers(texts: readonly string[]): Promise<readonly string[]> {
  const names = texts.map((_, at) => `case-${String(at).padStart(3, '0')}`);
  for (const [at, text] of texts.entries())
    writeFileSync(join(folder, `${names[at]}.yaml`), text.replaceAll('NAME', names[at]!));
  const kubectl = await tool('kubectl');
  const args = ['--kubeconfig', server.kubeconfig, 'create', '--dry-run=server', '--filename', folder];
  const { stdout, stderr } = spawnSync(kubectl, args, { encoding: 'utf8', maxBuffer: 2 ** 26 });
  // A message can have several lines. Its first line names the object or the file.
  const said = `${stdout}${stderr}`.split(/\n(?=.*case-\d{3})/);
  return names.map((name) => said.filter((message) => message.includes(name)).join('\n'));
}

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
  const said = await answers(mistakes.map(([text]) => text));
  const wrong = mistakes.flatMap(([text, wanted], at) => {
    const answer = said[at]!;
    const isTaken = /created \(server dry run\)/.test(answer);
    const isRight = wanted === true ? isTaken : !isTaken && answer.includes(wanted);
    // Users should not have to read a regular expression.
    return isRight && !/should match|validated by|\^\[/.test(answer) ? [] : [{ text, wanted, answer }];
  });
  expect(wrong).toEqual([]);
});
