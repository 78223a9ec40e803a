/** Installs the operator from its chart, as a user does. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Kubectl } from './kubectl.ts';

const run = promisify(execFile);
const root = join(import.meta.dirname, '../..');

export const systemNamespace = 'raftsman-system';

export interface Release {
  readonly helm: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly kubectl: Kubectl;
}

export interface Installation extends Release {
  /** `name:tag` */
  readonly image: string;
  /** The chart's folder. Default: that of this work tree. */
  readonly chart?: string;
  /** Further values for `--set`. */
  readonly values?: readonly string[];
}

function helm({ helm, kubeconfig, context }: Release, args: readonly string[]): Promise<{ stdout: string }> {
  return run(
    helm,
    [...(context === undefined ? [] : ['--kube-context', context]), '--namespace', systemNamespace, ...args],
    {
      env: { ...process.env, ...(kubeconfig === undefined ? {} : { KUBECONFIG: kubeconfig }) },
      maxBuffer: 1 << 24,
    },
  );
}

/** Installs or upgrades the chart, and waits until the operator is ready. */
export async function install(installation: Installation, withinMs?: number): Promise<void> {
  await upgrade(installation, withinMs);
  await operatorReady(installation.kubectl, withinMs);
}

/** Installs or upgrades the chart, and waits until the API server serves the CRDs. Returns the chart's NOTES. */
async function upgrade(installation: Installation, withinMs = 60_000): Promise<string> {
  const { kubectl, image, chart = join(root, 'charts/raftsman'), values = [] } = installation;
  const colon = image.lastIndexOf(':');
  const { stdout } = await helm(installation, [
    'upgrade',
    '--install',
    'raftsman',
    chart,
    '--create-namespace',
    `--set=image.repository=${image.slice(0, colon)}`,
    `--set-string=image.tag=${image.slice(colon + 1)}`,
    ...values.map((value) => `--set=${value}`),
  ]);
  await kubectl.run([
    'wait',
    '--for=condition=Established',
    'crd',
    '-l',
    'app.kubernetes.io/name=raftsman',
    `--timeout=${withinMs}ms`,
  ]);
  return stdout;
}

export async function operatorReady(kubectl: Kubectl, withinMs = 120_000): Promise<void> {
  await kubectl
    .in(systemNamespace)
    .run(['rollout', 'status', 'deployment/raftsman', `--timeout=${withinMs}ms`])
    .catch(async (error: Error) => {
      const logs = await kubectl
        .in(systemNamespace)
        .run(['logs', 'deployment/raftsman', '--tail=20'])
        .catch(() => '');
      throw new Error(`${error.message}\n${logs}`);
    });
}

/**
 * Removes the release, and then the CRDs, which Helm keeps. Without `hooks`, this does the work of the chart's Job,
 * which takes half a minute.
 */
export async function uninstall(release: Release, { hooks = true } = {}): Promise<void> {
  await helm(release, ['uninstall', 'raftsman', '--ignore-not-found', '--wait', ...(hooks ? [] : ['--no-hooks'])]);
  if (!hooks) await removeFinalizers(release.kubectl);
  await release.kubectl.run(['delete', '-f', join(root, 'crds'), '--ignore-not-found']);
  await release.kubectl.run(['delete', 'namespace', systemNamespace, '--ignore-not-found']);
}

async function removeFinalizers(kubectl: Kubectl): Promise<void> {
  if ((await kubectl.get('crd', 'raftsnapshots.raftsman.dev')) === undefined) return;
  const patch = ['--type=merge', '--patch={"metadata":{"finalizers":null}}'];
  for (const { metadata } of await kubectl.list('raftsnapshots', '--all-namespaces'))
    if (metadata.finalizers !== undefined)
      await kubectl.in(metadata.namespace!).run(['patch', 'raftsnapshot', metadata.name, ...patch]);
}

/** The lines of the operator's page for Prometheus. */
export async function operatorMetrics(kubectl: Kubectl): Promise<string[]> {
  const forward = await kubectl.in(systemNamespace).forward('service/raftsman-metrics', 8080);
  try {
    return (await (await fetch(`${forward.url}/metrics`)).text()).split('\n');
  } finally {
    forward.close();
  }
}
