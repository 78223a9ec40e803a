/**
 * Opens the history that `log`, `get`, `diff`, `put-back` and `export` read: of an archive, or of a snapshot that a
 * running cluster sends.
 */

import { expectRevision, type Moment, momentMissing } from '../../../archives/format/moment.ts';
import type { Keys } from '../../../archives/format/types.ts';
import { decryptHistory } from '../../../archives/kubernetes/decrypted-history.ts';
import type { Decryption } from '../../../archives/kubernetes/decryption.ts';
import { describeSpan, expectPast, findRevision } from '../../../archives/moments/find-moment.ts';
import { readKnownRevisions } from '../../../archives/moments/known-revisions.ts';
import { isBadArchive } from '../../../archives/moments/newest-first.ts';
import { locateMoment } from '../../../archives/moments/open-moment.ts';
import { extendPlan, planSpan } from '../../../archives/moments/plan-span.ts';
import type { Span } from '../../../archives/moments/sample-snapshots.ts';
import { tryPlans } from '../../../archives/moments/try-plans.ts';
import {
  type HistoryOptions,
  type MomentPlan,
  type OpenedHistory,
  openFileHistory,
  openHistory,
} from '../../../archives/state/open-history.ts';
import type { Keeping } from '../../../archives/state/rebuild/kept-records.ts';
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { ChangeHistory, StateHistory } from '../../../archives/state/state-history.ts';
import { readWarnings } from '../../../archives/stores/archive-facts.ts';
import { type Store, StoreError } from '../../../archives/stores/store.ts';
import { type RevisionTimes, resolveTime } from '../../../base/revision-times.ts';
import type { HistoryCommand, When } from '../history-flags.ts';
import { openNamedKeys } from '../named-keys.ts';
import type { HistorySource } from '../source-flags.ts';
import { noteTo, openStoreAt, refuseFolder } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { dateByLease } from './lease-times.ts';

/** Members give neither file nor summary. */
interface Opened extends Partial<Pick<OpenedHistory, 'file' | 'summary'>> {
  /** Present if it is from a store. */
  readonly plan?: MomentPlan;
  readonly history: StateHistory;
  /** The same, with the values that `--encryption-config` opens. For each step that looks into values. */
  readonly decrypted: ChangeHistory;
  readonly times: RevisionTimes;
  /** The key of the archive, if it is in a store and has the whole history. */
  readonly key?: string;
  /** The key of the archive that archived changes follow, if the history has some. */
  readonly baseKey?: string;
  close(): Promise<void>;
}

/** A history, and the revision of a moment in it. */
export interface HistoryAtMoment extends Omit<Opened, 'close'> {
  /** The times by which the moment was found. They may include those of a Kubernetes' Lease, which `times` never do. */
  readonly foundBy?: RevisionTimes;
  readonly revision: number;
}

/** Finds the key whose deletion `before-deletion` means. */
export type FindKey = (history: ChangeHistory) => Promise<string>;

/** As the user has named it, without what only opens it. */
export type NamedSource =
  | Exclude<HistorySource, { kind: 'cluster' }>
  | Pick<Extract<HistorySource, { kind: 'cluster' }>, 'kind' | 'cluster' | 'clusterId'>;

/** What reading a source needs. */
export interface SourceAccess {
  readonly store?: Store | undefined;
  readonly keys?: Keys | undefined;
  readonly decryption?: Decryption | undefined;
  /** Only these keys are asked for. Others may then be wrong. */
  readonly onlyKeys?: IsWanted | undefined;
  /** Nothing is restored from it, so the facts of old snapshots need not all be read. */
  readonly isQuestion?: boolean | undefined;
  /** Default: the members that the source names send their state. */
  readonly openMembers?: () => Promise<Pick<Opened, 'history' | 'times' | 'close'>>;
}

/** The histories of a source. The archives of a cluster have several, and each moment may be in another one. */
export class OpenedSource {
  readonly #source: NamedSource;
  readonly #io: Terminal;
  readonly #signal: AbortSignal;
  readonly #store: Store | undefined;
  readonly #keys: Keys | undefined;
  readonly #access: SourceAccess;
  /** By the objects that they are made of. */
  readonly #opened = new Map<string, Opened>();

  constructor(source: NamedSource, io: Terminal, signal: AbortSignal, access: SourceAccess) {
    this.#source = source;
    this.#io = io;
    this.#signal = signal;
    this.#store = access.store;
    this.#keys = access.keys;
    this.#access = access;
  }

  /**
   * The newest history. Among the archives of a cluster, `span` chooses one that ends at its `until` and goes back to
   * its `since`, as far as the archived changes are unbroken. Tells the user of a gap.
   */
  async newest(span: Span = {}): Promise<HistoryAtMoment> {
    const opened = await this.#openNewest(span);
    return { ...opened, revision: opened.history.newest };
  }

