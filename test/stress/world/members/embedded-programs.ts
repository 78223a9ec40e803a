/**
 * The containers of a member of the engine `Embedded`, each with its real decision: `raftsman job fetch` and
 * `raftsman node`.
 */

import { restoredRevision } from '../../../../src/archives/format/restored-revision.ts';
import { survivorRevision } from '../../../../src/base/lineage.ts';
import { createLog } from '../../../../src/base/log.ts';
import { type NodeOptions, parseFlags } from '../../../../src/member/flags/node-options.ts';
import { RefusedError } from '../../../../src/member/peers/hello.ts';
import type { MemberIdentity } from '../../../../src/member/peers/member-ids.ts';
import { asMemberId } from '../../../../src/member/raft/types.ts';
import { logReserveBytes } from '../../../../src/member/serve/disk-space.ts';
import { chooseData, type MemberFiles, startOrderOf } from '../../../../src/member/start/choose-data.ts';
import { type Peers, removedMember } from '../../../../src/member/start/join.ts';
import { lastLineOf } from '../../../../src/member/start/last-words.ts';
import { dataPaths } from '../../../../src/member/storage/data-dir.ts';
import { findPresentUsers } from '../../../../src/member/storage/given-up-data.ts';
import { embeddedFolders } from '../../../../src/member/storage/lineage-folders.ts';
import { measureVolume } from '../../../../src/member/storage/volume-report.ts';
import { fetchIfDue } from '../../../../src/tools/jobs/prepare/prepare-fetch.ts';
import type { Process } from '../kubernetes/kubelets.ts';
import { type Exit, flagIn } from '../kubernetes/pod-spec.ts';
import { SECOND } from '../time.ts';
import { DataFiles } from './data-files.ts';
import type { Archive, Bucket } from './job-programs.ts';
import { MemberData } from './member-data.ts';
import type { Members } from './members.ts';
import { emptyState, hasStarted, memberAt, restoredState, type State } from './state.ts';

const log = createLog({ level: 'error', write() {} });

export async function runFetch(process: Process, bucket: Bucket): Promise<Exit> {
  const { env, disk, machine } = process;
  const fetch = async (): Promise<void> => {
    const [archive, file] = [bucket.read(env, flagIn(process, 'key')!), flagIn(process, 'output')!];
    await disk.remove(file);
    await process.turn();
    machine.volume.put(file, archive);
  };
  try {
    const member = flagIn(process, 'unless-exists');
    if (member !== undefined) {
      if (!new DataFiles('Embedded', process).find(member)) await fetch();
      return { code: 0 };
    }
    const verdict = await fetchIfDue(flagIn(process, 'if-older')!, env, fetch, { disk, log });
    return verdict === undefined ? { code: 0 } : { code: 1, message: verdict };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { code: 1, message: JSON.stringify({ error: { code, message, permanent: false } }) };
  }
}

export async function runNode(process: Process, members: Members): Promise<Exit> {
  const { args, env, disk, life } = process;
  const files = new DataFiles('Embedded', process);
  try {
    const { options } = parseFlags(args.slice(1), env) as { readonly options: NodeOptions };
    const order = startOrderOf(options);
    const joined = new Map<MemberIdentity, MemberData>();
    const peers = peersOf(process, members, joined);
    await chooseData(options, { disk, log, peers, files: memberFiles(files, process, options, joined) });
    const data = files.get(dataPaths(options.dataDir).member);
    if (options.restoreArchiveOnce && options.restoreArchive !== undefined) await disk.remove(options.restoreArchive);
    data.lineage = options.lineage?.number ?? 1;
    life.after(SECOND, () => watchRoom(process, members));
    await members.serve(process, data, () => measureVolume(order.folders, disk, files.meter));
    throw removedMember(data.memberId, options.dataDir);
  } catch (error) {
    return { code: 1, message: lastLineOf(error) };
  }
}

