/** A new cluster, as its real plan moves it. The test answers for its Jobs. */

import type { RaftClusterStatus } from '../../../src/api/cluster.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { FoundBackups } from '../../../src/archives/contract/found-backups.ts';
import type { BackupsObserved } from '../../../src/operator/clusters/managed/auto-restore/observe-backups.ts';
import { type ClusterAction, planCluster } from '../../../src/operator/clusters/managed/cluster-plan.ts';
import { isNamed, listSearchedStores } from '../../../src/operator/rebuild/searched-stores.ts';
import { STORE } from '../../../src/operator/resources/labels.ts';
import { look } from '../clusters/managed/scene.ts';
import {
  completeJob,
  endedPod,
  failedJob,
  jobOf,
  ownerOf,
  type policyOf,
  runningVerb,
  type snapshotOf,
  type storeOf,
} from '../resources/objects.ts';

export type Answer = FoundBackups | 'fails' | 'hangs';
type Ask = (store: string) => Answer | Promise<Answer>;

const away = { error: { code: 'STORE_UNREACHABLE', message: 'no route', permanent: true } };

export class Rebuild {
  apiBehindMs = 0;
  stores: ReturnType<typeof storeOf>[] = [];
  policies: ReturnType<typeof policyOf>[];
  restores: BackupsObserved['restores'] = [];
  annotations: Record<string, string> = {};
  snapshots: ReturnType<typeof snapshotOf>[] = [];
  policiesDueInMs = 0;
  /** The stores that the namespace has, whether anything names them or not. */
  others: string[] = [];
  answerDueInMs = 30_000;
  hasSeed = false;
  status: RaftClusterStatus | undefined;
  readonly done: ClusterAction[] = [];
  readonly #autoRestore: object | undefined;
  readonly #created: string;
  readonly #jobs = new Map<string, { job: ReturnType<typeof jobOf>; pods: ReturnType<typeof endedPod>[] }>();

  constructor(autoRestore: object | undefined, policies: Rebuild['policies'], created: string) {
    this.#autoRestore = autoRestore;
    this.policies = policies;
    this.#created = created;
  }

  observe() {
    const { status, policies, annotations, restores, snapshots, policiesDueInMs, hasSeed } = this;
    const more = { creationTimestamp: this.#created, annotations };
    const seen = look({ spec: { autoRestore: this.#autoRestore }, more, status, policies, snapshots });
    const stores = listSearchedStores(seen.cluster, policies, status?.formed ? [] : this.others).map((one) => ({
      ...one,
      dueInMs: isNamed(one) ? undefined : this.answerDueInMs,
      store: this.stores.find(({ metadata }) => metadata.name === one.name),
    }));
    const all = [...this.#jobs.values()];
    const [jobs, jobPods] = [all.map(({ job }) => job), all.flatMap(({ pods }) => pods)];
    return {
      ...seen,
      backups: { stores, jobs, jobPods, restores, deletedIds: [], isFollowed: false, policiesDueInMs, hasSeed },
    };
  }

  /** Plans until no Job is created or deleted any more. */
  async settle(now: Date, ask: Ask): Promise<RaftClusterStatus> {
    for (let round = 0; round < 10; round++) {
      const { actions } = planCluster(this.observe(), now);
      this.done.push(...actions);
      for (const action of actions) {
        if (action.kind === 'status') this.status = action.status;
        if (action.kind === 'deleteJob') this.#jobs.delete(action.name);
        if (action.kind === 'createJob') await this.#run(action, now, ask);
      }
      if (!actions.some(({ kind }) => kind.endsWith('Job'))) return this.status!;
    }
    throw new Error('the plan creates and deletes Jobs without end');
  }

  start(): void {
    this.status = { ...this.status, autoRestore: undefined, formed: true, clusterId: 'new' };
  }

  async #run({ job: { metadata } }: Extract<ClusterAction, { kind: 'createJob' }>, now: Date, ask: Ask) {
    const answer = await ask({ ...metadata.labels, ...metadata.annotations }[STORE]!);
    const state = answer === 'hangs' ? {} : answer === 'fails' ? failedJob() : completeJob;
    const made = jobOf(metadata.name, ownerOf('RaftCluster', 'c'), state, runningVerb('survey'));
    const job = {
      ...made,
      metadata: {
        ...made.metadata,
        annotations: metadata.annotations,
        creationTimestamp: timestamp(new Date(now.getTime() - this.apiBehindMs)),
      },
    };
    const pod =
      answer === 'fails'
        ? endedPod(job, JSON.stringify(away), 3)
        : endedPod(job, JSON.stringify({ key: '', backups: answer }), 0);
    this.#jobs.set(metadata.name, { job, pods: answer === 'hangs' ? [] : [pod] });
  }
}
