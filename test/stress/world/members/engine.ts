/**
 * The members of the model, as the operator calls them. `engine-facts.peers.test.ts` holds each of its facts against
 * both real engines.
 */
import type { EngineType } from '../../../../src/api/engine.ts';
import { pause } from '../../../../src/base/clock.ts';
import { EngineError, type EngineErrorCode, type Unavailable } from '../../../../src/base/engine-error.ts';
import { shutId } from '../../../../src/base/lineage.ts';
import {
  type CallOptions,
  type Endpoint,
  type Engine,
  type EngineUsers,
  type Member,
  type MemberStatus,
  quorumOf,
} from '../../../../src/engines/engine.ts';
import { profileOf } from '../../../../src/engines/register.ts';
import { type Ground, idOf } from '../ground.ts';
import type { Machine } from '../kubernetes/machine.ts';
import { isEqual } from '../kubernetes/patches.ts';
import { type Life, SECOND } from '../time.ts';
import type { Members, Running } from './members.ts';
import {
  bytesInUse,
  type Change,
  changingMember,
  changingUsers,
  compacting,
  declaringUser,
  fingerprintOf,
  fullMembersOf,
  hasRevision,
  recordsHashOf,
  removing,
  removingUser,
  type State,
  type Users,
  votersOf,
} from './state.ts';

/** How well the operator reaches members. Faults change it. */
export class MemberLink {
  /** No packet arrives. */
  isCut = false;
  /** The share of answers that are lost after the member has acted. */
  lossRate = 0;
  /** Called just before the operator compacts these data. */
  readonly compactionListeners: ((state: State, revision: number) => void)[] = [];
  readonly machineAt: (ip: string) => Machine | undefined;

  constructor(machineAt: MemberLink['machineAt']) {
    this.machineAt = machineAt;
  }

  heal(): void {
    this.isCut = false;
    this.lossRate = 0;
  }
}

const unavailable = (reason: Unavailable) => new EngineError('ENGINE_UNAVAILABLE', reason, { reason });

function expect(holds: unknown, code: EngineErrorCode, message: string = code): asserts holds {
  if (!holds) throw new EngineError(code, message);
}

const expectNotShut = ({ isShut }: State): void => expect(!isShut, 'ENGINE_REFUSED', 'etcdserver: corrupt cluster');

interface Agreed {
  readonly state: State;
  /** The member that took the call. */
  readonly through: Running;
  readonly group: readonly Running[];
  commit(change: Change): void;
}

