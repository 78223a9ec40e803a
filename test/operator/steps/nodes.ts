/** The work on the nodes: Jobs, which use buckets in memory, and the members of restored clusters. */
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import type { ArchiveFacts } from '../../../src/archives/stores/archive-facts.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import type { Job } from '../../../src/kube/kinds.ts';
import type { Live, Manifest } from '../../../src/kube/objects.ts';
import { ownedBy } from '../../../src/kube/objects.ts';
import type { ManualClock } from '../../base/manual-clock.ts';
import type { JobOutcome } from '../../tools/jobs/job-arguments.ts';
import type { ApiServer } from './api-server.ts';
import { Members } from './members.ts';

/** The time in which a pod starts, does its work and ends. */
const STARTS_MS = 1_000;
const WORKS_MS = 5_000;
const ENDS_MS = 5_000;

interface JobSpec {
  readonly ttlSecondsAfterFinished?: number;
  readonly template: {
    readonly metadata: { readonly labels: Readonly<Record<string, string>> };
    readonly spec: {
      readonly containers: readonly [
        {
          readonly args: readonly string[];
          readonly env: readonly { readonly name: string; readonly value?: string }[];
        },
      ];
    };
  };
}

export class Nodes {
  /** The archives of each bucket by key. */
  readonly buckets = new Map<string, Map<string, ArchiveResult>>();
  /** The keys of all written archives, in order. */
  readonly written: string[] = [];
  /** The outcomes of Jobs by their names, in place of their work. */
  readonly outcomes = new Map<string, JobOutcome>();
  /** What `note` has written beside each archive, by its key. */
  readonly noted = new Map<string, ArchiveFacts | undefined>();
  readonly members: Members;
  readonly #server: ApiServer;
  readonly #clock: ManualClock;

  constructor(server: ApiServer, clock: ManualClock) {
    this.#server = server;
    this.#clock = clock;
    this.members = new Members(server, clock);
    server.subscribe((before, after) => {
      if (after?.kind === 'Job') {
        const job = after as Live<Job>;
        if (!before) this.#start(job);
        else this.#expire(job);
      }
      if (after?.kind === 'RaftCluster' && !before)
        clock.after(STARTS_MS, () => this.#form(after as Live<RaftCluster>));
    });
  }

  /** Members answer with the data of the only archive that is restored. */
  get engine(): Partial<Engine> {
    return { ...this.members.engine, fingerprint: async (_, revision = 0) => ({ revision, keys: 5, hash: 'aa' }) };
  }

  bucket(name: string): Map<string, ArchiveResult> {
    const found = this.buckets.get(name) ?? new Map<string, ArchiveResult>();
    this.buckets.set(name, found);
    return found;
  }

  #isThere({ metadata }: Live<Job>): boolean {
    return this.#server.one('Job', metadata.name)?.metadata.uid === metadata.uid;
  }

  #start(job: Live<Job>): void {
    const { template } = job.spec as unknown as JobSpec;
    this.#clock.after(STARTS_MS, () => {
      if (!this.#isThere(job)) return;
      const manifest: Manifest = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          name: `${job.metadata.name}-pod`,
          namespace: 'default',
          labels: template.metadata.labels,
          ownerReferences: [ownedBy(job)],
        },
        spec: template.spec,
      };
      const pod = this.#server.create(manifest);
      this.#server.tell(pod, { phase: 'Running', podIP: '10.0.0.9' });
      this.#clock.after(WORKS_MS, () => {
        if (!this.#isThere(job)) return;
        const outcome = this.outcomes.get(job.metadata.name) ?? this.#work(template.spec.containers[0]);
        this.#clock.after(ENDS_MS, () => this.#end(job, pod, outcome));
      });
    });
  }

  #end(job: Live<Job>, pod: Live, outcome: JobOutcome): void {
    if (!this.#isThere(job)) return;
    const isGood = !('error' in outcome);
    const terminated = { exitCode: isGood ? 0 : 3, message: JSON.stringify(outcome) };
    this.#server.tell(pod, {
      phase: isGood ? 'Succeeded' : 'Failed',
      containerStatuses: [{ name: 'job', state: { terminated } }],
    });
    const at = timestamp(new Date(this.#clock.now()));
    const ended = this.#server.tell(this.#server.one('Job', job.metadata.name)!, {
      conditions: [{ type: isGood ? 'Complete' : 'Failed', status: 'True' }],
      ...(isGood ? { completionTime: at } : {}),
    });
    this.#expire(ended as Live<Job>);
  }

  /** Kubernetes deletes a finished Job after this time. */
  #expire(job: Live<Job>): void {
    const { ttlSecondsAfterFinished: seconds } = job.spec as unknown as JobSpec;
    if (seconds === undefined || job.status?.conditions === undefined) return;
    this.#clock.after(seconds * 1000, () => {
      if (this.#isThere(job)) this.#server.delete('Job', job.metadata);
    });
  }

  #work({ args: [, verb, request], env }: JobSpec['template']['spec']['containers'][0]): JobOutcome {
    const given = (name: string) => JSON.parse(request!)[name] ?? '';
    if (verb === 'moment') return this.members.moment;
    const bucketIn = (prefix = '') => {
      const spec = env.find(({ name }) => name === `${prefix}RAFTSMAN_STORE`)?.value ?? '{}';
      return this.bucket((JSON.parse(spec) as { s3: { bucket: string } }).s3.bucket);
    };
    const bucket = bucketIn(verb === 'copy' ? 'TARGET_' : '');
    const key = given('key');
    const missing = { error: { code: 'STORE_KEY_MISSING', message: `there is no ${key}`, permanent: true } };
    const write = (archive: ArchiveResult) => {
      // As with `once`: an archive that an earlier pod has written stays.
      if (!bucket.has(key)) {
        bucket.set(key, { ...archive, key });
        this.written.push(key);
      }
      return bucket.get(key)!;
    };
    switch (verb) {
      case 'save':
        return write(this.#archive(given('cluster')));
      case 'copy': {
        const first = bucketIn('SOURCE_').get(given('from'));
        return first ? write(first) : missing;
      }
      case 'verify':
        return bucket.get(key) ?? missing;
      case 'find': {
        const found = [...bucket.keys()].filter((one) => one.startsWith(given('prefix')));
        return found.length === 0 ? { key: '' } : bucket.get(found.sort().at(-1)!)!;
      }
      case 'note':
        this.noted.set(key, given('facts'));
        return { key };
      case 'delete':
        bucket.delete(key);
        return { key };
      default:
        throw new Error(`these nodes do not run ${verb}`);
    }
  }

  #archive(cluster: string): ArchiveResult {
    const revision = Math.floor(this.#clock.monotonic() / 1000);
    const createdAt = timestamp(new Date(this.#clock.now()));
    const { clusterId } = this.#server.one<RaftCluster>('RaftCluster', cluster)?.status ?? {};
    const engine = { engine: 'Embedded', engineVersion: '0.1.0', clusterId, cluster };
    return {
      key: '',
      index: 12,
      term: 2,
      sizeBytes: 999,
      checksum: 'ab'.repeat(32),
      revision,
      keys: 5,
      hash: 'aa',
      stateBytes: 99,
      createdAt,
      ...engine,
    };
  }

  #form(cluster: Live<RaftCluster>): void {
    const there = this.#server.one<RaftCluster>('RaftCluster', cluster.metadata.name);
    if (there) this.members.form(there);
  }
}
