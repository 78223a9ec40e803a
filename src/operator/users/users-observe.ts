/** What the controller of users knows of a cluster before it asks the members: from caches, and from its memory. */
import type { RaftCluster } from '../../api/cluster.ts';
import { type Endpoint, OPERATOR_USER } from '../../engines/engine.ts';
import { commonNameOf } from '../../engines/missing-rights.ts';
import type { Pod } from '../../kube/kinds.ts';
import { controllerOf, keyBeside, keyOf, type Live } from '../../kube/objects.ts';
import { lineageOfStatus, wantsUsers } from '../resources/clients/users-state.ts';
import type { Dependencies, Views } from '../resources/dependencies.ts';
import { isMember, lineageOn } from '../resources/labels.ts';
import { replacementOf } from '../resources/replacement/lock.ts';
import { type Turn, turnOf } from '../resources/replacement/users-turn.ts';
import type { TlsState } from '../resources/tls/tls-state.ts';
import type { RootSecret, Roster } from './users-messages.ts';
import { type Found, type Identity, isConfirmed, type UsersObserved } from './users-plan.ts';

/** To tell whether users are on, etcd makes an entry in its log: it is asked this rarely. */
const SURE_MS = 300_000;
const MAX_PASSWORDS = 3;

/** What the controller remembers of one lineage of one cluster. */
export interface Memory {
  readonly uid: string;
  readonly lineage: number;
  /** What the members have last confirmed, for this generation of spec. */
  sure?: { readonly generation: number | undefined; readonly at: number; readonly found: Found } | undefined;
  rootSecret?: RootSecret | undefined;
  /** The users that the members had when a restore began. */
  roster?: Roster | undefined;
  /**
   * Without TLS: the last passwords with which the operator has signed in, in any lineage. An undo brings one of them
   * back.
   */
  passwords: readonly string[];
  /**
   * The last passwords in root's Secret that were root's, in any lineage, the oldest first. They are recorded with the
   * next one.
   */
  held: readonly string[];
  /** What the lineage before has left. Present until the users of this one are as spec says. */
  inherited?: Pick<Memory, 'rootSecret' | 'roster'> | undefined;
}

/** The memory for the cluster's present lineage, without what is out of date. */
export function recall(deps: Dependencies, cluster: Live<RaftCluster>, old: Memory | undefined): Memory {
  const turn = turnOf(cluster, deps.views);
  const own = old?.uid === cluster.metadata.uid ? old : undefined;
  const memory = own?.lineage === lineageOfStatus(cluster) ? own : beginLineage(cluster, turn, deps.views, own);
  const { sure } = memory;
  // If a person turns users on, the members refuse the operator, and it asks again.
  const staysOff = sure?.found.areOn === false && wantsUsers(cluster) === undefined;
  const isOld = sure && !staysOff && deps.clock.monotonic() - sure.at >= SURE_MS;
  if (turn !== 'free' || isOld || sure?.generation !== cluster.metadata.generation) memory.sure = undefined;
  const used = deps.certificates.rootOf(cluster)?.password;
  if (used !== undefined) memory.passwords = [...new Set([used, ...memory.passwords])].slice(0, MAX_PASSWORDS);
  return memory;
}

function beginLineage(cluster: Live<RaftCluster>, turn: Turn, views: Views, old: Memory | undefined): Memory {
  const { passwords = [], held = [] } = old ?? {};
  const begun = { uid: cluster.metadata.uid, lineage: lineageOfStatus(cluster), passwords, held };
  // Clients have never seen a lineage that a restore gave up before it opened.
  if (old) return { ...begun, inherited: old.inherited ?? { rootSecret: old.rootSecret, roster: old.roster } };
  const isNew = turn === 'arriving' || (turn === 'opening' && replacementOf(cluster, views)?.lineage !== undefined);
  return { ...begun, inherited: isNew ? {} : undefined };
}

