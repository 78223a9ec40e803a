/** What `raftsman job` does in Jobs, and the bucket with the archives. */

import type { FoundBackups } from '../../../../src/archives/contract/found-backups.ts';
import { exitStatus } from '../../../../src/archives/contract/job-outcome.ts';
import type { RequestOf } from '../../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../../src/archives/contract/job-result.ts';
import { findAtTime } from '../../../../src/archives/moments/find-moment.ts';
import { decodeTimes, joinTimes } from '../../../../src/base/revision-times.ts';
import { dataFolder } from '../../../../src/engines/member-containers.ts';
import { profileOf } from '../../../../src/engines/register.ts';
import { asideName } from '../../../../src/member/storage/aside-folders.ts';
import type { JobOutcome } from '../../../tools/jobs/job-arguments.ts';
import type { Ground } from '../ground.ts';
import type { JobProgram } from '../kubernetes/job-controller.ts';
import type { Machine } from '../kubernetes/machine.ts';
import { type Command, type Exit, requestIn } from '../kubernetes/pod-spec.ts';
import type { Modelled } from '../kubernetes/volume.ts';
import { upTo } from './history.ts';
import { MemberData } from './member-data.ts';
import type { Members } from './members.ts';
import { putBack } from './put-back-program.ts';
import { bytesInUse, fingerprintOf, hasRevision, type State } from './state.ts';

export interface Archive extends Modelled {
  readonly state: State;
  readonly result: ArchiveResult;
}

const coded = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export class Bucket {
  isAway = false;
  /** It takes requests and answers none. Jobs wait for it until their deadlines. */
  isSilent = false;
  readonly archives = new Map<string, Archive>();
  /** Also those that were deleted, the oldest first. Only checks read it. */
  readonly everSaved: Archive[] = [];

  /** `env`: of the process that wants to reach the store. */
  reach(env: Command['env']): Map<string, Archive> {
    if (env['RAFTSMAN_STORE'] === undefined) throw coded('STORE_SPEC_INVALID', 'RAFTSMAN_STORE is not set');
    if (this.isAway) throw coded('STORE_UNREACHABLE', 'the store does not answer');
    return this.archives;
  }

  read(env: Command['env'], key: string): Archive {
    const archive = this.reach(env).get(key);
    if (!archive) throw coded('STORE_KEY_MISSING', `the store has no ${key}`);
    return archive;
  }
}

const passing = ['STORE_UNREACHABLE', 'ENGINE_UNAVAILABLE', 'ENOSPC'];

/** How a verb of `raftsman job` ends after this error. */
function exitAfter(error: unknown): Exit {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === undefined) throw error;
  const permanent = !passing.includes(code);
  const outcome: JobOutcome = { error: { code, message, permanent } };
  return { code: permanent ? exitStatus.permanent : exitStatus.failed, message: JSON.stringify(outcome) };
}

/** Writes a plan for the RaftRestore with this UID. False if the members refuse the write. */
export type PlanWriter = (restore: string, plan: string) => boolean;

