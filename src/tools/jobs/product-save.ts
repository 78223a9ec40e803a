/** Stores a snapshot of the servers of Vault, Nomad or Consul. */

import type { RequestOf } from '../../archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../archives/contract/job-result.ts';
import type { Packing, VerifyOptions } from '../../archives/format/types.ts';
import { expectStored } from '../../archives/stores/expect-stored.ts';
import type { Store } from '../../archives/stores/store.ts';
import { systemClock } from '../../base/clock.ts';
import { archiveOfServers } from '../../engines/products/sent-archive.ts';
import { toArchiveResult } from './archive-result.ts';
import { type ProductWork, warnOfRetry, withServers } from './product-work.ts';

export async function saveOfServers(
  work: ProductWork,
  request: RequestOf<'save'>,
  { key: sealWith }: Packing,
  put: Store['put'] = work.store.put.bind(work.store),
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, lockUntil, log, expected } = work;
  await store.check({ signal, first: true, within: key.slice(0, key.indexOf('/') + 1) });
  const onProgress: VerifyOptions['onProgress'] = ({ stateBytes, stateTotal }) =>
    tracker.at('Saving', stateBytes, stateTotal);
  return withServers(expected.engine, request, (servers) =>
    archiveOfServers(servers, { key: sealWith, signal, onProgress, onNext: warnOfRetry(log) }, async (archive) => {
      const createdAt = new Date(systemClock.now()).toISOString();
      const stored = await put(key, archive.chunks, { signal, lockUntil });
      const found = toArchiveResult(key, archive.summary());
      await expectStored(work, stored, found.sizeBytes);
      return {
        ...found,
        engine: expected.engine,
        engineVersion: archive.version ?? found.engineVersion,
        clusterId: archive.clusterId ?? found.clusterId,
        cluster: request.cluster,
        createdAt,
        lockedUntil: lockUntil?.toISOString(),
      };
    }),
  );
}
