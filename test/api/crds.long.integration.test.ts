import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { tool } from '../../hack/kubernetes/index.ts';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds, type Manifest, type raftCluster, withDefaults } from '../../src/api/kinds.ts';
import { group, servedVersion } from '../../src/api/meta.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import { ApiError } from '../../src/kube/errors.ts';
import type { KubeObject, ResourceType } from '../../src/kube/objects.ts';
import { TAKEN_AT } from '../../src/operator/resources/labels.ts';
import { type ApiServer, apiServer } from '../kube/api-server.ts';
import { until } from '../setup/until.ts';
import {
  cluster,
  compaction,
  compactionPolicy,
  examples,
  policy,
  refused,
  restore,
  snapshot,
  store,
  transitions,
} from './manifests.ts';

interface Crd extends KubeObject {
  readonly spec?: unknown;
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly message?: string }[];
    readonly acceptedNames?: { readonly shortNames?: readonly string[] };
  };
}

interface Stored extends KubeObject {
  readonly spec?: unknown;
  readonly status?: Record<string, unknown>;
}

const crds: ResourceType<Crd> = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  namespaced: false,
};

const typeOf = (kind: string): ResourceType<Stored> => {
  const found = kinds.find((definition) => definition.kind === kind)!;
  return { group, version: servedVersion, kind, plural: found.plural, namespaced: true };
};

let server: ApiServer;
let client: KubeClient;
let namespace: string;
let program: string;

/** Runs kubectl in the namespace of this test, with `input` as its standard input. */
function kubectlWith(input: string, ...args: string[]): string {
  const common = ['--kubeconfig', server.kubeconfig, '--namespace', namespace];
  return execFileSync(program, [...common, ...args], { encoding: 'utf8', input });
}

const kubectl = (...args: string[]): string => kubectlWith('', ...args);

beforeAll(async () => {
  server = await apiServer('api-crds', { alone: true });
  client = server.client;
  namespace = await server.namespace('api');
  program = await tool('kubectl');
  await Promise.all(kinds.map((kind) => client.apply(crds, customResourceDefinition(kind) as unknown as Crd)));
  for (const kind of kinds) {
    await until(async () => {
      const crd = await client.get(crds, { name: `${kind.plural}.${group}` });
      return crd.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') ?? false;
    });
  }
}, 20 * 60_000);

afterAll(async () => {
  await server?.stop();
});

const here = (manifest: Manifest): Stored =>
  ({ ...manifest, metadata: { ...manifest.metadata, namespace } }) as unknown as Stored;

/** The error message of a request that must be refused. */
async function refusal(request: Promise<unknown>): Promise<string> {
  try {
    await request;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    expect(error.status).toBe(422);
    return error.message;
  }
  return 'it was accepted';
}

async function forgotten(manifest: Manifest): Promise<void> {
  await client.delete(typeOf(manifest.kind), { namespace, name: manifest.metadata.name });
}

describe('every kind', () => {
  test.each(kinds.map((kind) => [kind.kind, kind] as const))(
    '%s is established, structural and named',
    async (_, kind) => {
      const crd = await client.get(crds, { name: `${kind.plural}.${group}` });
      const conditions = crd.status?.conditions ?? [];
      expect(conditions).toContainEqual(expect.objectContaining({ type: 'Established', status: 'True' }));
      expect(conditions).toContainEqual(expect.objectContaining({ type: 'NamesAccepted', status: 'True' }));
      expect(conditions.filter(({ type }) => type === 'NonStructuralSchema')).toEqual([]);
      expect(crd.status?.acceptedNames?.shortNames).toEqual(kind.shortNames);
    },
  );

  test('comes with one `kubectl get raftsman`', () => {
    const listed = kubectl('api-resources', '--categories=raftsman', '--output=name').trim().split('\n').sort();
    expect(listed).toEqual(kinds.map(({ plural }) => `${plural}.${group}`).sort());
  });

  test('explains its fields', async () => {
    // The server publishes the schemas of new kinds a moment after it has established them.
    await until(() => {
      const groups = kubectl('get', '--raw', '/openapi/v3');
      if (!groups.includes(`"apis/${group}/${servedVersion}"`)) return false;
      const published = kubectl('get', '--raw', `/openapi/v3/apis/${group}/${servedVersion}`);
      return kinds.every(({ plural }) => published.includes(`/namespaces/{namespace}/${plural}/{name}"`));
    });
    expect(kubectl('explain', 'raftsnapshotpolicy.spec.schedule')).toContain('five cron fields');
    expect(kubectl('explain', 'raft.spec')).toMatch(/replicas\s+<integer>/);
  });
});

