/** The lists of the page, out of the operator's caches. They have only what one reader may see. */

import { findCondition } from '../../api/conditions.ts';
import { raftCluster, raftSnapshotStore } from '../../api/kinds.ts';
import { locationOf } from '../../api/store.ts';
import { othersTurn } from '../../kube/event-loop.ts';
import { type Key, type KubeObject, keyBeside, keyOf, type Live, type ResourceType } from '../../kube/objects.ts';
import { chooseChanges } from '../health/changes-row.ts';
import { byUrgency, namedAs } from '../health/cluster-state.ts';
import { nameWithKind } from '../health/related.ts';
import { clusterOf, outcomeOf, policyRow, type Run, runRow, storeRow } from '../health/rows.ts';
import {
  type ClusterDetails,
  type ClusterRow,
  describeState,
  findGroup,
  type Group,
  groups,
  type Named,
  type RunRow,
} from '../health/shown.ts';
import { isSound } from '../resources/backups/restorable.ts';
import { allClusters, anyCluster, type Views } from '../resources/dependencies.ts';
import { CLUSTER, FLEET, isLasting } from '../resources/labels.ts';
import type { Archived } from '../resources/stores/archived-changes.ts';
import type { Latest } from '../runtime/latest.ts';
import { clusterDetails, type Surroundings, toListedCluster } from '../screens/cluster-details.ts';
import { describeDeletedCluster, isKeptDisk } from '../screens/deleted-cluster.ts';
import { eventRows, OUR_EVENTS } from '../screens/event-rows.ts';
import type { Backups, Clusters, DeletedCluster, Events, Hit, Listed } from '../screens/web-ui-answers.ts';
import type { Reader } from './readers.ts';

const byName = (a: Named, b: Named) => (keyOf(a) < keyOf(b) ? -1 : 1);
const troubledFirst = (a: Named & { problem?: string }, b: Named & { problem?: string }) =>
  Number(a.problem === undefined) - Number(b.problem === undefined) || byName(a, b);

export class Lists {
  readonly #views: Views;
  readonly #reader: Reader;
  readonly #now: number;
  /** How many rows a list has at most. */
  readonly #limit: number;
  /** The only namespace that is listed. Empty: all. */
  readonly #namespace: string;
  /** All in which the reader may see something of what was listed. */
  readonly namespaces = new Set<string>();
  /** The kinds that were wanted, and that the reader may not list. */
  readonly forbidden = new Set<string>();

  constructor(views: Views, reader: Reader, now: number, limit: number, namespace: string) {
    this.#namespace = namespace;
    this.#views = views;
    this.#reader = reader;
    this.#now = now;
    this.#limit = limit;
  }

