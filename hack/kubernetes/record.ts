import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Depth } from './parts.ts';
import { clusterFolder, stateRoot } from './places.ts';
import { isAlive, type Sandbox } from './sandbox.ts';

/** The facts about a cluster that are stored in `cluster.json` in its folder. */
export interface ClusterRecord {
  readonly name: string;
  /** A `kubeadm` cluster has no Kubernetes in its own sandbox, only in those of its machines. */
  readonly depth: Depth | 'kubeadm';
  readonly sandbox: Sandbox;
  /** The cache with the programs that it runs. Without it, the cluster cannot start another pod. */
  readonly cache: string;
  /** The folder with its programs if they were ready built. */
  readonly ready?: string;
  /** The number of its address range. Absent until it has one. */
  readonly slot?: number;
  /** False if it has only IPv6. Default: whether the machine has IPv4. */
  readonly isIPv4?: boolean | undefined;
  /** All parts have been seen working. */
  readonly complete: boolean;
}

const fileOf = (name: string): string => join(clusterFolder(name), 'cluster.json');

export function writeRecord(record: ClusterRecord): void {
  const file = fileOf(record.name);
  mkdirSync(clusterFolder(record.name), { recursive: true });
  writeFileSync(`${file}.new`, `${JSON.stringify(record, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}

export function readRecord(name: string): ClusterRecord | undefined {
  try {
    return JSON.parse(readFileSync(fileOf(name), 'utf8')) as ClusterRecord;
  } catch {
    return undefined;
  }
}

/** The names of all clusters with a folder, running or not. */
export const clusterNames = (): string[] =>
  existsSync(stateRoot())
    ? readdirSync(stateRoot(), { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map((entry) => entry.name)
        .sort()
    : [];

export const livingRecords = (): ClusterRecord[] =>
  clusterNames()
    .map(readRecord)
    .filter((record) => record !== undefined)
    .filter((record) => isAlive(record.sandbox));
