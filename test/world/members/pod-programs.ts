/** The programs in members' pods. The folders of lineages are the real code's; an engine's own files are one value. */
import type { EngineType } from '../../../src/api/engine.ts';
import { keepAsideVariable, type Lineage, survivorRevision, wantedLineage, wordsOf } from '../../../src/lineage.ts';
import {
  beginLineage,
  deleteAside,
  embeddedFolders,
  enterLineage,
  isRenewalDue,
  keepData,
  type Make,
  type MemberFolders,
  markLineage,
  presentLineage,
  putAside,
} from '../../../src/storage/lineage-folders.ts';
import type { Ground } from '../ground.ts';
import type { Process, Programs } from '../kubernetes/kubelets.ts';
import { type Exit, flagIn } from '../kubernetes/pod-spec.ts';
import { SECOND } from '../time.ts';
import { type Archive, type Bucket, exitAfter } from './job-programs.ts';
import { type Beginning, MemberData } from './member-data.ts';
import type { Members } from './members.ts';
import { hasRevision, restoredState, type State } from './state.ts';

const ROOT = '/var/lib/raftsman';
const etcdFolders: MemberFolders = { root: ROOT, data: 'etcd', mark: 'member/lineage' };
const coded = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export function podPrograms(ground: Ground, members: Members, bucket: Bucket): Programs {
  const fileIn = (engine: EngineType, folder: string) => (engine === 'Etcd' ? `${folder}/member/db` : `${folder}/db`);
  const dataIn = ({ machine }: Process, engine: EngineType, folder: string) =>
    machine.volume.find(fileIn(engine, folder)) as MemberData | undefined;
  const put = async (process: Process, folder: string, data: MemberData) => {
    await process.turn();
    process.machine.volume.put(fileIn(data.engine, folder), data);
    return data;
  };
  const isAsideOver = ({ env, life }: Process) => Date.parse(env[keepAsideVariable] ?? '') < life.now();

  const maker =
    (process: Process, engine: EngineType, lineage: Lineage | undefined, all: Beginning, read: () => State): Make =>
    async (into, from) => {
      const { members: begin, origin, revision } = lineage!;
      const begins = (each: string) => begin?.includes(each.split('=')[0]!) ?? true;
      const beginning = { ...all, initialCluster: all.initialCluster.split(',').filter(begins).join(',') };
      const old = from === undefined ? undefined : dataIn(process, engine, from);
      const state = from === undefined ? read() : old?.state;
      if (!state) return 'it has no data';
      const until = (origin && 'until' in origin ? origin.until : undefined) ?? state.revision;
      const isSurvivor = origin !== undefined && 'survivor' in origin;
      if (old && !isSurvivor && !state.isShut) return 'its member ended before the cluster was shut';
      if (!hasRevision(state, until)) return `it lacks revision ${until}`;
      const raised = isSurvivor ? survivorRevision(revision!, state.revision) : revision!;
      const data = MemberData.begin(engine, beginning, restoredState(state, until, raised, true));
      if (engine === 'Etcd') data.fileBytes = Math.max(data.fileBytes, old?.fileBytes ?? 0);
      await put(process, into, data);
      return undefined;
    };

  async function endWhileChoosing(process: Process, engine: EngineType, folders: MemberFolders, lineage: Lineage) {
    if (lineage.members?.includes(process.pod) === false) throw coded('RECOVERY_WAITS', 'the cluster is recovered');
    const found = await presentLineage(folders, lineage.number, process.disk);
    const data = dataIn(process, engine, `${ROOT}/${folders.data}`);
    if (found === undefined || !data?.self)
      throw coded('LOG_DAMAGED', wordsOf({ damage: { file: ROOT, at: 0, why: 'it holds no data' } }));
    throw coded('LOG_ENDS', wordsOf({ logEnd: { lineage: found, term: data.last.term, index: data.last.index } }));
  }

  async function prepare(process: Process): Promise<Exit> {
    const { env, pod: name, disk } = process;
    const lineage = wantedLineage(env);
    const { origin, number = 1 } = lineage ?? {};
    const present = () => dataIn(process, 'Etcd', `${ROOT}/etcd`);
    if (origin && 'logEnd' in origin) await endWhileChoosing(process, 'Etcd', etcdFolders, lineage!);
    const isSurvivor = origin !== undefined && 'survivor' in origin && origin.survivor === name;
    const goOnAlone = async () => {
      const data = present()!;
      const removed = data.state.members.map(({ id }) => id).filter((id) => id !== data.memberId);
      data.append((state) => ({ ...state, isShut: true, removed, members: [{ ...data.self!, isLearner: false }] }));
    };
    if (isSurvivor) await keepData(etcdFolders, number, goOnAlone, disk);
    const all = { name, token: flagIn(process, 'token')!, initialCluster: env['RAFTSMAN_INITIAL_CLUSTER']! };
    const read = () => bucket.read(env, origin && 'archive' in origin ? origin.archive.key : '').state;
    const make = maker(process, 'Etcd', lineage, all, read);
    const entered = await enterLineage(etcdFolders, lineage, name, make, disk);
    const data = present();
    if (entered.state !== 'old' && data) {
      data.lineage = number;
      if (isAsideOver(process) && !isSurvivor && !data.state.isShut) await deleteAside(etcdFolders, disk);
      return { code: 0 };
    }
    const old = entered.state === 'old' ? { lineage: entered.found, revision: data?.state.revision ?? 1 } : undefined;
    const words = old && wordsOf({ old });
    if (env['RAFTSMAN_INITIAL_CLUSTER_STATE'] !== 'new' && !env['RAFTSMAN_JOINING']?.split(',').includes(name))
      throw coded('ETCD_DATA_LOST', `${name} has no data${words === undefined ? '' : `. ${words}`}`);
    if (lineage !== undefined && entered.state !== 'present') {
      await putAside(etcdFolders, disk);
      await beginLineage(etcdFolders, number, async () => undefined, disk);
      await enterLineage(etcdFolders, lineage, name, make, disk);
    }
    return { code: 0, message: words };
  }

  async function fetch(process: Process): Promise<Exit> {
    const { env, pod, disk, machine } = process;
    if (!(await isRenewalDue(embeddedFolders(ROOT), wantedLineage(env), pod, disk))) return { code: 0 };
    const archive = bucket.read(env, flagIn(process, 'key')!);
    machine.volume.put(flagIn(process, 'output')!, { ...archive, sizeBytes: archive.result.sizeBytes });
    return { code: 0 };
  }

  function peerOf({ machine }: Process, { initialCluster }: Beginning) {
    return members.all().find((one) => initialCluster.includes(`${one.name}=`) && one.machine.reaches(machine));
  }

  const learnerOf = (peer: MemberData, id: string) =>
    new MemberData(peer.engine, peer.clusterId, id, { ...peer.state, revision: 1, compacted: 0 }, 0);
  const listedAs = ({ state }: MemberData, name: string) =>
    state.members.find(({ peerUrls }) => peerUrls[0]!.includes(`//${name}.`));

  function serve(process: Process, data: MemberData, whenRemoved: Exit): Promise<Exit> {
    const { pod: name, ip, machine } = process;
    const quotaBytes = Number(flagIn(process, 'quota-backend-bytes') ?? 2 ** 31);
    return new Promise((end) =>
      members.start({ name, ip, machine, data, quotaBytes, endAsRemoved: () => end(whenRemoved) }),
    );
  }

  async function etcd(process: Process): Promise<Exit> {
    const { env, pod: name, machine } = process;
    const fatal = (msg: string): Exit => ({ code: 1, message: JSON.stringify({ level: 'fatal', msg }) });
    const all = {
      name,
      token: flagIn(process, 'initial-cluster-token')!,
      initialCluster: env['ETCD_INITIAL_CLUSTER']!,
    };
    let data = dataIn(process, 'Etcd', `${ROOT}/etcd`);
    if (!data && env['ETCD_INITIAL_CLUSTER_STATE'] === 'new') data = MemberData.begin('Etcd', all);
    if (!data) {
      const peer = peerOf(process, all)?.data;
      if (!peer) return fatal('cannot fetch cluster info from peer urls');
      const self = listedAs(peer, name);
      if (!self || peer.state.members.length !== all.initialCluster.split(',').length)
        return fatal('error validating peerURLs: member count is unequal');
      if (self.name !== '') return fatal(`member ${self.id} has already been bootstrapped`);
      data = learnerOf(peer, self.id);
    }
    if (!dataIn(process, 'Etcd', `${ROOT}/etcd`)) await put(process, `${ROOT}/etcd`, data);
    const mark = machine.volume.find(`${ROOT}/etcd/member/lineage`);
    data.lineage = mark instanceof Uint8Array ? (JSON.parse(`${mark}`) as { number: number }).number : 1;
    return serve(process, data, fatal('the member has been permanently removed from the cluster'));
  }

  async function join(process: Process, all: Beginning): Promise<MemberData> {
    if (!all.initialCluster.includes(',')) throw coded('NODE_DATA_LOST', 'the cluster exists');
    for (let left = 60; left > 0; left--, await process.life.pass(SECOND)) {
      const peer = peerOf(process, all);
      const self = peer && listedAs(peer.data, all.name);
      if (self && (self.name !== '' || !self.isLearner)) throw coded('NODE_DATA_LOST', 'it has taken part');
      if (peer?.leader && !self) throw coded('NODE_NOT_A_MEMBER', `${all.name} is not a member`);
      if (peer?.leader && self) return learnerOf(peer.data, self.id);
    }
    throw coded('NODE_NO_ANSWER', 'no member could tell who this member is');
  }

  async function node(process: Process): Promise<Exit> {
    const { env, pod: name, disk, machine } = process;
    const [folders, lineage] = [embeddedFolders(ROOT), wantedLineage(env)];
    if (lineage?.origin && 'logEnd' in lineage.origin) await endWhileChoosing(process, 'Embedded', folders, lineage);
    const all = {
      name,
      token: flagIn(process, 'initial-cluster-token')!,
      initialCluster: env['RAFTSMAN_INITIAL_CLUSTER']!,
    };
    const file = flagIn(process, 'restore-archive');
    const read = () => {
      const archive = file && (machine.volume.find(file) as Archive | undefined);
      if (!archive) throw coded('NODE_ARCHIVE_UNUSABLE', 'there is no archive');
      return archive.state;
    };
    const entered = await enterLineage(folders, lineage, name, maker(process, 'Embedded', lineage, all, read), disk);
    let data = dataIn(process, 'Embedded', `${ROOT}/member`);
    if (entered.state === 'old' || !data) {
      const old =
        entered.state === 'old' && wordsOf({ old: { lineage: entered.found, revision: data?.state.revision ?? 1 } });
      const isNew = env['RAFTSMAN_INITIAL_CLUSTER_STATE'] === 'new';
      data = isNew
        ? MemberData.begin('Embedded', all)
        : await join(process, all).catch((error: NodeJS.ErrnoException) => {
            throw old ? coded(error.code!, `${error.message}. ${old}`) : error;
          });
      await putAside(folders, disk);
      if (old) throw coded('NODE_DATA_ASIDE', `${name} joins at its next start. ${old}`);
      await disk.remove(`${ROOT}/member.tmp`);
      await put(process, `${ROOT}/member.tmp`, data);
      if (lineage) await markLineage(`${ROOT}/member.tmp`, folders.mark, lineage.number, disk);
      await disk.rename(`${ROOT}/member.tmp`, `${ROOT}/member`);
    }
    data.lineage = lineage?.number ?? 1;
    if (file !== undefined) await disk.remove(file);
    const { ip } = process;
    const tidy = () => {
      if (!members.at(ip)?.hasServed) process.life.after(2 * SECOND, tidy);
      else if (isAsideOver(process) && !data.state.isShut) void deleteAside(folders, disk);
    };
    process.life.after(SECOND, tidy);
    return serve(process, data, { code: 1, message: 'raftsman node: NODE_REMOVED: the member was removed' });
  }

  const words = (prefix: string) => (error: NodeJS.ErrnoException) => {
    const { code, message } = error;
    if (code === undefined) throw error;
    return { code: 1, message: `${prefix}${message.startsWith(code) ? '' : `${code}: `}${message}` };
  };

  return {
    run(process) {
      const [program, verb] = process.args;
      if (program === 'node') return node(process).catch(words('raftsman node: '));
      if (program?.endsWith('/etcd')) return etcd(process).catch(words(''));
      if (verb === 'prepare') return prepare(process).catch(words(''));
      if (verb === 'fetch') return fetch(process).catch(exitAfter);
      throw ground.story.lack(`the program ${program} ${verb}`);
    },
    ended: (ip) => members.stop(ip),
    isReady: (ip) => members.isReady(ip),
  };
}
