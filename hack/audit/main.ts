/** `make audit`: fails unless Node.js and the bundled packages were scanned, and are clean. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundle } from '../kubernetes/own-programs.ts';
import { auditBundle } from './audit.ts';

// A build in dist/ would delete the files of a release.
const app = mkdtempSync(join(tmpdir(), 'raftsman-bundle-'));
try {
  await bundle(app);
  console.log(`Node.js and ${await auditBundle(app)} bundled packages have no known vulnerability`);
} catch (error) {
  console.error(`make audit: ${(error as Error).message}`);
  process.exitCode = 1;
} finally {
  rmSync(app, { recursive: true, force: true });
}
