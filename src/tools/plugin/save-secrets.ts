/**
 * `save-secrets`: writes the Secrets that a rebuild needs, in a form that applies in any namespace, and over Secrets
 * that exist.
 */
import { type AnyCluster, isOwn, type RaftCluster } from '../../api/cluster.ts';
import { raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../api/kinds.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { type ConfigMap, configMaps, type Secret, secrets } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { SET_PASSWORD } from '../../operator/resources/labels.ts';
import { type Ancestor, mergeInherited } from '../../operator/resources/pods/inheritance.ts';
import { trustOf } from '../../operator/resources/stores/store-access.ts';
import { copyOf, isOwnSeed } from '../../operator/resources/tls/ca-seed.ts';
import { buildSavedStores } from '../archive/saved-stores.ts';
import { joinNames } from './check/finding.ts';
import { listNeededSecrets, listUsedStores } from './check/needed-secrets.ts';
import { type CaSecrets, readCaSecrets } from './check/read-ca.ts';
import { checkUsersSeed } from './check/users-seed.ts';
import { formatData, formatItem } from './data-formats.ts';
import { UsageError } from './flags/flag.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { writeNewFile } from './new-file.ts';
import { stamp } from './runs.ts';
import type { Session } from './session.ts';

/**
 * A saved password may be out of date by the time that it is applied, so it must not become root's by itself. `null`
 * would not remove the annotation from a Secret that exists: kubectl makes it an empty text.
 */
const LEFT_OUT = [SET_PASSWORD, 'kubectl.kubernetes.io/last-applied-configuration'];

function toSaved({ metadata: { name, labels, annotations = {} }, type, data }: Secret): Secret {
  const kept = Object.entries(annotations).filter(([key]) => !LEFT_OUT.includes(key));
  const metadata = { name, labels, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) };
  // Without the default type, it also applies over a Secret of another type, which cannot change.
  return { apiVersion: 'v1', kind: 'Secret', metadata, ...(type !== 'Opaque' && { type }), data };
}

/**
 * An admission rule may demand these labels when the file is applied. An inherited annotation could make a controller
 * copy the Secret.
 */
function withLabels<T extends KubeObject>(object: T, ...ancestors: readonly Ancestor[]): T {
  const labels = mergeInherited(...ancestors)?.labels;
  if (labels === undefined) return object;
  return { ...object, metadata: { ...object.metadata, labels: { ...labels, ...object.metadata.labels } } };
}

/** Only a cluster whose data outlive it has the operator's copy, and that of a paused one may lag. */
function buildSeed(cluster: RaftCluster, { authority, copy }: CaSecrets): Secret | undefined {
  const isReplaced = copy === undefined || (isOwnSeed(cluster, copy) && cluster.status?.formed);
  return authority && isReplaced ? copyOf(cluster, authority) : undefined;
}

/** With the ConfigMaps that hold their CAs. */
async function saveStores(
  session: Session,
  cluster: AnyCluster,
  stores: readonly RaftSnapshotStore[],
): Promise<Secret[]> {
  const objects: object[] = stores.map(({ apiVersion, kind, metadata: { name }, spec }) =>
    withLabels({ apiVersion, kind, metadata: { name }, spec }, cluster.spec, spec),
  );
  const trusted = stores.map(({ spec }) => trustOf(spec)).filter((source) => source?.kind === 'ConfigMap');
  for (const name of new Set(trusted.map((source) => source!.name))) {
    // A user who may read only Secrets still gets these.
    const found = await session.client
      .find<ConfigMap>(configMaps, session.ref(name), { signal: session.signal })
      .catch(() => undefined);
    if (found === undefined)
      session.screen.tell(`ConfigMap ${name} with a store's CA cannot be read. Keep that certificate too`);
    else {
      const { data, binaryData } = found;
      objects.push(
        withLabels({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data, binaryData }, cluster.spec),
      );
    }
  }
  const manifests = objects.map((object) => `${formatItem(object, 'yaml')}\n`).join('');
  return stores.length === 0 ? [] : [buildSavedStores(cluster.metadata.name, manifests)];
}

/** Exit status 1: the saved Secrets are not enough for a rebuild. */
export async function saveSecrets(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<number> {
  if (flags.output && flags.file !== undefined) throw new UsageError('save-secrets takes --file or --output, not both');
  const { client, namespace, signal, screen } = session;
  const cluster = await session.cluster(name);
  // A user who may not list one of these kinds gets an error, and not a file that lacks a key.
  const [policies, stores, snapshots, ca] = await Promise.all([
    client.listAll(raftSnapshotPolicy, { namespace, signal }),
    client.listAll(raftSnapshotStore, { namespace, signal }),
    client.listAll(raftSnapshot, { namespace, signal }),
    readCaSecrets(session, cluster),
  ]);
  const around = { policies: policies.items, stores: stores.items, runs: snapshots.items };
  const names = listNeededSecrets(cluster, around, ca);
  const built = isOwn(cluster) && ca ? buildSeed(cluster, ca) : undefined;
  const find = (secretName: string) =>
    secretName === built?.metadata.name ? built : client.find<Secret>(secrets, session.ref(secretName), { signal });
  const found = await Promise.all(names.map(find));
  const saved = [
    ...found.filter((secret) => secret !== undefined).map(toSaved),
    ...(await saveStores(session, cluster, listUsedStores(cluster, around))),
  ].map((secret) => withLabels(secret, cluster.spec));
  if (flags.output === 'json') screen.print([formatData({ apiVersion: 'v1', kind: 'List', items: saved }, 'json')]);
  else if (flags.output) screen.print(saved.map((secret) => formatItem(secret, 'yaml')));
  else if (saved.length > 0)
    await writeSaved(session, flags.file ?? `${name}-secrets-${stamp(session.now)}.yaml`, saved);
  if (names.length === 0) screen.tell(`a rebuild of ${name} needs no Secret`);
  const missing = names.filter((_, at) => found[at] === undefined);
  if (missing.length > 0)
    screen.tell(`raftsman: a rebuild also needs ${joinNames(missing)}. Create what is missing, and save again`);
  const seed = isOwn(cluster) ? checkUsersSeed({ ca }, cluster) : undefined;
  if (seed?.result !== 'Problem') return missing.length > 0 ? 1 : 0;
  const cure = seed.advice === undefined ? '' : `. Save again after you ${seed.advice}`;
  screen.tell(`raftsman: if ${name} were rebuilt, ${seed.message}${cure}`, ...(seed.command ? [seed.command] : []));
  return 1;
}

async function writeSaved({ screen }: Session, file: string, saved: readonly Secret[]): Promise<void> {
  await writeNewFile(file, saved.map((secret) => `${formatItem(secret, 'yaml')}\n`).join(''));
  screen.print([`${file} has ${joinNames(saved.map(({ metadata }) => metadata.name))}`]);
  screen.tell('It is not encrypted. Keep it outside this Kubernetes, and outside the bucket');
}
