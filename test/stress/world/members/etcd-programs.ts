/**
 * The containers of a member of the engine `Etcd`: the real `raftsman job prepare`, and the model of how etcd starts.
 */
import { basename, dirname } from 'node:path';
import { restoredRevision } from '../../../../src/archives/format/restored-revision.ts';
import { readMark } from '../../../../src/member/storage/lineage-folders.ts';
import type { NewMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { runPrepare } from '../../../../src/tools/jobs/prepare/prepare-command.ts';
import type { EtcdFiles, PrepareMachine } from '../../../../src/tools/jobs/prepare/prepare-machine.ts';
import type { Process } from '../kubernetes/kubelets.ts';
import { type Exit, flagIn } from '../kubernetes/pod-spec.ts';
import { DataFiles } from './data-files.ts';
import type { Bucket } from './job-programs.ts';
import { MemberData } from './member-data.ts';
import type { Members } from './members.ts';
import { hasStarted, memberAt, restoredState, type State } from './state.ts';

export async function runModelPrepare(process: Process, bucket: Bucket): Promise<Exit> {
  const files = new DataFiles('Etcd', process);
  let [lastLine, left] = ['', ''];
  const machine: PrepareMachine = {
    disk: process.disk,
    meter: files.meter,
    files: etcdFiles(files, process, bucket),
    leaveMessage: async (_, text) => {
      left = text;
    },
    awaitEarlier: async () => [],
  };
  const stderr = (line: string): void => {
    lastLine = line;
  };
  const code = await runPrepare(process.args.slice(2), process.env, { stdout: stderr, stderr }, machine);
  return { code, message: code === 0 ? left : lastLine };
}

function etcdFiles(files: DataFiles, process: Process, bucket: Bucket): EtcdFiles {
  /** The whole file is copied, with its free pages. */
  function make(into: string, from: State, fileBytes: number, until: number, member: NewMember): Promise<void> {
    const raised = member.revision ?? restoredRevision(until);
    const taken = member.usersFrom ? files.withUsersOf(member.usersFrom, from) : from;
    const data = MemberData.begin('Etcd', member, restoredState(taken, until, raised, member.isShut === true));
    data.fileBytes = Math.max(data.fileBytes, fileBytes);
    return files.put(into, data);
  }
  return {
    readLogEnd: files.readLogEnd,
    readLastRevision: files.readLastRevision,
    isDisarmed: files.isDisarmed,
    readUsers: files.readUsers,
    findDamage: async () => undefined,
    sync: () => process.turn(),
    async makeFromFolder(into, from, until, member) {
      const old = files.getSource(from, until);
      if (typeof old === 'string') return old;
      await make(into, old.state, old.fileBytes, until, member);
      return undefined;
    },
    async makeFromArchive(into, order, env) {
      const { state, result } = bucket.read(env, order.key);
      await make(into, state, result.stateBytes!, order.until ?? state.revision, order);
    },
    async continueAlone(folder) {
      const data = files.getSurvivor(folder);
      await process.turn();
      const others = data.state.members.map(({ id }) => id).filter((id) => id !== data.memberId);
      const members = [{ ...data.self!, isLearner: false }];
      data.append((state) => ({ ...state, members, removed: [...state.removed, ...others], isShut: true }));
    },
  };
}

const fatal = (msg: string): Exit => ({ code: 1, message: JSON.stringify({ level: 'fatal', msg }) });

export async function runEtcd(process: Process, members: Members): Promise<Exit> {
  const files = new DataFiles('Etcd', process);
  const folder = flagIn(process, 'data-dir')!;
  const data = files.find(folder) ?? makeFirstData(process, members);
  if (typeof data === 'string') return fatal(data);
  try {
    if (!files.find(folder)) await files.put(folder, data);
  } catch (error) {
    return fatal((error as Error).message);
  }
  const folders = { root: dirname(folder), data: basename(folder), mark: 'member/lineage' };
  data.lineage = (await readMark(folders, process.disk))?.number;
  await members.serve(process, data);
  // As a real etcd ends after its removal: test/engines/etcd/removed.long.peers.test.ts.
  return { code: 0 };
}

/** A text: etcd's last words. */
function makeFirstData(process: Process, members: Members): MemberData | string {
  const { pod: name, env, machine } = process;
  const initialCluster = env['ETCD_INITIAL_CLUSTER']!;
  if (env['ETCD_INITIAL_CLUSTER_STATE'] === 'new')
    return MemberData.begin('Etcd', { name, initialCluster, token: flagIn(process, 'initial-cluster-token')! });
  const urls = initialCluster.split(',').map((each) => each.split('=')[1]!);
  const peer = urls.map((url) => members.findPeer(machine, url)).find((found) => found !== undefined)?.data;
  if (!peer) return 'cannot fetch cluster info from peer urls';
  const self = memberAt(peer.state, flagIn(process, 'initial-advertise-peer-urls')!);
  if (!self || peer.state.members.length !== urls.length) return 'error validating peerURLs: member count is unequal';
  return hasStarted(self) ? `member ${self.id} has already been bootstrapped` : MemberData.join(peer, self.id);
}
