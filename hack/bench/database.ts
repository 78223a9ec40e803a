/** Makes a snapshot of an etcd with realistic data. */

import { createCipheriv } from 'node:crypto';
import { EtcdClient } from '../../src/etcd/client.ts';
import { PutRequest, type RequestOp } from '../../src/etcd/gen/rpc.ts';
import { putOp, withDefaults } from '../../src/etcd/requests.ts';
import { freePorts } from '../../test/setup/ports.ts';
import { until } from '../../test/setup/until.ts';
import { kill, output, removeFolder, start, temporaryFolder } from './owned.ts';

/** The size of a transaction, below etcd's limit for requests. */
const transactionBytes = 1024 * 1024;
/** What members allow by default. */
const MAX_OPERATIONS = 128;
const transactionsAtOnce = 4;
/** Writes wait while etcd's backend commits. */
const deadlineMs = 60_000;
const savedWithinMs = 600_000;

/** `mixed`: two thirds are JSON objects as Kubernetes stores them, and the rest can hardly be compressed. */
export type Content = 'mixed' | 'shrinks' | 'hardly shrinks';

/** Writes until the database has this size, and saves it. */
export async function makeSnapshot(
  tools: Readonly<Record<'etcd' | 'etcdctl', string>>,
  bytes: number,
  target: string,
): Promise<void> {
  await withDatabase([tools.etcd], bytes, 'mixed', (endpoint) =>
    output(tools.etcdctl, [`--endpoints=${endpoint}`, 'snapshot', 'save', target], savedWithinMs),
  );
}

/**
 * Runs `work` with a member whose database has this size. The member is an etcd or an embedded one, which takes the
 * same flags.
 */
