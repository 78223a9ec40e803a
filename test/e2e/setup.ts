/**
 * Starts one node for all end-to-end tests of a run, and loads the images into it. Each test file has its own namespaces. Only tests that
 * need the node wait for it, in `ready.ts`.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster, stopCluster } from '../../hack/kubernetes/cluster.ts';
import { etcdImage } from '../../hack/kubernetes/etcd-image.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { buildImage } from '../../hack/kubernetes/image-build.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { clusterFolder } from '../../hack/kubernetes/places.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';

const root = join(import.meta.dirname, '../..');
export const image = 'raftsman:e2e';

/** The image as a file, for another Kubernetes. It is deleted with this cluster. */
export const imageArchive = (cluster: string): string => join(clusterFolder(cluster), 'raftsman.tar');

export default function setup(): void {
  // The name belongs to this run, so that a demo and other runs can have clusters at the same time.
  const name = `e2e-${process.pid}`;
  const folder = newFolder();
  const say = (text: object): void => {
    writeFileSync(join(folder, 'saying'), JSON.stringify(text));
    renameSync(join(folder, 'saying'), join(folder, 'node.json'));
  };
  process.env['RAFTSMAN_E2E_FOLDER'] = folder;
  const begun = start(name).then(say, (error: Error) => say({ failed: error.stack ?? error.message }));
  (globalThis as { raftsmanStop?: () => Promise<void> }).raftsmanStop = async () => {
    await begun;
    await stopCluster(name);
    rmSync(folder, { recursive: true, force: true });
  };
}

/** A new machine compiles Kubernetes first, beside other tests. */
const startsWithinMs = 3_600_000;

/** Waits for the node, and tells this process where it is. */
export async function findNode(): Promise<void> {
  const said = join(process.env['RAFTSMAN_E2E_FOLDER']!, 'node.json');
  await until('the node for all end-to-end tests', () => existsSync(said), { withinMs: startsWithinMs, everyMs: 200 });
  const { failed, ...found } = JSON.parse(readFileSync(said, 'utf8')) as Record<string, string>;
  if (failed !== undefined) throw new Error(`the node for all end-to-end tests does not start: ${failed}`);
  Object.assign(process.env, found);
}

/** Resolves to the environment variables for the tests. */
async function start(name: string): Promise<Readonly<Record<string, string>>> {
  const progress = toStderr();
  const { kubeconfig } = await startCluster(name, { depth: 'node', ephemeral: true, progress });
  const kubectlPath = await tool('kubectl');
  const helm = await tool('helm');
  await Promise.all([
    buildImage({ name, file: join(root, 'Dockerfile'), tag: image, output: imageArchive(name) }, progress),
    etcdImage(name, versions.etcd, progress),
  ]);
  return { RAFTSMAN_E2E_KUBECONFIG: kubeconfig, RAFTSMAN_E2E_KUBECTL: kubectlPath, RAFTSMAN_E2E_HELM: helm };
}