describe('a valid manifest', () => {
  test.each(examples.map((example) => [example.title, example.manifest] as const))(
    '%s is accepted, and stored with the defaults that withDefaults says',
    async (_, manifest) => {
      const created = await client.create(typeOf(manifest.kind), here(manifest));
      const kind = kinds.find((definition) => definition.kind === manifest.kind)!;
      expect(created.spec).toEqual(withDefaults(kind as typeof raftCluster, manifest).spec);
      await forgotten(manifest);
    },
  );

  test('loses no field of the schema: strict validation finds nothing unknown', () => {
    const items = examples.map(({ manifest }, at) => ({
      ...manifest,
      metadata: { ...manifest.metadata, name: `${manifest.metadata.name.slice(0, 30)}-${at}` },
    }));
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const said = kubectlWith(list, 'create', '--dry-run=server', '--validate=strict', '--filename=-');
    expect(said.trim().split('\n')).toHaveLength(examples.length);
  });
});

/** What `kubectl diff` prints. It exits with an error if there are differences. */
function differences(list: string, how: readonly string[]): string {
  try {
    return kubectlWith(list, 'diff', ...how, '--filename=-');
  } catch (error) {
    return `${(error as { stdout?: string }).stdout}${(error as Error).message}`;
  }
}

test('shows no difference after it was applied, with any way of comparing', () => {
  const folder = resolve(import.meta.dirname, '../../examples');
  const documents = readdirSync(folder)
    .filter((file) => file.endsWith('.yaml'))
    .flatMap((file) => parseAllDocuments(readFileSync(join(folder, file), 'utf8')))
    .map((document) => document.toJS() as Manifest)
    .filter(({ apiVersion }) => apiVersion.startsWith(group))
    // Some examples have the same name, because they show two ways to write one object.
    .map((manifest, at) => ({ ...manifest, metadata: { name: `example-${at}` } }));
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: documents });
  for (const how of [[], ['--server-side']]) {
    kubectlWith(list, 'apply', ...how, '--filename=-');
    expect(differences(list, how)).toBe('');
    kubectlWith(list, 'delete', '--filename=-');
  }
});

describe('an invalid manifest is refused at apply, with a message that names the field', () => {
  test.each(refused.map((example) => [example.title, example] as const))('%s', async (_, { manifest, message }) => {
    const said = await refusal(client.create(typeOf(manifest.kind), here(manifest)));
    if (said === 'it was accepted') await forgotten(manifest);
    for (const part of message) expect(said).toContain(part);
  });
});

describe('a change', () => {
  test.each(transitions.map((change) => [change.title, change] as const))(
    'of %s is accepted or refused as the schema says',
    async (_, { manifest, status, patch, message }) => {
      const type = typeOf(manifest.kind);
      const ref = { namespace, name: manifest.metadata.name };
      await client.create(type, here(manifest));
      if (status) await client.patch(type, ref, { status }, { subresource: 'status' });
      const request = client.patch(type, ref, { spec: patch });
      if (message === undefined) await request;
      else expect(await refusal(request)).toContain(message);
      await forgotten(manifest);
    },
  );
});

