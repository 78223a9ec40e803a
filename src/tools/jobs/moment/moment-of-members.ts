/**
 * Finds a moment in the past of a running cluster: in its members' history, or else in an earlier lineage that a member
 * keeps aside.
 */
import { tmpdir } from 'node:os';
import type { MomentResult } from '../../../archives/contract/job-result.ts';
import { type Moment, momentMissing } from '../../../archives/format/moment.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import {
  collectFacts,
  describeSpan,
  type FoundRevision,
  findRevision,
  narrowMoment,
} from '../../../archives/moments/find-moment.ts';
import type { StateHistory } from '../../../archives/state/state-history.ts';
import { decodeTimes, joinTimes, type RevisionTimes } from '../../../base/revision-times.ts';
import { readEndpoints } from '../../../engines/endpoints.ts';
import type { Engine } from '../../../engines/engine.ts';
import { type MemberState, openMemberState } from '../../../engines/member-state.ts';
import { openEngine } from '../../../engines/register.ts';
import type { Job, JobOf } from '../job.ts';
import { type AsideState, openAside } from './moment-aside.ts';

/** A history that has the moment. The caller closes it. */
export interface OpenedMoment extends FoundRevision {
  readonly history: StateHistory;
  readonly times: RevisionTimes;
  /** The earlier lineage that the history is of. */
  readonly lineage?: number | undefined;
  close(): Promise<void>;
}

export async function findMomentInMembers(job: JobOf<'moment'>): Promise<MomentResult> {
  job.tracker.at('Verifying', 0);
  const opened = await openMomentInMembers(job, findRevision);
  const { lineage } = opened;
  const facts = await examineMoment(opened, job).finally(opened.close);
  if (lineage === undefined) return withNote(facts, `${countChanges(facts)} taken out`);
  const source = `it is of lineage ${lineage}, which the members keep aside`;
  const note = `${source}: ${countChanges(facts)} taken out there, and all that was written in later lineages`;
  return { ...withNote(facts, note), lineage };
}

async function examineMoment(opened: OpenedMoment, { signal, tracker }: Job): Promise<MomentResult> {
  const { history, times, revision } = opened;
  const facts = await collectFacts(history, times, opened, { folder: tmpdir(), signal, onHashed: tracker.onHashed });
  // Members copy their file as it is if nothing is taken out.
  return { ...facts, stateBytes: revision < history.newest ? await history.measureAt?.(revision, signal) : undefined };
}

export async function openMomentInMembers(
  job: JobOf<'moment' | 'put-back'>,
  find: typeof findRevision,
): Promise<OpenedMoment> {
  const { request, signal } = job;
  const { moment = { kind: 'last' }, aside: { lineages = [], volume = '' } = {} } = request;
  const engine = openEngine(request.engine ?? 'Embedded');
  const state = await askMembers(engine, job).finally(() => engine.close());
  // Revisions rise from one lineage to the next, so the samples of all lineages form one series.
  const times = joinTimes([...decodeTimes(request.times), state.reached], state.history.newest);
  const search = new Search(moment, times, find, signal);
  const present = await search.lookIn(state, 'The members have');
  if (present) return present;

  for (const lineage of lineages) {
    const name = `Lineage ${lineage}, which is kept aside,`;
    let aside: AsideState;
    try {
      aside = await openAside(engine.type, volume, lineage);
    } catch (error) {
      signal.throwIfAborted();
      search.noteUnreadable(`${name} cannot be read on this member's volume: ${(error as Error).message}`);
      continue;
    }
    const earlier = await search.lookIn(aside, `${name} has`);
    if (earlier) return { ...earlier, lineage };
  }
  throw search.refusal;
}

async function askMembers(
  engine: Engine,
  { request, signal, log, tracker }: JobOf<'moment' | 'put-back'>,
): Promise<MemberState> {
  const endpoints = await readEndpoints({ endpoints: [], ...request });
  const onNext = (error: Error) => log.warn('a member gave no snapshot: the next one is asked', { error });
  return openMemberState(engine, endpoints, { signal, onNext, onSpooled: tracker.onRead });
}

const withNote = (facts: MomentResult, note: string): MomentResult => ({
  ...facts,
  notes: [note, ...(facts.notes ?? [])],
});

const countChanges = ({ newerChanges }: MomentResult): string =>
  newerChanges === 1 ? '1 later change is' : `${newerChanges} later changes are`;

/** Looks for one moment in several histories, the newest first, and remembers what each has instead. */
class Search {
  #moment: Moment;
  readonly #times: RevisionTimes;
  readonly #find: typeof findRevision;
  readonly #signal: AbortSignal;
  readonly #causes = new Set<string>();
  readonly #held: string[] = [];
  readonly #unreadable: string[] = [];

  constructor(moment: Moment, times: RevisionTimes, find: typeof findRevision, signal: AbortSignal) {
    this.#find = find;
    this.#moment = moment;
    this.#times = times;
    this.#signal = signal;
  }

  /** `subject` begins a sentence about the revisions of this history. If it does not have the moment, it is closed. */
  async lookIn({ history, close }: AsideState, subject: string): Promise<OpenedMoment | undefined> {
    let found: FoundRevision | undefined;
    try {
      found = await this.#findIn(history, subject);
      return found && { ...found, history, times: this.#times, close };
    } finally {
      if (found === undefined) await close();
    }
  }

  async #findIn(history: StateHistory, subject: string): Promise<FoundRevision | undefined> {
    const moment = this.#moment;
    const times = this.#times;
    try {
      const { revision, notes = [] } = await this.#find(history, times, moment, this.#signal);
      // A history that could not be read may have a newer deletion of the key.
      if (history.oldest <= revision && revision <= history.newest)
        return { revision, notes: [...notes, ...this.#unreadable] };
      const when = moment.kind === 'time' ? `, which the cluster had at ${new Date(moment.time).toISOString()},` : '';
      this.#causes.add(`revision ${revision}${when} is not among the revisions of the members`);
    } catch (error) {
      if (!(error instanceof ArchiveError) || error.code !== 'ARCHIVE_MOMENT_MISSING') throw error;
      this.#moment = narrowMoment(moment, error);
      this.#causes.add(error.message);
    }
    this.#held.push(`${subject} ${describeSpan(history, times)}`);
    return undefined;
  }

  noteUnreadable(sentence: string): void {
    this.#unreadable.push(sentence);
  }

  get refusal(): ArchiveError {
    const advice =
      'Name one of these revisions or times, or restore from a backup. kubectl raftsman changes CLUSTER lists the changes';
    return momentMissing([[...this.#causes].join('; '), ...this.#held, ...this.#unreadable, advice].join('. '));
  }
}
