import { describe, expect, test } from '@jest/globals';
import { maxRunName } from '../../../../../src/api/snapshot.ts';
import { embeddedProfile } from '../../../../../src/engines/embedded/embedded-profile.ts';
import { etcdProfile } from '../../../../../src/engines/etcd/etcd-profile.ts';
import {
  type MemberVersion,
  planVersion,
  type VersionInput,
} from '../../../../../src/operator/clusters/managed/updates/version-change.ts';
import { snapshotName } from '../../../../../src/operator/resources/backups/snapshot-first.ts';
import { clusterOf, condition, formedStatus, policyOf, settings, snapshotOf } from '../../../resources/objects.ts';

interface Scene extends Partial<Omit<VersionInput, 'members' | 'cluster' | 'image'>> {
  readonly engine?: object;
  readonly generation?: number;
  readonly said?: string;
}

/** Members with their version, and whether they run the present spec: `3.5.35` does not, `3.6.8!` does. */
function input(versions: string, { engine = {}, generation = 1, said, ...rest }: Scene = {}): VersionInput {
  const profile = etcdProfile;
  const status = { ...formedStatus, ...(said === undefined ? {} : { version: said }) };
  const cluster = clusterOf('c', { engine: { type: 'Etcd', ...engine } }, status, { generation });
  const image = profile.image(cluster.spec.engine, settings);
  const members = versions.split(' ').map((text, ordinal): MemberVersion => {
    const version = text.replace('!', '');
    const outdated = !text.endsWith('!');
    return {
      name: `c-${ordinal}`,
      outdated,
      image: outdated ? `etcd:v${version}` : image,
      ...(version === 'silent' ? {} : { version }),
    };
  });
  const policies = [policyOf()];
  return { cluster, profile, image, members, formed: true, quorum: true, snapshots: [], policies, ...rest };
}

const plan = (versions: string, scene?: Scene) => planVersion(input(versions, scene));
const to = (version: string): Scene => ({ engine: { version } });
const nameFor = (version: string) => {
  const { cluster, image } = input('3.5.35', to(version));
  return snapshotName(cluster, image);
};

describe('allowed versions', () => {
  test.each([
    ['a downgrade by two minor versions', '3.7.5 3.7.5 3.7.5', '3.5.35'],
    ['a minor that is skipped', '3.5.35 3.5.35 3.5.35', '3.7.0'],
    ['a minor version that the last members would skip', '3.6.8! 3.5.35 3.5.35', '3.7.0'],
  ])('%s is refused, with the reason', (_, versions, version) => {
    const made = plan(versions.replaceAll('!', ''), to(version));
    expect(made).toMatchObject({ kind: 'refused', waiting: { reason: 'VersionRefused' } });
    expect(JSON.stringify(made)).toContain(version.slice(0, 3));
  });

  test('an invalid version is refused, also before there is any member', () => {
    expect(plan('3.6.8! 3.6.8!', to('newest'))).toMatchObject({
      kind: 'refused',
      waiting: { reason: 'EngineInvalid' },
    });
    expect(planVersion({ ...input('', to('3')), members: [], formed: false })).toMatchObject({ kind: 'refused' });
  });

  test('a forbidden flag is refused before a member fails because of it', () => {
    const flags = { 'data-dir': '/elsewhere' };
    expect(plan('3.6.8! 3.6.8!', { engine: { flags } })).toMatchObject({ waiting: { reason: 'EngineInvalid' } });
  });

  test('midway, new members can go back as long as an old one runs, without a snapshot', () => {
    expect(plan('3.5.35! 3.5.35! 3.6.8', to('3.5.35'))).toEqual({ kind: 'free' });
    expect(plan('3.7.5 3.7.5 3.7.5', to('3.5.35'))).toMatchObject({ kind: 'refused' });
  });

  test('without an answer, the members’ last one counts', () => {
    const scene = { ...to('3.5.35'), quorum: false };
    expect(plan('silent silent silent', { ...scene, said: '3.7.5' })).toMatchObject({ kind: 'refused' });
    expect(plan('silent silent silent', { ...scene, said: '3.5.35' })).toEqual({ kind: 'free' });
  });

  test('the image decides: a member with it knows the version', () => {
    const engine = { image: 'mirror/etcd:stable' };
    expect(plan('3.6.8 3.6.8 3.5.35!', { engine })).toMatchObject({ kind: 'free' });
    expect(plan('3.7.5 3.7.5 3.7.5', { engine: { image: 'mirror/etcd:v3.5.35' } })).toMatchObject({ kind: 'refused' });
    expect(plan('3.6.8 3.6.8 3.6.8', { engine: { image: 'mirror/etcd:v3.6.8' } })).toEqual({ kind: 'free' });
  });
});

