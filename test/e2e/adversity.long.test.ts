/** Tests what can go wrong in a bad night: damaged archives, and things that are missing. */

import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { storageClass } from '../../hack/kubernetes/storage.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { SnapshotVerification } from '../../src/api/verification.ts';
import { patienceMs } from '../setup/until.ts';
import { differences, readData, writeData } from './data.ts';
import { systemNamespace } from './install.ts';
import { condition, type Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, ready, removeNamespace, root } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace('e2e-adversity');
  for (const file of ['store-volume.yaml', 'cluster.yaml', 'snapshot.yaml']) await kubectl.apply(example(file));
  await ready(kubectl, 'demo');
  await kubectl.untilCondition('raftsnapshot', 'demo-first', { type: 'Complete', status: 'True' }, patienceMs);
});
afterAll(() => removeNamespace(kubectl));

const inPod = (script: string) => `apiVersion: v1
kind: Pod
metadata:
  name: hand-${createHash('sha256').update(script).digest('hex').slice(0, 8)}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: hand
      image: raftsman:e2e
      imagePullPolicy: Never
      command: [node, -e, ${JSON.stringify(script)}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: store, mountPath: /store}]
  volumes: [{name: store, persistentVolumeClaim: {claimName: archives}}]
`;

/** Changes files of the volume store, as a mistake or a bad disk would. */
async function byHand(script: string): Promise<void> {
  const manifest = inPod(script);
  const name = /name: (hand-\w+)/.exec(manifest)![1]!;
  await kubectl.apply(manifest);
  await kubectl.until(
    `${name} to end`,
    60_000,
    async () => {
      const phase = (await kubectl.get('pod', name))?.status?.['phase'];
      if (phase === 'Failed') throw new Error(`${name} failed: ${await kubectl.run(['logs', name])}`);
      return phase === 'Succeeded';
    },
    () => kubectl.run(['describe', 'pod', name]),
  );
  await kubectl.run(['delete', 'pod', name]);
}

test.concurrent('archives that are truncated, padded, damaged or foreign fail a restore before anything is created', async () => {
  const key = String((await kubectl.get('raftsnapshot', 'demo-first'))?.status?.['key']);
  const file = `/store/raftsman/${key}`;
  await byHand(`
    const fs = require('fs'); const zlib = require('zlib');
    const good = fs.readFileSync(${JSON.stringify(file)});
    fs.mkdirSync('/store/raftsman/bad', { recursive: true });
    const damaged = Buffer.from(good); damaged[good.length >> 1] ^= 1;
    fs.writeFileSync('/store/raftsman/bad/truncated.tar.gz', good.subarray(0, good.length - 1));
    fs.writeFileSync('/store/raftsman/bad/padded.tar.gz', Buffer.concat([good, Buffer.alloc(512)]));
    fs.writeFileSync('/store/raftsman/bad/damaged.tar.gz', damaged);
    fs.writeFileSync('/store/raftsman/bad/foreign.tar.gz', zlib.gzipSync('not a tar at all'));
  `);
  const kinds = ['truncated', 'padded', 'damaged', 'foreign', 'missing'];
  for (const kind of kinds) {
    await kubectl.apply(
      example('restore-from-archive.yaml', {
        'name: demo-from-archive': `name: from-${kind}`,
        'key: default/demo/demo-first-1f3c9a20.snap': `key: bad/${kind}.tar.gz`,
      }),
    );
  }
  for (const kind of kinds) {
    const failed = await kubectl.until(
      `the restore of the ${kind} archive to end`,
      180_000,
      async () => {
        const object = await kubectl.get('raftrestore', `from-${kind}`);
        return ['Failed', 'Rejected', 'Succeeded'].includes(condition(object, 'Complete')?.reason ?? '')
          ? object
          : undefined;
      },
      () => kubectl.run(['describe', 'raftrestore', `from-${kind}`]),
    );
    expect({ kind, ...condition(failed, 'Complete') }).toMatchObject({
      kind,
      status: 'False',
      reason: expect.stringMatching(/Failed|Rejected/),
    });
    expect(condition(failed, 'Complete')?.message).toContain(`bad/${kind}.tar.gz`);
    expect(await kubectl.get('raftcluster', `from-${kind}`)).toBeUndefined();
    expect(await kubectl.get('statefulset', `from-${kind}`)).toBeUndefined();
  }
});

