/**
 * `make demo`: starts a Kubernetes, installs the operator from its chart, and runs the story. With --context, it uses an existing
 * Kubernetes, and changes only the release, its CRDs and one namespace.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { install, uninstall } from '../../test/e2e/install.ts';
import { Kubectl, KubectlError } from '../../test/e2e/kubectl.ts';
import { startCluster } from '../kubernetes/cluster.ts';
import { Failure } from '../kubernetes/failure.ts';
import { importImage } from '../kubernetes/image-build.ts';
import { ownImage } from '../kubernetes/own-image.ts';
import { ownStorage } from '../kubernetes/own-storage.ts';
import { cacheRoot } from '../kubernetes/places.ts';
import { chosenRelease } from '../kubernetes/ready.ts';
import { writeEnvironment } from './environment.ts';
import { StepError, Steps } from './steps.ts';
import { count, restored, tell } from './story.ts';
import { deleteAndUndelete, shopName, undeleteWords } from './undelete.ts';

const run = promisify(execFile);
const root = join(import.meta.dirname, '../..');
const namespace = 'raftsman-demo';

const usage = `usage: demo.ts [--cluster NAME] | --context NAME [--image IMAGE] [--store FILE] [--down]

  --cluster NAME   the local Kubernetes to bring up (raftsman)
  --context NAME   a context of $KUBECONFIG instead: a Kubernetes of yours
  --image IMAGE    an image that it can pull, with --context
  --store FILE     a manifest that makes a RaftSnapshotStore called "backups", with --context (a volume of its default class)
  --down           remove what the demo made, with --context
`;

/** A store that works on any Kubernetes with a default StorageClass. */
const volumeStore = () => readFileSync(join(root, 'examples/store-volume.yaml'), 'utf8');

async function onPath(program: string): Promise<string> {
  try {
    return (await run('sh', ['-c', `command -v ${program}`])).stdout.trim();
  } catch {
    throw new Error(`${program} is not on the PATH: with CONTEXT, install it first`);
  }
}

/** The name changes with the sources, so that a running cluster gets the present program. */
function imageName(): string {
  const hash = createHash('sha256');
  for (const entry of ['Dockerfile', 'package-lock.json', 'esbuild.config.js', 'src']) {
    const path = join(root, entry);
    const files = statSync(path).isFile()
      ? [path]
      : readdirSync(path, { recursive: true, withFileTypes: true })
          .filter((each) => each.isFile())
          .map((each) => join(each.parentPath, each.name))
          .sort();
    for (const file of files) hash.update(relative(root, file)).update(readFileSync(file));
  }
  return `raftsman:${hash.digest('hex').slice(0, 12)}`;
}

/** Builds the operator's image as an archive in the cache. The caller deletes it. */
async function buildArchive(steps: Steps): Promise<{ tag: string; archive: string }> {
  const tag = imageName();
  const archive = join(cacheRoot(), 'images', `demo-${process.pid}.tar`);
  await ownImage(tag, archive, steps.progress);
  return { tag, archive };
}

