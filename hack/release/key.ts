/**
 * `make release-key`: writes cosign.key and cosign.pub with the cosign of `make release`, so that users need no other.
 */
import { existsSync } from 'node:fs';
import { toStderr } from '../kubernetes/progress.ts';
import { fetchTools } from './tools.ts';

try {
  const existing = ['cosign.key', 'cosign.pub'].find((file) => existsSync(file));
  if (existing !== undefined) throw new Error(`${existing} exists already: use that key, or move the file away`);
  if (process.env['COSIGN_PASSWORD'] === undefined)
    throw new Error('COSIGN_PASSWORD is not set: choose a password for the key, and export it in that variable');
  const tools = await fetchTools(toStderr());
  await tools.cosign('generate-key-pair');
  console.log('cosign.key signs releases: keep it secret. cosign.pub verifies them.');
} catch (error) {
  console.error(`make release-key: ${(error as Error).message}`);
  process.exitCode = 1;
}
