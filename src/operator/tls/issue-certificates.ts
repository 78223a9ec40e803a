/** Changes the Secrets of mode Managed as the plan says. */
import type { RaftCluster } from '../../api/cluster.ts';
import { raftCluster } from '../../api/kinds.ts';
import { timestamp } from '../../api/timestamp.ts';
import { isAlreadyExists } from '../../kube/errors.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { controllerOf, type Key, keyBeside, keyOf, type Live, ownedBy, refOf } from '../../kube/objects.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { backupLabels, clusterMarks, objectLabels } from '../resources/labels.ts';
import { clusterNames } from '../resources/names.ts';
import { FIRST_START, markFirstStart, seedNameOf } from '../resources/tls/ca-seed.ts';
import { type Role, secretNames } from '../resources/tls/certificates.ts';
import type { Credentials } from '../resources/tls/tls-state.ts';
import { adopt, mayManage } from '../runtime/adoption.ts';
import { note, warning } from '../runtime/event-words.ts';
import { readAgain } from '../runtime/latest.ts';
import { NameTakenError } from '../runtime/writes.ts';
import type { AcceptancePolls } from './acceptance-polls.ts';
import {
  type AuthorityState,
  type AuthorityStep,
  after,
  encode,
  endOf,
  lifetimeOf,
  readAuthority,
  SPREAD_MS,
  writeAuthority,
} from './authority.ts';
import { leafOf } from './certificate-names.ts';
import { textAt } from './inspect-secret.ts';
import { planReturn } from './lost-authority.ts';
import { type LeafWrite, type ManagedPlan, planManaged } from './managed-certificates.ts';
import { findOtherNamespace, planSeeding, type Seeding, takesSeed } from './seed-plan.ts';
import type { Pair } from './x509.ts';

/**
 * Loaded when a certificate is to be issued: the libraries behind it take 2 MB, and an operator may run for months
 * without that.
 */
const x509 = () => import('./x509.ts');

export type OwnSecrets = { readonly [S in keyof typeof secretNames]?: Live<Secret> };

/**
 * One round for a CA, one for its certificates, one to see that nothing is left. More mean that another client undoes
 * the changes.
 */
const MAX_ROUNDS = 6;

interface Issued {
  readonly plan: ManagedPlan;
  readonly secrets: OwnSecrets;
  /** A seed may still replace the CAs. */
  readonly isOpenToSeed?: boolean;
}

export interface Issuer {
  /**
   * Acts until nothing is left to do now. Returns the last plan, and the Secrets by which it was made. Changes nothing
   * in a paused cluster.
   */
  issue(cluster: Live<RaftCluster>, now: Date, signal: AbortSignal): Promise<Issued>;
  forget(key: Key): void;
}

/** The cache drops the data of Secrets in which nothing is left to do (tls-controller.ts). Here they are read again. */
export async function withData(
  { client }: Pick<Dependencies, 'client'>,
  secret: Live<Secret> | undefined,
  signal: AbortSignal,
): Promise<Live<Secret> | undefined> {
  if (secret === undefined || secret.data !== undefined) return secret;
  return client.find(secrets, refOf(keyOf(secret)), { signal });
}

