/** Finds, creates and deletes the objects of archive servers. */
import { randomBytes } from 'node:crypto';
import { accessFiles } from '../../archives/contract/archive-server.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { jobs, networkPolicies, type Secret, secrets, services } from '../../kube/kinds.ts';
import {
  isOwnedBy,
  type Key,
  type KubeObject,
  keyBeside,
  type Live,
  type Manifest,
  type ResourceType,
  refOf,
} from '../../kube/objects.ts';
import type { Dependencies, Views } from '../resources/dependencies.ts';
import { ARCHIVE_SERVER } from '../resources/labels.ts';
import { createJob } from '../resources/scheduling/claim-node.ts';
import type { Latest } from '../runtime/latest.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { createOnce, deleteCascading } from '../runtime/writes.ts';
import { type ArchiveServer, AUTHORITY_KEY, hostOfServer } from './archive-server.ts';
import { makeServerMetadata, makeServerPolicy, makeServerService } from './server-objects.ts';
import type { ServerAction } from './server-plan.ts';

/** A node's wrong clock must not stop a restore. The key is deleted with its Job, long before this time. */
const VALID_MS = 3650 * DAY_MS;

/** The names of an owner's servers for one cluster. A server's Secret is created first and deleted last. */
export function listServers(views: Views, owner: Live, cluster: Key): string[] {
  const own = [...views.secrets.byIndex('cluster', cluster), ...views.jobs.byIndex('cluster', cluster)].filter(
    (object) => isOwnedBy(object, owner),
  );
  return [...new Set(own.flatMap(({ metadata }) => metadata.labels?.[ARCHIVE_SERVER] ?? []))];
}

export function actOnServer(deps: Dependencies, owner: Live, action: ServerAction, signal: AbortSignal): Promise<void> {
  return action.kind === 'createServer'
    ? createServer(deps, action.server, action.job, signal)
    : deleteServer(deps, keyBeside(owner, action.name), signal);
}

async function createServer(
  deps: Dependencies,
  server: ArchiveServer,
  job: Manifest,
  signal: AbortSignal,
): Promise<void> {
  const { client, views, clock } = deps;
  const { owner, name, cluster } = server;
  const key = keyBeside(owner, name);
  if (!views.secrets.get(key)) {
    // Its pod would keep the token of the deleted Secret.
    if (views.jobs.get(key)) return deleteServer(deps, key, signal);
    await createOnce<Secret>(client, secrets, views.secrets, owner, await makeSecret(server, clock.now()));
  }
  if (!views.services.get(key)) await createOnce(client, services, views.services, owner, makeServerService(server));
  if (!views.networkPolicies.get(key)) {
    try {
      await createOnce(client, networkPolicies, views.networkPolicies, owner, makeServerPolicy(server));
    } catch (error) {
      // A user may have turned the members' policy off because an admission rule forbids all policies.
      if (cluster.spec.networkPolicy.enabled || !isApiRefusal(error)) throw error;
    }
  }
  if (!views.jobs.get(key)) await createJob(deps, owner, job, signal);
}

async function deleteServer({ client, views }: Dependencies, key: Key, signal: AbortSignal): Promise<void> {
  const remove = async <T extends KubeObject>(type: ResourceType<T>, view: Latest<T>) => {
    const object = view.get(key);
    if (object) await deleteCascading(client, type as ResourceType, refOf(key), object.metadata.uid, signal);
    view.gone(key);
  };
  await remove(jobs, views.jobs);
  await remove(services, views.services);
  await remove(networkPolicies, views.networkPolicies);
  await remove(secrets, views.secrets);
}

/** The cluster's own CA would not do: every application has a certificate from it, and a cluster may have none. */
async function makeSecret(server: ArchiveServer, now: number): Promise<Secret & Manifest> {
  const { issueLeaf, newAuthority } = await import('../tls/x509.ts');
  const metadata = makeServerMetadata(server);
  const lifetime = { notBefore: now - VALID_MS, notAfter: now + VALID_MS };
  const authority = newAuthority(server.name, lifetime);
  const hosts = [hostOfServer(server.name, metadata.namespace)];
  const { certificate, key } = issueLeaf(authority, { commonName: undefined, hosts, usages: ['server'] }, lifetime);
  const files = {
    [AUTHORITY_KEY]: authority.certificate,
    [accessFiles.certificate]: certificate,
    [accessFiles.key]: key,
    [accessFiles.token]: randomBytes(32).toString('hex'),
  };
  const data = Object.entries(files).map(([file, text]) => [file, Buffer.from(text).toString('base64')]);
  return { apiVersion: 'v1', kind: 'Secret', metadata, data: Object.fromEntries(data) };
}
