/**
 * What a cluster began with. A user who gives `--restore-archive` to a member with other data must not think them
 * restored.
 */
import { isTaken } from '../../archives/format/check.ts';
import { chooseRaisedRevision } from '../../archives/format/raised-revision.ts';
import type { Log } from '../../base/log.ts';
import { NodeError, wrongFlag } from '../flags/node-error.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import { readArchiveMeta } from '../state/restored-state.ts';

const EMPTY = 'no data';

/** This text is stored. Undefined for a member that joins, and for the operator's archives, which it checks itself. */
export async function nameFirstData(options: NodeOptions): Promise<string | undefined> {
  const { restoreArchive: archive, restoreUntil, initialClusterState } = options;
  if (initialClusterState === 'existing') return undefined;
  if (archive === undefined) return EMPTY;
  return options.restoreArchiveOnce ? undefined : nameArchive(archive, restoreUntil);
}

/** Undefined if the file cannot be read. It may have been deleted since the first start. */
async function nameArchive(archive: string, until: number): Promise<string | undefined> {
  const meta = await readArchiveMeta(archive).catch(() => undefined);
  if (meta?.raftsman === undefined || !isTaken(meta.raftsman)) return undefined;
  const cut = until === 0 ? '' : `, until revision ${until}`;
  return `an archive of revision ${meta.raftsman.revision}, index ${meta.index}, term ${meta.term} and ${meta.size} bytes${cut}`;
}

/**
 * The revision at which the data of `archive` begin. An earlier restore of the same archive may have served clients,
 * and only a clock is surely above that. Undefined for the operator's archives, and for one that cannot be read.
 */
export async function chooseFirstRevision(options: NodeOptions, archive: string, members: number) {
  if (options.restoreRevision > 0 || options.restoreArchiveOnce) return options.restoreRevision || undefined;
  const facts = (await readArchiveMeta(archive).catch(() => undefined))?.raftsman;
  if (facts === undefined || !isTaken(facts)) return undefined;
  const known = { revision: facts.revision, time: Date.parse(facts.createdAt) };
  const revision = chooseRaisedRevision([known], Date.now(), false);
  if (members === 1) return revision;
  throw wrongFlag(
    'restore-revision',
    `several members must begin at one revision, above all that clients have seen. Start each with the same value, such as --restore-revision=${revision}`,
  );
}

/**
 * The token of a new cluster's ids. A member that was told otherwise has other data, so it must not become a peer of
 * the others.
 */
export function chooseFirstToken(options: NodeOptions): string {
  const { initialClusterToken, restoreRevision, restoreEndLeasesUpTo, restoreArchiveOnce } = options;
  // The operator tells all its members the same.
  if (restoreArchiveOnce || restoreRevision + restoreEndLeasesUpTo === 0) return initialClusterToken;
  return `${initialClusterToken}/at-${restoreRevision}/leases-${restoreEndLeasesUpTo}`;
}

/** For a member that has data. `beganWith`: what these record. */
export async function checkUnusedArchive(options: NodeOptions, beganWith: string | undefined, log: Log): Promise<void> {
  const { restoreArchive: archive, restoreUntil, dataDir } = options;
  if (archive === undefined || options.restoreArchiveOnce) return;
  const asked = await nameArchive(archive, restoreUntil);
  if (beganWith !== undefined && beganWith === asked) return;
  if (beganWith === EMPTY || (beganWith !== undefined && asked !== undefined))
    throw new NodeError(
      'NODE_DATA_EXIST',
      `${archive} was not restored: ${dataDir} has a cluster that began with ${beganWith}. Nothing was changed. To restore, stop all members, and give each a new --data-dir. To keep these data, remove --restore-archive`,
    );
  log.warn('--restore-archive has no effect, since this member has data', { archive, dataDir });
}
