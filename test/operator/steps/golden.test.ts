/**
 * What users see of each kind of restore and of a recovery, step by step. The transcripts are in
 * test/operator/resources/testdata/steps.
 */
import { test } from '@jest/globals';
import type { RaftRestore } from '../../../src/api/restore.ts';
import type { ArchiveResult, ProductComparison } from '../../../src/archives/contract/job-result.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { JobOutcome } from '../../tools/jobs/job-arguments.ts';
import { expectGoldenText } from '../resources/golden.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  recoveryOf,
  restoreOf,
  snapshotOf,
  storeOf,
} from '../resources/objects.ts';
import { Operator } from './operator.ts';
import { Survivors } from './survivors.ts';
import { Transcript } from './transcript.ts';
import { World } from './world.ts';

type Source = RaftRestore['spec']['source'];
type Target = RaftRestore['spec']['target'];

/** A cluster "c" with a snapshot "n" in a store "s". */
class Story {
  readonly world = new World();
  readonly survivors = new Survivors(this.world.server, this.world.clock);
  #transcript!: Transcript;
  #operator!: Operator;

  async begin(cluster: Live, members: 'serve' | 'get lost'): Promise<void> {
    const { server, clock, nodes } = this.world;
    const store = storeOf('s', true, { s3: { bucket: 's' } });
    this.world.apply(store);
    server.tell(server.one('RaftSnapshotStore', 's')!, store.status!);
    this.world.apply(cluster);
    await clock.advance(10_000);
    const first = new Operator({ server, clock, engine: nodes.engine });
    this.world.apply(snapshotOf('n'));
    await clock.advance(20 * 60_000);
    first.end();
    const transcript = new Transcript(server);
    const engine = transcript.watchCalls(members === 'serve' ? nodes.engine : this.survivors.engine);
    this.#transcript = transcript;
    this.#operator = new Operator({ server, clock, engine, events: transcript, polled: this.survivors.polled });
  }

  /** Everything that follows within a minute is written down below `heading`. */
  async step(heading: string, act: () => void): Promise<void> {
    this.#transcript.heading(heading);
    act();
    await this.world.clock.advance(60_000);
  }

  restore(name: string, source: Source, target: Target): Promise<void> {
    const { metadata, ...rest } = restoreOf(source);
    const restore = { ...rest, metadata: { ...metadata, name }, spec: { source, target } };
    return this.step(`A user creates RaftRestore ${name}`, () => this.world.apply(restore));
  }

  acknowledge(kind: string, name: string): Promise<void> {
    const { status } = this.world.server.one(kind, name) as { status?: Asking & { sending?: Asking } };
    const acknowledge = status?.sending?.acknowledge ?? status?.acknowledge;
    return this.step('The user acknowledges', () => this.world.edit(kind, name, { spec: { acknowledge } }));
  }

  /** The Job of this name will end so. */
  answer(job: string, outcome: JobOutcome): void {
    this.world.nodes.outcomes.set(job, outcome);
  }

  end(): string {
    this.#operator.end();
    return this.#transcript.text;
  }
}

interface Asking {
  readonly acknowledge?: string;
}

function golden(
  name: string,
  cluster: Live,
  tell: (story: Story) => Promise<void>,
  members: 'serve' | 'get lost' = 'serve',
): void {
  test(name, async () => {
    const story = new Story();
    await story.begin(cluster, members);
    await tell(story);
    expectGoldenText(`steps/${name}.txt`, story.end());
  });
}

const own = clusterOf('c');
const vault = {
  ...own,
  spec: { external: { engine: 'Vault', endpoints: ['http://vault:8200'], login: { kubernetesRole: 'backup' } } },
};
const newCluster = restoreOf({ snapshotName: 'n' }).spec.target;
const inPlace = { cluster: { name: 'c' } };
const snapshot = { snapshotName: 'n' };
const newest = { newest: { storeName: 's', clusterName: 'c', verified: false } };
const moment = { moment: { clusterName: 'c', revision: 700 } };
const file = { archive: { storeName: 's', key: 'a.snap' } };

const failure = (code: string, message: string): JobOutcome => ({ error: { code, message, permanent: true } });
const whole: ArchiveResult = { ...archiveResult, key: 'a.snap', checksum: checksumHex, hash: 'aa' };
const compared = (comparison: Partial<ProductComparison>): JobOutcome => ({
  ...whole,
  comparison: { entries: 5, missing: 0, newer: 0, ...comparison },
});

