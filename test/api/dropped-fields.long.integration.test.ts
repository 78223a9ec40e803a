/** Tests on a real API server what happens to objects while the CRDs of an older version are installed for a time. */
import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { tool } from '../../hack/kubernetes/index.ts';
import { type AnyKind, kinds, type Manifest, raftSnapshotPolicy, raftSnapshotStore } from '../../src/api/kinds.ts';
import { describeUnknownFields } from '../../src/api/unknown-fields.ts';
import type { KubeObject, Live, ResourceType } from '../../src/kube/objects.ts';
import { type ApiServer, apiServer } from '../kube/api-server.ts';
import { until } from '../setup/until.ts';
import { installKinds, without } from './install-kinds.ts';
import { examples } from './manifests.ts';

type Json = Readonly<Record<string, unknown>>;
type Stored = KubeObject & { readonly spec: Json; readonly status?: Json };

/** Fields that were added to specs after the first version, as far as they can be added to an existing object. */
const later: Readonly<Record<string, readonly string[]>> = {
  RaftCluster: ['maintenanceWindow', 'extraNames', 'users', 'runtimeClassName', 'schedulerName', 'env', 'volumeMounts'],
  RaftSnapshotStore: ['archives', 'podTemplate', 'compression', 'encryption', 'ca', 'proxy'],
  RaftSnapshotPolicy: [
    ...['copies', 'lockDays', 'spreadMinutes', 'verification', 'clusterSelector', 'maxConcurrent'],
    ...['hourly', 'daily', 'weekly', 'monthly', 'yearly', 'maxAgeDays', 'maxTotalSize', 'dryRun'],
  ],
};

let server: ApiServer;
let namespace: string;
let kubectl: string;

beforeAll(async () => {
  server = await apiServer('dropped-fields', { alone: true });
  kubectl = await tool('kubectl');
  namespace = await server.namespace('back');
  await install('newer');
}, 1_200_000);

afterAll(async () => {
  await server?.stop();
});

/** Resolves when the API server uses the new CRDs. */
async function install(which: 'older' | 'newer'): Promise<void> {
  await installKinds(server.client, (crd, { kind }) => (which === 'newer' ? crd : without(crd, later[kind] ?? [])));
  const probe = {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftSnapshotStore',
    metadata: { name: 'probe', namespace },
  };
  await until(async () => {
    const spec = { volume: { claimName: 'probe' }, archives: 'OwnNamespace' };
    const made = await server.client.create<Stored>(typeOf(raftSnapshotStore), { ...probe, spec });
    await server.client.delete(typeOf(raftSnapshotStore), probe.metadata);
    return (made.spec['archives'] !== undefined) === (which === 'newer');
  });
}

const typeOf = (kind: AnyKind): ResourceType<Stored> => ({ ...kind }) as never;

function apply(manifest: Manifest, ...flags: string[]): void {
  const input = stringify(manifest);
  const where = ['--kubeconfig', server.kubeconfig, '--namespace', namespace];
  execFileSync(kubectl, ['apply', ...where, ...flags, '-f', '-'], { input, stdio: ['pipe', 'ignore', 'pipe'] });
}

/**
 * An operator does this with each reconcile that changes the status. From then on, the object is stored without the
 * dropped fields.
 */
async function writeStatus(kind: AnyKind, name: string): Promise<void> {
  const object = await server.client.get(typeOf(kind), { namespace, name });
  await server.client.replace(
    typeOf(kind),
    { ...object, status: { observedGeneration: 1 } },
    { subresource: 'status' },
  );
}

