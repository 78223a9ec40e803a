/**
 * Evaluates objects of every kind with the code of tools that wait for them: kstatus, and Argo CD with the Lua script
 * in the docs.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { states } from '../operator/resources/states.ts';
import { buildProgram } from './go-program.ts';

interface Verdict {
  readonly kstatus: string;
  readonly health: string;
  readonly message: string;
}

/** Argo CD's status for each status of kstatus. Argo CD reports objects that are being deleted itself. */
const healthOf = { Current: 'Healthy', InProgress: 'Progressing', Failed: 'Degraded', Terminating: undefined } as const;

/** The script from the docs that users put into `argocd-cm`. */
function scriptInDocs(): string {
  const manifest = readFileSync(resolve(import.meta.dirname, '../../examples/gitops/argocd-cm.yaml'), 'utf8');
  const { data } = parse(manifest) as { data: { 'resource.customizations': string } };
  const checks = parse(data['resource.customizations']) as Record<string, { 'health.lua': string }>;
  return checks['raftsman.dev/*']!['health.lua'];
}

describe('a tool that waits for an object in one of its states', () => {
  let verdicts: readonly Verdict[];

  beforeAll(async () => {
    const program = spawn(await buildProgram(join(import.meta.dirname, 'gitops')), {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    program.stdin.end(JSON.stringify({ script: scriptInDocs(), objects: states.map(([, , , object]) => object) }));
    verdicts = (await json(program.stdout)) as readonly Verdict[];
  });

  test.each(states.map(([kind, state, verdict], at) => [kind, state, verdict, at] as const))(
    '%s: %s: gets %s',
    (_kind, _state, verdict, at) => {
      const { kstatus, health, message } = verdicts[at]!;
      expect(kstatus).toBe(verdict);
      expect(health).toBe(healthOf[verdict] ?? health);
      expect(health === 'Healthy' || message !== '').toBe(true);
    },
  );
});
