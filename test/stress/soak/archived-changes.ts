/**
 * The archived changes of a cluster in the soak: the gaps that its policy has told, and whether rebuilt moments are
 * what clients saw.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { run } from '../../../hack/kubernetes/command.ts';
import { s3, s3Address } from '../../../hack/kubernetes/s3.ts';
import type { ChangesStatus } from '../../../src/api/changes.ts';
import { raftSnapshotPolicy } from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { changesPrefix, parseChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Clients, Found } from '../../clients/clients.ts';
import { policyWithChanges, untilArchived } from '../../e2e/archiving.ts';
import type { LiveCluster } from '../../e2e/live-cluster.ts';
import { root } from '../../e2e/namespace.ts';
import { localNode } from '../../e2e/theirs/local.ts';
import { until } from '../../setup/until.ts';
import type { Chance } from './random.ts';

export const STORE_PREFIX = 'soak';
const EVERY_SECONDS = 3;
/** After many gaps in a row, a policy waits for up to an hour with the snapshot that ends the next one. */
const SNAPSHOTS = { schedule: '*/2 * * * *', retention: { last: 1000 } };
const RANDOM_MOMENTS = 20;
const credentials = { AWS_ACCESS_KEY_ID: s3.accessKeyId, AWS_SECRET_ACCESS_KEY: s3.secretAccessKey };

/** The revisions between these two are missing. */
interface Gap {
  readonly afterRevision: number;
  readonly nextRevision: number;
}

export interface Checked {
  readonly objects: number;
  /** Runs of revisions that no object has. */
  readonly holes: number;
  /** Runs of revisions that no snapshot has either. */
  readonly gaps: number;
  readonly rebuilt: number;
  readonly refused: number;
}

export const formatChecked = ({ objects, holes, gaps, rebuilt, refused }: Checked): string =>
  `  archived changes: ${objects} objects with ${holes} holes, and ${gaps} gaps, all told. ` +
  `${rebuilt} moments were rebuilt and compared, and ${refused} in gaps were refused`;

/** A key as `raftsman archive get --output json` prints it. */
interface PrintedKey {
  readonly key: string;
  readonly modRevision: number;
  readonly version: number;
  readonly value?: string;
  readonly valueBytes?: string;
}

export class ArchivedChanges {
  checked: Checked | undefined;
  readonly #cluster: LiveCluster;
  readonly #store;
  readonly #storeFile: string;
  /** By `afterRevision`, as last told. The status has only the newest few. */
  readonly #told = new Map<number, Gap>();
  readonly #ended = new AbortController();
  #listening: Promise<void> | undefined;
  /** Each revision from this one on is archived, or in a gap. */
  #first = 0;

  constructor(cluster: LiveCluster) {
    const { folder, addresses } = localNode(cluster.kubectl.kubeconfig!);
    const endpoint = `http://${s3Address(addresses)}:${s3.port}`;
    this.#cluster = cluster;
    this.#store = {
      s3: { bucket: s3.bucket, prefix: STORE_PREFIX, endpoint, region: 'us-east-1', forcePathStyle: true },
    };
    this.#storeFile = join(folder, 'store.yaml');
    const manifest = { apiVersion, kind: 'RaftSnapshotStore', metadata: { name: 'backups' }, spec: this.#store };
    writeFileSync(this.#storeFile, JSON.stringify(manifest));
  }

  /** Creates the policy, and waits for its first snapshot. */
  async begin(): Promise<void> {
    const { kubectl, name } = this.#cluster;
    await kubectl.apply(policyWithChanges(name, EVERY_SECONDS, SNAPSHOTS));
    this.#first = (await this.untilWhole(1)).archivedRevision!;
    this.#listening = this.#listen();
  }

  async end(): Promise<void> {
    this.#ended.abort();
    await this.#listening;
  }

  async #listen(): Promise<void> {
    const { kube, kubectl, name } = this.#cluster;
    const { signal } = this.#ended;
    while (!signal.aborted) {
      // If the API server is busy, the next look sees the same gaps.
      const policy = await kube.get(raftSnapshotPolicy, { namespace: kubectl.namespace, name }).catch(() => undefined);
      this.#note(policy?.status?.changes);
      await delay(2_000, undefined, { signal }).catch(() => {});
    }
  }

