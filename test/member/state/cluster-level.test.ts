import { describe, expect, test } from '@jest/globals';
import { genesisFrom } from '../../../src/member/peers/member-ids.ts';
import { asMemberId, type MemberId } from '../../../src/member/raft/types.ts';
import { ClusterLevel } from '../../../src/member/state/cluster-level.ts';
import { KeyValues } from '../../../src/member/state/kv.ts';
import type { KvEntryKind } from '../../../src/member/state/kv-entries.ts';
import { encodeEntry } from '../../../src/member/state/kv-entries.ts';
import { MemberDirectory } from '../../../src/member/state/member-directory.ts';

const [a, b, c] = ['a', 'b', 'c'].map(asMemberId) as [MemberId, MemberId, MemberId];
const genesis = [a, b, c].map((id) => ({ id, name: `m-${id}`, peerUrls: [`http://${id}:1`] }));

/** Member `a` of three, with the levels that it knows of the others. */
function memberOf(clusterLevel: number, heard: Partial<Record<'b' | 'c', number>>) {
  const directory = MemberDirectory.of(genesis, clusterLevel);
  directory.publish(b, 'm-b', []);
  return new ClusterLevel({ self: a, directory: () => directory, levelOf: (id) => heard[id as 'b' | 'c'] });
}

function refusalOf(level: ClusterLevel, kind: KvEntryKind): string | undefined {
  try {
    level.expectKnown(kind);
    return undefined;
  } catch (error) {
    expect(error).toMatchObject({ code: 'ETCD_MEMBER_TOO_OLD', status: 14 });
    return (error as Error).message;
  }
}

describe('the level of a cluster', () => {
  test.each<[string, number, Partial<Record<'b' | 'c', number>>, number | undefined, RegExp | undefined]>([
    ['is raised when all members know more', 0, { b: 1, c: 1 }, 1, /try again/],
    ['is raised to the highest level that both new and older members know', 0, { b: 7, c: 1 }, 1, /try again/],
    ['waits for an old member, which is named', 0, { b: 0, c: 1 }, undefined, /m-b runs a version that has none/],
    ['waits for a silent member, which is named', 0, { b: 1 }, undefined, /member c has not been heard/],
    ['stays while members are down', 1, {}, undefined, undefined],
    [
      'is not raised beside a member that was downgraded',
      1,
      { b: 0, c: 1 },
      undefined,
      /m-b runs a version that has none/,
    ],
    ['is raised by one step if an older member stays', 0, { b: 2, c: 1 }, 1, /leases and users .* try again/],
  ])('%s', (_, clusterLevel, heard, raised, refusal) => {
    const level = memberOf(clusterLevel, heard);
    expect(level.raised).toBe(raised);
    expect(refusalOf(level, 'put')).toBeUndefined();
    const said = refusalOf(level, 'leaseGrant');
    if (refusal === undefined) expect(said).toBeUndefined();
    else expect(said).toMatch(refusal);
  });

  test('names the features that cannot be used yet: members of version 0.2.0 do not know the alarm CORRUPT', () => {
    const level = memberOf(2, { b: 1, c: 2 });
    expect(refusalOf(level, 'leaseGrant')).toBeUndefined();
    expect(refusalOf(level, 'door')).toBe(
      'raftsman: the alarm CORRUPT can be raised when all members know it; member m-b runs a version that has none: update it',
    );
    expect(refusalOf(memberOf(2, {}), 'door')).toBeUndefined();
  });

  test('is part of the state: an entry raises it, no entry lowers it, and a snapshot has it', async () => {
    const keyValues = new KeyValues({ genesis });
    const apply = (index: number, level?: number) => {
      const attributes = { memberId: a, name: 'm-a', clientUrls: [], level };
      keyValues.apply(index, 1, encodeEntry('attributes', 0, 0, Buffer.from(JSON.stringify(attributes))));
      return keyValues.directory.level;
    };
    expect([apply(1), apply(2, 1), apply(3, 0), apply(4)]).toEqual([0, 1, 1, 1]);
    const copy = new KeyValues({ genesis });
    await copy.restore(keyValues.snapshot().slices());
    expect(copy.directory.level).toBe(1);
  });

  test('of a new cluster, also one with the data of an older one, is the highest that its members know', async () => {
    const old = new KeyValues({ genesis });
    const restored = new KeyValues({ genesis, level: 1 });
    expect(restored.directory.level).toBe(1);
    await restored.restore(old.snapshot().slices());
    expect(restored.directory.level).toBe(0);
    restored.forgetMembers();
    expect(restored.directory.level).toBe(1);
  });

  test('of a cluster that an older version began is 0', () => {
    expect(genesisFrom({ token: 't', members: genesis })?.level).toBe(0);
    expect(genesisFrom({ token: 't', members: genesis, level: 1 })?.level).toBe(1);
    expect(genesisFrom({ token: 't', members: genesis, level: 'x' })?.level).toBe(0);
  });
});
