/**
 * `--force-new-cluster`: one member goes on alone, with all that its data directory holds, when the majority of its
 * cluster is lost for ever. As with etcd, but so that no mistake costs data:
 *
 * - The member is a new cluster from then on. If members of the old one come back, they are not accepted, and not told
 *   that they were removed.
 * - The old data stays beside the new, in a folder of its own.
 * - It happens on the first start with the flag and on no later one, however long the flag stays. After one start
 *   without the flag, it counts again.
 * - It does not happen while a majority of the cluster answers.
 */
import { basename, dirname } from 'node:path';
import type { Log } from '../../base/log.ts';
import { dial } from '../peers/hello.ts';
import type { ReloadingCertificates } from '../peers/member-certificates.ts';
import { clusterIdOf, type MemberIdentity, memberIdOf } from '../peers/member-ids.ts';
import { configurationOf, isSoleVoter, quorumSize, votersOf } from '../raft/configuration.ts';
import { decodeConfiguration } from '../raft/membership.ts';
import { asIndex, asTerm, type Configuration, type RestoredState } from '../raft/types.ts';
import type { KeyValues } from '../state/kv.ts';
import { type DataPaths, holdsMember } from '../storage/data-dir.ts';
import type { Disk } from '../storage/disk.ts';
import { openSnapshotFolder } from '../storage/snapshots.ts';

const probeTimeoutMs = 1000;

/** What the data directory of a member holds. */
export interface SurvivorData {
  readonly identity: MemberIdentity;
  readonly keyValues: KeyValues;
  readonly restored: RestoredState;
}

/** This file is in the data directory if the last start had the flag. */
export const markName = 'forced';

/** Where the old data is until the new data is complete. */
const replacedOf = (paths: DataPaths): string => `${paths.member}.replaced`;

/** Moves the old data directory away for a new one. After a crash, the next start finds one of the two whole. */
export async function putAside(paths: DataPaths, disk: Disk): Promise<void> {
  await disk.rename(paths.member, replacedOf(paths));
  await disk.syncFolder(paths.root);
}

/** Moves the old data back if no new data has taken its place. Otherwise gives it a name of its own. */
export async function settleReplaced(paths: DataPaths, disk: Disk): Promise<void> {
  const replaced = replacedOf(paths);
  if (!(await disk.list(dirname(replaced))).includes(basename(replaced))) return;
  await disk.rename(replaced, (await holdsMember(paths, disk)) ? `${replaced}-${Date.now()}` : paths.member);
  await disk.syncFolder(paths.root);
}

/** Why the member stays in its cluster; undefined if it is to go on alone. */
export async function reasonToStay(
  survivor: SurvivorData,
  isMarked: boolean,
  certificates: ReloadingCertificates | undefined,
): Promise<string | undefined> {
  if (isMarked) return 'it was set at the last start too: start once without it to use it again';
  const configuration = newestConfiguration(survivor.restored);
  if (isSoleVoter(configuration, survivor.identity.memberId)) return 'this member is alone already';
  return (await majorityAnswers(survivor, configuration, certificates))
    ? 'a majority of the cluster is there, and this member belongs to it'
    : undefined;
}

function newestConfiguration({ snapshot, entries }: RestoredState): Configuration {
  const newest = entries.findLast(({ kind }) => kind === 'configuration');
  return (newest && decodeConfiguration(newest.data)?.configuration) ?? snapshot.configuration;
}

async function majorityAnswers(
  { identity, keyValues }: SurvivorData,
  configuration: Configuration,
  certificates: ReloadingCertificates | undefined,
): Promise<boolean> {
  const { clusterId, memberId: from } = identity;
  const { members } = keyValues.directory;
  const voters = votersOf(configuration);
  const answers = await Promise.all(
    voters.map(async (to) => {
      const [url] = members.get(to)?.peerUrls ?? [];
      if (to === from || url === undefined) return to === from;
      const meeting = { purpose: 'probe', clusterId, from, to, peerUrls: members.get(from)?.peerUrls ?? [] } as const;
      try {
        (await dial(url, meeting, probeTimeoutMs, certificates)).channel.close();
        return true;
      } catch {
        return false;
      }
    }),
  );
  return answers.filter(Boolean).length >= quorumSize(voters.length);
}

/**
 * Applies the log up to the entry `last`. Default: all of it, committed or not, for a member without others to say what
 * was committed.
 */
export async function applyAll(
  { keyValues, restored }: { readonly keyValues: KeyValues; readonly restored: Pick<RestoredState, 'entries'> },
  last = Number.POSITIVE_INFINITY,
): Promise<void> {
  for (const entry of restored.entries) {
    const { index, term, kind } = entry;
    if (index <= keyValues.appliedIndex) continue;
    if (index > last) return;
    keyValues.apply(index, term, entry.lendData?.() ?? entry.data, kind);
    if (index % 1000 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
}

/** The member's new ids, which no member of the old cluster has. */
export function identityAlone(
  { identity, keyValues }: SurvivorData,
  name: string,
  flagUrls: readonly string[],
): MemberIdentity {
  const known = keyValues.directory.members.get(identity.memberId)?.peerUrls ?? [];
  const peerUrls = [...(known.length > 0 ? known : flagUrls)].sort();
  const token = `${identity.genesis.token}/${identity.clusterId}/${keyValues.appliedIndex}`;
  const memberId = memberIdOf(peerUrls, token);
  const genesis = { token, members: [{ id: memberId, name, peerUrls }] };
  return { clusterId: clusterIdOf([memberId]), memberId, genesis };
}

/** Writes the whole state as the first snapshot of a new data directory that has one member. */
export async function seedAlone(
  { keyValues, restored }: SurvivorData,
  { memberId, clusterId, genesis }: MemberIdentity,
  place: { readonly snapshots: string; readonly disk: Disk; readonly log: Log },
): Promise<RestoredState> {
  const before = [...keyValues.directory.members.keys()];
  keyValues.forgetMembers(genesis.members);
  const meta = {
    index: asIndex(keyValues.appliedIndex),
    term: asTerm(keyValues.appliedTerm),
    configuration: configurationOf([memberId]),
    configurationIndex: asIndex(0),
  };
  const { snapshots: folder, disk, log } = place;
  const store = await openSnapshotFolder({ folder, retain: 1, now: Date.now, disk });
  const sink = await store.create({ version: 1, ...meta });
  for (const slice of keyValues.snapshot().slices(true)) await sink.write(slice);
  await sink.close();
  const { revision } = keyValues;
  log.warn('this member continues alone, as a new cluster', {
    clusterId,
    memberId,
    before,
    index: meta.index,
    revision,
  });
  const term = asTerm(Math.max(restored.hardState.term, meta.term));
  return { hardState: { term, vote: null, commit: meta.index }, snapshot: meta, entries: [] };
}