// The shortest deadline is a minute. It passes while the tests beside this one run.
test.concurrent('a proof without room on any node says so at its deadline, and leaves nothing', async () => {
  await kubectl.apply(
    example('policy-proven.yaml', {
      'name: demo-proven': 'name: demo-greedy',
      'timeoutMinutes: 30': 'timeoutMinutes: 1\n    resources: {requests: {cpu: "1000"}}',
    }),
  );
  await kubectl.apply(
    example('snapshot.yaml', {
      'name: demo-first': 'name: demo-greedy-1\n  labels: {raftsman.dev/policy: demo-greedy}',
    }),
  );
  await kubectl.untilCondition('raftsnapshot', 'demo-greedy-1', { type: 'Complete', status: 'True' }, 240_000);
  await kubectl.run(['annotate', 'raftsnapshot', 'demo-greedy-1', 'raftsman.dev/verify=Restore']);
  await kubectl.until('the proof to say why', 240_000, async () => {
    const verified = condition((await kubectl.get('raftsnapshot', 'demo-greedy-1'))!, 'Verified');
    return (
      verified?.reason === 'NotRestored' &&
      /does not mean that the archive is bad: .*Insufficient cpu/.test(verified.message ?? '')
    );
  });
  await kubectl.until('everything of the proof to be gone', 90_000, async () => {
    const names = await kubectl.run(['get', 'raftrestore,raftcluster,statefulset,pvc,pod', '-o', 'name']);
    return !names.includes('proof-demo-greedy-1');
  });
});

test.concurrent('every example is accepted by the API server', async () => {
  for (const file of readdirSync(join(root, 'examples')).filter((name) => name.endsWith('.yaml'))) {
    // Manifests for cert-manager need its CRDs.
    const ours = example(file)
      .split(/^---$/m)
      .filter((manifest) => !manifest.includes('apiVersion: cert-manager.io/'));
    // `kubectl apply` refuses objects with `generateName`.
    const verb = ours.some((manifest) => manifest.includes('generateName')) ? 'create' : 'apply';
    await kubectl.in('default').run([verb, '--dry-run=server', '-f', '-'], ours.join('---'));
  }
});

test('an archive is proven by a cluster that is started from it; when it is damaged in its store, the next proof says so, and the alert fires', async () => {
  // The policy expects a key.
  const user = await newPluginUser(kubectl);
  await user.type('connect demo -- etcdctl put /shop/apples 3').finally(() => user.reader.leave());
  await kubectl.apply(
    example('policy-proven.yaml', {
      'schedule: "0 5 * * SUN"': 'every: 1',
    }),
  );
  await kubectl.apply(
    example('snapshot.yaml', {
      'name: demo-first': 'name: demo-proven-1\n  labels: {raftsman.dev/policy: demo-proven}',
    }),
  );
  const proven = await kubectl.untilCondition(
    'raftsnapshot',
    'demo-proven-1',
    { type: 'Verified', status: 'True' },
    240_000,
  );
  expect(condition(proven, 'Verified')?.reason).toBe('Restored');
  const left = ['raftrestore', 'raftcluster', 'statefulset', 'pvc', 'secret', 'service', 'configmap'];
  await kubectl.until('everything of the proof to be gone', 90_000, async () => {
    const names = await kubectl.run(['get', left.join(), '-o', 'name']);
    return !names.includes('proof-demo-proven-1');
  });

  const file = `/store/raftsman/${proven.status?.['key']}`;
  await byHand(`
    const fs = require('fs');
    const bytes = fs.readFileSync(${JSON.stringify(file)});
    bytes[bytes.length >> 1] ^= 1;
    fs.writeFileSync(${JSON.stringify(file)}, bytes);
  `);
  await kubectl.run(['annotate', 'raftsnapshot', 'demo-proven-1', 'raftsman.dev/verify=Checksum']);
  const bad = await kubectl.untilCondition(
    'raftsnapshot',
    'demo-proven-1',
    { type: 'Verified', status: 'False' },
    120_000,
  );
  expect(condition(bad, 'Verified')?.message).toMatch(/cannot be restored: .*ARCHIVE_/);
  const forward = await kubectl.in(systemNamespace).forward('service/raftsman-metrics', 8080);
  try {
    const series = `raftsman_snapshot_policy_failed_proofs{namespace="e2e-adversity",raftcluster="demo",policy="demo-proven"}`;
    await kubectl.until('the metric behind RaftArchiveDamaged', 30_000, async () =>
      (await (await fetch(`${forward.url}/metrics`)).text()).includes(`${series} 1\n`),
    );
  } finally {
    forward.close();
  }
});

