/**
 * What pods of both engines get when their cluster has other data than its first ones, and what they do not get before.
 */
import { describe, expect, test } from '@jest/globals';
import { type Lineage, wantedLineage } from '../../src/base/lineage.ts';
import { embeddedProfile } from '../../src/engines/embedded/embedded-profile.ts';
import { etcdProfile } from '../../src/engines/etcd/etcd-profile.ts';
import type { EngineProfile, MemberInput } from '../../src/engines/profile.ts';
import type { EnvVar } from '../../src/kube/shapes.ts';
import { logReserveBytes } from '../../src/member/serve/disk-space.ts';
import { clusterOf } from '../operator/resources/objects.ts';

const inputOf = (type: 'Embedded' | 'Etcd', more: Partial<MemberInput> = {}): MemberInput => ({
  spec: clusterOf('c', { engine: { type } }).spec,
  settings: { image: 'raftsman', imagePullPolicy: 'Never' },
  host: 'host',
  token: 'prod/c/uid',
  config: 'c-config',
  disk: 'data',
  containerSecurityContext: {},
  ...more,
});
const archive = { key: 'a$(b)', checksum: 'ab'.repeat(32), env: [], volumeMounts: [], volumes: [] };
const lineage: Lineage = { number: 3, revision: 9, members: ['c-0'], origin: { archive: { key: 'a$(b)' } } };

interface Container {
  readonly args: readonly string[];
  readonly env: readonly EnvVar[];
}
const whatIsMore = (more: Container, than: Container) => ({
  args: more.args.filter((arg) => !than.args.includes(arg)),
  env: more.env.filter(({ name }) => !than.env.some((known) => known.name === name)).map(({ name }) => name),
});
const variables = ['RAFTSMAN_LINEAGE', 'RAFTSMAN_KEEP_ASIDE_UNTIL'];

describe.each<[string, EngineProfile, 'Embedded' | 'Etcd']>([
  ['the embedded engine', embeddedProfile, 'Embedded'],
  ['etcd', etcdProfile, 'Etcd'],
])('members of %s', (_, profile, type) => {
  test('of a cluster that has its first data are told nothing of that', () => {
    const parts = JSON.stringify([profile.member(inputOf(type)), profile.member(inputOf(type, { archive }))]);
    expect(parts).not.toMatch(/lineage|aside/i);
    const config = { formed: true, members: [{ name: 'c-0', host: 'h' }], joining: [], secured: false };
    expect(Object.keys(profile.writeConfig(config)).sort()).toEqual([
      'initial-cluster',
      'initial-cluster-state',
      'joining',
    ]);
    expect(profile.readConfig(profile.writeConfig(config)).lineage).toBeUndefined();
  });

  test('of a later lineage have ids of their own, and are told where their data come from', () => {
    const before = profile.member(inputOf(type));
    const after = profile.member(inputOf(type, { lineage }));
    const container = whatIsMore(after.container as unknown as Container, before.container as unknown as Container);
    expect(container.args).toEqual(['--initial-cluster-token=prod/c/uid/3']);
    expect(container.env).toEqual(type === 'Embedded' ? variables : []);
    const told = type === 'Embedded' ? after.container : after.initContainers[0]!;
    const variable = (told as unknown as Container).env.find(({ name }) => name === variables[0]);
    // The kubelet replaces what looks like a variable.
    const value = variable!.value!.replaceAll('$$(', () => '$(');
    expect(wantedLineage({ RAFTSMAN_LINEAGE: value })).toEqual(lineage);
    if (type === 'Embedded') return;
    const preparing = whatIsMore(told as unknown as Container, before.initContainers[0] as unknown as Container);
    expect(preparing).toEqual({
      args: ['--token=prod/c/uid/3'],
      env: ['RAFTSMAN_INITIAL_CLUSTER', ...variables, 'RAFTSMAN_KEEP_ASIDE'],
    });
  });

  test('fetch the archive that a lineage begins with although they have data', () => {
    const [init] = profile.member(inputOf(type, { lineage, archive })).restore!.initContainers;
    const { args, env } = init as unknown as Container;
    expect(args).toContain('--key=a$$(b)');
    expect(args.join(' ')).not.toContain('--unless-exists');
    expect(env.map(({ name }) => name)).toEqual(expect.arrayContaining(['POD_NAME', ...variables]));
  });

  test('are told which replaced data they keep, by a variable that replaces no member', () => {
    const { container, late, initContainers } = profile.member(inputOf(type, { lineage }));
    const reference = { name: 'c-config', key: 'keep-aside', optional: true };
    const variable = { name: 'RAFTSMAN_KEEP_ASIDE', valueFrom: { configMapKeyRef: reference } };
    expect(container['env']).not.toContainEqual(variable);
    expect(type === 'Embedded' ? late.env : initContainers[0]!['env']).toContainEqual(variable);
    const keepAside = { below: 4, keep: [1, 3] };
    const data = profile.writeConfig({ formed: true, members: [], joining: [], secured: false, keepAside });
    expect(data['keep-aside']).toBe('{"below":4,"keep":[1,3]}');
    expect(profile.readConfig(data).keepAside).toEqual(keepAside);
  });

  test('read it from the cluster’s ConfigMap, with a stored time until which replaced data are kept', () => {
    const config = { formed: true, members: [], joining: [], secured: false, lineage };
    const stored = { ...profile.writeConfig(config), 'keep-aside-until': 'then' };
    expect(profile.readConfig(stored)).toMatchObject({ lineage, keepAsideUntil: 'then' });
    expect(profile.readConfig({ lineage: '{"number":"x"}' }).lineage).toBeUndefined();
  });
});

test('an embedded member with the room that its profile names raises no alarm for its new data', () => {
  const sizeBytes = 1 << 20;
  for (const fromArchive of [false, true])
    expect(embeddedProfile.bytesToRenew(sizeBytes, fromArchive) - sizeBytes).toBeGreaterThan(
      logReserveBytes + sizeBytes,
    );
});
