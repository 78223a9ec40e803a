/** If a member's machine dies while it sends a snapshot, another member sends it seconds later. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { EngineType } from '../../../src/api/engine.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { sampleState } from '../../archives/format/samples.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../archive/run.ts';
import { startDyingWay } from './dying-way.ts';
import { parseOutcome, toArguments } from './job-arguments.ts';

let embedded: Single;
let pods: Pods;
let folder: string;

beforeAll(async () => {
  folder = newFolder();
  embedded = await startSingle();
  pods = await Pods.of();
  await pods.form(1);
  for (const url of [embedded.url, pods.endpoint('e-0').url]) {
    const client = patientClient({ endpoints: [url] });
    for (let at = 0; at < 8; at++) await client.put({ key: Buffer.from(`k${at}`), value: sampleState(1_000_000, at) });
    client.close();
  }
});
afterAll(async () => {
  await pods?.close();
  await embedded?.close();
});

async function save(engine: EngineType, endpoints: readonly string[]) {
  const log = join(folder, `${engine}.json`);
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim', path: engine } }),
    RAFTSMAN_STORE_MOUNT: folder,
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  let said = '';
  const say = (text: string) => {
    said += text;
  };
  const argv = toArguments({ verb: 'save', endpoints, engine, key: 'a.snap' });
  const status = await runJob(argv, env, { stdout: say, stderr: say });
  return { status, outcome: parseOutcome('save', readFileSync(log, 'utf8')), said };
}

const engines = ['Embedded', 'Etcd'] as const;
const urlOf = (engine: string) => (engine === 'Etcd' ? pods.endpoint('e-0').url : embedded.url);

/** As a Job takes it. The first member never answers, and the second one dies in the middle. */
async function saveInJob(engine: EngineType): Promise<void> {
  const url = urlOf(engine);
  const [hung, dying] = [await startDyingWay(url, 0), await startDyingWay(url, 4_000_000)];
  const { status, outcome, said } = await save(engine, [hung.url, dying.url, url]);
  await Promise.all([hung.close(), dying.close()]);
  expect([engine, status, outcome]).toMatchObject([engine, 0, { key: 'a.snap', keys: 8 }]);
  for (const way of [hung, dying])
    expect(said).toMatch(new RegExp(`"a member gave no snapshot: the next one is asked".*${way.url}`));
  expect(readdirSync(join(folder, engine))).toEqual(['a.snap']);
}

async function saveByHand(engine: string): Promise<void> {
  const url = urlOf(engine);
  const dying = await startDyingWay(url, 4_000_000);
  const file = join(folder, `${engine}.snap`);
  const said = await archive('save', `--engine=${engine}`, `--endpoints=${dying.url},${url}`, file);
  await dying.close();
  expect(said).toMatchObject({ status: 0, out: expect.stringContaining('8 keys') });
  expect(said.err).toMatch(new RegExp(`${dying.url}.*; asking the next member`));
  expect((await archive('verify', file)).status).toBe(0);
  expect(readdirSync(folder).filter((name) => name.startsWith(`${engine}.snap`))).toEqual([`${engine}.snap`]);
}

test('if a member dies while it sends a snapshot, or does not answer, a Job and the command line take it from the next one', async () => {
  // All at once, since it takes 15 seconds until a silent member is given up.
  await Promise.all(engines.flatMap((engine) => [saveInJob(engine), saveByHand(engine)]));
});

test.each(engines)('if no member gives a snapshot of %s, the error has the message of each of them', async (engine) => {
  const { status, outcome } = await save(engine, ['http://127.0.0.1:1', 'http://127.0.0.1:2']);
  expect([status, outcome]).toMatchObject([
    1,
    {
      error: {
        code: 'ENGINE_UNAVAILABLE',
        message: expect.stringMatching(/^none of 2 members gave a snapshot: .*127.0.0.1:1.*; .*127.0.0.1:2/),
      },
    },
  ]);
});