describe.each([
  ['kubectl apply', []],
  ['kubectl apply --server-side, as Flux and Helm 4 do', ['--server-side']],
])('of objects that came by %s', (_, flags) => {
  test('fields that older kinds have dropped are reported with the newer kinds, until the manifest is applied again', async () => {
    const given = examples.flatMap(({ manifest }, at) => {
      const kind = kinds.find((one) => one.kind === manifest.kind)!;
      const left = without(manifest.spec, later[manifest.kind] ?? []);
      if (JSON.stringify(left) === JSON.stringify(manifest.spec)) return [];
      return [{ kind, manifest: { ...manifest, metadata: { name: `x${at}`, namespace } } }];
    });
    expect(new Set(given.map(({ kind }) => kind.kind))).toEqual(new Set(Object.keys(later)));
    const read = ({ kind, manifest }: (typeof given)[number]): Promise<Live<Stored>> =>
      server.client.get(typeOf(kind), manifest.metadata);
    const before: Json[] = [];
    for (const one of given) {
      apply(one.manifest, ...flags);
      before.push((await read(one)).spec);
      expect(describeUnknownFields(one.kind, await read(one))).toBeUndefined();
    }
    await install('older');
    for (const { kind, manifest } of given) await writeStatus(kind, manifest.metadata.name);
    await install('newer');
    for (const one of given)
      expect([one.manifest, describeUnknownFields(one.kind, await read(one))]).toEqual([
        one.manifest,
        expect.stringContaining('dropped'),
      ]);
    for (const [at, one] of given.entries()) {
      apply(one.manifest, ...flags);
      expect((await read(one)).spec).toEqual(before[at]);
      expect(describeUnknownFields(one.kind, await read(one))).toBeUndefined();
    }
  });

  test('a field without a value, or one that was removed, is not reported as missing; the offered command ends the report', async () => {
    const name = `taken${flags.length}`;
    const spec = { clusterName: 'demo', storeName: 'archives', schedule: '@daily', retention: { last: 3, hourly: 24 } };
    const manifest = {
      apiVersion: 'raftsman.dev/v1alpha1',
      kind: 'RaftSnapshotPolicy',
      metadata: { name, namespace },
      spec,
    };
    const read = async () =>
      describeUnknownFields(
        raftSnapshotPolicy,
        await server.client.get(typeOf(raftSnapshotPolicy), { name, namespace }),
      );
    apply(manifest, ...flags);
    // With server-side apply, the API server refuses the other values.
    const empty =
      flags.length === 0 ? { retention: { last: 3, hourly: null }, verification: null } : { retention: null };
    apply({ ...manifest, spec: { ...spec, ...empty } }, ...flags);
    expect(await read()).toBeUndefined();
    apply(manifest, ...flags);
    apply({ ...manifest, spec: { ...spec, retention: { last: 3 } } }, ...flags);
    expect(await read()).toBeUndefined();

    apply(manifest, ...flags);
    await install('older');
    await writeStatus(raftSnapshotPolicy, name);
    await install('newer');
    const said = await read();
    expect(said).toContain('spec.retention.hourly was dropped');
    const line = /kubectl (.*)$/.exec(said!)![1]!.replaceAll("'", '').split(' ');
    execFileSync(kubectl, ['--kubeconfig', server.kubeconfig, ...line]);
    expect(await read()).toBeUndefined();
  });
});

test('a stored schedule with a number out of range takes other changes, but no other such schedule', async () => {
  const policies = typeOf(raftSnapshotPolicy);
  const metadata = { name: 'out-of-range', namespace };
  const spec = { clusterName: 'c', storeName: 's', schedule: '2 30 * * *' };
  await install('older');
  await server.client.create<Stored>(policies, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftSnapshotPolicy',
    metadata,
    spec,
  });
  await install('newer');
  const change = (spec: object) => server.client.patch(policies, metadata, { spec } as never);
  await change({ suspend: true });
  await server.client.patch(policies, metadata, { status: { observedGeneration: 1 } } as never, {
    subresource: 'status',
  });
  await expect(change({ schedule: '2 32 * * *' })).rejects.toThrow('spec.schedule has a number out of range');
  expect((await change({ schedule: '30 2 * * *' })).spec).toMatchObject({ schedule: '30 2 * * *', suspend: true });
});