  /**
   * Tells the user what is in doubt about the moment. Throws `ARCHIVE_MOMENT_MISSING` if the source does not have it.
   * `keep` is for a source that is asked only once, and not for a deletion.
   */
  async at(when: When, findKey: FindKey = async () => '', keep?: Keeping): Promise<HistoryAtMoment> {
    if (when === undefined) return this.newest();
    const source = this.#source;
    const signal = this.#signal;
    const moment = toMoment(when);
    if (source.kind !== 'cluster') return this.#findIn(await this.#openNewest(), moment, findKey);
    const archives = {
      store: this.#store!,
      prefix: `${source.cluster}/`,
      clusterId: source.clusterId,
      keys: this.#keys,
      focus: this.#focusOn(typeof when === 'string' ? {} : { until: when }),
      signal,
    };
    const { found, refusals, warnings } = await tryPlans(archives, moment, async (plan, wanted) => {
      const isInUse = this.#opened.has(namePlan(plan));
      const opened = await this.#openPlan(plan, {
        ...(keep && { keep, moment: locateMoment(wanted) }),
        timesFor: (keep ?? this.#access.onlyKeys) && wanted,
      });
      try {
        return await this.#findIn(opened, wanted, findKey);
      } catch (error) {
        // Each history takes as much temporary space as the cluster has data.
        if (!isInUse && this.#opened.delete(namePlan(plan))) await opened.close();
        throw error;
      }
    });
    [...refusals, ...warnings].forEach(noteTo(this.#io));
    return found;
  }

  /** Replaces a history by one without the archived changes after its moment, which have granted and ended leases. */
  async withoutLaterChanges(past: HistoryAtMoment): Promise<HistoryAtMoment> {
    const { plan, revision, history, times } = past;
    if (plan?.changes === undefined || revision === history.newest) return past;
    await this.#closePlan(plan);
    const opened = await this.#openPlan({ objects: plan.objects, changes: { ...plan.changes, until: revision } });
    return { ...opened, times, revision };
  }

  /** Replaces a history by one with the archived changes up to `until`, as far as a cluster has them. */
  async withLaterChanges(past: HistoryAtMoment, until: NonNullable<Span['until']>): Promise<HistoryAtMoment> {
    const { plan, revision } = past;
    if (plan === undefined || this.#source.kind !== 'cluster') return past;
    const options = { keys: this.#keys, signal: this.#signal };
    const longer = await extendPlan(this.#store!, `${this.#source.cluster}/`, plan, until, options);
    if (longer === undefined) return past;
    await this.#closePlan(plan);
    const opened = await this.#openPlan(longer).catch((error) => {
      if (!isBadArchive(error)) throw error;
      noteTo(this.#io)(error.message);
      return this.#openPlan(plan);
    });
    return { ...opened, revision };
  }

  /** Points of all histories that the source knows of the moment's cluster. */
  async listRevisions({ history, times }: HistoryAtMoment): Promise<RevisionTimes> {
    const source = this.#source;
    const own = [{ revision: history.newest, time: times.at(-1)?.time ?? 0 }];
    const name = source.kind === 'store' ? /([^/]+\/[^/]+)\/[^/]+$/.exec(source.key)?.[1] : undefined;
    const cluster = source.kind === 'cluster' ? source.cluster : name;
    if (cluster === undefined) return own;
    try {
      const options = { keys: this.#keys, signal: this.#signal };
      return [...own, ...(await readKnownRevisions(this.#store!, `${cluster}/`, options))];
    } catch (error) {
      // One archive is read without the right to list.
      if (!(error instanceof StoreError && error.lacksRight)) throw error;
      noteTo(this.#io)(`the credentials may not list ${cluster}/, so the new revision rests on this machine's clock`);
      return own;
    }
  }

  async #closePlan(plan: MomentPlan): Promise<void> {
    await this.#opened.get(namePlan(plan))?.close();
    this.#opened.delete(namePlan(plan));
  }

  async close(): Promise<void> {
    this.#store?.close();
    for (const opened of this.#opened.values()) await opened.close();
  }

  async #findIn(opened: Opened, moment: Moment, findKey: FindKey): Promise<HistoryAtMoment> {
    const { decrypted: history } = opened;
    const { times } =
      moment.kind === 'time' ? await dateByLease(history, opened.times, noteTo(this.#io), this.#signal) : opened;
    if (moment.kind === 'time' && resolveTime(times, moment.time).revision === undefined)
      throw momentMissing(
        `it is not known which revision was reached at ${new Date(moment.time).toISOString()}. The source has ${describeSpan(history, times)}. Name a revision, or before-deletion: raftsman archive log lists the changes`,
      );
    const wanted = moment.kind === 'beforeDeletion' ? { ...moment, key: await findKey(history) } : moment;
    const { revision, notes = [] } = await findRevision(history, times, wanted, this.#signal);
    if (this.#source.kind === 'members' && (revision < history.oldest || revision > history.newest))
      throw momentMissing(
        `revision ${revision} is not among the revisions of the members, which have ${describeSpan(history, [])}. An archive may have it`,
      );
    expectRevision(revision, history);
    notes.forEach(noteTo(this.#io));
    return { ...opened, revision, foundBy: times };
  }

  async #openNewest({ since, until }: Span = {}): Promise<Opened> {
    const source = this.#source;
    const signal = this.#signal;
    switch (source.kind) {
      case 'members':
        return this.#openOnce('', async () => {
          if (this.#access.openMembers) return this.#access.openMembers();
          const { fetchMemberState } = await import('../ask-members.ts');
          const { reached, ...state } = await fetchMemberState(source, this.#io.env, signal);
          return { ...state, times: [reached] };
        });
      case 'file':
        return this.#openOnce('', async () => {
          await refuseFolder(source);
          return openFileHistory(source.path, { keys: this.#keys, signal, onProgress: this.#io.onProgress });
        });
      case 'store':
        if (this.#opened.size === 0)
          (await readWarnings(this.#store!, source.key, { signal })).forEach(noteTo(this.#io));
        return this.#openPlan({ objects: [source.key] });
      case 'cluster': {
        const store = this.#store!;
        const focus = this.#focusOn({ since, until });
        const options = { clusterId: source.clusterId, keys: this.#keys, focus, signal };
        const plan = await planSpan(store, `${source.cluster}/`, { since, until }, options);
        plan?.notes?.forEach(noteTo(this.#io));
        if (plan !== undefined) return this.#openPlan(plan, { timesFor: findExactMoment({ since }) });
        throw new Error(
          `${store.location} has no archive of ${source.cluster}: raftsman archive list shows what it has`,
        );
      }
    }
  }

  #focusOn(span: Span): Span | undefined {
    return this.#access.isQuestion ? span : undefined;
  }

  #openPlan(plan: MomentPlan, keeping?: Partial<HistoryOptions>): Promise<Opened> {
    const { keys, onlyKeys } = this.#access;
    const options = { ...keeping, keys, onlyKeys, signal: this.#signal, onProgress: this.#io.onProgress };
    return this.#openOnce(namePlan(plan), async () => ({
      ...(await openHistory(this.#store!, plan, options)),
      plan,
      [plan.changes === undefined ? 'key' : 'baseKey']: plan.objects[0],
    }));
  }

  async #openOnce(name: string, open: () => Promise<Omit<Opened, 'decrypted'>>): Promise<Opened> {
    const known = this.#opened.get(name);
    if (known !== undefined) return known;
    const stored = await open();
    const opened = { ...stored, decrypted: decryptHistory(stored.history, this.#access.decryption) };
    this.#opened.set(name, opened);
    return opened;
  }
}

/** Plans of the same name give the same history. */
const namePlan = ({ objects, changes, time }: MomentPlan): string =>
  [...objects, changes?.folder, changes?.until, time].join();

/** A list keeps few of its times in memory, and only that of its beginning stays exact. */
export const findExactMoment = ({ since }: Span): Moment =>
  since === undefined
    ? { kind: 'last' }
    : 'time' in since
      ? { kind: 'time', ...since }
      : { kind: 'revision', ...since };

function toMoment(when: NonNullable<When>): Moment {
  if (when === 'last') return { kind: 'last' };
  // Each history is asked for the key.
  if (when === 'before-deletion') return { kind: 'beforeDeletion', key: '' };
  if ('revision' in when) return { kind: 'revision', ...when };
  expectPast(when.time, Date.now());
  return { kind: 'time', ...when };
}

export async function withSource<T>(
  command: HistoryCommand & Pick<SourceAccess, 'decryption' | 'onlyKeys' | 'isQuestion'>,
  io: Terminal,
  signal: AbortSignal,
  work: (opened: OpenedSource) => Promise<T>,
): Promise<T> {
  const { source, keys: named, decryption, onlyKeys, isQuestion } = command;
  const keys = await openNamedKeys(named);
  const place = 'manifest' in source ? await openStoreAt(source, io) : undefined;
  const opened = new OpenedSource(source, io, signal, {
    store: place?.store,
    keys: keys ?? place?.keys,
    decryption,
    onlyKeys,
    isQuestion,
  });
  try {
    return await work(opened);
  } finally {
    await opened.close();
  }
}
