import { rmSync } from 'node:fs';

export default function teardown(): void {
  const folder = process.env['RAFTSMAN_TEST_BUNDLE'];
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
}