describe('subresources', () => {
  test('status is written apart from spec, and takes what the schema describes', async () => {
    const type = typeOf('RaftCluster');
    const created = await client.create(type, here({ ...cluster({}, 'apart'), status: { leader: 'ignored' } }));
    expect(created.status).not.toHaveProperty('leader');
    // A client that waits for the object must not take it for done: its generation is 1.
    expect((await client.get(type, { namespace, name: 'apart' })).status).toEqual({ observedGeneration: 0 });
    const written = await client.patch(
      type,
      { namespace, name: 'apart' },
      { spec: { paused: true }, status: { leader: 'apart-0', replicas: 3, revision: Number.MAX_SAFE_INTEGER } },
      { subresource: 'status' },
    );
    expect(written.status).toMatchObject({ leader: 'apart-0', revision: Number.MAX_SAFE_INTEGER });
    expect(written.spec).toMatchObject({ paused: false });
    expect(written.metadata.generation).toBe(1);
    const said = await refusal(
      client.patch(type, { namespace, name: 'apart' }, { status: { term: -1 } }, { subresource: 'status' }),
    );
    expect(said).toContain('status.term');
    await forgotten(cluster({}, 'apart'));
  });

  test('scale shows the members and their selector, and changes their number', async () => {
    const type = typeOf('RaftCluster');
    await client.create(type, here(cluster({}, 'scaled')));
    const selector = 'raftsman.dev/cluster=scaled';
    await client.patch(
      type,
      { namespace, name: 'scaled' },
      { status: { replicas: 3, selector } },
      { subresource: 'status' },
    );
    const path = `/apis/${group}/${servedVersion}/namespaces/${namespace}/raftclusters/scaled/scale`;
    expect(JSON.parse(kubectl('get', '--raw', path))).toMatchObject({
      kind: 'Scale',
      spec: { replicas: 3 },
      status: { replicas: 3, selector },
    });
    kubectl('scale', 'raftcluster', 'scaled', '-n', namespace, '--replicas=5');
    expect(await client.get(type, { namespace, name: 'scaled' })).toMatchObject({ spec: { replicas: 5 } });
    await forgotten(cluster({}, 'scaled'));
  });
});