export function issuer(deps: Dependencies, acceptance: AcceptancePolls): Issuer {
  const { views } = deps;
  /**
   * Certificates that the operator only uses to ask members for proof, and never stores, with the CA that issued them.
   */
  const probes = new Map<Key, { readonly ca: string; readonly pair: Pair }>();

  async function ownSecrets(cluster: Live<RaftCluster>, signal: AbortSignal): Promise<OwnSecrets> {
    const found = Object.entries(secretNames).map(async ([what, nameOf]) => {
      const secret = views.secrets.get(keyBeside(cluster, nameOf(cluster.metadata.name)));
      const own = secret && what !== 'seed' ? await claimSecret(deps, cluster, secret) : secret;
      return [what, await withData(deps, own, signal)] as const;
    });
    return Object.fromEntries((await Promise.all(found)).filter(([, secret]) => secret !== undefined)) as OwnSecrets;
  }

  async function issue(cluster: Live<RaftCluster>, now: Date, signal: AbortSignal): Promise<Issued> {
    const { name } = cluster.metadata;
    const foreign = findOtherNamespace(cluster, views.secrets.get(keyBeside(cluster, secretNames.server(name))));
    if (foreign) return { plan: { kind: 'fault', ...foreign }, secrets: {} };
    const found = await ownSecrets(cluster, signal);
    const statefulSet = views.statefulSets.get(keyBeside(cluster, clusterNames(name).statefulSet));
    const hasMemberSecrets = found.server !== undefined && found.peer !== undefined;
    if (!takesSeed(cluster, found.authority, statefulSet, hasMemberSecrets))
      return followPlans(cluster, found, now, signal);
    const seeding = await seed(cluster, found.authority, signal);
    if (seeding.kind === 'fault') return { plan: seeding, secrets: found };
    const seeded = seeding.kind === 'take' ? await ownSecrets(cluster, signal) : found;
    return { ...(await followPlans(cluster, seeded, now, signal)), isOpenToSeed: true };
  }

  async function followPlans(
    cluster: Live<RaftCluster>,
    first: OwnSecrets,
    now: Date,
    signal: AbortSignal,
  ): Promise<Issued> {
    const { name, namespace = 'default' } = cluster.metadata;
    const { extraNames, clientWithoutName } = cluster.spec.tls;
    for (let round = 0; ; round++) {
      const own = round === 0 ? first : await ownSecrets(cluster, signal);
      const plan = planManaged({
        cluster: { name, namespace, extraNames, clientWithoutName, clusterDomain: deps.settings.clusterDomain },
        spec: cluster.spec.tls.managed,
        secrets: own,
        unproven: acceptance.unproven(keyOf(cluster), cluster, await toProve(cluster, own, now)),
        now,
      });
      const done = plan.kind === 'fault' || (plan.kind === 'leaves' && plan.writes.length === 0);
      if (done || cluster.spec.paused || round === MAX_ROUNDS) return { plan, secrets: own };
      // When a cluster is deleted, a cache may show that its CA is gone before it shows that the cluster is.
      const isLost = own.authority === undefined && cluster.status?.certificatesExpire !== undefined;
      if (isLost && !(await readAgain(deps.client, raftCluster, cluster, signal))) return { plan, secrets: own };
      if (plan.kind === 'leaves') await writeLeaves(cluster, plan.writes, own, signal);
      else if (isLost || hasOrphans(plan.step)) await replaceLost(cluster, plan.step, own, now, signal);
      else await takeStep(cluster, plan.state, plan.step, own.authority, now);
    }
  }

  /** `create`: the step to take if the seed does not have the lost CAs. */
  async function replaceLost(
    cluster: Live<RaftCluster>,
    create: AuthorityStep,
    { server, peer }: OwnSecrets,
    now: Date,
    signal: AbortSignal,
  ): Promise<void> {
    const name = secretNames.authority(cluster.metadata.name);
    const seedName = secretNames.seed(cluster.metadata.name);
    // A cache that is behind must not cost the cluster its CA.
    const seed = await deps.client.find<Secret>(secrets, refOf(keyBeside(cluster, seedName)), { signal });
    const found = planReturn({ cluster, seed, server, peer, now: now.getTime() });
    if (found.kind === 'take') {
      await writeSecret(deps, cluster, authoritySecret(cluster, found.state), undefined);
      const message = `Secret "${name}" was missing, and has the same CA again, from Secret "${seedName}". To replace the CA, raise spec.tls.managed.caGeneration`;
      deps.events.record(cluster, note('CertificateAuthority', 'KeepCA', message));
      return;
    }
    await takeStep(cluster, undefined, create, undefined, now);
    const when = hasOrphans(create) ? `in ${SPREAD_MS / 60_000} minutes` : 'now';
    const message = `Secret "${name}" was missing, and ${found.why}. So a new CA takes over ${when}, and clients need the new ca.crt. Restart applications that read it only once`;
    deps.events.record(cluster, warning('CertificateAuthorityLost', 'RotateCA', message));
  }

  async function seed(
    cluster: Live<RaftCluster>,
    authority: Live<Secret> | undefined,
    signal: AbortSignal,
  ): Promise<Seeding> {
    const name = seedNameOf(cluster);
    // A user's Secret is in no cache.
    const found = await deps.client.find<Secret>(secrets, refOf(keyBeside(cluster, name)), { signal });
    const seeding = planSeeding(cluster, authority, found);
    if (seeding.kind !== 'take' || cluster.spec.paused) return seeding;
    await writeSecret(deps, cluster, authoritySecret(cluster, seeding.state, seeding.mark), authority);
    deps.events.record(
      cluster,
      note('CertificateAuthority', 'RotateCA', `the cluster takes its CA from Secret "${name}"`),
    );
    return seeding;
  }

  /**
   * The credentials by which members prove that they have what the last step gave them. Undefined while there is
   * nothing to prove.
   */
  async function toProve(cluster: Live<RaftCluster>, own: OwnSecrets, now: Date): Promise<Credentials | undefined> {
    const state = own.authority && readable(own.authority);
    if (!state) return undefined;
    const { current, next, previous } = state;
    if (previous) {
      const [cert, key] = ['tls.crt', 'tls.key'].map((item) => own.operator && textAt(own.operator, item));
      return cert && key ? { ca: current.client.certificate, cert, key } : undefined;
    }
    if (!next) return undefined;
    const { certificate, key } = await probeOf(cluster, next.client, now);
    return { ca: `${current.client.certificate}${next.client.certificate}`, cert: certificate, key };
  }

  async function probeOf(cluster: Live<RaftCluster>, authority: Pair, now: Date): Promise<Pair> {
    const { name, namespace = 'default' } = cluster.metadata;
    const known = probes.get(keyOf(cluster));
    if (known?.ca === authority.certificate) return known.pair;
    const lifetime = lifetimeOf(cluster.spec.tls.managed.caDays, now.getTime());
    const { issueLeaf } = await x509();
    const pair = issueLeaf(authority, leafOf('operator', name, namespace), lifetime);
    probes.set(keyOf(cluster), { ca: authority.certificate, pair });
    return pair;
  }

  async function takeStep(
    cluster: Live<RaftCluster>,
    state: AuthorityState | undefined,
    step: AuthorityStep,
    there: Live<Secret> | undefined,
    now: Date,
  ): Promise<void> {
    const { name } = cluster.metadata;
    const lifetime = lifetimeOf(cluster.spec.tls.managed.caDays, now.getTime());
    const { newAuthority } = await x509();
    const made = {
      client: newAuthority(`raftsman ${name}`, lifetime),
      peer: newAuthority(`raftsman ${name} peers`, lifetime),
    };
    const mark = step.kind === 'create' && !step.orphans ? markFirstStart(cluster) : undefined;
    await writeSecret(deps, cluster, authoritySecret(cluster, after(state, step, made, now.getTime()), mark), there);
    const text = {
      create: `the operator creates a CA for this cluster${hasOrphans(step) ? ' beside the one whose key is lost' : ''}`,
      introduce: 'the operator creates a new CA, which is trusted beside the old one',
      activate: 'the new CA issues certificates from now on',
      retire: 'the old CA is no longer trusted',
    }[step.kind];
    const until =
      state && step.kind === 'introduce' ? `, which ends at ${timestamp(new Date(endOf(state.current)))}` : '';
    deps.events.record(cluster, note('CertificateAuthority', 'RotateCA', text + until));
  }

  async function writeLeaves(
    cluster: Live<RaftCluster>,
    writes: readonly LeafWrite[],
    own: OwnSecrets,
    signal: AbortSignal,
  ): Promise<void> {
    const write = async ({ role, bundle, issue }: LeafWrite) =>
      writeSecret(deps, cluster, leafSecret(cluster, role, await issueOrKeep(issue, own[role]), bundle), own[role]);
    // A new cluster waits for its Secrets, so all are written at once. Later they are written one by one, in the plan's
    // order.
    if (writes.every(({ role }) => own[role] === undefined)) await Promise.all(writes.map(write));
    else for (const each of writes) await write(each);
    signal.throwIfAborted();
    const renewed = writes.filter(({ role, issue }) => issue && own[role] !== undefined);
    if (renewed.length > 0) {
      const names = renewed.map(({ role }) => secretNames[role](cluster.metadata.name)).join(', ');
      deps.events.record(cluster, note('CertificatesRenewed', 'RenewCertificates', `new certificates in ${names}`));
    }
  }

  return { issue, forget: (key) => void probes.delete(key) };
}

