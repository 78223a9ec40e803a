/** Observes a cluster's certificates, and obtains them in the way that spec.tls.mode names. */

import { awaitsData, type RaftCluster } from '../../api/cluster.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { isNotFound } from '../../kube/errors.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { controllerOf, type Key, keyOf, type Live, type ObjectRef } from '../../kube/objects.ts';
import type { Progress, ProgressReason } from '../resources/conditions/progress-reasons.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { clusterMarks } from '../resources/labels.ts';
import { memberHost, memberNames } from '../resources/names.ts';
import { withMarksCure } from '../resources/pods/inheritance.ts';
import { type Role, roles, secretNames, secretsOf } from '../resources/tls/certificates.ts';
import { mayManage } from '../runtime/adoption.ts';
import { messageOf } from '../runtime/event-words.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import type { Cache } from '../runtime/runtime-types.ts';
import { NameTakenError } from '../runtime/writes.ts';
import type { AuthorityState } from './authority.ts';
import { carryTrust } from './carry-trust.ts';
import { buildCertificate, certificates, findOfOldCa, renewalOf, whyNotIssued } from './cert-manager.ts';
import { type Finding, inspect } from './inspect-secret.ts';
import { type Issuer, withData } from './issue-certificates.ts';
import { keepCopy } from './keep-copy.ts';
import { renewMsOf } from './managed-certificates.ts';
import { CALM_MS, type CertificateFindings, FAULT_MS, recheckMsOf, type TlsOutcome } from './tls-report.ts';

/** How soon to look again while a watch has not begun. */
const SYNC_MS = 1_000;
/**
 * How often to look for a user's seed while the cluster waits for its backup: less than the Jobs take that find and
 * verify it.
 */
const SEED_MS = 2_000;

const noCertManager =
  'spec.tls.mode is CertManager, but Kubernetes does not know the kind Certificate of cert-manager.io/v1: install cert-manager';

/** The result of the last look at cert-manager's Certificates. */
interface Applied {
  readonly uid: string;
  readonly generation: number | undefined;
  /** On the monotonic clock. */
  readonly at: number;
  readonly holdsMs: number;
  readonly fault?: Progress;
}

/** What is kept between reconciles. */
export interface TlsMemory {
  readonly issuer: Issuer;
  readonly applied: Map<Key, Applied>;
  readonly followed: FollowedSecrets;
}

export async function observeTls(
  deps: Dependencies,
  memory: TlsMemory,
  cluster: Live<RaftCluster>,
  now: Date,
  signal: AbortSignal,
): Promise<TlsOutcome> {
  switch (cluster.spec.tls.mode) {
    case 'Disabled':
    case 'Managed':
      return fromOwnAuthority(deps, memory.issuer, cluster, now, signal);
    case 'Secrets':
      return carryTrust(deps, cluster, await fromOthers(deps, memory.followed, cluster, now, signal), now);
    case 'CertManager':
      return carryTrust(deps, cluster, await fromCertManager(deps, memory.applied, cluster, now, signal), now);
  }
}

async function fromOwnAuthority(
  deps: Dependencies,
  { issue }: Issuer,
  cluster: Live<RaftCluster>,
  now: Date,
  signal: AbortSignal,
): Promise<TlsOutcome> {
  const names = secretsOf(cluster);
  const failed = async (reason: ProgressReason, message: string): Promise<TlsOutcome> => {
    const ownSecrets = await listOwnSecrets(deps, cluster, signal);
    return {
      found: { names, secrets: findings(cluster, ownSecrets, now), fault: { reason, message } },
      recheckMs: FAULT_MS,
    };
  };
  try {
    const { plan, secrets, isOpenToSeed } = await issue(cluster, now, signal);
    const seen = findings(cluster, secrets, now);
    if (plan.kind === 'fault') return failed(plan.reason, plan.message);
    if (plan.kind === 'authority') return { found: { names, secrets: seen }, recheckMs: FAULT_MS };
    const { dueAt, expiresAt, waiting, state, writes } = plan;
    const isCopyKept = await keepCopy(deps, cluster, secrets, signal);
    const awaitsSeed = isOpenToSeed === true && awaitsData(cluster);
    const isCalm = waiting === undefined && writes.length === 0 && isCopyKept && !awaitsSeed;
    return {
      found: {
        names,
        secrets: seen,
        expiresAt,
        renewMs: renewMsOf(cluster.spec.tls.managed),
        extraNames: { names: cluster.spec.tls.extraNames, cure: 'it is renewed when spec.paused is false' },
        aside: waiting && `${describeReplacement(state)}, and the next step waits ${waiting}`,
      },
      // A timer cannot wait for longer than some weeks, and clocks get set.
      recheckMs: Math.min(awaitsSeed ? SEED_MS : CALM_MS, Math.max(1_000, dueAt - now.getTime())),
      ...(isCalm ? { calm: { secrets, dueAt } } : {}),
    };
  } catch (error) {
    if (error instanceof NameTakenError) return failed('NameTaken', messageOf(error));
    if (isApiRefusal(error))
      return failed(
        'Refused',
        `Kubernetes refuses a Secret, and the operator tries again: ${withMarksCure(messageOf(error))}`,
      );
    throw error;
  }
}

