/** Chooses the long tests that belong to what has changed, for `make test-changed SINCE=COMMIT`. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from '../../hack/kubernetes/command.ts';
import { Failure } from '../../hack/kubernetes/failure.ts';
import { root } from './suites.ts';
import { secondsOf, type Times } from './times.ts';

const MAX_MINUTES = 40;

/**
 * A test belongs to the folder of `src` or `hack` that it mirrors. These belong to the folder on the left too: their
 * paths below `test` begin with one of the words on the right.
 */
export const alsoBelonging: Readonly<Record<string, string>> = {
  'src/api': 'e2e/oldest-kubernetes operator/start/newer-version',
  'src/archives': 'compat/convert compat/leaving compat/raft-snapshot e2e/adversity e2e/buckets tools/jobs/',
  'src/base': 'e2e/image member/day',
  'src/engines': 'e2e/etcd-day e2e/products',
  'src/etcd': 'clients/',
  'src/kube': 'e2e/company tools/plugin/like-kubectl',
  'src/member': 'clients/ compat/etcd-flags compat/oracle compat/snapshot-save e2e/embedded-day stress/torture',
  'src/member/raft': 'compat/raft- stress/sim',
  'src/operator': 'stress/world',
  'src/operator/backups': 'e2e/same-file e2e/velero stress/year',
  'src/operator/changes': 'e2e/compacted-moment e2e/kubelet-alone',
  'src/operator/clusters': 'compat/gitops e2e/bitnami e2e/doomed-disks e2e/have-already e2e/ipv6 e2e/three-nodes',
  'src/operator/compaction': 'e2e/defaults e2e/near-quota',
  'src/operator/rebuild': 'e2e/production e2e/same-cluster',
  'src/operator/restores':
    'e2e/bad-night e2e/disturbed e2e/found-file e2e/lost-quorum e2e/new-disks e2e/recover e2e/upgrade',
  'src/operator/tls': 'e2e/cert-manager e2e/given-certificates',
  'src/operator/users': 'e2e/applications e2e/real-applications',
  'src/operator/web-ui': 'e2e/web-ui',
  'src/tools/archive/kubeadm': 'e2e/kubeadm',
  'src/tools/plugin': 'e2e/check e2e/plugin',
  'src/tools/put-back': 'e2e/put-keys-back e2e/undelete',
  charts: 'e2e/chart e2e/cluster-chart e2e/network-policies operator/start/',
  hack: 'e2e/demo e2e/local-kubernetes e2e/release package/',
};

/** A folder without a counterpart, such as `test/operator/ipv6`, mirrors the next one above it. */
function findMirrored(folder: string): string[] {
  if (folder === 'test') return [];
  const source = folder.replace(/^test\/(hack)|^test/, (_, hack) => hack ?? 'src');
  return existsSync(join(root, source)) ? [source] : findMirrored(dirname(folder));
}

export function listFolders(file: string): string[] {
  const named = Object.entries(alsoBelonging).filter(([, tests]) =>
    tests.split(' ').some((beginning) => file.startsWith(`test/${beginning}`)),
  );
  return [...findMirrored(dirname(file)), ...named.map(([folder]) => folder)];
}

/** The added and deleted lines of each file, also of those that are not committed yet. */
export async function readChanges(since: string, cwd = root): Promise<Map<string, number>> {
  const git = (...words: string[]) => run('git', words, { cwd });
  const listed = await git('diff', '--numstat', '--no-renames', '-z', '--end-of-options', since, '--').catch(() => {
    throw new Failure('BAD_ARGUMENT', `SINCE=${since}: name the commit before your change, such as SINCE=origin/main`);
  });
  // Git counts no lines of a binary file, or of one that it does not know.
  const unknown = await git('ls-files', '--others', '--exclude-standard', '-z');
  return new Map([
    ...[...listed.matchAll(/([\d-]+)\t([\d-]+)\t([^\0]+)/g)].map(
      ([, added, deleted, file]) => [file!, Number(added) + Number(deleted) || 1] as const,
    ),
    ...(unknown.match(/[^\0]+/g) ?? []).map((file) => [file, 1] as const),
  ]);
}

/** The most changed come first, and among these the shortest. A test that does not fit makes way for shorter ones. */
export function chooseChanged(files: readonly string[], changes: ReadonlyMap<string, number>, times: Times) {
  const countLines = (path: string) =>
    [...changes].reduce((sum, [file, lines]) => (`${file}/`.startsWith(`${path}/`) ? sum + lines : sum), 0);
  const ranked = files
    .map((file) => ({
      file,
      lines: Math.max(...[file, ...listFolders(file)].map(countLines)),
      minutes: secondsOf(file, times) / 60,
    }))
    .filter(({ lines }) => lines > 0)
    .sort((a, b) => b.lines - a.lines || a.minutes - b.minutes);
  let total = 0;
  const { chosen = [], leftOut = [] } = Object.groupBy(ranked, ({ minutes }) => {
    if (total + minutes > MAX_MINUTES) return 'leftOut';
    total += minutes;
    return 'chosen';
  });
  const list = (title: string, tests: typeof ranked) => [
    `${title}: ${tests.length} of ${ranked.length} long test files, ${Math.round(tests.reduce((sum, { minutes }) => sum + minutes, 0))} recorded minutes`,
    ...tests.map(
      ({ file, lines, minutes }) =>
        `${minutes.toFixed(1).padStart(6)} min ${`${lines}`.padStart(6)} changed lines  ${file}`,
    ),
  ];
  const [omission, ...omitted] = leftOut.length > 0 ? list(`Left out, beyond ${MAX_MINUTES} minutes`, leftOut) : [];
  return {
    files: chosen.map(({ file }) => file),
    report: [...list('Chosen', chosen), omission ?? [], omitted].flat().join('\n'),
    omission,
  };
}