async function onLocal(name: string, steps: Steps): Promise<void> {
  steps.say(`A Kubernetes starts on this machine. Raftsman runs a cluster of three members on it, takes snapshots, loses the cluster with all
its disks, and brings it back. It also brings back a deleted namespace. That takes about two minutes, and longer the first time.
`);
  const { cluster, tag } = await steps.run('a Kubernetes starts', async (note) => {
    const image = buildArchive(steps);
    image.catch(() => {}); // reported where it is awaited
    const { progress } = steps;
    const release = chosenRelease({ RAFTSMAN_KUBERNETES: 'ready', ...process.env });
    const cluster = await startCluster(name, { depth: 'node', release, storage: ownStorage, progress });
    const { tag, archive } = await image;
    await importImage(name, archive, progress);
    rmSync(archive);
    note(`Kubernetes ${cluster.programs.version} runs, and keeps its own state in Raftsman instead of etcd`);
    return { cluster, tag };
  });
  const { kubeconfig, programs } = cluster;
  const kubectl = new Kubectl({ kubectl: await programs.path('kubectl'), kubeconfig, namespace });
  // If etcdctl is not ready built, it is compiled while the members start.
  const etcdctl = programs.path('etcdctl');
  etcdctl.catch(() => {});
  await steps.run('helm install raftsman charts/raftsman', async (note) => {
    const helm = await programs.path('helm');
    // `make etcd-image` loads its images under this name.
    await install({ helm, kubeconfig, kubectl, image: tag, values: ['etcd.repository=etcd'] });
    note('helm has installed Raftsman, and its operator runs');
  });
  await fresh(kubectl, steps);
  // Both stories mostly wait, so they run at the same time.
  const undeleted = deleteAndUndelete(cluster, kubectl, tag);
  undeleted.catch(() => {}); // reported where it is awaited
  const keys = await tell({
    kubectl,
    steps,
    store: readFileSync(join(root, 'examples/store-s3.yaml'), 'utf8'),
    storeName: 'the bucket raftsman',
  });
  await steps.run(`namespace ${shopName} is deleted: kubectl raftsman ${undeleteWords.join(' ')}`, async (note) => {
    note(
      `meanwhile namespace ${shopName} was deleted, and undelete brought back its ${await undeleted} objects with their old uids`,
    );
  });
  const environment = await steps.run('etcdctl gets an address and a certificate', async (note) => {
    const file = await writeEnvironment(cluster, kubectl, restored, [
      await programs.path('kubectl'),
      await programs.path('helm'),
      await etcdctl,
    ]);
    note('etcdctl on this machine reaches the new cluster');
    return file;
  });
  const make = name === 'raftsman' ? 'make' : `CLUSTER=${name} make`;
  steps.say(`
All ${count(keys)} keys are back.

The new cluster goes on running, and is yours to try. For kubectl, helm and etcdctl in this shell:

  . ${environment}

Write a key, see all that Raftsman manages, remove everything:

  etcdctl put hello world
  kubectl -n ${namespace} get raftsman
  ${make} down

Clusters of upstream etcd (engine: {type: Etcd}) start here, too, after ${make} etcd-image.
`);
}

async function onContext(context: string, image: string, store: string | undefined, steps: Steps): Promise<void> {
  const [kubectlPath, helm] = [await onPath('kubectl'), await onPath('helm')];
  const kubectl = new Kubectl({ kubectl: kubectlPath, context, namespace });
  await steps.run(`helm install raftsman charts/raftsman into ${context}`, async (note) => {
    await install({ helm, context, kubectl, image });
    note(`helm has installed Raftsman into ${context}, and its operator runs`);
  });
  await fresh(kubectl, steps);
  const keys = await tell({
    kubectl,
    steps,
    store: store === undefined ? volumeStore() : readFileSync(store, 'utf8'),
    storeName: store === undefined ? 'a volume' : store,
  });
  steps.say(`
All ${count(keys)} keys are back.

  kubectl --context ${context} -n ${namespace} get raftsman
  CONTEXT=${context} make down                  # removes what the demo made
`);
}

/** Creates a namespace with Kubernetes' strictest rules for pods. Objects of an earlier run are deleted first. */
async function fresh(kubectl: Kubectl, steps: Steps): Promise<void> {
  const left = await kubectl.get('namespace', namespace);
  if (left) {
    await steps.run('remove what an earlier demo left', () => removeNamespace(kubectl));
  }
  await kubectl.apply(`apiVersion: v1
kind: Namespace
metadata:
  name: ${namespace}
  labels:
    pod-security.kubernetes.io/enforce: restricted
`);
}

async function removeNamespace(kubectl: Kubectl): Promise<void> {
  await kubectl.run(['delete', 'namespace', namespace, '--ignore-not-found', '--wait=true', '--timeout=120s']);
}

async function main(): Promise<number> {
  let values: { cluster: string; context?: string; image: string; store?: string; down: boolean; help: boolean };
  try {
    ({ values } = parseArgs({
      options: {
        cluster: { type: 'string', default: 'raftsman' },
        context: { type: 'string' },
        image: { type: 'string', default: 'raftsman:dev' },
        store: { type: 'string' },
        down: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }));
  } catch (error) {
    process.stderr.write(`demo: ${(error as Error).message}\n${usage}`);
    return 2;
  }
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const steps = new Steps();
  try {
    if (values.context === undefined) await onLocal(values.cluster, steps);
    else if (values.down) {
      const kubectl = new Kubectl({ kubectl: await onPath('kubectl'), context: values.context, namespace });
      await removeNamespace(kubectl);
      await uninstall({ helm: await onPath('helm'), context: values.context, kubectl });
    } else await onContext(values.context, values.image, values.store, steps);
    return 0;
  } catch (error) {
    const known = error instanceof StepError || error instanceof Failure || error instanceof KubectlError;
    process.stderr.write(`\ndemo: ${known ? error.message : ((error as Error).stack ?? String(error))}\n`);
    return 1;
  }
}

process.exitCode = await main();