export function jobPrograms(
  { time, story }: Ground,
  members: Members,
  bucket: Bucket,
  writePlan: PlanWriter,
): JobProgram {
  /** Jobs reach members by their names, so also those that are not ready. */
  function leaderData(): MemberData {
    const leader = members.leaders().find(({ machine }) => machine.state === 'Up');
    if (!leader) throw coded('ENGINE_UNAVAILABLE', 'no member knows a leader');
    return leader.data;
  }

  function save(command: Command, { key, cluster }: RequestOf<'save'>): ArchiveResult {
    const archives = bucket.reach(command.env);
    const { state, last, clusterId, engine, fileBytes } = leaderData();
    const { areOn, names } = state.users;
    const result: ArchiveResult = {
      key,
      index: last.index,
      term: last.term,
      sizeBytes: bytesInUse(state),
      stateBytes: fileBytes,
      dbSizeInUse: bytesInUse(state),
      checksum: 'ab'.repeat(32),
      ...fingerprintOf(state, state.revision),
      createdAt: time.stamp(),
      engine,
      engineVersion: profileOf('Etcd').defaultVersion,
      clusterId,
      cluster,
      users: { enabled: areOn, root: names },
    };
    if (!archives.has(key)) {
      archives.set(key, { state, result, sizeBytes: result.sizeBytes });
      bucket.everSaved.push(archives.get(key)!);
    }
    return archives.get(key)!.result;
  }

  /** A time is resolved by the samples that the operator has given to the Job. */
  function revisionFor({ moment, times }: RequestOf<'moment' | 'put-back'>, newest: number): number {
    if (moment?.kind === 'revision') return moment.revision;
    if (moment?.kind !== 'time') throw story.lack('a moment that is neither a revision nor a time');
    const samples = decodeTimes(times);
    return findAtTime(joinTimes([...samples, { time: time.now(), revision: newest }], newest), moment.time).revision;
  }

  /** In the members' history, and then in the lineages that the machine keeps aside. */
  function findMoment(request: RequestOf<'moment' | 'put-back'>, machine: Machine | undefined) {
    const places: { readonly state: State; readonly lineage?: number }[] = [{ state: leaderData().state }];
    for (const lineage of request.aside?.lineages ?? [])
      for (const [, file] of machine!.volume.files(`${dataFolder}/${asideName(lineage)}`))
        if (file instanceof MemberData) places.push({ state: file.state, lineage });
    const revision = revisionFor(request, places[0]!.state.revision);
    const { state, lineage } = places.find((place) => hasRevision(place.state, revision)) ?? {};
    if (!state) throw coded('ARCHIVE_MOMENT_MISSING', `the members lack revision ${revision}`);
    const range = {
      oldestRevision: Math.max(1, state.compacted),
      newestRevision: state.revision,
      newerChanges: state.revision - revision,
      lineage,
    };
    return { key: '', ...fingerprintOf(state, revision), recordsHash: upTo(state.history, revision).hash, ...range };
  }

  /**
   * A restore also looks for its moment in a store. The model builds no data from archived changes, so it finds none
   * there.
   */
  function searchStore(command: Command): never {
    bucket.reach(command.env);
    throw coded('ARCHIVE_MOMENT_MISSING', 'the store lacks the moment');
  }

  function runPutBack(
    command: Command,
    request: RequestOf<'put-back'>,
    machine: Machine | undefined,
    restore: string,
  ): JobOutcome {
    const key = request.archive?.key;
    if (request.prefix !== undefined) searchStore(command);
    const source = key === undefined ? findMoment(request, machine) : bucket.read(command.env, key).result;
    return putBack(request, { ...source, revision: source.revision! }, leaderData().state, (plan) => {
      if (!writePlan(restore, plan)) throw coded('PUT_BACK_NOT_WRITABLE', 'the cluster takes no writes');
      return leaderData().state.revision;
    });
  }

  function findNewest(command: Command): Archive | undefined {
    const prefix = (requestIn(command) as RequestOf<'moment'>).prefix ?? '';
    return [...bucket.reach(command.env).values()].findLast(({ result }) => result.key.startsWith(prefix));
  }

  /** The model takes all archives for one history. `make year` runs the real choice among several. */
  function survey(command: Command): FoundBackups {
    const { clusterId, createdAt = '', revision = 1 } = findNewest(command)?.result ?? {};
    const at = Date.parse(createdAt);
    if (clusterId === undefined) return { kind: 'None' };
    return {
      kind: 'One',
      clusterId,
      writtenAt: at,
      datedAt: at,
      spans: [{ id: clusterId, from: at, until: at, revision }],
    };
  }

  function findLastMoment(command: Command): JobOutcome {
    const newest = findNewest(command);
    if (!newest) throw coded('ARCHIVE_MOMENT_MISSING', 'the store has no archive');
    const { revision, history } = newest.state;
    const range = { oldestRevision: revision, newestRevision: revision, newerChanges: 0 };
    return { ...newest.result, recordsHash: history.hash, ...range };
  }

  function perform(command: Command, machine: Machine | undefined, owner: string): JobOutcome {
    const request = requestIn(command);
    switch (request.verb) {
      case 'save':
        return save(command, request);
      case 'put-back':
        return runPutBack(command, request, machine, owner);
      case 'survey':
        return { backups: survey(command) };
      case 'verify':
        return bucket.read(command.env, request.key).result;
      case 'moment':
        if (request.moment.kind === 'last') return findLastMoment(command);
        return request.endpoints ? findMoment(request, machine) : searchStore(command);
      case 'find':
        return findNewest(command)?.result ?? { key: '' };
      case 'delete':
        bucket.reach(command.env).delete(request.key);
        return { key: request.key };
      case 'note':
        bucket.reach(command.env);
        return { key: 'key' in request ? request.key : '' };
      case 'check':
        bucket.reach(command.env);
        // Without a trial's result, each new operator would take a working store for unchecked.
        return request.trial ? { trial: { lists: true, ranges: true, writeOnce: true } } : {};
      default:
        throw story.lack(`job ${request.verb}`);
    }
  }

  return (command, machine, owner) => {
    if (bucket.isSilent && command.env['RAFTSMAN_STORE'] !== undefined) return undefined;
    try {
      return { code: exitStatus.done, message: JSON.stringify(perform(command, machine, owner)) };
    } catch (error) {
      return exitAfter(error);
    }
  };
}
