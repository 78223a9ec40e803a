/** Finds a moment in the past of a running cluster: in its members' history, or else in an earlier lineage that a member keeps aside. */
import { tmpdir } from 'node:os';
import { type Moment, momentMissing } from '../../archives/format/moment.ts';
import { joinTimes, type RevisionTimes } from '../../archives/format/revision-times.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import type { MomentResult } from '../../archives/job-result.ts';
import {
  collectFacts,
  describeSpan,
  findRevision,
  type MomentFacts,
  narrowMoment,
} from '../../archives/moments/find-moment.ts';
import type { StateHistory } from '../../archives/state/state-history.ts';
import { readEndpoints } from '../../engines/endpoints.ts';
import type { Engine } from '../../engines/engine.ts';
import { type MemberState, openMemberState } from '../../engines/member-state.ts';
import { openEngine } from '../../engines/register.ts';
import type { Job } from './job.ts';
import { parseAside, parseTimes } from './job-flags.ts';
import { type AsideState, openAside } from './moment-aside.ts';
import { parseMoment } from './moment-flags.ts';

export async function findMomentInMembers(job: Job): Promise<MomentResult> {
  const { given, tracker, signal } = job;
  const moment = parseMoment(given);
  const engine = openEngine(given.engine ?? 'Embedded');
  tracker.at('Verifying', 0);
  const { history, reached, close } = await askMembers(engine, job).finally(() => engine.close());
  // Revisions rise from one lineage to the next, so the samples of all lineages form one series.
  const search = new Search(moment, joinTimes([...parseTimes(given), reached], history.newest), signal);
  const present = await search.lookIn(history, 'The members have').finally(close);
  if (present) return toMomentResult(present, `${countChanges(present)} taken out`);

  for (const lineage of parseAside(given)) {
    const name = `Lineage ${lineage}, which is kept aside,`;
    let aside: AsideState;
    try {
      aside = await openAside(engine.type, given.volume ?? '', lineage);
    } catch (error) {
      signal.throwIfAborted();
      search.noteUnreadable(`${name} cannot be read on this member's volume: ${(error as Error).message}`);
      continue;
    }
    const facts = await search.lookIn(aside.history, `${name} has`).finally(aside.close);
    if (facts === undefined) continue;
    const source = `it is of lineage ${lineage}, which the members keep aside`;
    return {
      ...toMomentResult(
        facts,
        `${source}: ${countChanges(facts)} taken out there, and all that was written in later lineages`,
      ),
      lineage,
    };
  }
  throw search.refusal;
}

async function askMembers(engine: Engine, { given, signal, log }: Job): Promise<MemberState> {
  const endpoints = await readEndpoints(given);
  const onNext = (error: Error) => log.warn('a member gave no snapshot: the next one is asked', { error });
  return openMemberState(engine, endpoints, { signal, onNext });
}

const toMomentResult = (facts: MomentFacts, note: string): MomentResult => ({
  key: '',
  ...facts,
  notes: [note, ...(facts.notes ?? [])],
});

const countChanges = ({ newerChanges }: MomentFacts): string =>
  newerChanges === 1 ? '1 later change is' : `${newerChanges} later changes are`;

/** Looks for one moment in several histories, the newest first, and remembers what each has instead. */
class Search {
  #moment: Moment;
  readonly #times: RevisionTimes;
  readonly #signal: AbortSignal;
  readonly #causes = new Set<string>();
  readonly #held: string[] = [];
  readonly #unreadable: string[] = [];

  constructor(moment: Moment, times: RevisionTimes, signal: AbortSignal) {
    this.#moment = moment;
    this.#times = times;
    this.#signal = signal;
  }

  /** `subject` begins a sentence about the revisions of this history. Undefined if it does not have the moment. */
  async lookIn(history: StateHistory, subject: string): Promise<MomentFacts | undefined> {
    const [moment, times, signal] = [this.#moment, this.#times, this.#signal];
    try {
      const { revision, notes = [] } = await findRevision(history, times, moment, signal);
      // A history that could not be read may have a newer deletion of the key.
      const found = { revision, notes: [...notes, ...this.#unreadable] };
      if (history.oldest <= revision && revision <= history.newest)
        return await collectFacts(history, times, found, { folder: tmpdir(), signal });
      const when = moment.kind === 'time' ? `, which the cluster had at ${new Date(moment.time).toISOString()},` : '';
      this.#causes.add(`revision ${revision}${when} is not in the history of the members`);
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
