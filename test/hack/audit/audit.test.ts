import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { auditBundle, CANARY } from '../../../hack/audit/audit.ts';
import { newFolder } from '../../setup/folder.ts';
import { onlyCanary, ownNode, serveAdvisories } from './advisories.ts';

async function audit(vulnerable: Record<string, string>, status = 200, more = {}, releases?: unknown) {
  const app = newFolder();
  for (const [path, name, version] of [
    ['@scope/a', '@scope/a', '1.0.0'],
    ['b', 'b', '2.0.0'],
    ['not-bundled/node_modules/b', 'b', '1.0.0'],
  ] as const) {
    const folder = join(app, 'bundled/node_modules', path);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, version }));
  }
  const { asked, env, close } = await serveAdvisories(vulnerable, status, releases);
  return { asked, count: await auditBundle(app, { ...process.env, ...env, ...more }).finally(close) };
}

test('asks for each bundled version, also where npm omits devDependencies', async () => {
  const { asked, count } = await audit(onlyCanary, 200, { NODE_ENV: 'production' });
  asked['b']?.sort();
  expect(asked).toEqual({ '@scope/a': ['1.0.0'], b: ['1.0.0', '2.0.0'], [CANARY.name]: [CANARY.version] });
  expect(count).toBe(3);
});

test('fails for an advisory of any severity, and names only the affected version', async () => {
  await expect(audit({ ...onlyCanary, b: '<2' })).rejects.toThrow(/vulnerabilities:\nb 1.0.0 \(low\): A flaw \S+$/);
});

const line = Number(ownNode.version.slice(1).split('.')[0]);
const harmless = [
  { version: `v${line + 1}.0.1`, security: true },
  { version: `v${line}.200.0`, security: false },
  ownNode,
  { version: `v${line}.9.1`, security: true },
];

test('passes if Node.js has only ordinary newer releases, or security releases of other lines', async () => {
  expect((await audit(onlyCanary, 200, {}, harmless)).count).toBe(3);
});

test('fails for a newer security release of Node.js in its line', async () => {
  await expect(
    audit(onlyCanary, 200, {}, [...harmless, { version: `v${line}.100.1`, security: true }]),
  ).rejects.toThrow(
    new RegExp(`vulnerabilities:\nNode.js [\\d.]+ lacks the security release v${line}.100.1: update[^\n]+$`),
  );
});

test.each([
  ['the list of Node.js lacks this version', () => audit(onlyCanary, 200, {}, [])],
  ['that list is none', () => audit(onlyCanary, 200, {}, {})],
  ['the registry refuses', () => audit(onlyCanary, 405)],
  ['the registry calls everything clean', () => audit({})],
  ['npm is offline', () => audit(onlyCanary, 200, { npm_config_offline: 'true' })],
  ['npm is missing', () => audit(onlyCanary, 200, { PATH: newFolder() })],
  ['nothing was built', () => auditBundle(newFolder())],
])('fails if %s', async (_, scan) => {
  await expect(scan()).rejects.toThrow('could not run');
});
