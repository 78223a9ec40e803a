/** `raftsman job compare`: compares an archive with the data that the servers of Vault, Nomad or Consul have. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberAccess } from '../../../archives/contract/job-requests.ts';
import type { ArchiveResult, KeyringComparison, ProductComparison } from '../../../archives/contract/job-result.ts';
import { EntrySet } from '../../../archives/format/products/entry-set.ts';
import { weighEvidence } from '../../../archives/format/products/restore-evidence.ts';
import type { ArchiveSummary, Keyring } from '../../../archives/format/types.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { accessIn } from '../../../engines/connection-credentials.ts';
import { givenIn } from '../../../engines/endpoints.ts';
import { Connections } from '../../../engines/products/connections.ts';
import { askAboutKeyring, describeKms } from '../../../engines/products/nomad-keyring.ts';
import { archiveOfServers } from '../../../engines/products/sent-archive.ts';
import { type Servers, serves } from '../../../engines/products/servers.ts';
import { toArchiveResult } from '../archive-result.ts';
import type { ArchiveWork, RunVerb } from '../job.ts';
import {
  compareEntries,
  lacksSeal,
  type ProductWork,
  readExpected,
  warnOfRetry,
  withProductStores,
  withServers,
} from '../product-work.ts';

/** The archive `before` may be in another store, which is then the target. */
export const run: RunVerb<'compare'> = (job) =>
  withProductStores(job, (work, { store, keys }) => {
    const { before } = job.request;
    return compare(work, job.request, before === undefined ? undefined : { store, key: before, keys });
  });

/** How long servers may take to apply an archive that their leader has taken. */
const APPLY_MS = 40_000;
/** Each look may cost the leader a snapshot. */
const LOOK_MS = 3_000;

/** `before`: the archive of what the cluster held before this one was sent to it. */
function compare(work: ProductWork, access: MemberAccess, before?: Pick<ArchiveWork, 'store' | 'key' | 'keys'>) {
  const { key, signal, log, expected } = work;
  const { engine } = expected;
  return withServers(engine, access, async (servers): Promise<ArchiveResult> => {
    const wanted = new EntrySet();
    const old = new EntrySet();
    const archive = await readExpected(work, { onEntry: wanted.add });
    const earlier = before && (await readExpected({ ...work, ...before, expected: { engine } }, { onEntry: old.add }));
    const keyring = archive.contents?.keyring;
    for (const end = performance.now() + APPLY_MS; ; await sleep(LOOK_MS, undefined, { signal })) {
      let entries = new EntrySet();
      const reading = () => {
        entries = new EntrySet();
        return { onEntry: entries.add };
      };
      const now = await archiveOfServers(servers, { signal, reading, onNext: warnOfRetry(log) }, async (sent) => {
        for await (const _ of sent.chunks);
        return { ...sent.summary(), version: sent.version };
      });
      const comparison: ProductComparison = {
        ...compareEntries(wanted, entries, [archive, now, earlier ?? now]),
        version: now.version,
        ...findDifferences(archive, now),
        ...(keyring && { keyring: compareKeyrings(keyring, now.contents?.keyring) }),
      };
      const url = (await servers.states(signal)).find(({ state }) => serves(state))?.url;
      if (!before) {
        const lack = url && (await servers.lack(url, comparison.needsForce ? 'force' : 'restore', signal));
        return { ...toArchiveResult(key, archive), comparison: { ...comparison, ...(lack && { lack }) } };
      }
      const { isApplied, isProven } = weighEvidence(wanted, old, entries);
      const answer = isApplied && keyring ? await askServers(access, url, keyring, signal) : undefined;
      // Nomad unwraps its keys after it has answered.
      if ((!isApplied || answer === 'Unusable') && performance.now() < end) continue;
      const behind = isApplied && url ? await awaitFollowers(servers, url, Number(now.meta.index), end, signal) : [];
      const found = { isApplied, isProven, behind, ...(answer && { keyring: { ...comparison.keyring, answer } }) };
      return { ...toArchiveResult(key, archive), comparison: { ...comparison, ...found } };
    }
  });
}

function compareKeyrings({ kms, keyIds, isInKeystore }: Keyring, present: Keyring | undefined): KeyringComparison {
  const lacked = kms.filter((provider) => !present?.kms.includes(provider));
  return {
    ...(kms.length > 0 && { kms: describeKms(kms) }),
    ...(lacked.length > 0 && { lackedKms: describeKms(lacked) }),
    ...(isInKeystore && { isInKeystore, lacksKeystore: !keyIds.some((id) => present?.keyIds.includes(id)) }),
  };
}

async function askServers(access: MemberAccess, url: string | undefined, keyring: Keyring, signal: AbortSignal) {
  if (url === undefined) throw new EngineError('ENGINE_UNAVAILABLE', 'Nomad has lost its leader meanwhile');
  const connections = new Connections(accessIn(await givenIn(access.credentialsDirs), access.serverName).tls);
  return askAboutKeyring(connections, url, keyring, signal).finally(() => connections.close());
}

function findDifferences(
  archive: ArchiveSummary,
  now: ArchiveSummary,
): Pick<ProductComparison, 'isOfAnother' | 'hasOtherKeys' | 'needsForce' | 'presentSeal'> {
  const then = archive.contents;
  const today = now.contents;
  const idsOf = ({ meta }: ArchiveSummary) => meta.configuration.servers.map(({ id }) => id);
  const hasOtherKeys = then?.product === 'Vault' && then.seal?.rootKey !== today?.seal?.rootKey;
  const isOfAnother =
    then?.clusterId && today?.clusterId
      ? then.clusterId !== today.clusterId
      : !idsOf(archive).some((id) => idsOf(now).includes(id));
  return { isOfAnother, hasOtherKeys, needsForce: hasOtherKeys || lacksSeal(archive), presentSeal: today?.seal };
}

/** The servers that have not reached `index` by the time `end`, as far as the token may know. */
async function awaitFollowers(servers: Servers, url: string, index: number, end: number, signal: AbortSignal) {
  for (; ; await sleep(LOOK_MS, undefined, { signal })) {
    const all = (await servers.autopilot(url, signal))?.servers ?? [];
    const behind = all.filter((server) => !server.isLeader && (server.index ?? 0) < index).map(({ name }) => name);
    if (behind.length === 0 || performance.now() >= end) return behind;
  }
}