const hasOrphans = (step: AuthorityStep): boolean => step.kind === 'create' && step.orphans !== undefined;

/** A new certificate and key if the plan asks for them, and otherwise those in `secret`. */
export async function issueOrKeep(issue: LeafWrite['issue'], secret: Secret | undefined): Promise<Pair> {
  if (issue) return (await x509()).issueLeaf(issue.authority, issue.leaf, issue.lifetime);
  return { certificate: textAt(secret!, 'tls.crt')!, key: textAt(secret!, 'tls.key')! };
}

export function readable(secret: Secret): AuthorityState | undefined {
  try {
    return readAuthority(secret);
  } catch {
    // The plan says what is wrong with it.
    return undefined;
  }
}

export function ownSecret(
  cluster: Live<RaftCluster>,
  name: string,
  type: string,
  data: Readonly<Record<string, string>>,
  annotations: Readonly<Record<string, string>> = {},
): Secret {
  const { metadata } = cluster;
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name,
      namespace: metadata.namespace ?? 'default',
      labels: { ...objectLabels(metadata.name, 'member'), ...backupLabels(cluster) },
      annotations,
      ownerReferences: [ownedBy(cluster)],
    },
    type,
    data,
  };
}

export function authoritySecret(cluster: Live<RaftCluster>, state: AuthorityState, mark?: string): Secret {
  const { data, annotations } = writeAuthority(state);
  const marked = { ...annotations, ...(mark && { [FIRST_START]: mark }) };
  return ownSecret(cluster, secretNames.authority(cluster.metadata.name), 'Opaque', data, marked);
}