describe('one minor version back', () => {
  /** `3.6.18/3.5.0`: a member of 3.6.18 that keeps its data in the format of 3.5. */
  const held = (versions: string, scene: Scene) => {
    const { members, ...rest } = input(versions.replaceAll(/\/\S+?(?=!|\s|$)/g, ''), scene);
    const forms = versions.split(' ').map((text) => /\/([^!]+)/.exec(text)?.[1]);
    const formed = members.map((member, at) => (forms[at] ? { ...member, storageVersion: forms[at] } : member));
    return planVersion({ ...rest, members: formed });
  };
  const taken = () =>
    snapshotOf(
      nameFor('3.5.37'),
      {},
      { completionTime: '2026-11-22T02:13:00Z', conditions: [condition('Complete', 'True', 'Succeeded')] },
    );

  test('takes a snapshot, then members convert their data, and none is replaced before all of them have', () => {
    expect(held('3.6.18/3.6.0 3.6.18/3.6.0 3.6.18/3.6.0', to('3.5.37'))).toMatchObject({ kind: 'snapshot' });
    const after = { ...to('3.5.37'), snapshots: [taken()] };
    expect(held('3.6.18/3.6.0 3.6.18/3.6.0 3.6.18/3.6.0', after)).toMatchObject({
      kind: 'downgrade',
      action: 'enable',
      to: '3.5',
    });
    expect(held('3.6.18/3.5.0 3.6.18/3.6.0 3.6.18', after)).toMatchObject({
      kind: 'downgrade',
      message: expect.stringMatching(/waiting for c-1, c-2$/),
    });
    expect(held('3.6.18/3.5.0 3.6.18/3.5.0 3.6.18/3.5.0', after)).toEqual({ kind: 'free' });
    expect(held('3.6.18/3.5.0 3.6.18/3.5.0 3.5.37!', after)).toEqual({ kind: 'free' });
  });

  test('is cancelled with the change of the spec, as long as no member was replaced', () => {
    const back = held('3.6.18/3.5.0! 3.6.18/3.5.0! 3.6.18/3.5.0!', to('3.6.18'));
    expect(back).toMatchObject({ kind: 'downgrade', action: 'cancel', to: '3.5' });
    expect(held('3.6.18/3.6.0! 3.6.18/3.6.0!', to('3.6.18'))).toEqual({ kind: 'free' });
    expect(held('3.5.37! 3.5.37!', to('3.5.37'))).toEqual({ kind: 'free' });
    expect(held('3.6.18/3.5.0! 3.5.37!', to('3.6.18'))).toEqual({ kind: 'free' });
  });
});

