/**
 * Starts a Kubernetes of one node for each of Jest's workers, when the worker's first end-to-end file asks for it. A
 * worker runs one file at a time. So files run side by side, and each may replace the operator or drain its node.
 */
import { copyFileSync, existsSync, readFileSync, renameSync, rmSync, watch, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type StartOptions, startCluster, stopCluster } from '../../hack/kubernetes/cluster.ts';
import { etcdImage } from '../../hack/kubernetes/etcd-image.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { buildImage, importImage } from '../../hack/kubernetes/image-build.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { clusterFolder, inside } from '../../hack/kubernetes/places.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { growToThreeNodes } from '../../hack/kubernetes/three-nodes.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';

const root = join(import.meta.dirname, '../..');
export const image = 'raftsman:e2e';

/** The image as a file, for another Kubernetes. It is deleted with this cluster. */
export const imageArchive = (cluster: string): string => join(clusterFolder(cluster), 'raftsman.tar');

/** Loads the image from `archive` into a node. */
export async function bringImage(cluster: string, archive: string): Promise<void> {
  copyFileSync(archive, imageArchive(cluster));
  await importImage(cluster, `${inside.state}/${basename(imageArchive(cluster))}`, toStderr());
}

/** What `teardown.ts` needs. */
export const running = globalThis as { raftsmanNodes?: { listWorkers(): string[]; stop(): Promise<void> } };

/** The nodes belong to Jest's main process, because Jest replaces a worker that has grown. */
export default function setup(): void {
  const folder = newFolder();
  process.env['RAFTSMAN_E2E_FOLDER'] = folder;
  const output = join(folder, 'raftsman.tar');
  const built = buildImage({ file: join(root, 'Dockerfile'), tag: image, output }, toStderr()).then(() => output);
  const published = publish(
    join(folder, 'image'),
    built.then((archive) => ({ archive })),
  );
  // The name belongs to this run, so that a demo and other runs can have clusters at the same time.
  const nameOf = (worker: string) => `e2e-${process.pid}-${worker}`;
  const starts = new Map<string, Promise<void>>();

  const answer = (worker: string) => publish(join(folder, worker), start(nameOf(worker), built));

  const watcher = watch(folder, (_, file) => {
    const worker = /^(\d+)\.wanted$/.exec(file ?? '')?.[1];
    if (worker !== undefined && !starts.has(worker)) starts.set(worker, answer(worker));
  });
  running.raftsmanNodes = {
    listWorkers: () => [...starts.keys()],
    async stop() {
      watcher.close();
      await Promise.allSettled([published, ...starts.values()]);
      await Promise.all([...starts.keys()].map((worker) => stopCluster(nameOf(worker))));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** A new machine compiles Kubernetes first, beside other tests. */
const startsWithinMs = 3_600_000;

type Answer = Readonly<Record<string, string>>;

/** Hands a result or its error to the workers. */
async function publish(file: string, work: Promise<Answer>): Promise<void> {
  const result = await work.catch((error: Error) => ({ failed: error.stack ?? error.message }));
  writeFileSync(`${file}.new`, JSON.stringify(result));
  renameSync(`${file}.new`, `${file}.json`);
}

async function awaitPublished(file: string, what: string): Promise<Answer> {
  await until(what, () => existsSync(`${file}.json`), { withinMs: startsWithinMs, everyMs: 200 });
  const { failed, ...found } = JSON.parse(readFileSync(`${file}.json`, 'utf8')) as Answer;
  if (failed !== undefined) throw new Error(`${what} has failed: ${failed}`);
  return found;
}

/** Waits for a worker's node, and tells this process where it is. */
export async function findNode(worker = process.env['JEST_WORKER_ID']!): Promise<void> {
  const file = join(process.env['RAFTSMAN_E2E_FOLDER']!, worker);
  writeFileSync(`${file}.wanted`, '');
  Object.assign(process.env, await awaitPublished(file, `the node of worker ${worker}`));
}

/** The image of this work tree, as a Docker archive. */
export async function awaitImage(): Promise<string> {
  const file = join(process.env['RAFTSMAN_E2E_FOLDER']!, 'image');
  return (await awaitPublished(file, 'the build of the image'))['archive']!;
}

export interface Layout extends Pick<StartOptions, 'isIPv4'> {
  /** Three nodes without taints, whose default StorageClass attaches a volume to one node at a time. */
  readonly hasThreeNodes?: boolean;
}

/** Gives this file a Kubernetes in place of its worker's. Resolves to the function that removes it. */
export async function startOwnNode(layout: Layout): Promise<() => Promise<void>> {
  const name = `own-${process.pid}`;
  const archive = await awaitImage();
  try {
    Object.assign(process.env, await start(name, archive, layout));
  } catch (error) {
    await stopCluster(name);
    throw error;
  }
  return () => stopCluster(name);
}

/** Resolves to the environment variables for the tests. */
async function start(name: string, archive: string | Promise<string>, layout: Layout = {}): Promise<Answer> {
  const { hasThreeNodes, ...network } = layout;
  const progress = toStderr();
  const { kubeconfig } = await startCluster(name, { depth: 'node', ephemeral: true, progress, ...network });
  if (hasThreeNodes) await growToThreeNodes(name, true, progress);
  const kubectlPath = await tool('kubectl');
  const helm = await tool('helm');
  await etcdImage(name, versions.etcd, progress);
  await bringImage(name, await archive);
  return { RAFTSMAN_E2E_KUBECONFIG: kubeconfig, RAFTSMAN_E2E_KUBECTL: kubectlPath, RAFTSMAN_E2E_HELM: helm };
}
