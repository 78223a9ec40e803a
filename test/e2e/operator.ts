/** The operator on this worker's node. A file gets the one that it needs, whatever the file before it has left. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { patienceMs } from '../setup/until.ts';
import { install, operatorReady, type Release, systemNamespace, uninstall } from './install.ts';
import { anywhere, helm, kubeconfig } from './namespace.ts';
import { image } from './setup.ts';

/** The node has its images of etcd under this name. */
export const localValues = ['etcd.repository=etcd'];

export const release = (): Release => ({ helm: helm(), kubeconfig: kubeconfig(), kubectl: anywhere() });

/** Empty if no operator is installed. */
export function operatorImage(): Promise<string> {
  const output = '--output=jsonpath={.spec.template.spec.containers[0].image}';
  return anywhere().in(systemNamespace).run(['get', 'deployment/raftsman', '--ignore-not-found', output]);
}

/** Installs the chart and the image of this work tree, unless they are there. */
export async function withOperator(): Promise<void> {
  if ((await operatorImage()) === image) return operatorReady(anywhere(), patienceMs);
  await nothingWasRefused();
  await install({ ...release(), image, values: localValues }, patienceMs);
}

/** Removes Raftsman, with its CRDs and all their objects. */
export async function withoutRaftsman(): Promise<void> {
  await nothingWasRefused();
  await uninstall(release(), { hooks: false });
}

/** Runs `work` while no operator runs. */
export async function withoutOperator(work: () => Promise<unknown>): Promise<void> {
  const system = anywhere().in(systemNamespace);
  await nothingWasRefused();
  await system.run(['scale', 'deployment/raftsman', '--replicas=0']);
  try {
    await system.until('the operator to end', patienceMs, async () => (await system.list('pods')).length === 0);
    await work();
  } finally {
    await system.run(['scale', 'deployment/raftsman', '--replicas=1']);
    await operatorReady(system, patienceMs);
  }
}

/**
 * Throws if the operator's log says that the API server has refused it something: then the chart lacks a right. Each
 * line is reported once, so that it fails the file that has caused it and not all later ones. A log ends with its pod,
 * so call this before replacing the operator.
 */
export async function nothingWasRefused(): Promise<void> {
  if ((await operatorImage()) === '') return;
  const log = await anywhere().in(systemNamespace).run(['logs', 'deployment/raftsman']);
  const file = join(process.env['RAFTSMAN_E2E_FOLDER']!, 'refused.log');
  const reported = new Set(existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []);
  const refused = log
    .split('\n')
    .filter((line) => /forbidden|cannot (get|list|watch|create|patch|update|delete)/i.test(line))
    .filter((line) => !reported.has(line));
  if (refused.length === 0) return;
  appendFileSync(file, `${refused.join('\n')}\n`);
  throw new Error(`the API server has refused the operator something:\n${refused.join('\n')}`);
}
