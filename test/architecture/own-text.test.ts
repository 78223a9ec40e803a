/** Code decides by codes, reasons and fields. If it matched our own sentences, a better wording could change a cure. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';

const root = resolve(import.meta.dirname, '../..');
const textOf = (file: string) => readFileSync(join(root, file), 'utf8');

/** A search in a message, or a cut by its words. Cutting the full stop at its end, or at a line's end, is neither. */
const READING =
  /\b(message|why)\)?[?!]?\s*\.(includes|startsWith|endsWith|split|indexOf|match|replace|replaceAll)\((?!\/\\\.\$\/|\/:\$\/|\/\\s\*\\n|'\\n'|\/:\?\\n)|\.(test|exec)\((\w+\??\.)*(message|why)\b/g;

/** These read the messages of other programs and libraries. */
const foreign = {
  'archives/state/foreign/unpack-stream.ts': 1,
  'archives/stores/gcs/gcs-errors.ts': 4,
  'archives/stores/s3/s3-errors.ts': 9,
  'archives/stores/s3/s3-identity.ts': 1,
  'archives/stores/s3/s3-lock.ts': 2,
  'base/flag-errors.ts': 3,
  'engines/products/connections.ts': 4,
  'engines/unreachable.ts': 1,
  'etcd/call-errors.ts': 2,
  'kube/errors.ts': 1,
  'member/peers/tls-connections.ts': 1,
  'operator/clusters/managed/cures.ts': 1,
  'operator/clusters/managed/evict-member.ts': 1,
  'operator/clusters/managed/members/cluster-members.ts': 2,
  'operator/clusters/managed/members/new-disks.ts': 1,
  'operator/health/findings/obstacles.ts': 2,
  'tools/archive/kubeadm/control-plane.ts': 1,
};

/**
 * These only lay a message out, rename a field in it, or avoid saying a code or an address twice. No wording changes
 * what they decide.
 */
const layout = {
  'engines/products/troubles.ts': 1,
  'engines/snapshot-archive.ts': 1,
  'member/storage/lineage-folders.ts': 1,
  'operator/web-ui/browser/message-words.ts': 1,
  'operator/web-ui/browser/parts.ts': 1,
  'tools/archive/terminal-words.ts': 1,
  'tools/jobs/prepare/prepare-command.ts': 1,
  'tools/plugin/screen.ts': 1,
};

/** Other versions read these sentences too. `words.md` names each of these files. */
const formats = {
  'base/lineage.ts': 2,
  'operator/backups/snapshot/snapshot-status.ts': 1,
  'operator/clusters/external/external-status.ts': 1,
  'operator/compaction/compaction-status.ts': 1,
  'operator/resources/replacement/question.ts': 1,
  'operator/resources/stores/store-readiness.ts': 1,
  'operator/users/clients/client-controller.ts': 1,
  'tools/plugin/check/needed-secrets.ts': 1,
  'tools/plugin/restore/affected-clients.ts': 1,
};

/** These should read a field instead. Add nothing here. */
const older = {
  'archives/format/file.ts': 1,
  'archives/stores/remote-store.ts': 1,
  'operator/backups/verification/verify-by-restore.ts': 2,
  'operator/restores/recovery/recovering.ts': 2,
  'tools/plugin/check/present.ts': 1,
  'tools/plugin/restore/restore.ts': 1,
  'tools/plugin/runs.ts': 1,
};

test('no new code matches the text of a message', () => {
  const found = globSync('**/*.ts', { cwd: join(root, 'src') })
    .map((file) => [file, textOf(join('src', file)).match(READING)?.length] as const)
    .filter(([, count]) => count);
  expect(Object.fromEntries(found)).toEqual({ ...foreign, ...layout, ...formats, ...older });
});

test('words.md names each file that reads a stored sentence', () => {
  const page = textOf('docs/internals/words.md');
  expect(Object.keys(formats).filter((file) => !page.includes(`\`${file}\``))).toEqual([]);
});