/** One restore for each way in which the Job that reads the archive can end it. */
async function refuseArchives(story: Story, target: Target): Promise<void> {
  const refusals: Record<string, readonly [Source, JobOutcome]> = {
    damaged: [snapshot, failure('ARCHIVE_TRUNCATED', 'the archive ends too early')],
    unreadable: [snapshot, failure('ARCHIVE_READ_FAILED', 'the connection was reset')],
    missing: [file, failure('STORE_KEY_MISSING', 'there is no a.snap')],
    none: [newest, { key: '', notes: ['a.snap is damaged'] }],
  };
  for (const [name, [source, outcome]] of Object.entries(refusals)) {
    story.answer(`${name}-verify`, outcome);
    await story.restore(name, source, target);
  }
}

/** One restore for each way in which a whole archive does not suit a cluster that the operator runs. */
async function refuseMisfits(story: Story, target: Target): Promise<void> {
  const { revision: _, ...foreign } = whole;
  const misfits: Record<string, readonly [Source, JobOutcome]> = {
    foreign: [file, foreign],
    changed: [snapshot, { ...whole, checksum: 'cd'.repeat(32) }],
    'over-quota': [file, { ...whole, stateBytes: 20 * 2 ** 30 }],
  };
  for (const [name, [source, outcome]] of Object.entries(misfits)) {
    story.answer(`${name}-verify`, outcome);
    await story.restore(name, source, target);
  }
}

const doubtful: ArchiveResult = { ...whole, stateBytes: 600 * 2 ** 20, users: { enabled: true, root: [] } };

golden('new-cluster', own, (story) => story.restore('r', snapshot, newCluster));

golden('new-cluster-with-doubts', own, (story) => {
  story.answer('r-verify', doubtful);
  return story.restore('r', newest, newCluster);
});

golden('new-cluster-refused', own, async (story) => {
  await refuseArchives(story, newCluster);
  await refuseMisfits(story, newCluster);
});

golden('in-place-moment-and-undo', own, async (story) => {
  await story.restore('r', moment, inPlace);
  await story.restore('u', { undoOf: 'r' }, inPlace);
  await story.restore('again', { undoOf: 'r' }, inPlace);
});

golden('in-place-archive', own, (story) =>
  story.restore('r', snapshot, { cluster: { name: 'c', safetyStoreName: 's' } }),
);

golden('in-place-with-doubts', own, (story) => {
  story.answer('r-verify', doubtful);
  return story.restore('r', newest, inPlace);
});

golden('in-place-refused', own, async (story) => {
  await refuseArchives(story, inPlace);
  await refuseMisfits(story, inPlace);
  story.answer('compacted-verify', failure('ARCHIVE_MOMENT_MISSING', 'it was compacted'));
  await story.restore('compacted', moment, inPlace);
  await story.restore('undo', { undoOf: 'damaged' }, inPlace);
});

golden('vault', vault, async (story) => {
  story.answer('r-look', compared({ missing: 2, newer: 3 }));
  story.answer('r-send', whole);
  story.answer('r-compare', compared({ isApplied: true }));
  await story.restore('r', snapshot, inPlace);
  await story.step('The user gives a wrong value', () =>
    story.world.edit('RaftRestore', 'r', { spec: { acknowledge: 'yes' } }),
  );
  await story.acknowledge('RaftRestore', 'r');
});

golden('vault-refused', vault, async (story) => {
  await refuseArchives(story, inPlace);
  await story.restore('moment', moment, inPlace);
  await story.restore('undo', { undoOf: 'damaged' }, inPlace);
});

const recover = (survivors: number) => async (story: Story) => {
  story.survivors.loseAllBut(survivors);
  await story.step('A user creates RaftRecovery y', () => story.world.apply(recoveryOf()));
  if (survivors === 0) return;
  await story.acknowledge('RaftRecovery', 'y');
  await story.step('The other members have joined', () => story.survivors.grow());
};

golden('recovery', own, recover(1), 'get lost');
golden(
  'recovery-of-etcd-with-a-choice',
  clusterOf('c', { replicas: 5, engine: { type: 'Etcd' } }),
  recover(2),
  'get lost',
);
golden('recovery-without-survivor', own, recover(0), 'get lost');
