/**
 * Finds and revokes the leases that members have marked when they began a lineage (archives/format/changed-leases.ts).
 */
import { findMarked, markOf } from '../archives/format/changed-leases.ts';
import { runSideBySide } from '../base/side-by-side.ts';
import type { EtcdCallOptions, EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import { methods } from '../etcd/methods.ts';

/** Members commit requests together that arrive together. */
const atOnce = 128;
const REVOKE_MS = 5_000;

/** By the member's own state. */
export async function listMarked(client: EtcdClient, limits: EtcdCallOptions): Promise<string[]> {
  const { leases } = await client.call(methods.leaseLeases, {}, limits);
  return findMarked(new Set(leases.map(({ ID }) => ID)));
}

/**
 * A mark goes after its lease, so a call that is interrupted leaves the rest for the next one. It ends only between two
 * pairs: no later call would find a mark without its lease.
 */
export async function revokeMarked(
  client: EtcdClient,
  ids: ReadonlySet<string>,
  { signal }: EtcdCallOptions,
): Promise<void> {
  const revoke = (ID: string) =>
    client.call(methods.leaseRevoke, { ID }, { deadlineMs: REVOKE_MS }).catch((error: unknown) => {
      if (!(error instanceof EtcdError && error.code === 'ETCD_LEASE_NOT_FOUND')) throw error;
    });
  const revokeBoth = async (id: string) => {
    signal?.throwIfAborted();
    await revoke(id);
    await revoke(markOf(id));
  };
  await runSideBySide(ids, revokeBoth, atOnce);
}
