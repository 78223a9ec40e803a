/**
 * `make demo`: starts a Kubernetes, installs the operator from its chart, and runs the story. With --context, it uses
 * an existing Kubernetes, and changes only the release, its CRDs and one namespace. If no Kubernetes starts, it runs
 * the short story.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { version } from '../../src/base/version.ts';
import { install, uninstall } from '../../test/e2e/install.ts';
import { Kubectl, KubectlError } from '../../test/e2e/kubectl.ts';
import { type Cluster, findCluster, startCluster } from '../kubernetes/cluster.ts';
import { glibcComplaint } from '../kubernetes/debian.ts';
import { Failure } from '../kubernetes/failure.ts';
import { importImage } from '../kubernetes/image-build.ts';
import { ownImage } from '../kubernetes/own-image.ts';
import { ownStorage } from '../kubernetes/own-storage.ts';
import { cacheRoot } from '../kubernetes/places.ts';
import { chosenRelease } from '../kubernetes/ready.ts';
import { probeMachine } from '../kubernetes/sandbox.ts';
import { writeEnvironment } from './environment.ts';
import { count } from './keys.ts';
import { tellShortStory } from './short-story.ts';
import { StepError, Steps } from './steps.ts';
import { clusterName, tell } from './story.ts';
import { deleteAndUndelete, shopName, undeleteWords } from './undelete.ts';

const run = promisify(execFile);
const root = join(import.meta.dirname, '../..');
const namespace = 'raftsman-demo';

const usage = `usage: demo.ts [--cluster NAME] [--length whole|short] | --context NAME [--image IMAGE] [--store FILE] [--down]

  --cluster NAME   the local Kubernetes to bring up (raftsman)
  --length WORD    whole: fail if no Kubernetes starts. short: start none (whole if possible, else short)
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
    throw new Failure('MISSING_COMMAND', `${program} is not on the PATH: with CONTEXT, install it first`);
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

function startKubernetes(name: string, steps: Steps): Promise<{ cluster: Cluster; tag: string }> {
  steps.say(`A Kubernetes starts on this machine. Raftsman runs a cluster of three members on it, takes snapshots, loses the cluster with all
its disks, and brings it back. It also brings back a deleted namespace. That takes about two minutes, and longer the first time.
`);
  return steps.run('a Kubernetes starts', async (note) => {
    const { progress } = steps;
    const release = chosenRelease({ RAFTSMAN_KUBERNETES: 'ready', ...process.env });
    const [tag, archive] = [imageName(), join(cacheRoot(), 'images', `demo-${process.pid}.tar`)];
    const image = ownImage(tag, archive, progress);
    const settled = image.catch(() => {}); // reported where it is awaited
    try {
      const cluster = await startCluster(name, { depth: 'node', release, storage: ownStorage, progress });
      await image;
      await importImage(name, archive, progress);
      note(`Kubernetes ${cluster.programs.version} runs, and keeps its own state in Raftsman instead of etcd`);
      return { cluster, tag };
    } finally {
      await settled;
      rmSync(archive, { force: true });
    }
  });
}

/** Runs the whole demo if a Kubernetes starts, and else the short one. */
async function onThisMachine(name: string, length: string | undefined, steps: Steps): Promise<void> {
  if (length === 'short') return withoutKubernetes('DEMO=short asks for none', steps);
  if (length !== undefined && length !== 'whole')
    throw new Failure('BAD_ARGUMENT', `DEMO=${length}: must be whole or short`);
  const obstacle = (await probeMachine()) ?? glibcComplaint();
  if (obstacle && length === 'whole') throw obstacle;
  if (obstacle) return withoutKubernetes(obstacle.message, steps);
  await startKubernetes(name, steps).then(
    ({ cluster, tag }) => onLocal(cluster, tag, steps),
    (error: StepError) => {
      const cause = error.cause as Partial<Failure>;
      const isMistake = cause.code === 'BAD_ARGUMENT' || cause.code === 'NO_CLUSTER';
      if (length === 'whole' || isMistake || findCluster(name)) throw error;
      if (cause.code === 'NO_GO')
        return withoutKubernetes('that takes conda-forge, by micromamba, mamba or conda', steps);
      const [line, ...more] = String(cause.message).split('\n');
      return withoutKubernetes(more.length > 0 ? `${line} (make demo DEMO=whole prints the rest)` : line!, steps);
    },
  );
}

async function withoutKubernetes(reason: string, steps: Steps): Promise<void> {
  steps.say(`No Kubernetes starts here: ${reason}.
This is the short demo: three members run as processes, lose their leader and then all disks, and come back from a backup.
`);
  const keys = await tellShortStory(steps);
  steps.say(`
The short demo has restored ${count(keys)} keys, and left nothing behind. The operator did not run.

For the whole story on Linux, with iproute2, and micromamba, mamba or conda:

  sudo env "PATH=$PATH" make demo

Or on any machine with Docker, install Raftsman on kind as README.md says. Then:

  make demo CONTEXT=kind-kind IMAGE=raftsman:${version}
`);
}

async function onLocal(cluster: Cluster, tag: string, steps: Steps): Promise<void> {
  // With these variables, Helm would use another Kubernetes than that of the kubeconfig.
  for (const variable of Object.keys(process.env)) if (variable.startsWith('HELM_KUBE')) delete process.env[variable];
  const { name, kubeconfig, programs } = cluster;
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
    const file = await writeEnvironment(cluster, kubectl, clusterName, [
      await programs.path('kubectl'),
      await programs.path('helm'),
      await etcdctl,
    ]);
    note('etcdctl on this machine reaches the new cluster');
    return file;
  });
  const make = name === 'raftsman' ? 'make' : `CLUSTER=${name} make`;
  const shell = process.env['SUDO_USER'] ? `root's shell:\n\n  sudo env "PATH=$PATH" bash` : 'this shell:\n';
  steps.say(`
All ${count(keys)} keys are back.

The new cluster goes on running, and is yours to try. For kubectl, helm and etcdctl in ${shell}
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
  let values: {
    cluster: string;
    length?: string;
    context?: string;
    image: string;
    store?: string;
    down: boolean;
    help: boolean;
  };
  try {
    ({ values } = parseArgs({
      options: {
        cluster: { type: 'string', default: 'raftsman' },
        length: { type: 'string' },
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
    if (values.context === undefined) await onThisMachine(values.cluster, values.length, steps);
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