export function leafSecret(cluster: Live<RaftCluster>, role: Role, pair: Pair, bundle: string): Secret {
  return ownSecret(cluster, secretNames[role](cluster.metadata.name), 'kubernetes.io/tls', {
    'tls.crt': encode(pair.certificate),
    'tls.key': encode(pair.key),
    'ca.crt': encode(bundle),
  });
}

/**
 * Takes back a Secret of the cluster that has lost its owner, unless the cluster is paused. Throws for a Secret of
 * another owner.
 */
export async function claimSecret(
  { client, views }: Dependencies,
  cluster: Live<RaftCluster>,
  secret: Live<Secret>,
): Promise<Live<Secret>> {
  if (!mayManage(cluster, secret, clusterMarks(cluster.metadata.name))) throw new NameTakenError(secret);
  return controllerOf(secret) || cluster.spec.paused ? secret : adopt(client, secrets, views.secrets, cluster, secret);
}

/**
 * The API server refuses this (409) if another client has written since: two operators never mix their CAs and
 * certificates.
 */
export async function writeSecret(
  { client, views }: Dependencies,
  owner: Live,
  wanted: Secret,
  there: Live<Secret> | undefined,
): Promise<void> {
  if (there) {
    const { annotations, labels, ...rest } = there.metadata;
    const metadata = {
      ...rest,
      annotations: { ...annotations, ...wanted.metadata.annotations },
      labels: { ...labels, ...wanted.metadata.labels },
    };
    views.secrets.wrote(await client.replace<Secret>(secrets, { ...there, ...wanted, metadata }));
    return;
  }
  try {
    views.secrets.wrote(await client.create<Secret>(secrets, wanted));
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    const found = await client.find<Secret>(secrets, refOf(keyOf(wanted)));
    // Deleted between the two requests: the next round creates it.
    if (!found) return;
    if (controllerOf(found)?.uid !== owner.metadata.uid) throw new NameTakenError(found);
    // Another operator created it, or it has lost its label. Its content counts, and the next round looks at it.
    const { labels } = wanted.metadata;
    views.secrets.wrote(await client.patch<Secret>(secrets, refOf(keyOf(found)), { metadata: { labels } }));
  }
}
