/** Finds the newest good archive of a cluster in the list of its store. It is used only once it has been read whole. */
import { isProduct } from '../../api/external.ts';
import type { ArchiveResult, ChangesReach, NoArchive } from '../../archives/contract/job-result.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import {
  type ChosenHistory,
  chooseHistory,
  findGivingUp,
  type HistoryHints,
} from '../../archives/moments/choose-history.ts';
import { type ClusterPast, expectNoNewerCold, findHistoryOf } from '../../archives/moments/cluster-past.ts';
import { readExaminedPast } from '../../archives/moments/examined-past.ts';
import { isBadArchive, MARGIN_MS, MAX_READ, MAX_SEEN, newestFirst } from '../../archives/moments/newest-first.ts';
import { newestIsCold } from '../../archives/stores/cold-objects.ts';
import { judgeUse, listWarnings } from '../../archives/stores/judge-use.ts';
import { type KnownArchive, survey } from '../../archives/stores/survey-archives.ts';
import { givenUpBy } from '../../base/given-up.ts';
import type { Log } from '../../base/log.ts';
import type { ArchiveWork } from './job.ts';
import { verifyKnown } from './verify-unchanged.ts';

export interface WantedArchive extends HistoryHints {
  /** `namespace/cluster/`. */
  readonly prefix: string;
  readonly engine: string | undefined;
  readonly notAfter?: Date | undefined;
  /** Only an archive that was proven before. */
  readonly proven: boolean;
}

/** `notes` says which archives were skipped, and why. The key is empty if there is none. */
export async function findNewest(
  work: Omit<ArchiveWork, 'key'>,
  wanted: WantedArchive,
  log: Log,
): Promise<ArchiveResult | NoArchive> {
  const { store, signal } = work;
  const { prefix, engine } = wanted;
  // Vault, Nomad and Consul have no revisions, which tell whether one history continues another.
  const past = isProduct(engine)
    ? undefined
    : await readExaminedPast(store, prefix, { ...work, clusterId: wanted.clusterId, skipsEncrypted: true });
  const [cold] = past?.cold ?? [];
  if (cold && past?.histories.every(({ snapshots }) => snapshots.length === 0)) throw newestIsCold(cold.key);
  const search = new Search(wanted, past);
  const { latest } = search;
  const found = await survey(store, {
    prefix,
    max: MAX_SEEN,
    only: ({ takenAt }) => takenAt.getTime() <= latest + MARGIN_MS,
    signal,
  });
  for await (const known of search.order(newestFirst(store, found.newest, { signal }))) {
    const { held, facts } = known;
    if (past) expectNoNewerCold(past, { objects: [held.key] }, wanted.clusterId, latest);
    try {
      // An archive that was never unpacked since it was written may be bad even if its checksum is right. It would then
      // hide the good one before it.
      const noted = isVerified(known) ? facts?.checksum : undefined;
      const result = await verifyKnown({ ...work, key: held.key, expected: engine ? { engine } : {} }, noted);
      if (Date.parse(result.createdAt ?? '') > latest || search.skipsGivenUp(held.key, result)) continue;
      const own = search.findChosen(held.key);
      const changesReach =
        own &&
        (await findChangesReach(past!, own, held.key).catch((error: unknown) => {
          if (signal.aborted) throw error;
          log.warn('the archive is good, but the changes behind it cannot be listed', { key: held.key, error });
        }));
      const warnings = listWarnings(held.key, known);
      const more = { ...(changesReach && { changesReach }), ...(warnings.length > 0 && { warnings }) };
      return { ...result, notes: search.describeSkipped(), ...more };
    } catch (error) {
      search.skipBad(known, error);
    }
  }
  if (cold && cold.time <= latest) throw newestIsCold(cold.key);
  return { key: '', notes: search.describeSkipped() };
}

/** The time of an earlier verification stays beside an archive that a later one has found damaged. */
const isVerified = (known: KnownArchive): boolean =>
  known.facts?.verification !== undefined && judgeUse(known).fault !== 'Damaged';

/** Decides which archives are skipped, and remembers why. */
class Search {
  readonly latest: number;
  readonly #wanted: WantedArchive;
  readonly #past: ClusterPast | undefined;
  readonly #chosen: readonly ChosenHistory[];
  readonly #notes: string[] = [];
  readonly #givenUp: GivenUp[] = [];
  readonly #lastResorts: KnownArchive[] = [];
  #outvoted: string | undefined;
  #unproven = 0;
  #bad = 0;

  constructor(wanted: WantedArchive, past: ClusterPast | undefined) {
    this.latest = wanted.notAfter?.getTime() ?? Number.POSITIVE_INFINITY;
    this.#wanted = wanted;
    this.#past = past;
    this.#chosen = past?.histories.length
      ? chooseHistory(past.histories, { kind: 'newest', notAfter: this.latest }, wanted)
      : [];
  }

  findChosen(key: string): ChosenHistory | undefined {
    return this.#chosen.find(({ history }) => history.snapshots.some((snapshot) => snapshot.key === key));
  }