function describeReplacement({ current, next }: AuthorityState): string {
  if (!next) return 'the old CA is still trusted';
  return current.client.key === undefined
    ? "the old CA's key is lost, so clients need the new ca.crt now"
    : 'a new CA is trusted beside the old one';
}

/** Those with the operator's labels, whoever fills them. */
async function listOwnSecrets(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<{ readonly [R in Role]?: Secret | undefined }> {
  const { name, namespace = '' } = cluster.metadata;
  const ownSecrets = roles.map(async (role) => {
    const secret = deps.views.secrets.get(keyOf({ namespace, name: secretNames[role](name) }));
    return [role, await withData(deps, secret, signal)] as const;
  });
  return Object.fromEntries(await Promise.all(ownSecrets));
}

/**
 * The Secrets have the operator's labels, so that a watch reports them. The Certificates themselves are checked now and
 * then.
 */
async function fromCertManager(
  deps: Dependencies,
  applied: Map<Key, Applied>,
  cluster: Live<RaftCluster>,
  now: Date,
  signal: AbortSignal,
): Promise<TlsOutcome> {
  const { clock } = deps;
  const key = keyOf(cluster);
  const { uid, generation } = cluster.metadata;
  const known = applied.get(key);
  const leftMs = (known?.at ?? 0) + (known?.holdsMs ?? 0) - clock.monotonic();
  const fresh = known?.uid === uid && known.generation === generation && leftMs > 0;
  const { fault, holdsMs } = fresh ? known : await applyCertificates(deps, cluster, signal);
  if (!fresh) applied.set(key, { uid, generation, at: clock.monotonic(), holdsMs, fault });
  const names = secretsOf(cluster);
  const ownSecrets = await listOwnSecrets(deps, cluster, signal);
  // Certificates that have been issued count, whatever becomes of the next ones. Without one of its own the operator
  // uses the clients'.
  const whole = roles.every((role) => ownSecrets[role] !== undefined || role === 'operator');
  const found = {
    names,
    secrets: findings(cluster, ownSecrets, now),
    renewMs: cluster.spec.tls.certManager!.renewBeforeDays * DAY_MS,
    extraNames: {
      names: cluster.spec.tls.extraNames,
      cure: `cert-manager has not issued a new one yet: kubectl describe certificate ${names.server} says why`,
    },
    fault: whole ? undefined : fault,
  };
  if (!cluster.spec.paused) await renewOfOldCa(deps, cluster, found, now, signal);
  return { found, recheckMs: Math.min(fresh ? leftMs : holdsMs, recheckMsOf(found)) };
}

/**
 * cert-manager renews each certificate at its own time. Clients and members would reject each other until the last one.
 */
async function renewOfOldCa(
  { client }: Dependencies,
  { metadata }: Live<RaftCluster>,
  found: CertificateFindings,
  now: Date,
  signal: AbortSignal,
): Promise<void> {
  try {
    for (const role of findOfOldCa(found.secrets, now)) {
      const ref = { namespace: metadata.namespace ?? '', name: found.names[role] };
      const there = await client.find(certificates, ref, { signal });
      const patch = there && controllerOf(there)?.uid === metadata.uid && renewalOf(there, now);
      if (patch) await client.patch(certificates, ref, patch, { subresource: 'status', signal });
    }
  } catch (error) {
    // The condition names the Secrets that do not agree.
    if (!isApiRefusal(error) && !isNotFound(error)) throw error;
  }
}

async function applyCertificates(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<{ readonly fault?: Applied['fault']; readonly holdsMs: number }> {
  const { namespace = '' } = cluster.metadata;
  const names = secretsOf(cluster);
  const ownSecrets = await listOwnSecrets(deps, cluster, signal);
  const failed = (reason: ProgressReason, message: string) => ({ fault: { reason, message }, holdsMs: FAULT_MS });
  let pending: string | undefined;
  try {
    for (const role of roles) {
      const there = await deps.client.find(certificates, { namespace, name: names[role] }, { signal });
      if (there && !mayManage(cluster, there, clusterMarks(cluster.metadata.name))) throw new NameTakenError(there);
      if (!cluster.spec.paused) {
        const wanted = buildCertificate(role, cluster, deps.settings.clusterDomain);
        await deps.applier.apply(certificates, wanted, there);
      }
      if (ownSecrets[role] === undefined) pending ??= whyNotIssued(there, names[role]);
    }
  } catch (error) {
    if (error instanceof NameTakenError) return failed('NameTaken', messageOf(error));
    if (isNotFound(error)) return failed('CertManagerNotFound', noCertManager);
    if (isApiRefusal(error))
      return failed('Refused', `Kubernetes refuses a Certificate: ${withMarksCure(messageOf(error))}`);
    throw error;
  }
  return pending === undefined ? { holdsMs: CALM_MS } : failed('CertificatePending', pending);
}

async function fromOthers(
  { client }: Dependencies,
  followed: FollowedSecrets,
  cluster: Live<RaftCluster>,
  now: Date,
  signal: AbortSignal,
): Promise<TlsOutcome> {
  const { namespace = '' } = cluster.metadata;
  const names = secretsOf(cluster);
  const read = roles.map(async (role) => {
    const ref = { namespace, name: names[role] };
    const cache = followed.cacheOf(ref);
    return [role, cache.synced ? cache.get(keyOf(ref)) : await client.find(secrets, ref, { signal })] as const;
  });
  const found = {
    names,
    secrets: findings(cluster, Object.fromEntries(await Promise.all(read)), now),
    extraNames: {
      names: cluster.spec.tls.extraNames,
      cure: 'issue one that has them among its alternative names',
    },
  };
  const synced = roles.every((role) => followed.cacheOf({ namespace, name: names[role] }).synced);
  return { found, recheckMs: synced ? recheckMsOf(found) : SYNC_MS };
}

function findings(
  cluster: RaftCluster,
  ownSecrets: { readonly [R in Role]?: Secret | undefined },
  now: Date,
): Readonly<Record<Role, Finding>> {
  const { name, namespace = 'default' } = cluster.metadata;
  const names = secretsOf(cluster);
  const members = memberNames(name, Math.max(1, cluster.spec.replicas, cluster.status?.size ?? 0));
  const hosts = members.map((member) => memberHost(name, namespace, member));
  const of = (role: Role) =>
    inspect(role, names[role], ownSecrets[role], role === 'server' || role === 'peer' ? hosts : [], now);
  const client = of('client');
  // A cluster may be older than the operator's own certificate. Until that has been issued, the operator uses the
  // clients'.
  const isClient = cluster.spec.tls.mode !== 'Secrets' && ownSecrets.operator === undefined;
  return { server: of('server'), peer: of('peer'), client, operator: isClient ? client : of('operator') };
}

/** The Secrets that users fill, each with a watch of its own: the operator sees nothing of other Secrets. */
export class FollowedSecrets {
  readonly #deps: Dependencies;
  readonly #wake: (cluster: Key) => void;
  readonly #caches = new Map<Key, Cache<Secret>>();

  /** `wake` is called with each cluster that names a Secret which has changed. */
  constructor(deps: Dependencies, wake: (cluster: Key) => void) {
    this.#deps = deps;
    this.#wake = wake;
  }

  cacheOf(ref: ObjectRef): Cache<Secret> {
    const known = this.#caches.get(keyOf(ref));
    if (known) return known;
    const { manager, views } = this.#deps;
    const { namespace = '', name } = ref;
    const cache = manager.cache<Secret>(secrets, { namespace, fieldSelector: `metadata.name=${name}` });
    this.#caches.set(keyOf(ref), cache);
    cache.subscribe(() => {
      for (const { metadata, spec } of views.clusters.cache.list())
        if (metadata.namespace === namespace && Object.values(spec.tls.secrets ?? {}).includes(name))
          this.#wake(keyOf({ namespace, name: metadata.name }));
    });
    return cache;
  }
}