export function openModelEngine(
  type: EngineType,
  ground: Ground,
  members: Members,
  link: MemberLink,
  life: Life,
): Engine {
  const isEtcd = type === 'Etcd';

  function reach({ url }: Endpoint): Running | Unavailable {
    const ip = url.slice(url.indexOf('//') + 2, url.lastIndexOf(':'));
    const member = members.at(ip);
    if (link.isCut || (member?.machine ?? link.machineAt(ip))?.state !== 'Up') return 'unreachable';
    if (!member) return 'refused';
    // etcd opens its port at once, and answers only after it has found a majority.
    return isEtcd && !member.hasServed ? 'timeout' : member;
  }

  async function call<T>(find: () => Running | Unavailable, act: (member: Running) => T, options: CallOptions = {}) {
    const { signal, timeoutMs = 5 * SECOND } = options;
    await life.pass(ground.between(1, 4));
    const end = life.monotonic() + Math.min(timeoutMs - 100, 5 * SECOND);
    let found = find();
    // A call waits for its answer, which comes if a leader is elected or the network heals in time.
    for (let ms = 100; typeof found === 'string' && found !== 'refused' && life.monotonic() < end; ms *= 3) {
      await pause(life, Math.min(ms, end - life.monotonic()) + 1, signal);
      found = signal?.aborted ? 'cancelled' : find();
      if (found === 'cancelled') break;
    }
    if (typeof found === 'string') throw unavailable(found);
    const answer = act(found);
    if (link.lossRate > 0 && ground.chance.next() < link.lossRate) throw unavailable('interrupted');
    return answer;
  }

  const askOne = <T>(endpoint: Endpoint, options: CallOptions | undefined, act: (member: Running) => T) =>
    call(() => reach(endpoint), act, options);

  /** A call that needs a majority. Learners of etcd take none. */
  function askAll<T>(endpoints: readonly Endpoint[], options: CallOptions | undefined, act: (agreed: Agreed) => T) {
    const find = (): Running | Unavailable => {
      const reached = endpoints.map(reach);
      const up = reached.filter((one) => typeof one !== 'string');
      const led = up.find(({ leader, data }) => leader && !(isEtcd && data.self?.isLearner));
      return led ?? (up.length > 0 ? 'noLeader' : ((reached[0] as Unavailable | undefined) ?? 'refused'));
    };
    const agreed = (through: Running): T => {
      const leader = through.leader!;
      const commit = (change: Change) => members.commit(leader, change);
      return act({ state: through.data.state, through, group: members.groupOf(leader), commit });
    };
    return call(find, agreed, options);
  }

  function listed({ members: list }: State, id: string): Member {
    const member = list.find((one) => one.id === id);
    expect(member, 'ENGINE_MEMBER_NOT_FOUND');
    return member;
  }

  const isIn = (group: readonly Running[], id: string) => group.some(({ data }) => data.memberId === id);

  function atRevision({ data: { state } }: Running, revision: number): State {
    expect(hasRevision(state, revision), 'ENGINE_REVISION_UNAVAILABLE');
    return state;
  }

  const changeUsers = ({ commit }: Agreed, change: Partial<Users>): void => commit(changingUsers(change));

  const users: EngineUsers = {
    greet: (endpoints, options) => askOne(endpoints[0]!, options, () => {}),
    names: (endpoints, options) => askAll(endpoints, options, ({ state }) => state.users.names),
    isRootPassword: (endpoints, password, options) =>
      askAll(endpoints, options, ({ state }) => state.users.rootPassword === password),
    setRootPassword: (endpoints, rootPassword, options) =>
      askAll(endpoints, options, (agreed) => changeUsers(agreed, { rootPassword })),
    areOn: (endpoints, options) => askAll(endpoints, options, ({ state }) => state.users.areOn),
    has: (endpoints, name, options) => askAll(endpoints, options, ({ state }) => state.users.names.includes(name)),
    turnOn: (endpoints, { name, rootPassword }, options) =>
      askAll(endpoints, options, (agreed) => {
        const { users: had } = agreed.state;
        const names = [...new Set([...had.names, 'root', name ?? 'root'])];
        changeUsers(agreed, { areOn: true, names, rootPassword: had.rootPassword ?? rootPassword });
      }),
    turnOff: (endpoints, options) => askAll(endpoints, options, (agreed) => changeUsers(agreed, { areOn: false })),
    letIn: (endpoints, { name, rootPassword }, options) =>
      askAll(endpoints, options, (agreed) => {
        const { users: had } = agreed.state;
        expect(rootPassword === undefined || rootPassword === had.rootPassword, 'ENGINE_FORBIDDEN');

        if (!had.names.includes(name)) changeUsers(agreed, { names: [...had.names, name] });
      }),
    // These two take several calls, and may be interrupted while the user has no rights.
    async declare(endpoints, user, options) {
      await askAll(endpoints, options, ({ state, commit }) => {
        if (!state.users.declared[user.name]) commit(declaringUser({ ...user, access: [] }));
      });
      await askAll(endpoints, options, ({ state, commit }) => {
        if (!isEqual(state.users.declared[user.name]?.access, user.access)) commit(declaringUser(user));
      });
    },
    accessOf: (endpoints, name, options) =>
      askAll(endpoints, options, ({ state }) => state.users.declared[name]?.access ?? []),
    async remove(endpoints, name, options) {
      await askAll(endpoints, options, ({ state, commit }) => {
        const user = state.users.declared[name];
        if (user) commit(declaringUser({ ...user, access: [] }));
      });
      await askAll(endpoints, options, ({ state, commit }) => {
        if (state.users.names.includes(name)) commit(removingUser(name));
      });
    },
    // No deed annotates root's Secret.
    notes: (endpoints, _, options) => askAll(endpoints, options, () => []),
    setNotes: () => Promise.reject(ground.story.lack('setNotes')),
    rolesOf: () => Promise.reject(ground.story.lack('rolesOf')),
  };

  return {
    type,
    users,
    status: (endpoint, options) => askOne(endpoint, options, (member) => statusOf(member)),
    members: (endpoints, options) => askAll(endpoints, options, ({ state }) => [...state.members]),
    addMember: (endpoints, { peerUrls, learner }, options) =>
      askAll(endpoints, options, ({ state, group, commit }) => {
        expect(
          votersOf(state).every(({ id }) => isIn(group, id)),
          'ENGINE_UNSAFE',
        );
        expect(!state.members.some((one) => one.peerUrls[0] === peerUrls[0]), 'ENGINE_MEMBER_EXISTS');
        expect(state.members.filter(({ isLearner }) => isLearner).length < 2, 'ENGINE_BUSY');
        const member = { id: idOf(`${ground.chance.next()}`), name: '', peerUrls, clientUrls: [], isLearner: learner };
        commit((before) => ({ ...before, members: [...before.members, member] }));
        return member;
      }),
    removeMember: (endpoints, id, options) =>
      askAll(endpoints, options, ({ state, group, commit }) => {
        const stay = votersOf(state).filter((voter) => voter.id !== id);
        const here = stay.filter((voter) => isIn(group, voter.id));
        expect(listed(state, id).isLearner || here.length >= quorumOf(stay.length), 'ENGINE_UNSAFE');
        // The others have the entry before a leader that removes itself steps down.
        const leader = group[0]!.leader!;
        if (leader.data.memberId !== id) return commit(removing(id));
        leader.data.append(removing(id));
        for (const { data } of group) data.follow(leader.data);
        members.agree();
      }),
    promoteMember: (endpoints, id, options) =>
      askAll(endpoints, options, ({ state, group, commit }) => {
        expect(listed(state, id).isLearner, 'ENGINE_NOT_LEARNER');
        expect(isIn(group, id), 'ENGINE_LEARNER_BEHIND');
        commit(changingMember(id, { isLearner: false }));
      }),
    moveLeader: (endpoint, id, options) =>
      askOne(endpoint, options, (leader) => {
        expect(leader.leader === leader, 'ENGINE_NOT_LEADER');
        const next = members.groupOf(leader).find(({ data }) => data.memberId === id);
        if (!next) throw unavailable('timeout');
        members.moveLeader(leader, next);
      }),
    proveWrite: (endpoints, options) =>
      askAll(endpoints, options, ({ state, through }) => {
        const hasRoom = members.hasRoom(through, 256) && fullMembersOf(state).length === 0;
        expect(hasRoom, 'ENGINE_REFUSED', 'etcdserver: mvcc: database space exceeded');
        expectNotShut(state);
      }),
    shut: (endpoints, options) =>
      askAll(endpoints, options, ({ commit }) => commit((was) => ({ ...was, isShut: true }))),
    open: (endpoints, options) =>
      askAll(endpoints, options, ({ commit }) => commit((was) => ({ ...was, isShut: false }))),
    disarm: (endpoints, alarm, options) =>
      askAll(endpoints, options, ({ commit }) =>
        commit((was) =>
          alarm.type === 'NoSpace'
            ? {
                ...was,
                withoutSpace: was.withoutSpace.filter((id) => id !== alarm.memberId),
                withoutRoom: was.withoutRoom.filter((id) => id !== alarm.memberId),
              }
            : { ...was, isShut: was.isShut && alarm.memberId !== shutId },
        ),
      ),
    compact: (endpoints, revision, options) =>
      askAll(endpoints, options, ({ state, commit }) => {
        expectNotShut(state);
        expect(state.compacted < revision && revision <= state.revision, 'ENGINE_REVISION_UNAVAILABLE');
        for (const listener of link.compactionListeners) listener(state, revision);
        commit(compacting(revision));
      }),
    defragment: (endpoint, options) =>
      askOne(endpoint, options, ({ data }) => {
        data.fileBytes = bytesInUse(data.state);
        data.countedBytes = data.fileBytes;
      }),
    recordsHash: (endpoint, revision, options) =>
      askOne(endpoint, options, (member) => {
        const state = atRevision(member, revision);
        return { hash: recordsHashOf(type, state, revision), compactRevision: state.compacted };
      }),
    fingerprint: (endpoint, asked, options) =>
      askOne(endpoint, options, (member) => {
        const revision = asked ?? member.data.state.revision;
        return fingerprintOf(atRevision(member, revision), revision);
      }),
    ...(isEtcd && {
      readCompactRevision: (endpoint, signal, timeoutMs) =>
        askOne(endpoint, { signal, timeoutMs }, ({ data }) => data.state.compacted).catch(() => undefined),
    }),
    ...(!isEtcd && {
      volume: async (endpoint, options) => askOne(endpoint, options, (member) => member.measureVolume?.()),
    }),
    downgrade: () => Promise.reject(ground.story.lack('downgrade')),
    openSnapshot: () => Promise.reject(ground.story.lack('openSnapshot')),
    keys() {
      throw ground.story.lack('keys');
    },
    close() {},
  };
}

function statusOf({ name, data, leader, quotaBytes }: Running): MemberStatus {
  const { state, last, memberId, clusterId, engine, self } = data;
  const isLearner = self?.isLearner ?? false;
  const full = fullMembersOf(state).map((id) => ({ type: 'NoSpace', memberId: id }) as const);
  return {
    memberId,
    clusterId,
    name: isLearner && engine === 'Etcd' ? '' : name,
    leaderId: leader?.data.memberId,
    isLearner,
    term: last.term,
    index: last.index,
    appliedIndex: last.index,
    revision: state.revision,
    sizeBytes: data.fileBytes,
    sizeInUseBytes: data.countedBytes,
    quotaBytes,
    version: profileOf('Etcd').defaultVersion,
    storageVersion: '3.6.0',
    // etcd's learners answer nothing but their status.
    members: isLearner && engine === 'Etcd' ? [] : state.members,
    alarms: state.isShut ? [...full, { type: 'Shut', memberId: shutId }] : full,
    errors: leader ? [] : ['etcdserver: no leader'],
  };
}