describe('a snapshot first', () => {
  const ended = (reason: 'Succeeded' | 'Failed') =>
    snapshotOf(
      nameFor('3.6.8'),
      {},
      {
        completionTime: '2026-11-22T02:13:00Z',
        conditions: [condition('Complete', reason === 'Succeeded' ? 'True' : 'False', reason, 'bucket is full')],
      },
    );

  test('is taken of the cluster, into the store of its policy, and has no owner', () => {
    const made = plan('3.5.35 3.5.35 3.5.35', to('3.6.8'));
    expect(made).toMatchObject({
      kind: 'snapshot',
      make: {
        kind: 'RaftSnapshot',
        metadata: {
          name: nameFor('3.6.8'),
          labels: { 'raftsman.dev/cluster': 'c' },
          annotations: { 'raftsman.dev/before-version': '3.6.8' },
        },
        spec: { clusterName: 'c', storeName: 's', deletionPolicy: 'Retain' },
      },
    });
    expect(JSON.stringify(made)).not.toContain('ownerReferences');
  });

  test('is waited for, with its own reason', () => {
    const running = snapshotOf(
      nameFor('3.6.8'),
      {},
      { conditions: [condition('Complete', 'False', 'StoreNotReady', 'the store is not ready')] },
    );
    const waits = plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [running] });
    expect(waits).toEqual({
      kind: 'snapshot',
      message: `RaftSnapshot "${nameFor('3.6.8')}" is taken before the update to 3.6.8: the store is not ready`,
    });
    expect(plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [ended('Succeeded')] })).toEqual({ kind: 'free' });
  });

  test('that failed stops the change, with the reason; another change of the spec tries again', () => {
    const failed = plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [ended('Failed')] });
    expect(failed).toMatchObject({ kind: 'failed', waiting: { reason: 'SnapshotFailed' } });
    expect(JSON.stringify(failed)).toContain('bucket is full');
    const again = plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [ended('Failed')], generation: 2 });
    expect(again).toMatchObject({ kind: 'snapshot', make: {} });
  });

  test('uses the next free name if the store still has an archive of a deleted one', () => {
    const rejected = snapshotOf(
      nameFor('3.6.8'),
      {},
      {
        completionTime: '2026-11-22T02:13:00Z',
        conditions: [condition('Complete', 'False', 'Rejected', 'taken before')],
      },
    );
    const next = plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [rejected] });
    expect(next).toMatchObject({ kind: 'snapshot', make: { metadata: {} } });
    const { name } = (next as { make: { metadata: { name: string } } }).make.metadata;
    expect(name).not.toBe(nameFor('3.6.8'));
    const also = { ...rejected, metadata: { ...rejected.metadata, name } };
    const third = plan('3.5.35 3.5.35', { ...to('3.6.8'), snapshots: [rejected, also] });
    expect([nameFor('3.6.8'), name]).not.toContain(
      (third as { make: { metadata: { name: string } } }).make.metadata.name,
    );
  });

  test('is not needed without a new version, for a cluster that has not formed, and once a member runs the version', () => {
    expect(plan('3.6.8 3.6.8', to('3.6.8'))).toEqual({ kind: 'free' });
    expect(plan('3.5.35 3.5.35', { ...to('3.6.8'), formed: false })).toEqual({ kind: 'free' });
    expect(plan('3.5.35 3.5.35 3.6.8!', to('3.6.8'))).toEqual({ kind: 'free' });
    expect(plan('3.5.35 3.5.35 silent', to('3.6.8'))).toMatchObject({ kind: 'snapshot' });
  });

  test('cannot be taken without a policy or a quorum: that is reported, and the change goes on', () => {
    const without = plan('3.5.35 3.5.35', { ...to('3.6.8'), policies: [] });
    expect(without).toMatchObject({ kind: 'free', note: expect.stringContaining('RaftSnapshotPolicy') });
    const lost = plan('3.5.35 silent silent', { ...to('3.6.8'), quorum: false });
    expect(lost).toMatchObject({ kind: 'free', note: expect.stringContaining('too few') });
  });

  test('is taken again after members returned to the old version, since the first one lacks later writes', () => {
    const first = ended('Succeeded');
    const isDone = { ...first, status: { ...first.status, completionTime: '2026-11-22T02:00:00Z' } };
    const scene = { ...to('3.6.8'), snapshots: [isDone] };
    const since = (...times: string[]) => {
      const { members, ...rest } = input('3.5.35 3.5.35', scene);
      return planVersion({ ...rest, members: members.map((one, at) => ({ ...one, since: times[at] })) });
    };
    expect(since('2026-11-21T00:00:00Z', '2026-11-22T03:00:00Z')).toEqual({ kind: 'free' });
    const again = since('2026-11-22T03:00:00Z', '2026-11-22T03:01:00Z');
    expect(again).toMatchObject({ kind: 'snapshot', make: { kind: 'RaftSnapshot' } });
    expect(JSON.stringify(again)).not.toContain(first.metadata.name);
  });

  test('uses the store of a policy that can take snapshots at present', () => {
    const named = (name: string, storeName: string, ready: boolean) => {
      const policy = policyOf(
        { storeName },
        { conditions: [condition('Ready', ready ? 'True' : 'False', 'Scheduled')] },
      );
      return { ...policy, metadata: { ...policy.metadata, name } };
    };
    const policies = [named('a', 'broken', false), named('b', 'good', true), named('c', 'other', true)];
    expect(plan('3.5.35', { ...to('3.6.8'), policies })).toMatchObject({ make: { spec: { storeName: 'good' } } });
    const broken = policies.slice(0, 1);
    expect(plan('3.5.35', { ...to('3.6.8'), policies: broken })).toMatchObject({
      make: { spec: { storeName: 'broken' } },
    });
  });

  test('is taken before another image of the embedded engine, whose members do not report their release', () => {
    const embedded = { profile: embeddedProfile, engine: { type: 'Embedded', image: 'raftsman:next' } };
    expect(plan('3.6.0 3.6.0', embedded)).toMatchObject({ kind: 'snapshot' });
    const own = { profile: embeddedProfile, engine: { type: 'Embedded' } };
    expect(plan('3.6.0 3.6.0', own)).toMatchObject({ kind: 'snapshot' });
    expect(planVersion({ ...input('3.6.0 3.6.0', own), image: 'etcd:v3.6.0' })).toEqual({ kind: 'free' });
    // Members that run this version already, and silent members with the same image.
    expect(plan('3.6.0 3.6.0!', own)).toEqual({ kind: 'free' });
    const silent = planVersion({ ...input('silent silent', own), image: 'etcd:vsilent' });
    expect(silent).toEqual({ kind: 'free' });
  });

  test('has a valid name, however long the cluster’s is, and another one for each cluster', () => {
    const long = 'a'.repeat(40);
    const name = snapshotName(clusterOf(long), 'etcd:v3.6.8');
    expect(name.length).toBeLessThanOrEqual(maxRunName);
    expect(name).toMatch(/^a+-before-[0-9a-f]{10}$/);
    expect(snapshotName(clusterOf(long, {}, undefined, { uid: 'another' }), 'etcd:v3.6.8')).not.toBe(name);
    expect(snapshotName(clusterOf(long), 'etcd:v3.6.9')).not.toBe(name);
  });
});
