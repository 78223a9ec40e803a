import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { engineTypes } from '../../src/api/engine.ts';
import { openEngine, profileOf } from '../../src/engines/register.ts';
import { operatorUsage } from '../../src/operator/start/operator-flags.ts';

const chart = (file: string) => readFileSync(join(import.meta.dirname, '../../charts/raftsman', file), 'utf8');

test('each engine reports the type under which it is registered, since archives contain it', () => {
  for (const type of engineTypes) {
    const engine = openEngine(type);
    expect(engine.type).toBe(type);
    engine.close();
  }
  expect(() => openEngine('Paxos')).toThrow('unknown engine "Paxos": use Embedded, Etcd');
  expect(() => openEngine('toString')).toThrow('unknown engine');
});

test('an engine with its own image has its repository in the chart, and in the usage of the operator', () => {
  const values = parse(chart('values.yaml')) as Record<string, { repository?: string } | undefined>;
  const schema = JSON.parse(chart('values.schema.json')) as { properties: Record<string, unknown> };
  for (const type of engineTypes) {
    const { repository } = profileOf(type);
    if (repository === undefined) continue;
    const [key, variable] = [type.toLowerCase(), `RAFTSMAN_${type.toUpperCase()}_REPOSITORY`];
    expect(values[key]).toEqual({ repository });
    expect(schema.properties).toHaveProperty(key);
    expect(chart('templates/deployment.yaml')).toMatch(
      new RegExp(`name: ${variable}\\s+value: {{ \\(.Values.${key}\\).repository `),
    );
    expect(operatorUsage).toContain(variable);
  }
});