export async function withDatabase(
  [command, ...first]: readonly [string, ...string[]],
  bytes: number,
  content: Content,
  work: (endpoint: string) => Promise<unknown>,
): Promise<void> {
  const folder = temporaryFolder('raftsman-bench-database-');
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`) as [string, string];
  const flags = {
    name: 'filled',
    'data-dir': folder,
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `filled=${peer}`,
    'quota-backend-bytes': 2 * bytes + 2 ** 28,
    'log-level': 'error',
  };
  const member = start(command, [...first, ...Object.entries(flags).map(([key, value]) => `--${key}=${value}`)], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const connection = new EtcdClient({ endpoints: [client], deadlineMs });
  try {
    const check = () => {
      if (member.exitCode !== null) throw new Error(`${command} has ended with ${member.exitCode}`);
    };
    await until(`${command} serves`, () => connection.proveWrite().then(() => true), { everyMs: 100, check });
    await fill(connection, bytes, content);
    await work(client);
  } finally {
    connection.close();
    await kill(member);
    removeFolder(folder);
  }
}

/** Writes until the member's database has this size, or else its keys and values: then both engines get the same. */
export async function fill(
  connection: EtcdClient,
  bytes: number,
  content: Content,
  of: 'database' | 'keys' = 'database',
): Promise<void> {
  const values = seededValues(content);
  let written = 0;
  const write = async (): Promise<void> => {
    while ((of === 'keys' ? written : (await connection.status()).dbSize) < bytes) {
      const success: RequestOp[] = [];
      for (let left = transactionBytes; left > 0 && success.length < MAX_OPERATIONS;) {
        const [key, value] = values.next().value;
        success.push({
          request: { $case: 'requestPut', value: withDefaults(PutRequest, { key: Buffer.from(key), value }) },
        });
        left -= value.length + key.length;
        written += value.length + key.length;
      }
      await connection.txn({ success });
    }
  };
  await Promise.all(Array.from({ length: transactionsAtOnce }, write));
}

/** Writes keys of about 200 bytes with their values, in random order, and the same in each run. */
export async function fillWithSmallKeys(connection: EtcdClient, count: number): Promise<void> {
  const random = seededBytes();
  let left = count;
  const write = async (): Promise<void> => {
    while (left > 0) {
      const success = Array.from({ length: Math.min(left, MAX_OPERATIONS) }, () => {
        const [n, id] = [left--, random(16).toString('hex')];
        const value = { id, address: `10.244.${n % 50}.${n % 251}:8080`, zone: `zone-${n % 3}`, labels, weight: n % 7 };
        return putOp({
          key: Buffer.from(`/services/shop-${n % 97}/${id.slice(0, 16)}`),
          value: Buffer.from(JSON.stringify(value)),
        });
      });
      await connection.txn({ success });
    }
  };
  await Promise.all(Array.from({ length: transactionsAtOnce }, write));
}

function seededBytes(): (length: number) => Buffer {
  const cipher = createCipheriv('aes-128-ctr', Buffer.alloc(16, 1), Buffer.alloc(16));
  return (length) => cipher.update(Buffer.alloc(length));
}

/** The values are the same in each run. */
function* seededValues(content: Content): Generator<[key: string, value: Buffer], never> {
  const random = seededBytes();
  for (let n = 0; ; n++) {
    const application = `shop-${n % 97}`;
    const uid = random(16).toString('hex');
    const name = `web-${uid.slice(0, 10)}`;
    const at = new Date(1_760_000_000_000 + n * 7_919).toISOString();
    const values = { application, uid, name, at, node: `${n % 50}`, ip: `10.244.${n % 50}.${n % 251}` };
    const pod = podText.replace(/%(\w+)%/g, (_, key: keyof typeof values) => values[key]);
    if (content !== 'hardly shrinks') yield [`/registry/pods/${application}/${name}`, Buffer.from(pod)];
    // One Secret for every fourth Pod. Its value can hardly be compressed, like that of a sealed Secret or of a Helm
    // release.
    if (content === 'hardly shrinks' || (content === 'mixed' && n % 4 === 0))
      yield [`/registry/secrets/${application}/${name}`, random(6_000)];
  }
}

const labels = { 'app.kubernetes.io/name': '%application%', 'pod-template-hash': '7c5b7dd9f' };
const probe = { httpGet: { path: '/healthz', port: 'http', scheme: 'HTTP' }, timeoutSeconds: 1, periodSeconds: 10 };
const fields = (...names: string[]) => Object.fromEntries(names.map((name) => [`f:${name}`, {}]));
const condition = (type: string) => ({ type, status: 'True', lastTransitionTime: '%at%' });

/** A Pod as the API server returns it. The fields between percent signs differ. */
const podText = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: '%name%',
    namespace: '%application%',
    uid: '%uid%',
    creationTimestamp: '%at%',
    labels,
    annotations: { 'checksum/config': '%uid%%uid%' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-7c5b7dd9f', controller: true }],
    managedFields: [
      {
        manager: 'kube-controller-manager',
        operation: 'Update',
        time: '%at%',
        fieldsV1: { 'f:spec': fields('containers', 'dnsPolicy', 'restartPolicy', 'schedulerName', 'volumes') },
      },
      {
        manager: 'kubelet',
        operation: 'Update',
        time: '%at%',
        subresource: 'status',
        fieldsV1: { 'f:status': fields('conditions', 'containerStatuses', 'hostIP', 'phase', 'podIP', 'startTime') },
      },
    ],
  },
  spec: {
    containers: [
      {
        name: 'web',
        image: 'registry.example/%application%/web:1.%node%.0',
        ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }],
        env: [
          { name: 'POD_NAME', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.name' } } },
          { name: 'DATABASE_URL', value: 'postgres://%application%@db.internal:5432/%application%' },
        ],
        resources: { limits: { memory: '256Mi' }, requests: { cpu: '50m', memory: '128Mi' } },
        livenessProbe: probe,
        readinessProbe: probe,
        volumeMounts: [{ name: 'kube-api-access', readOnly: true, mountPath: '/var/run/secrets/kubernetes.io' }],
      },
    ],
    nodeName: 'node-%node%',
    serviceAccountName: '%application%',
    tolerations: [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' }],
  },
  status: {
    phase: 'Running',
    conditions: [condition('Initialized'), condition('Ready'), condition('PodScheduled')],
    hostIP: '10.0.0.%node%',
    podIP: '%ip%',
    startTime: '%at%',
    containerStatuses: [
      {
        name: 'web',
        state: { running: { startedAt: '%at%' } },
        ready: true,
        restartCount: 0,
        image: 'registry.example/%application%/web:1.%node%.0',
        containerID: 'containerd://%uid%%uid%',
      },
    ],
  },
});
