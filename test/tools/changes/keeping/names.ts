/** Objects of changes and snapshots as a list shows them. */
import { formatChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import type { StoredChanges } from '../../../../src/archives/changes/list-changes.ts';
import type { Base } from '../../../../src/tools/changes/keeping/list-bases.ts';

export const prefix = 'ns.changes/demo/';
export const folder = `${prefix}c1/`;
/** A full hour. */
export const start = Date.parse('2026-12-01T00:00:00Z');

let count = 0;

interface More {
  readonly folder?: string;
  readonly random?: string;
  /** By the store's clock. Default: `safeUntil`. */
  readonly writtenAt?: number;
}

export function objectOf(first: number, last: number, safeUntil: number, more: More = {}): StoredChanges {
  const random = more.random ?? (++count).toString(16).padStart(8, '0');
  const name = { folder: more.folder ?? folder, first, last, safeUntil, random };
  return { ...name, key: formatChangeKey(name), sizeBytes: 1, modifiedAt: new Date(more.writtenAt ?? safeUntil) };
}

export const baseOf = (revision: number, takenAt: number, more: Partial<Base> = {}): Base => ({
  clusterId: 'c1',
  revision,
  oldest: revision,
  takenAt,
  writtenAt: takenAt,
  ...more,
});
