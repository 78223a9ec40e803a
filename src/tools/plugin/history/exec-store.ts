/**
 * Reads a store that only pods reach, by `kubectl exec` in its Job for changes. That needs only the user's own rights.
 */
import { spawn } from 'node:child_process';
import { openPipedStore } from '../../../archives/stores/piped/piped-store.ts';
import { type Store, StoreError } from '../../../archives/stores/store.ts';
import { pods } from '../../../kube/kinds.ts';
import { CHANGES } from '../../../operator/resources/labels.ts';
import { findOwn, JOB_CONTAINER } from '../../../operator/resources/pods/pods.ts';
import type { Session } from '../session.ts';

/** The entry point of the image. */
const PROGRAM = ['node', '/app/main.mjs'];

export async function execStore(session: Session, storeName: string, cluster: string): Promise<Store> {
  const { client, namespace, signal } = session;
  const { items } = await client.listAll(pods, { namespace, labelSelector: `${CHANGES}=${storeName}`, signal });
  const pod = items.find(
    ({ metadata, status }) => !metadata.deletionTimestamp && findOwn(status?.containerStatuses)?.state?.running,
  );
  if (!pod) throw new StoreError('STORE_UNREACHABLE', 'no Job archives changes there that could pass them on');
  const { name } = pod.metadata;
  const exec = [
    'exec',
    '--stdin',
    `--container=${JOB_CONTAINER}`,
    name,
    '--',
    ...PROGRAM,
    'job',
    'read',
    `${namespace}/${cluster}`,
  ];
  const child = spawn('kubectl', [...session.kubectlFlags, `--namespace=${namespace}`, ...exec], { env: process.env });
  let complaint = '';
  child.stderr.on('data', (chunk) => {
    complaint = (complaint + chunk).slice(-1_000);
  });
  const ended = new Promise<string>((resolve) => {
    child.once('error', () => resolve('reading it through its Job needs kubectl on the PATH'));
    child.once('close', () => resolve(`kubectl exec in pod ${name} has ended: ${complaint.trim()}`));
  });
  return openPipedStore({ readable: child.stdout, writable: child.stdin, ended, location: `store ${storeName}` });
}