  /** The archives that are worth reading: the sound ones, and then those that are noted as damaged. */
  async *order(all: AsyncIterable<KnownArchive>): AsyncGenerator<KnownArchive> {
    for await (const known of all) if (!this.#skipsUnread(known)) yield known;
    yield* this.#lastResorts.splice(0);
  }

  /**
   * Whether the list and the facts already rule the archive out. Throws if it may be the right one, but is in cold
   * storage.
   */
  #skipsUnread(known: KnownArchive): boolean {
    const { proven } = this.#wanted;
    const { held, facts } = known;
    const { whole, fault, why } = judgeUse(known);
    if ((facts || held.isCold) && held.takenAt.getTime() > this.latest) return true;
    if (facts && this.skipsGivenUp(held.key, facts)) return true;
    // Without revisions, nothing but its facts tells whose archive it is.
    if (held.isCold && !facts && !this.#past) throw newestIsCold(held.key);
    if (this.#isOfOther(held.key, facts?.clusterId)) return true;
    if (fault === 'Outvoted') {
      this.#outvoted ??= `${held.key} ${why} (spec.source.archive can name it)`;
      return true;
    }
    // Without its facts, it may well be proven.
    if (held.isCold && (!proven || !facts || facts.verification)) throw newestIsCold(held.key);
    if (proven && !facts?.verification) this.#unproven += 1;
    else if (whole === 'LastResort' && !proven) this.#lastResorts.push(known);
    // These do not count towards `MAX_READ`, so they never hide an archive, however many there are.
    else if (fault === 'Damaged' || fault === 'Foreign') this.#notes.push(`${held.key} ${why}`);
    else return false;
    return true;
  }

  skipsGivenUp(key: string, archive: Parameters<typeof givenUpBy>[1]): boolean {
    const restore = givenUpBy(this.findChosen(key)?.restores ?? this.#wanted.restores, archive);
    if (restore !== undefined) this.#givenUp.push({ key, restore });
    return restore !== undefined;
  }

  /** Throws if the error is no fault of the archive, or if too many archives are bad. */
  skipBad({ held, facts }: KnownArchive, error: unknown): void {
    if (!isBadArchive(error) || (error.code === 'ARCHIVE_FOREIGN' && facts?.engine !== undefined)) throw error;
    this.#notes.push(`${held.key} ${error instanceof ArchiveError ? 'is bad' : 'is gone'}: ${error.message}`);
    this.#bad += 1;
    if (this.#bad === MAX_READ)
      throw new ArchiveError(
        error instanceof ArchiveError ? error.code : 'ARCHIVE_READ_FAILED',
        `the newest ${this.#bad} cannot be used: ${this.#notes.join('; ')}`,
      );
  }

  describeSkipped(): string[] {
    const outvoted = this.#outvoted;
    const unproven = this.#unproven;
    return [
      ...(this.#chosen[0]?.notes ?? []),
      ...describeGivenUp(this.#givenUp),
      ...(outvoted === undefined ? [] : [outvoted]),
      ...this.#lastResorts.slice(0, 1).map((archive) => `${archive.held.key} ${judgeUse(archive).why}`),
      ...(unproven === 0 ? [] : [`${unproven} ${unproven === 1 ? 'has' : 'have'} not been verified`]),
      ...this.#notes,
    ];
  }

  #isOfOther(key: string, clusterId: string | undefined): boolean {
    if (this.#past && findHistoryOf(this.#past, key)) return !this.findChosen(key);
    return this.#wanted.clusterId !== undefined && clusterId?.replaceAll('-', '') !== this.#wanted.clusterId;
  }
}

/**
 * How far archived changes go behind an archive, so that a user who restores it learns of the later moments. Undefined
 * if no change follows it, or if a restore has given the last one up.
 */
async function findChangesReach(
  past: ClusterPast,
  { history, restores }: ChosenHistory,
  key: string,
): Promise<ChangesReach | undefined> {
  if (history.folder === undefined) return undefined;
  const base = history.snapshots.find((snapshot) => snapshot.key === key)!;
  const { folder, last, safeUntil } = await past.reach(history.folder, base);
  if (last === base.revision || findGivingUp(restores, { revision: last, time: base.time })) return undefined;
  // Objects have no safe time while their pod catches up.
  return { folder, revision: last, safeUntil: new Date(Math.max(safeUntil, base.time)).toISOString() };
}

interface GivenUp {
  readonly key: string;
  readonly restore: string;
}

/** One note for all of them: the result of a Job has little room. */
function describeGivenUp([first, ...older]: readonly GivenUp[]): string[] {
  if (first === undefined) return [];
  const more = older.length === 0 ? '' : `, and ${older.length} more ${older.length === 1 ? 'was' : 'were'} given up`;
  return [
    `${first.key} has a state that RaftRestore "${first.restore}" gave up${more} (spec.source.archive can name such an archive)`,
  ];
}
