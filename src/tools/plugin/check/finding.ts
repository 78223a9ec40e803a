/** What `check` knows of a cluster, and one line of its answer. */
import type { AnyCluster } from '../../../api/cluster.ts';
import type { FoundBackups } from '../../../archives/contract/found-backups.ts';
import type { Node, PersistentVolumeClaim, Pod, StorageClass } from '../../../kube/kinds.ts';
import { namedAs, pluginCommand } from '../../../operator/health/cluster-state.ts';
import type { ClusterDetails, ShownFinding } from '../../../operator/health/shown.ts';
import { declaredNameOf } from '../../../operator/resources/labels.ts';
import type { Surroundings } from '../../../operator/screens/cluster-details.ts';
import type { MemberTimes } from './member-times.ts';
import type { CaSecrets } from './read-ca.ts';

export interface CheckFacts {
  readonly cluster: AnyCluster;
  /** Only this cluster's runs and policies, and all stores of its namespace. */
  readonly around: Surroundings;
  readonly details: ClusterDetails;
  /** The members' pods. */
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly storageClasses: readonly StorageClass[];
  readonly nodes: readonly Node[];
  readonly times: readonly MemberTimes[];
  /** What the stores have answered that this machine could read, by their names. */
  readonly backups?: ReadonlyMap<string, FoundBackups> | undefined;
  /** Why it could not read the others. */
  readonly whyUnread?: ReadonlyMap<string, string>;
  /** The policies of the namespace that select many clusters. */
  readonly fleets?: Surroundings['policies'];
  /** Absent if they were not read. */
  readonly ca?: CaSecrets | undefined;
  /** The plurals of the kinds that the user may not list. */
  readonly hidden: ReadonlySet<string>;
  readonly now: number;
}

/** The worst comes first. `Good` needs evidence: without it, a line is `Unknown`. */
const checkResults = ['Problem', 'Note', 'Unknown', 'Good'] as const;

export interface CheckFinding {
  readonly result: (typeof checkResults)[number];
  readonly message: string;
  /** What to do, in words. */
  readonly advice?: string | undefined;
  /** What to type. It is made of names alone. */
  readonly command?: string | undefined;
  /** The Secrets that a rebuild needs. */
  readonly secrets?: readonly string[];
  /** The stores that are not ready, and whose message it includes. */
  readonly stores?: readonly string[];
}

/**
 * The cluster's findings that one line reports, the worst first. Repeats count, since each line answers its own
 * question.
 */
export const findingsFor = ({ details }: Pick<CheckFacts, 'details'>, line: ShownFinding['check']): ShownFinding[] =>
  details.findings.filter(({ check }) => check === line);

/** Whether `status` gives only the title and the command of this trouble, and points here for the rest. */
export const isBriefInStatus = ({ details }: Pick<CheckFacts, 'details'>, { title }: ShownFinding): boolean =>
  details.troubles.slice(1).some((trouble) => trouble.title === title && !trouble.needsWords);

/**
 * For a line with several troubles. Its arrow has the command of only one, so a message must not seem to lead up to
 * that.
 */
export const describeWithCommand = ({ title, message, command }: ShownFinding): string =>
  `${title}. ${message.replace(/:$/, '')} (${command})`;

export const pickWorst = (findings: readonly CheckFinding[]): CheckFinding | undefined =>
  checkResults.map((result) => findings.find((finding) => finding.result === result)).find(Boolean);

export function findMissingRight(
  { hidden }: CheckFacts,
  ...kinds: readonly { readonly plural: string }[]
): CheckFinding | undefined {
  const missing = kinds.map(({ plural }) => plural).filter((plural) => hidden.has(plural));
  return missing.length === 0 ? undefined : { result: 'Unknown', message: `you may not list ${joinNames(missing)}` };
}

export function adviseResuming(policy: Surroundings['policies'][number]): Pick<CheckFinding, 'advice' | 'command'> {
  const name = declaredNameOf(policy);
  return {
    advice: `resume policy ${name}, which is suspended:`,
    command: pluginCommand('resume', {
      ...namedAs(policy),
      name: policy.kind === 'RaftSnapshotPolicy' ? name : `raftcompactionpolicy/${name}`,
    }),
  };
}

/** `a, b and c`. */
export const joinNames = (names: readonly string[]): string => names.join(', ').replace(/, (?=[^,]*$)/, ' and ');