  async clusters(only: Group | undefined, archived: (cluster: Key) => readonly Archived[]): Promise<Clusters> {
    const { clusters, external, snapshots, policies } = this.#views;
    const all = [...(await this.#seen(clusters)), ...(await this.#seen(external))];
    const withSnapshots = await this.#reader.among(snapshots.cache.type, namespacesOf(all));
    const archiving = new Set(
      policies.cache
        .list()
        .flatMap((policy) => (policy.spec.changes ? [keyBeside(policy, policy.spec.clusterName)] : [])),
    );
    const withChanges = await this.#reader.among(
      policies.cache.type,
      namespacesOf(all.filter((cluster) => archiving.has(keyOf(cluster)))),
    );
    const running = (await this.#runs()).filter((run) => outcomeOf(run) === 'Running');
    const rows: ClusterRow[] = [];
    for (const cluster of all) {
      await othersTurn();
      const isShown = withSnapshots.has(cluster.metadata.namespace ?? '');
      const taken = isShown ? snapshots.cache.byIndex('cluster', keyOf(cluster)) : [];
      const own = running.filter((run) => keyBeside(run, clusterOf(run)) === keyOf(cluster));
      const asking = withChanges.has(cluster.metadata.namespace ?? '')
        ? policies.cache.byIndex('cluster', keyOf(cluster))
        : [];
      const changes = chooseChanges(asking, this.#now, { cluster, reported: archived(keyOf(cluster)) });
      rows.push({ ...toListedCluster(cluster, [...own, ...taken], this.#now), changes });
    }
    const counts = Object.fromEntries(
      groups.map((group) => [group, rows.filter((row) => findGroup(row) === group).length]),
    );
    const wanted = rows.filter((row) => only === undefined || findGroup(row) === only);
    return {
      ...this.#listed(wanted.sort(byUrgency)),
      counts: counts as Clusters['counts'],
      runs: running
        .map((run) => this.#runRow(run))
        .sort(troubledFirst)
        .slice(0, 20),
      deleted: this.#listed(await this.#deleted()),
    };
  }

  /** Undefined if it does not exist, or the reader may not see it: the answer does not tell which. */
  async cluster(
    named: Named,
    measured: Pick<Surroundings, 'answers' | 'archived' | 'counted'>,
  ): Promise<ClusterDetails | undefined> {
    const cluster = anyCluster(this.#views, keyOf(named));
    if (cluster === undefined || !(await this.#reader.mayList(raftCluster, named.namespace))) return undefined;
    return clusterDetails(cluster, { ...(await this.#findAround(named)), ...measured }, this.#now);
  }

  async #findAround(named: Named) {
    const views = this.#views;
    const of = <T extends KubeObject>(view: Latest<T>, index?: string) => this.#ofCluster(named, view, index);
    const [snapshots, restores, recoveries, compactions, policies, compactionPolicies, fleets, stores] =
      await Promise.all([
        of(views.snapshots, 'cluster'),
        of(views.restores, 'target'),
        of(views.recoveries, 'cluster'),
        of(views.compactions, 'cluster'),
        of(views.policies, 'cluster'),
        of(views.compactionPolicies, 'cluster'),
        of(views.fleets),
        of(views.stores),
      ]);
    const runs = [...recoveries, ...restores, ...compactions, ...snapshots];
    return { runs, policies: [...policies, ...compactionPolicies, ...fleets], stores };
  }

  /** Undefined if it exists, or the reader may see nothing that it has left. */
  async deletedCluster(named: Named): Promise<DeletedCluster | undefined> {
    const views = this.#views;
    if (anyCluster(views, keyOf(named)) || !(await this.#reader.mayList(raftCluster, named.namespace)))
      return undefined;
    const [snapshots, policies, restores, stores] = await Promise.all([
      this.#ofCluster(named, views.snapshots, 'cluster'),
      this.#ofCluster(named, views.policies, 'cluster'),
      this.#ofCluster(named, views.restores, 'target'),
      this.#ofCluster(named, views.stores),
    ]);
    const disks = views.disks.byIndex('cluster', keyOf(named));
    const known = this.forbidden.has(raftSnapshotStore.kind) ? undefined : stores;
    const deleted = describeDeletedCluster(named, { disks, snapshots, policies, stores: known }, this.#now);
    const runs = restores.filter((run) => outcomeOf(run) === 'Running').map((run) => runRow(run, this.#now));
    return deleted && { ...deleted, runs };
  }

  /** Like the state of its members, the existence of a cluster's disks needs only the right to list clusters. */
  async #deleted(): Promise<Named[]> {
    const views = this.#views;
    const left = new Map<Key, Named>();
    const note = <T extends KubeObject>(object: T, counts: (object: T) => boolean, name = '') => {
      const key = keyBeside(object, name);
      if (!anyCluster(views, key) && counts(object)) left.set(key, { ...namedAs(object), name });
    };
    for (const snapshot of await this.#seen(views.snapshots)) note(snapshot, isSound, snapshot.spec.clusterName);
    for (const disk of await this.#selectSeen(views.disks.list(), raftCluster))
      note(disk, isKeptDisk, disk.metadata.labels?.[CLUSTER]);
    return [...left.values()].sort(byName);
  }

  /** Without `index`: all in the cluster's namespace. */
  async #ofCluster<T extends KubeObject>(
    named: Named,
    { cache }: Latest<T>,
    index?: string,
  ): Promise<readonly Live<T>[]> {
    if (!(await this.#reader.mayList(cache.type, named.namespace))) {
      this.forbidden.add(cache.type.kind);
      return [];
    }
    return index
      ? cache.byIndex(index, keyOf(named))
      : cache.list().filter(({ metadata }) => metadata.namespace === named.namespace);
  }

  async events(named: Named): Promise<Events> {
    const { runs, policies } = await this.#findAround(named);
    const own = [...runs, ...policies.filter(({ spec }) => 'clusterName' in spec && spec.clusterName === named.name)];
    const related = own.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
    const found = await this.#reader.listEvents(named.namespace, OUR_EVENTS);
    return found ? eventRows(found, named.name, related) : { related };
  }

  async backups(): Promise<Backups> {
    const { policies, fleets, compactionPolicies, stores } = this.#views;
    const all = [
      ...(await this.#seen(fleets)),
      ...(await this.#seen(policies)),
      ...(await this.#seen(compactionPolicies)),
    ];
    // A policy that selects a thousand clusters is one line, unless one of its parts has a problem.
    const rows = all.flatMap((policy) => {
      const row = policyRow(policy);
      return policy.metadata.labels?.[FLEET] === undefined || row.problem !== undefined ? [row] : [];
    });
    return {
      policies: this.#listed(rows.sort(troubledFirst)),
      stores: this.#listed((await this.#seen(stores)).map(storeRow).sort(troubledFirst)),
    };
  }

  /** Those that run come first, then the newest. */
  async restores(): Promise<Listed<RunRow>> {
    const hasEnded = ({ outcome }: RunRow) => Number(outcome !== 'Running');
    const rows = (await this.#runs()).map((run) => this.#runRow(run));
    return this.#listed(rows.sort((a, b) => hasEnded(a) - hasEnded(b) || Date.parse(b.time) - Date.parse(a.time)));
  }

  /** Objects in whose kind, name, labels, place, health or conditions all the words occur. Exact names lead. */
  async search(text: string): Promise<Listed<Hit>> {
    const views = this.#views;
    const words = text.toLowerCase().split(/\s+/).filter(Boolean);
    const found = [
      ...(await this.#seen(views.clusters)),
      ...(await this.#seen(views.external)),
      ...(await this.#seen(views.fleets)),
      ...(await this.#seen(views.policies)),
      ...(await this.#seen(views.compactionPolicies)),
      ...(await this.#seen(views.stores)),
      ...(await this.#runs()),
      ...(await this.#seen(views.snapshots)),
      ...(await this.#seen(views.compactions)),
    ];
    const matches = (searched: string) => words.every((word) => searched.includes(word));
    const deleted = await this.#deleted();
    const withPage = new Set([...allClusters(views), ...deleted].map((cluster) => keyOf(cluster)));
    const rows: Hit[] = [];
    for (const object of found) {
      await othersTurn();
      const { kind, metadata, status } = object;
      const owner = ownerOf(object);
      const line = object.kind === 'RaftCluster' ? toListedCluster(object, [], this.#now) : undefined;
      const health = line && { state: line.state, summary: line.summary };
      const searched = [
        health && `${describeState(health.state)} ${health.summary ?? ''}`,
        kind,
        keyOf(object),
        owner,
        object.kind === 'RaftSnapshotStore' ? locationOf(object) : '',
        object.kind === 'RaftSnapshot' ? `${object.spec.storeName} ${object.status?.key ?? ''}` : '',
        ...Object.entries(metadata.labels ?? {}).map((label) => label.join('=')),
        ...(status?.conditions ?? []).map(({ reason, message }) => `${reason} ${message}`),
      ]
        .join('\n')
        .toLowerCase();
      if (!matches(searched)) continue;
      const condition = findCondition(status?.conditions, 'Complete') ?? findCondition(status?.conditions, 'Ready');
      const hasPage = kind === 'RaftSnapshot' || withPage.has(keyBeside(object, owner ?? ''));
      rows.push({
        ...namedAs(object),
        kind,
        cluster: hasPage ? owner : undefined,
        says: condition?.message ?? '',
        health,
      });
    }
    for (const named of deleted)
      if (matches(`deleted raftcluster ${keyOf(named)}`))
        rows.push({ ...named, kind: raftCluster.kind, cluster: named.name, says: 'deleted' });
    const rank = (hit: Hit) => (words.includes(hit.name) ? 0 : 2) + (hit.kind === raftCluster.kind ? 0 : 1);
    return this.#listed(rows.sort((a, b) => rank(a) - rank(b)));

    function ownerOf(object: (typeof found)[number]): string | undefined {
      if (object.kind === 'RaftCluster') return object.metadata.name;
      if (object.kind === 'RaftRestore') return clusterOf(object);
      return 'clusterName' in object.spec ? object.spec.clusterName : undefined;
    }
  }

  /** Only its cluster knows that a restore is stuck because the members do not start. */
  #runRow(run: Run): RunRow {
    const row = runRow(run, this.#now);
    const { about, state, command } = anyCluster(this.#views, keyBeside(run, clusterOf(run)))?.status?.health ?? {};
    const isStuck = row.outcome === 'Running' && state === 'Down' && about === nameWithKind(run);
    return isStuck ? { problem: 'is stuck', command, ...row } : row;
  }

  async #runs() {
    return [...(await this.#seen(this.#views.recoveries)), ...(await this.#seen(this.#views.restores))];
  }

  #seen<T extends KubeObject>({ cache }: Latest<T>): Promise<readonly Live<T>[]> {
    return this.#selectSeen(cache.list(), cache.type);
  }

  /** Most readers have rights in few namespaces. So other kinds are only asked for where they may list clusters. */
  async #selectSeen<T extends KubeObject>(objects: readonly T[], type: ResourceType): Promise<readonly T[]> {
    const all = objects.filter(isLasting);
    // Also where the kind has no objects: `forbidden` must not tell whether it has any.
    const wanted = namespacesOf([...all, ...allClusters(this.#views)]);
    const visible = await this.#reader.among(raftCluster, wanted);
    const allowed = await this.#reader.among(type, visible);
    const isLeftOut = (namespace: string) => visible.has(namespace) && !allowed.has(namespace);
    const searched = this.#namespace === '' ? [...namespacesOf(allClusters(this.#views))] : [this.#namespace];
    if (searched.some(isLeftOut)) this.forbidden.add(type.kind);
    if ((this.#namespace !== '' || visible.size === 0) && !(await this.#reader.mayList(raftCluster, this.#namespace)))
      this.forbidden.add(raftCluster.kind);
    const seen = all.filter(({ metadata }) => allowed.has(metadata.namespace ?? ''));
    for (const namespace of namespacesOf(seen)) this.namespaces.add(namespace);
    return seen.filter(({ metadata }) => this.#namespace === '' || metadata.namespace === this.#namespace);
  }

  #listed<T>(rows: readonly T[]): Listed<T> {
    return { rows: rows.slice(0, this.#limit), total: rows.length };
  }
}

const namespacesOf = (objects: readonly KubeObject[]) =>
  new Set(objects.map(({ metadata }) => metadata.namespace ?? ''));
