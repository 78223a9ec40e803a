/**
 * `make soak-kubernetes MINUTES=60`: a Kubernetes that keeps its state in three members, whose leaders are killed while
 * objects are written. If an object is lost or stale, it exits with 1 and keeps the logs.
 */
import { parseArgs } from 'node:util';
import { startCluster, stopCluster } from '../../../hack/kubernetes/cluster.ts';
import { Failure } from '../../../hack/kubernetes/failure.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { clusterFolder } from '../../../hack/kubernetes/places.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import { createClient } from '../../../src/kube/client.ts';
import { namespaces } from '../../../src/kube/kinds.ts';
import { fromKubeconfig } from '../../../src/kube/kubeconfig.ts';
import { StorageMembers } from '../../clients/kubernetes/storage.ts';
import { Trial } from '../../clients/kubernetes/trial.ts';

const { values } = parseArgs({ options: { minutes: { type: 'string' }, seed: { type: 'string' } } });
const minutes = Number(values.minutes ?? 10);
const seed = Number(values.seed ?? Date.now() % 1_000_000);
if (!(minutes > 0)) throw new Failure('BAD_ARGUMENT', `--minutes ${values.minutes}: must be a number above 0`);

const name = 'soak-kubernetes';
const progress = toStderr();
const storage = new StorageMembers('embedded', ['--etcd-compaction-interval=60s']);
const { kubeconfig } = await startCluster(name, { depth: 'node', ephemeral: true, storage: storage.start, progress });
const client = createClient(fromKubeconfig({ kubeconfig }));
const end = performance.now() + minutes * 60_000;
progress.note(`seed ${seed}`);
let [killed, writes] = [0, 0];
let wrong: readonly string[] = [];
// Objects are compared every few minutes, so that an error is found near its cause.
for (let trial = 0; wrong.length === 0 && performance.now() < end; trial++) {
  const namespace = `trial-${trial}`;
  await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const running = new Trial({
    client,
    storage,
    kubectl: await tool('kubectl'),
    kubeconfig,
    namespace,
    seed: seed + trial,
  });
  for (let round = 0; round < 10 && performance.now() < end; round++, killed++) await running.killLeader();
  wrong = await running.end();
  writes += running.churn.writes;
  await client.delete(namespaces, { name: namespace });
  progress.note(`${killed} leaders killed, ${writes} objects written, ${wrong.length} of them wrong`);
}
client.close();
for (const line of wrong) process.stdout.write(`${line}\n`);
if (wrong.length > 0) process.stdout.write(`the members' data and logs are in ${clusterFolder(name)}\n`);
else await stopCluster(name);
process.exit(wrong.length > 0 ? 1 : 0);