  #note(changes: ChangesStatus | undefined): void {
    for (const gap of changes?.lastGaps ?? []) this.#told.set(gap.afterRevision, gap);
  }

  /** Waits until the policy says that this revision is archived, and that it lacks no snapshot. */
  untilWhole(revision: number): Promise<ChangesStatus> {
    const { kubectl, name } = this.#cluster;
    return untilArchived(kubectl, name, ({ archivedRevision = 0 }) => archivedRevision >= revision);
  }

  async untilStored(revision: number): Promise<void> {
    const isStored = async () => (await this.#listObjects()).some(({ last }) => last >= revision);
    await until(`revision ${revision} to be in the store`, isStored, { everyMs: 1_000 });
  }

  /** By their first revision. */
  async #listObjects() {
    const { kubectl, name } = this.#cluster;
    const store = openStore(this.#store, { environment: credentials });
    try {
      const keys: string[] = [];
      for await (const { key } of store.list(changesPrefix(kubectl.namespace, name))) keys.push(key);
      return keys.flatMap((key) => parseChangeKey(key) ?? []).sort((a, b) => a.first - b.first);
    } finally {
      store.close();
    }
  }

  /** Throws if a gap was not told, or a moment differs from what the clients saw. The clients must be stopped first. */
  async check(rounds: readonly Clients[], chance: Chance): Promise<void> {
    const newest = Math.max(...rounds.map(({ revision }) => revision));
    const status = await this.untilWhole(newest);
    this.#note(status);
    const objects = await this.#listObjects();
    const folders = [...new Set(objects.map(({ folder }) => folder))];
    if (folders.length !== 1) throw new Error(`the cluster has one history, but these folders: ${folders.join(', ')}`);

    const holes = findHoles(objects, this.#first);
    const edges = [...holes, ...this.#told.values()].flatMap(({ afterRevision: after, nextRevision: next }) => [
      after,
      after + 1,
      Math.floor((after + next) / 2),
      next - 1,
      next,
    ]);
    const random = Array.from({ length: RANDOM_MOMENTS }, () => this.#first + chance.below(newest - this.#first));
    const moments = [...new Set([this.#first, ...edges, ...random, newest])].sort((a, b) => a - b);
    const refused = new Set<number>();
    for (const revision of moments) if (!(await this.#compareMoment(revision, rounds))) refused.add(revision);

    const gaps = moments.filter((revision, at) => refused.has(revision) && !refused.has(moments[at - 1]!));
    if (gaps.length !== status.gaps)
      throw new Error(`the policy counts ${status.gaps} gaps, and gaps begin at these revisions: ${gaps.join(', ')}`);
    const counts = { objects: objects.length, holes: holes.length, gaps: gaps.length };
    this.checked = { ...counts, rebuilt: moments.length - refused.size, refused: refused.size };
  }

  /** Resolves to false if the moment is refused, and lies in a gap that was told. */
  async #compareMoment(revision: number, rounds: readonly Clients[]): Promise<boolean> {
    const told = [...this.#told.values()];
    const isInGap = told.some((gap) => gap.afterRevision < revision && revision < gap.nextRevision);
    const keys = await this.#rebuild(revision).catch((error: Error) => {
      if (isInGap && error.message.includes('ARCHIVE_MOMENT_MISSING')) return undefined;
      throw new Error(`revision ${revision} is not rebuilt. Told gaps: ${JSON.stringify(told)}\n${error.message}`);
    });
    if (keys === undefined) return false;
    const wrong = rounds.flatMap((round) => round.compareKeys(keys, revision).wrong);
    if (wrong.length > 0) throw new Error(`revision ${revision} is not what clients saw:\n${wrong.join('\n')}`);
    return true;
  }

  async #rebuild(revision: number): Promise<Map<string, Found>> {
    const { kubectl, name } = this.#cluster;
    const source = [`--store=${this.#storeFile}`, `--cluster=${kubectl.namespace}/${name}`];
    const words = ['archive', 'get', ...source, '--prefix=', `--at=${revision}`, '--output=json'];
    const printed = await run(join(root, 'bin/raftsman'), words, { env: { ...process.env, ...credentials } });
    return new Map(
      (JSON.parse(printed) as { keys: PrintedKey[] }).keys.map(({ key, modRevision, version, value, valueBytes }) => [
        key,
        { revision: modRevision, version, value: Buffer.from(value ?? valueBytes!, value ? 'utf8' : 'base64') },
      ]),
    );
  }
}

/** Does not use the product's own chains, since it checks them. */
function findHoles(objects: readonly { readonly first: number; readonly last: number }[], from: number): Gap[] {
  const holes: Gap[] = [];
  let reached = from;
  for (const { first, last } of objects) {
    if (first > reached + 1) holes.push({ afterRevision: reached, nextRevision: first });
    reached = Math.max(reached, last);
  }
  return holes;
}