describe('`kubectl get`', () => {
  const time = '2026-07-01T00:00:00Z';
  const condition = (type: string, status: string, reason: string) => ({
    type,
    status,
    reason,
    message: '',
    lastTransitionTime: time,
  });
  const written = async (manifest: Manifest, status: object) => {
    await client.create(typeOf(manifest.kind), here(manifest));
    const ref = { namespace, name: manifest.metadata.name };
    await client.patch(typeOf(manifest.kind), ref, { status }, { subresource: 'status' });
  };
  const rows = (...args: string[]) =>
    kubectl('get', ...args)
      .trim()
      .split('\n')
      .map((line) => line.split(/\s{2,}/));

  test('of a cluster answers: is it healthy, which member leads, when was the last snapshot, when is the next', async () => {
    await written(cluster({}, 'shown'), {
      conditions: [condition('Ready', 'True', 'AllMembersReady')],
      membersReady: '3/3',
      leader: 'shown-2',
      lastSnapshot: { name: 's', time },
      nextSnapshotTime: '2099-01-01T02:30:00Z',
      revision: 41,
      sizeBytes: 3072,
      dataSize: '3.0 KiB',
      health: { state: 'NeedsYou', summary: 'The backup is overdue' },
    });
    const [head, row] = rows('raft', 'shown');
    const columns = 'NAME READY MEMBERS LEADER HEALTH LAST-SNAPSHOT AGE WHY';
    expect(head).toEqual(columns.split(' '));
    expect(row).toEqual([
      'shown',
      'True',
      '3/3',
      'shown-2',
      'NeedsYou',
      expect.stringMatching(/^\d+[dhy]/),
      expect.any(String),
      'The backup is overdue',
    ]);
    expect(rows('raft', 'shown', '--output=wide')[1]).toEqual(
      expect.arrayContaining(['41', '2099-01-01T02:30:00Z', '3.0 KiB']),
    );
  });

  test('of the other kinds shows their state', async () => {
    await written(store({ s3: { bucket: 'archives' } }, 'shown'), {
      conditions: [condition('Ready', 'False', 'BucketMissing')],
    });
    await written(snapshot({}, 'shown'), {
      conditions: [condition('Complete', 'True', 'Succeeded')],
      progress: { percent: 100, bytes: 5 },
      revision: 9,
      // As an earlier release wrote it.
      sizeBytes: 2048,
    });
    await written(policy({}, 'shown'), {
      conditions: [condition('Ready', 'True', 'Scheduled')],
      changes: { anyMomentSince: '2026-01-02T00:00:00Z', earliestMoment: '2026-01-01T00:00:00Z' },
      nextScheduleTime: time,
    });
    await written(restore({}, 'shown'), {
      conditions: [condition('Verified', 'True', 'Verified'), condition('Complete', 'False', 'Rejected')],
    });
    await written(compaction({}, 'shown'), {
      conditions: [condition('Complete', 'True', 'Succeeded')],
      compactedRevision: 700,
      reclaimedBytes: 4096,
      reclaimed: '4.0 KiB',
    });
    await written(compactionPolicy({}, 'shown'), {
      conditions: [condition('Ready', 'True', 'Scheduled')],
      nextScheduleTime: time,
    });
    expect(rows('rcomp', 'shown')[1]).toEqual(expect.arrayContaining(['demo', 'True', 'Succeeded', '700', '4.0 KiB']));
    expect(rows('rcp', 'shown', '--output=wide')[1]).toEqual(
      expect.arrayContaining(['demo', '30 2 * * *', 'True', time]),
    );
    expect(rows('rsstore', 'shown')[1]).toEqual(expect.arrayContaining(['False', 'BucketMissing', 'archives']));
    expect(rows('rsnap', 'shown', '--output=wide')[1]).toEqual(
      expect.arrayContaining(['demo', 'True', 'Succeeded', '100', '9', '2048']),
    );
    expect(rows('rsp', 'shown', '--output=wide')[1]).toEqual(
      expect.arrayContaining(['30 2 * * *', 'Etc/UTC', 'false', 'True', time, '2026-01-01T00:00:00Z']),
    );
    for (const kind of ['rsp', 'rcp'])
      expect(rows(kind, 'shown')[1]).toEqual(expect.arrayContaining(['Scheduled', expect.stringMatching(/^\d+s$/)]));
    expect(rows('rrestore', 'shown')[1]).toEqual(expect.arrayContaining(['again', 'True', 'False', 'Rejected']));
    const tables = ['raft', 'rsstore', 'rsnap', 'rsp', 'rrestore', 'rcomp', 'rcp'].map((kind) =>
      kubectl('get', kind, 'shown'),
    );
    expect(tables.flatMap((table) => table.split('\n')).filter((line) => line.length > 100)).toEqual([]);
  });

  test('of snapshots tells their keys and when their data were taken, after the released columns', async () => {
    const daysAgo = (days: number) => new Date(Date.now() - days * 86_400_000 - 3_600_000).toISOString();
    const status = { completionTime: daysAgo(20), keys: 306 };
    const copy = snapshot({ copyOf: 'found' }, 'copied');
    await written(snapshot({}, 'found'), status);
    await written({ ...copy, metadata: { ...copy.metadata, annotations: { [TAKEN_AT]: daysAgo(30) } } }, status);
    const [head, ...listed] = rows('rsnap', 'found', 'copied');
    expect(head!.join(' ')).toBe('NAME CLUSTER COMPLETE REASON PROGRESS SIZE VERIFIED PROBLEM AGE KEYS TAKEN');
    expect(listed.map((row) => row.slice(-2))).toEqual([
      ['306', '20d'],
      ['306', '30d'],
    ]);
  });

  test('of a put-back names its cluster, and how much it restores', async () => {
    const spec = { source: { snapshotName: 'n' }, target: { keys: { clusterName: 'demo', prefix: '/a' } } };
    await written({ ...restore({}, 'part'), spec }, { scope: '3 keys' });
    expect(rows('rrestore', 'part')[1]).toEqual(['part', 'demo', expect.any(String), '3 keys']);
  });

  test('selects snapshots by cluster on the server', async () => {
    await written(snapshot({ clusterName: 'elsewhere' }, 'other'), {});
    expect(kubectl('get', 'rsnap', '--field-selector=spec.clusterName=elsewhere', '--output=name').trim()).toBe(
      'raftsnapshot.raftsman.dev/other',
    );
  });
});
