/** Turns a moment into the source of a RaftRestore, for `restore` and `undelete`. */
import { timestamp } from '../../api/conditions.ts';
import { raftSnapshot } from '../../api/kinds.ts';
import type { RaftRestoreSpec } from '../../api/restore.ts';
import { snapshotRows } from '../../operator/overview/rows.ts';
import { notFound } from '../../operator/resources/not-found.ts';
import { heldWords } from '../../operator/resources/units.ts';
import { describeTime } from './consent.ts';
import type { PastMoment } from './moment-words.ts';
import { storeFor } from './runs.ts';
import { Failure, type Session } from './session.ts';

const FOUND_LATER = 'not known yet: the operator looks it up';

/** Where the data come from, and what the user is told about them. */
export interface Source {
  readonly source: RaftRestoreSpec['source'];
  readonly data: string;
  readonly time?: string | undefined;
  /** In the history of the cluster that the user has named. */
  readonly revision?: number | undefined;
  /** Said in place of that number. */
  readonly revisionText?: string | undefined;
}

/** `store`: where a time, a revision or a deletion is looked for. Default: in `--store`, or else in the members' history. */
export async function findSource(
  session: Session,
  clusterName: string,
  moment: PastMoment,
  store?: string,
): Promise<Source> {
  if ('snapshot' in moment) return snapshotNamed(session, moment.snapshot, clusterName);
  if ('newest' in moment) {
    const { notAfter, zone } = moment.newest;
    const storeName = await storeFor(session, clusterName);
    const newest = {
      storeName,
      clusterName,
      verified: false,
      ...(notAfter !== undefined && { notAfter: timestamp(new Date(notAfter)) }),
    };
    return {
      source: { newest },
      data: `those in the newest good archive in store ${storeName}`,
      time: notAfter === undefined ? FOUND_LATER : `${describeTime(session, notAfter, zone)} or earlier`,
    };
  }
  const storeName = store ?? (session.flags.store === undefined ? undefined : await storeFor(session, clusterName));
  const found = (what: object, when: string) => ({
    source: { moment: { clusterName, ...(storeName && { storeName }), ...what } },
    data: `as they were ${when}, from ${storeName ? `store ${storeName}` : "the members' history"}`,
  });
  if ('revision' in moment) return { ...found(moment, 'at this revision'), revision: moment.revision };
  if ('time' in moment)
    return {
      ...found({ time: timestamp(new Date(moment.time)) }, 'at this time'),
      time: describeTime(session, moment.time, moment.zone),
      revisionText: FOUND_LATER,
    };
  // The layout would make one space of several.
  const key = JSON.stringify(moment.deletionOf).replace(/(?<= ) /g, '\\u0020');
  return { ...found({ before: moment }, `right before ${key} was last deleted`), revisionText: FOUND_LATER };
}

async function snapshotNamed(session: Session, name: string, clusterName: string): Promise<Source> {
  const snapshot = await session.client.find(raftSnapshot, session.ref(name));
  if (!snapshot) throw new Failure(notFound('RaftSnapshot', session.ref(name), await session.visible(raftSnapshot)));
  // The row of a copy has the time of its original.
  const { outcome, message, time } = snapshotRows([snapshot])[0]!;
  if (outcome === 'Failed') throw new Failure(`RaftSnapshot ${name} has failed, and has no archive: ${message}`);
  const { spec, status = {} } = snapshot;
  const isOwn = spec.clusterName === clusterName;
  const held = heldWords(status);
  return {
    source: { snapshotName: name },
    data: `those in snapshot ${name}${isOwn ? '' : ` of ANOTHER cluster, ${spec.clusterName}`}${held && ` (${held})`}`,
    time: outcome === 'Succeeded' ? describeTime(session, Date.parse(time)) : 'unknown: the snapshot is not complete',
    revision: isOwn ? status.revision : undefined,
  };
}