/** Raises the alarm `NOSPACE` while the volume lacks room for the log and a snapshot, and lifts it again. */
function watchRoom(process: Process, members: Members): void {
  const { ip, machine, life } = process;
  life.after(4 * SECOND, () => watchRoom(process, members));
  const { leader, data } = members.at(ip)!;
  const { memberId, state, fileBytes } = data;
  const isRaised = state.withoutRoom.includes(memberId);
  const isDue = machine.volume.freeBytes < (logReserveBytes + fileBytes) * (isRaised ? 1.25 : 1);
  if (!leader || isDue === isRaised) return;
  members.commit(leader, (was) => ({
    ...was,
    withoutRoom: isDue ? [...was.withoutRoom, memberId] : was.withoutRoom.filter((id) => id !== memberId),
  }));
}

/** The data for each identity that another member has given. */
type Joined = Map<MemberIdentity, MemberData>;

function memberFiles(files: DataFiles, { machine, disk }: Process, options: NodeOptions, joined: Joined): MemberFiles {
  function begin({ clusterId, memberId, genesis }: MemberIdentity, state: State): MemberData {
    const members = genesis.members.map((member) => ({ ...member, clientUrls: [], isLearner: false }));
    return new MemberData('Embedded', clusterId, memberId, { ...state, members }, 1);
  }
  function readFirstState(): State {
    if (options.restoreArchive === undefined) return emptyState;
    const { state } = machine.volume.find(options.restoreArchive) as Archive;
    return restoredState(state, state.revision, options.restoreRevision || restoredRevision(state.revision), false);
  }
  return {
    readLogEnd: files.readLogEnd,
    readLastRevision: files.readLastRevision,
    isDisarmed: files.isDisarmed,
    create: (into, identity) => files.put(into, joined.get(identity) ?? begin(identity, readFirstState())),
    async renew(into, from, identity) {
      const { origin = {}, revision = 0 } = options.lineage!;
      const until = 'until' in origin ? (origin.until as number | undefined) : undefined;
      const isSurvivor = 'survivor' in origin;
      const file = options.restoreArchive;
      const archive = file === undefined ? undefined : (machine.volume.find(file) as Archive | undefined);
      const source =
        from === undefined ? archive : isSurvivor ? files.getSurvivor(from) : files.getSource(from, until!);
      if (typeof source !== 'object') return source ?? 'there is no archive';
      const { state } = source;
      const raised = isSurvivor ? survivorRevision(revision, state.revision) : revision;
      const present = await findPresentUsers(embeddedFolders(options.dataDir), options.lineage!, from, disk);
      const taken = present ? files.withUsersOf(present, state) : state;
      await files.put(into, begin(identity, restoredState(taken, until ?? state.revision, raised, true)));
      return (from ?? present) ? { users: await files.readUsers(into) } : undefined;
    },
  };
}

function peersOf({ machine, life }: Process, members: Members, joined: Joined): Peers {
  async function reach(url: string) {
    await life.pass(2);
    const peer = members.findPeer(machine, url);
    if (!peer) throw new Error(`${url} does not answer`);
    return peer;
  }
  return {
    now: life.monotonic,
    // A member asks four times a second, which would be most of the timers of a run.
    wait: (ms) => life.pass(Math.max(ms, SECOND)),
    async askToJoin(url, { peerUrls }) {
      const { data, leader } = await reach(url);
      const self = memberAt(data.state, peerUrls[0]!);
      if (self && (hasStarted(self) || !self.isLearner)) throw new RefusedError('it has taken part', 'started');
      if (!leader) throw new RefusedError('not known right now');
      if (!self) throw new RefusedError('it is not a member', 'unknown');
      const identity = {
        clusterId: data.clusterId,
        memberId: asMemberId(self.id),
        genesis: { token: '', members: [] },
      };
      joined.set(identity, MemberData.join(data, self.id));
      return identity;
    },
    async probe(url, { clusterId, from }) {
      const { data } = await reach(url);
      if (data.clusterId !== clusterId) throw new RefusedError('it is of another cluster');
      if (data.state.removed.includes(from)) throw new RefusedError('it was removed', 'removed');
      return data.state.members.some((member) => member.id === from && hasStarted(member));
    },
  };
}
