/** Creates a namespace for a test, with the strictest rules for pods and a store in the local S3 server. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { patienceMs } from '../setup/until.ts';
import { Kubectl } from './kubectl.ts';

export const root = join(import.meta.dirname, '../..');

function env(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`${name} is not set: run this with make test-e2e, which starts the node`);
  return value;
}

export const kubeconfig = () => env('RAFTSMAN_E2E_KUBECONFIG');
/** The name of this worker's local Kubernetes. */
export const localName = () => basename(dirname(kubeconfig()));
export const helm = () => env('RAFTSMAN_E2E_HELM');

export const anywhere = (): Kubectl =>
  new Kubectl({ kubectl: env('RAFTSMAN_E2E_KUBECTL'), kubeconfig: kubeconfig(), namespace: 'default' });

export async function newNamespace(name: string): Promise<Kubectl> {
  const kubectl = anywhere().in(name);
  await kubectl.apply(`apiVersion: v1
kind: Namespace
metadata:
  name: ${name}
  labels:
    pod-security.kubernetes.io/enforce: restricted
`);
  return kubectl;
}

export async function removeNamespace(kubectl: Kubectl): Promise<void> {
  await kubectl.run(['delete', 'namespace', kubectl.namespace, '--wait=true', `--timeout=${patienceMs}ms`]);
}

/** A manifest from examples/ with some texts replaced. Throws if it does not contain one of them. */
export function example(file: string, replacements: Readonly<Record<string, string>> = {}): string {
  let text = readFileSync(join(root, 'examples', file), 'utf8');
  for (const [from, to] of Object.entries(replacements)) {
    if (!text.includes(from)) throw new Error(`examples/${file} does not contain "${from}"`);
    text = text.replaceAll(from, to);
  }
  return text;
}

/** production.yaml without its mandatory spread, as docs/start/production.md says for a single node. */
export const productionOnOneNode = (replacements: Readonly<Record<string, string>> = {}): string =>
  example('production.yaml', replacements).replace(/^ +topologySpreadConstraints:\n( +- .*\n)+/m, '');

/** The engine of production.yaml, for tests that replace it. */
export const productionEngine = 'engine: {embedded: {users: {enabled: true}}}';

export const archiveKey = Buffer.alloc(32, 'test').toString('base64');
/** The Secret that the store of production.yaml encrypts with. */
export const archiveKeys = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'archive-keys' },
  stringData: { '2026-12': archiveKey },
});

export async function ready(kubectl: Kubectl, cluster: string, timeoutMs = patienceMs): Promise<void> {
  await kubectl.untilCondition('raftcluster', cluster, { type: 'Ready', status: 'True' }, timeoutMs);
}
