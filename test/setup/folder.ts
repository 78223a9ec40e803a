import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A new, empty folder. Under Jest, runner/environment.ts removes it after the tests of the file, whatever they did. */
export const newFolder = (): string => mkdtempSync(join(process.env['RAFTSMAN_TEST_FOLDER'] ?? tmpdir(), 'raftsman-'));
