/**
 * Whether etcd will have room for its log beside the restored data. It crashes without, although the restore itself
 * needs none.
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { readDiskSize } from '../../../member/storage/disk.ts';
import { KubeadmError } from './kubeadm-error.ts';
import type { Verdict } from './verdict.ts';

const MB = 1_000_000;
/** etcd allocates the present file of its log, which a restore leaves sparse, and the next one. */
const LOG_BYTES = 128 * MB;

/** Undefined if the room is enough, or unknown. `unwrittenBytes`: of new data that are not on the disk yet. */
async function describeLack(data: string, unwrittenBytes: number): Promise<string | undefined> {
  let folder = resolve(data);
  while (!existsSync(folder)) folder = dirname(folder);
  const disk = await readDiskSize(folder);
  const lacking = disk ? LOG_BYTES + unwrittenBytes - disk.free : 0;
  if (lacking <= 0) return undefined;
  return `beside the restored data, etcd needs ${LOG_BYTES / MB} MB for its log. Free ${Math.ceil(lacking / MB)} MB more on the disk of ${data}`;
}

/** For new data that are on the disk. */
export async function expectSpaceForLog(data: string): Promise<void> {
  const lack = await describeLack(data, 0);
  if (lack !== undefined) throw new KubeadmError('KUBEADM_NO_ROOM', `${lack}, and run this command again`);
}

export async function rehearseSpace(data: string, databaseBytes: number): Promise<Verdict[]> {
  const message = await describeLack(data, databaseBytes);
  return message === undefined ? [] : [{ label: 'room', result: 'Warning', message }];
}