/** Keeps what a reconcile has found for the next ones. */
export function remember(deps: Dependencies, cluster: Live<RaftCluster>, memory: Memory, found: Found): void {
  const { areOn, written, rootSecret, use, isPasswordRefused } = found;
  if (areOn === false || rootSecret !== undefined) memory.rootSecret = rootSecret;
  if (rootSecret === 'holds' && written?.password !== undefined)
    memory.held = [...memory.held.filter((password) => password !== written.password), written.password].slice(
      -MAX_PASSWORDS,
    );
  // Members that have refused the operator were asked again.
  const at = (found.entry === undefined ? memory.sure?.at : undefined) ?? deps.clock.monotonic();
  const sure = {
    generation: cluster.metadata.generation,
    at,
    found: { areOn, written, rootSecret, use, isPasswordRefused },
  };
  memory.sure = isConfirmed(cluster, found) ? sure : undefined;
}

export function observeUsers(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  memory: Memory,
): { readonly observed: UsersObserved; readonly endpoints: readonly Endpoint[] } {
  const { views, certificates, users } = deps;
  const endpoints = views.pods
    .byIndex('cluster', keyOf(cluster))
    .filter(
      (pod) => isMember(pod) && lineageOn(pod.metadata) >= memory.lineage && !isOfEarlierCluster(cluster, pod, views),
    )
    .flatMap((pod) => certificates.endpoint(cluster, pod) ?? []);
  const present = endpoints.length === 0 ? 'absent' : 'present';
  const tls = certificates.of(cluster);
  let identity: Identity | undefined;
  const observed: UsersObserved = {
    cluster,
    turn: turnOf(cluster, views),
    members: tls === undefined ? 'unknown' : present,
    identity: () => (identity ??= identityOf(cluster, tls)),
    isRenewed: memory.inherited !== undefined,
    secretBefore: secretBefore(memory),
    hasKeptUsers: hasKeptUsers(cluster, views),
    before: { report: users.of(cluster), admission: users.admission(cluster) },
    found: memory.sure?.found ?? {},
  };
  return { observed, endpoints };
}

/**
 * Members of a deleted cluster of this name may still run, and accept the same CA. Their users say nothing about those
 * of a new one.
 */
function isOfEarlierCluster(cluster: Live<RaftCluster>, pod: Live<Pod>, views: Views): boolean {
  const owner = controllerOf(pod);
  if (cluster.status?.formed || owner === undefined) return false;
  const statefulSet = views.statefulSets.get(keyBeside(cluster, owner.name));
  return statefulSet?.metadata.uid !== owner.uid || controllerOf(statefulSet)?.uid !== cluster.metadata.uid;
}

function hasKeptUsers(cluster: Live<RaftCluster>, views: Views): boolean {
  const past = cluster.status?.pastRestores?.find(({ lineage }) => lineage === lineageOfStatus(cluster));
  return (replacementOf(cluster, views)?.lineage?.keepsUsers ?? past?.keptUsers) === true;
}

/**
 * Only a restore checks the Secret as it begins, when it also reads the roster. An earlier check may have missed a new
 * password.
 */
function secretBefore({ inherited: { rootSecret, roster } = {} }: Memory): UsersObserved['secretBefore'] {
  if (rootSecret === 'wrong') return 'wrong';
  return rootSecret === 'holds' && roster !== undefined ? 'holds' : 'unknown';
}

/**
 * The user that members take the operator for. If people bring the certificates, it is the name in theirs. Undefined
 * without TLS.
 */
export function operatorUserOf(cluster: RaftCluster, tls: TlsState | undefined): string | undefined {
  const { mode } = cluster.spec.tls;
  if (mode === 'Disabled') return undefined;
  return mode === 'Secrets' ? certifiedAs(tls) : OPERATOR_USER;
}

function identityOf(cluster: RaftCluster, tls: TlsState | undefined): Identity {
  if (cluster.spec.tls.mode === 'Disabled') return 'password';
  const name = operatorUserOf(cluster, tls);
  if (name === undefined) return 'nameless';
  return name === certifiedAs(tls) ? 'certificate' : 'pending';
}

function certifiedAs(tls: TlsState | undefined): string | undefined {
  return tls?.kind === 'on' && tls.credentials ? commonNameOf(tls.credentials.cert) : undefined;
}
