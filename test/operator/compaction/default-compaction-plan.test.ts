/** What the operator does near the quota of a cluster without a policy. */
import { expect, test } from '@jest/globals';
import type { RaftCompaction } from '../../../src/api/compaction.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { planDefaultCompaction } from '../../../src/operator/compaction/default-compaction-plan.ts';
import { judgeCluster } from '../../../src/operator/health/health.ts';
import { findQuotaGuard } from '../../../src/operator/resources/space/quota-guard.ts';
import { clusterOf, condition, formedStatus, meta, now, viewsOf } from '../resources/objects.ts';

const MiB = 1 << 20;

/** Its runs end at once, and free nothing. */
class Story {
  cluster = clusterOf('c', {}, formedStatus);
  runs: Live<RaftCompaction>[] = [];
  created = 0;
  writes = 0;
  kinds: string[] = [];
  outcome = 'Succeeded';
  refused: string | undefined;
  #ms = now.getTime();

  pass(seconds: number, percent: number): this {
    const sizes = { sizeInUseBytes: percent * MiB, quotaBytes: 100 * MiB };
    const answers = new Map([...viewsOf('c')].map(([name, { status }]) => [name, { ...status!, ...sizes }]));
    for (const end = this.#ms + seconds * 1000; this.#ms < end; this.#ms += 10_000) {
      const { cluster, refused } = this;
      const space = {
        cluster,
        answers,
        compactions: this.runs,
        archiving: [],
        samples: [],
        ...findQuotaGuard(cluster, [])!,
      };
      for (const action of planDefaultCompaction({ cluster, space, refused }, new Date(this.#ms)).actions) {
        if (action.kind === 'create' && refused) break;
        this.writes++;
        this.kinds.push(action.kind);
        if (action.kind === 'status') this.cluster = { ...cluster, status: action.status };
        if (action.kind === 'delete') this.runs = this.runs.filter((run) => run !== action.run);
        if (action.kind === 'create') this.#run(action.run);
      }
    }
    return this;
  }

  #run(run: RaftCompaction): void {
    const conditions = [condition('Complete', this.outcome === 'Succeeded' ? 'True' : 'False', this.outcome)];
    const status = { conditions, completionTime: timestamp(new Date(this.#ms)) };
    this.runs.push({ ...run, metadata: meta(run.metadata.name, run.metadata), status });
    this.created++;
  }

  get trouble() {
    return judgeCluster(this.cluster, { runs: [], policies: [] }, this.#ms).troubles.find(({ title }) =>
      title.startsWith('It is near its quota'),
    );
  }
}

test('nothing is written below 80 %. Then a run keeps five minutes, and belongs to the cluster', () => {
  const story = new Story().pass(600, 79);
  expect(story.writes).toBe(0);
  expect(story.pass(10, 80).runs).toMatchObject([
    {
      metadata: { ownerReferences: [{ kind: 'RaftCluster', name: 'c' }] },
      spec: { clusterName: 'c', keepSeconds: 300, disarm: true, urgentBecause: expect.stringContaining('80 %') },
    },
  ]);
});

test('the event of a run comes before the status, whose write can fail', () => {
  const story = new Story().pass(10, 80);
  expect(story.kinds.slice(0, 3)).toEqual(['create', 'event', 'status']);
});

test('a run that cannot help is not repeated, and the health says so until there is room', () => {
  const story = new Story().pass(3600, 85);
  expect([story.created, story.trouble?.command]).toEqual([1, 'kubectl raftsman usage c -n default']);
  expect(story.trouble?.message).toContain('keep fewer old revisions with a RaftCompactionPolicy');
  expect(story.pass(10, 20).cluster.status?.nearQuota).toBeUndefined();
});

test('failed runs are reported and repeated less and less often. Three stay, and all those of users', () => {
  const story = Object.assign(new Story(), { outcome: 'Failed' }).pass(10, 85);
  const ofUser = { ...story.runs[0]!, metadata: meta('mine') };
  story.runs.push(ofUser);
  story.pass(3600, 85);
  expect([story.created, story.runs.length, story.runs[0]]).toEqual([9, 4, ofUser]);
  expect(story.trouble?.title).toMatch(/held up$/);
});

test('a refusal by Kubernetes is reported once', () => {
  const story = Object.assign(new Story(), { refused: 'exceeded quota' }).pass(600, 85);
  expect([story.writes, story.trouble?.message]).toEqual([1, expect.stringContaining('exceeded quota')]);
});

test('the record is removed once a policy takes over', () => {
  const { cluster } = new Story().pass(60, 85);
  expect(planDefaultCompaction({ cluster }, now).actions).toEqual([{ kind: 'status', status: formedStatus }]);
});
