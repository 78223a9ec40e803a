/** The rules for what `status` prints of a cluster with three members, whatever has happened. */
import type { AnyCluster } from '../../../src/api/cluster.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { clusterDetails, type Surroundings } from '../../../src/operator/screens/cluster-details.ts';
import { listSections } from '../../../src/tools/plugin/inspect/cluster-lines.ts';

const screenOf = (columns: number) => ({ columns, toned: (_: unknown, text: string) => text, formatCommand: String });

export function findBrokenRule(cluster: AnyCluster, around: Surroundings, now: number) {
  const details = clusterDetails(cluster, around, now);
  const sections = listSections(details, now, screenOf(120), []);
  const screen = sections.flatMap(({ lines }) => lines).join('\n');
  const others = sections.flatMap(({ lines, isAdvice }) => (isAdvice ? [] : lines));
  if (others.length > 24 && details.memberRows.length <= 3) return { rule: 'it has more than 24 lines', screen };
  const unwrapped = listSections(details, now, screenOf(10_000), []).flatMap(({ lines }) => lines);
  const twice = listSentences(unwrapped).find((sentence, at, all) => all.indexOf(sentence) < at);
  if (twice) return { rule: `it says twice: ${twice.replace(/\d+/g, 'N').slice(0, 60)}`, screen };
  const [first] = details.troubles;
  const advisesLogs = (first?.steps?.[0] ?? first)?.command.startsWith('kubectl raftsman logs');
  const cause = advisesLogs && findKnownCause(cluster, around);
  return cause ? { rule: `it advises logs for "${first?.title}", although ${cause}`, screen } : undefined;
}

/**
 * Messages quote each other after a colon, so those end a sentence too. A title is one sentence. Short phrases, and the
 * rows of tables, may recur.
 */
const listSentences = (lines: readonly string[]) =>
  lines
    .filter((line, at) => at === 0 || !line.trim().includes('  '))
    .flatMap((line) => (line.startsWith(' ') ? line.trim().split(/\)?[.:;] /) : line.replace(/^\S+ {2}[\w ]+: /, '')))
    .map((sentence) => sentence.replace(/[.:]$/, '').toLowerCase())
    .filter((sentence) => sentence.split(' ').length >= 7 && !sentence.startsWith('kubectl '));

function findKnownCause({ status }: AnyCluster, { stores }: Surroundings): string | undefined {
  const conditions = status?.conditions;
  if (isTrue(conditions, 'Stalled')) return `it is stalled: ${findCondition(conditions, 'Stalled')?.reason}`;
  if (status?.members?.some((one) => one.nodeSilent || one.podStuck || one.diverged))
    return 'a member has a known fault';
  const backups = findCondition(conditions, 'BackedUp')?.reason ?? '';
  const isOfBackups = isTrue(conditions, 'Ready') && /^Store/.test(backups);
  return isOfBackups ? `the backups say ${backups}, with ${stores.length} stores` : undefined;
}