test.each(['Embedded', 'Etcd'])(
  '%s: restore tests at once and in a row leave no volume of a class that retains them',
  async (type) => {
    const name = `retained-${type.toLowerCase()}`;
    const create = (kind: string, name: string, spec: object) =>
      kubectl.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
    await kubectl.apply(JSON.stringify({ ...storageClass, metadata: { name }, reclaimPolicy: 'Retain' }));
    await create('RaftCluster', name, {
      replicas: 1,
      engine: { type },
      storage: { size: '1Gi', storageClassName: name },
    });
    await ready(kubectl, name);
    const cluster = await LiveCluster.of(kubectl, name);
    const take = async (snapshot: string) => {
      await create('RaftSnapshot', snapshot, { clusterName: name, storeName: 'backups' });
      await kubectl.untilCondition('raftsnapshot', snapshot, { type: 'Complete', status: 'True' }, patienceMs);
    };
    try {
      await take(`${name}-empty`);
      await writeData({ url: (await cluster.urls())[0]!, ...cluster.connection() }, type, 50);
      await take(`${name}-full`);
    } finally {
      await cluster.close();
    }
    await Promise.all([testRestore(`${name}-empty`, 'Restore-1'), testRestore(`${name}-full`, 'Restore-1')]);
    // A key that an earlier test had left on the disk would make the data differ.
    expect(await testRestore(`${name}-empty`, 'Restore-2')).toContain('held its 0 keys');
    const claims = `jsonpath={.items[?(@.spec.storageClassName=="${name}")].spec.claimRef.name}`;
    expect(await kubectl.run(['get', 'pv', '-o', claims])).toBe(`data-${name}-0`);
    await kubectl.run(['delete', `raftcluster/${name}`, `storageclass/${name}`]);
  },
);

/** Resolves to the message of a restore test that has passed, once all its objects are deleted. */
async function testRestore(snapshot: string, request: string): Promise<string | undefined> {
  await kubectl.run(['annotate', '--overwrite', 'raftsnapshot', snapshot, `raftsman.dev/verify=${request}`]);
  await kubectl.until(`the restore test of ${snapshot} to end`, 240_000, async () => {
    const proofs = (await kubectl.get('raftsnapshot', snapshot))?.status?.['verification'] as
      | SnapshotVerification
      | undefined;
    if (proofs?.request !== request || proofs.running) return false;
    const names = await kubectl.run(['get', 'raftrestore,raftcluster,statefulset,pvc', '-o', 'name']);
    return !names.includes(`proof-${snapshot}`);
  });
  const verified = condition((await kubectl.get('raftsnapshot', snapshot))!, 'Verified');
  expect(verified?.reason).toBe('Restored');
  return verified?.message;
}

test.each(['Embedded', 'Etcd'])(
  '%s: a member that loses its disk before the last one has started is replaced',
  async (type) => {
    const own = await newNamespace(`e2e-unformed-${type.toLowerCase()}`);
    await own.run(['create', 'quota', 'four', '--hard=pods=4']);
    const spec = { replicas: 5, engine: { type }, storage: { size: '1Gi' } };
    await own.apply(JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name: 'c' }, spec }));
    const cluster = await LiveCluster.of(own, 'c');
    const findFirst = async () => ({ url: (await cluster.urls())[0]!, ...cluster.connection() });
    try {
      await cluster.until('to have four members', patienceMs, ({ status }) => status?.readyReplicas === 4);
      const { expected } = await writeData(await findFirst(), type, 50);
      await own.run(['delete', 'pvc/data-c-0', 'pod/c-0', '--wait=false']);
      const { status } = await cluster.until('to miss c-0', patienceMs, ({ status }) => status?.readyReplicas === 3);
      expect(status?.formed).toBeUndefined();
      await own.run(['delete', 'quota', 'four']);
      await cluster.calm(5);
      expect(differences(expected, (await readData(await findFirst())).items)).toEqual([]);
    } finally {
      await cluster.close();
      await removeNamespace(own);
    }
  },
);
