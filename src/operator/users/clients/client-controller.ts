/**
 * Reconciles RaftClients: writes the Secret once the members have the user. The controller of users changes the
 * members, since it knows when a restore allows that. It also removes the user of a deleted RaftClient, so no finalizer
 * is needed.
 */

import { clusterKeyOf, type RaftClient } from '../../../api/client.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import { type Explanation, findCondition } from '../../../api/conditions.ts';
import { raftClient, raftCluster } from '../../../api/kinds.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { type Secret, secrets, services } from '../../../kube/kinds.ts';
import { controllerOf, type Key, keyBeside, keyOf, type Live, ownedBy, refOf } from '../../../kube/objects.ts';
import { isOwnerAlive } from '../../../kube/owners.ts';
import { admitsClients } from '../../resources/clients/client-gate.ts';
import { anyCluster, byLabel, type Dependencies, selections } from '../../resources/dependencies.ts';
import { CLUSTER } from '../../resources/labels.ts';
import { clusterNames } from '../../resources/names.ts';
import { withMarksCure } from '../../resources/pods/inheritance.ts';
import { secretNames } from '../../resources/tls/certificates.ts';
import { messageOf, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import { type ControllerDefinition, type ReconcileContext, watch } from '../../runtime/runtime-types.ts';
import { NameTakenError, writeStatus } from '../../runtime/writes.ts';
import { textAt } from '../../tls/inspect-secret.ts';
import { writeSecret } from '../../tls/issue-certificates.ts';
import { findPattern, treatClient } from './admit-client.ts';
import { type Admitted, certify, clientSecret, isClientOrphan, withoutNeedlessChange } from './client-secret.ts';
import { type ClientReport, reportClient } from './client-status.ts';
import { describeEmptied, emptied, findOrigin, withoutOrigin } from './copied-secret.ts';
import type { DeclaredUsers } from './declared-users.ts';
import { RESTORE_MARKER, restoreMarker, servedIdOf } from './restore-marker.ts';
import { hasMarks, withoutTemplate } from './secret-template.ts';

export const CLIENT_CONTROLLER = 'client';

/** For what no watch reports, such as the deletion of a user's own Secret. */
const RECHECK_MS = 30_000;

const SEED_SUFFIX = secretNames.seed('');

type Outcome = ClientReport & { readonly requeueAfterMs?: number | undefined };

export function clientController(deps: Dependencies, declared: DeclaredUsers): ControllerDefinition<RaftClient> {
  const { views } = deps;
  const { own, managed } = selections(deps.namespace);

  async function reconcile(key: Key, context: ReconcileContext) {
    const client = views.clients.get(key);
    await emptyCopy(key, client, context);
    if (!client || client.metadata.deletionTimestamp !== undefined) {
      declared.forgetClient(key);
      return {};
    }
    const outcome = await serve(client, context).catch((error: unknown): Outcome => {
      if (!(error instanceof NameTakenError) && !isApiRefusal(error)) throw error;
      const reason = error instanceof NameTakenError ? 'NameTaken' : 'Refused';
      const message = withMarksCure(messageOf(error), 'spec.secretTemplate');
      return { state: 'Stalled', reason, message, requeueAfterMs: RECHECK_MS };
    });
    if (outcome === undefined) return {};
    const { state, reason, requeueAfterMs } = outcome;
    const copy = state === 'Ready' ? undefined : describeEmptied(views.secrets.get(key));
    const message = copy === undefined ? outcome.message : `${outcome.message}. ${copy}`;
    const status = reportClient(client, { ...outcome, message }, new Date(context.now));
    if (!same(status, client.status)) await writeStatus(deps.client, raftClient, views.clients, client, status);
    if (state === 'Stalled' && reason !== findCondition(client.status?.conditions, 'Ready')?.reason)
      deps.events.record(client, warning(reason, 'WatchUsers', message));
    const pattern = status.observedGeneration === client.status?.observedGeneration ? undefined : findPattern(client);
    if (pattern) deps.events.record(client, warning('PrefixLikePattern', 'WatchUsers', pattern));
    return { requeueAfterMs };
  }

  async function emptyCopy(key: Key, client: Live<RaftClient> | undefined, { log }: ReconcileContext): Promise<void> {
    const secret = views.secrets.get(key);
    const origin = secret && findOrigin(secret, client);
    if (!secret || origin === undefined) return;
    const empty = await deps.client.replace<Secret>(secrets, emptied(secret, origin));
    views.secrets.wrote(empty);
    // A copy that a user has made has no RaftClient that would say so.
    deps.events.record(empty, warning('SecretEmptied', 'WatchUsers', describeEmptied(empty)!));
    log.warn('emptied the Secret of a RaftClient, because it is a duplicate from another namespace', { origin });
  }

  /** Undefined if nothing new is known. */
  async function serve(client: Live<RaftClient>, context: ReconcileContext): Promise<Outcome | undefined> {
    const key = clusterKeyOf(client);
    const { namespace = '' } = refOf(key);
    if (!deps.manages(namespace)) {
      const message = `spec.cluster.namespace: the operator of this namespace does not manage "${namespace}". One operator must manage both: see the chart's watchNamespaces`;
      return { state: 'Stalled', reason: 'NamespaceNotWatched', message, requeueAfterMs: RECHECK_MS };
    }
    const found = anyCluster(views, key);
    const cluster = views.clusters.get(key);
    const there = declared.secretOf(client);
    const known = cluster && declared.in(cluster);
    const { secret, why, shortfall } = (found && treatClient(client, found, known?.names ?? [])) ?? {};
    if (why && there && secret === 'losesCertificate') return refuse(there, why, context);
    if (why) return { state: 'Stalled', ...why };
    // The Secret stays, so that the application keeps its password when the cluster comes back.
    if (!cluster || cluster.metadata.deletionTimestamp !== undefined) {
      const message = `spec.cluster: RaftCluster "${key}" does not exist. Create it, or create this RaftClient again with the right name and namespace`;
      return { state: 'Reconciling', reason: 'ClusterNotFound', message };
    }
    // The schema refuses the names of a cluster's other Secrets. A stored RaftClient may have this one, so an existing
    // Secret stays.
    if (!there && client.metadata.name.endsWith(SEED_SUFFIX)) {
      const message = `metadata.name must not end with ${SEED_SUFFIX}: a cluster keeps its CA in a Secret of such a name. Create the RaftClient with another name`;
      return { state: 'Stalled', reason: 'NameTaken', message };
    }
    const user = declared.userOf(client, cluster);
    if (same(known?.declared.get(user.name), user))
      return withShortfall(await provide({ client, cluster, user, there }, context), shortfall);
    const answer = known?.refused.get(user.name);
    if (answer !== undefined) {
      const message = `the members of RaftCluster "${key}" refuse this user: ${answer}. If you have changed Secret "${client.metadata.name}", delete it to get a new one`;
      return { state: 'Stalled', reason: 'UserRefused', message };
    }
    // After a restart of the operator or a restore, the members are asked within seconds.
    const wasServed = saysServed(client, shortfall) && client.status?.user === user.name;
    if (wasServed && there && !describeEmptied(there) && cluster.status?.formed) return undefined;
    const message = `the members of RaftCluster "${key}" do not have these rights yet. They get them once the cluster serves, is not paused, and has the condition UsersReady`;
    return withShortfall({ state: 'Reconciling', reason: 'ClusterNotReady', message }, shortfall);
  }

  async function refuse(secret: Live<Secret>, why: Explanation, { signal }: ReconcileContext): Promise<Outcome> {
    const stalled = { state: 'Stalled', ...why } as const;
    const { metadata, data = {} } = secret;
    if (!('tls.crt' in data || 'tls.key' in data)) return stalled;
    const patch = {
      metadata: { resourceVersion: metadata.resourceVersion },
      data: { 'tls.crt': null, 'tls.key': null },
    };
    try {
      views.secrets.wrote(await deps.client.patch<Secret>(secrets, refOf(keyOf(secret)), patch, { signal }));
      return stalled;
    } catch (error) {
      if (!isApiRefusal(error)) throw error;
      const message = `${why.message}. Secret "${metadata.name}" still has its certificate, because Kubernetes refuses the change: ${withMarksCure(messageOf(error), 'spec.secretTemplate')}`;
      return { ...stalled, message, requeueAfterMs: RECHECK_MS };
    }
  }

  async function provide(admitted: Admitted, { now, signal }: ReconcileContext): Promise<Outcome> {
    const { client, cluster, user, there } = admitted;
    const certificates = await certify(deps, admitted, new Date(now), signal);
    if (!certificates) {
      const message = `the CA of RaftCluster "${keyOf(cluster)}" cannot be read: see its condition CertificatesReady`;
      return { state: 'Reconciling', reason: 'ClusterNotReady', message, requeueAfterMs: RECHECK_MS };
    }
    const marker = markerOf(admitted);
    if (!marker) {
      const message = `RaftCluster "${keyOf(cluster)}" has no status.clusterId yet, which the key ${RESTORE_MARKER} needs`;
      return { state: 'Reconciling', reason: 'ClusterNotReady', message };
    }
    const { files, expiresAt, renewAt } = certificates;
    const wanted = withoutNeedlessChange(clientSecret(admitted, { ...files, ...marker }), there);
    if (!there) await createOrAdopt(client, wanted);
    else if (!same(wanted.data, there.data) || !hasMarks(there.metadata, wanted.metadata))
      await writeSecret(deps, client, wanted, withoutOrigin(withoutTemplate(there)));
    // A Secret that is deleted before the next reconcile must get another password too.
    declared.forgetClient(keyOf(client));
    const message = `Secret "${client.metadata.name}" has ${Object.keys(wanted.data ?? {}).join(', ')}${adviseCertificate(cluster)}`;
    const pattern = findPattern(client);
    return {
      state: 'Ready',
      reason: 'SecretReady',
      message: pattern === undefined ? message : `${message}. ${pattern}`,
      user: user.name,
      ...(expiresAt && { certificateExpires: timestamp(new Date(expiresAt)) }),
      requeueAfterMs: renewAt && Math.max(RECHECK_MS, renewAt - now),
    };
  }

  /** Empty if the client asks for none. Undefined while its first value is unknown. */
  function markerOf({ client, cluster, there }: Admitted): Record<string, string> | undefined {
    if (!client.spec.restoreMarker) return {};
    const hasService = admitsClients(
      views.services.get(keyBeside(cluster, clusterNames(cluster.metadata.name).client)),
    );
    const value = restoreMarker({ client, cluster, hasService, before: there && textAt(there, RESTORE_MARKER) });
    return value === undefined ? undefined : { [RESTORE_MARKER]: value };
  }

  const markedOf = (cluster: Key): Key[] =>
    views.clients.cache
      .byIndex('cluster', cluster)
      .filter(({ spec }) => spec.restoreMarker)
      .map(keyOf);

  /**
   * An orphan gets its owner and its new data in one write: the operator trusts the password in a Secret that has an
   * owner. It is taken for a Secret that a restore has brought back, so it keeps the annotations of others.
   */
  async function createOrAdopt(client: Live<RaftClient>, wanted: Secret): Promise<void> {
    const found = views.secrets.get(keyOf(client));
    const owner = ownedBy(client);
    if (!found || !isClientOrphan(found) || !(await isOwnerAlive(deps.client, client.metadata.namespace, owner)))
      return writeSecret(deps, client, wanted, undefined);
    const adopted = { ...found, metadata: { ...found.metadata, ownerReferences: [owner] } };
    await writeSecret(deps, client, wanted, withoutOrigin(withoutTemplate(adopted)));
  }

  return {
    name: CLIENT_CONTROLLER,
    kind: raftClient,
    selector: own,
    watches: [
      {
        kind: secrets,
        selector: managed,
        keys: (secret) =>
          controllerOf(secret)?.kind === raftClient.kind || isClientOrphan(secret) ? [keyOf(secret)] : [],
      },
      watch({
        kind: raftCluster,
        selector: own,
        keys: (cluster) => views.clients.cache.byIndex('cluster', keyOf(cluster)).map(keyOf),
        changed: ({ metadata: before }, { metadata: after }) =>
          before.uid !== after.uid ||
          before.generation !== after.generation ||
          before.unknownFields !== after.unknownFields,
      }),
      watch({
        kind: raftCluster,
        selector: own,
        keys: (cluster) => markedOf(keyOf(cluster)),
        changed: (before, after) =>
          servedIdOf(before) !== servedIdOf(after) || before.status?.clusterId !== after.status?.clusterId,
      }),
      { kind: services, selector: managed, keys: (service) => byLabel(CLUSTER)(service).flatMap(markedOf) },
    ],
    followsWallClock: true,
    workers: deps.workers,
    reconcile,
  };
}

/** A client that gets less than it asks for is served like any other, but waits for a person. */
const withShortfall = (outcome: Outcome, shortfall: Explanation | undefined): Outcome =>
  shortfall
    ? {
        ...outcome,
        state: 'Stalled',
        reason: shortfall.reason,
        message: `${shortfall.message}. ${outcome.state === 'Ready' ? '' : 'But '}${outcome.message}`,
      }
    : outcome;

/**
 * Whether the status describes the rights that the client gets now. The cluster's owner changes them without a new
 * generation of the client.
 */
function saysServed({ metadata, status }: RaftClient, shortfall: Explanation | undefined): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  if (!ready || status?.observedGeneration !== metadata.generation) return false;
  return shortfall ? ready.message.startsWith(`${shortfall.message}. `) : ready.status === 'True';
}

function adviseCertificate({ spec: { tls } }: RaftCluster): string {
  if (tls.mode === 'Managed' || tls.mode === 'Disabled') return '';
  const source =
    tls.mode === 'CertManager'
      ? "order one from the cluster's issuer in cert-manager, with a URI as its only name"
      : "ask the cluster's owner for one from its CA";
  return `. The application also needs a client certificate without a common name: ${source}`;
}
