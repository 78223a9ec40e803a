/** Lets seeded disasters happen to one name in a store, and remembers the truth. */
import { formatRestores, type Restores } from '../../../src/base/given-up.ts';
import { raisedAbove, revisionStep } from '../../../src/base/lineage.ts';
import { expired, type Kept } from '../../../src/operator/schedule/index.ts';
import type { Chance } from '../../stress/soak/random.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';

export interface TrueHistory {
  readonly cluster: ArchivedCluster;
  readonly began: 'empty' | 'restored' | 'wentBack' | 'byOwner';
  /** When its RaftCluster was created. */
  readonly since: number;
  /** The newest revision in its folder or its origin. */
  stored: number;
  isFollowed: boolean;
  /** The pod's last object, and its pauses in which clients wrote. */
  tail?: { readonly key: string; readonly time: number };
  readonly undated: { from: number; until: number }[];
}

/** From this minute on, the name had these data. */
export interface TrueState {
  readonly at: number;
  readonly history: TrueHistory;
  readonly revision: number;
}

export class Disasters {
  readonly bucket = new Bucket();
  readonly story: string[] = [];
  readonly histories: TrueHistory[] = [];
  readonly states: TrueState[] = [];
  snapshots: (Kept & { readonly history: TrueHistory })[] = [];
  isSuspended = false;
  /** Counts the encryption keys. Only the last one is left. */
  keyNumber = 1;
  readonly keys = {
    place: 'the Secret',
    held: async () => new Map([[this.#key.id, this.#key.key]]),
  };
  readonly #chance: Chance;
  #restores: Restores = { since: minute(0), all: [] };

  constructor(chance: Chance) {
    this.#chance = chance;
  }

  get present(): TrueHistory {
    return this.histories.at(-1)!;
  }

  get #key() {
    return { id: `key${this.keyNumber}`, key: Buffer.alloc(32, this.keyNumber) };
  }

  async run(count: number): Promise<void> {
    this.#begin(new ArchivedCluster(this.bucket, 'c0'), 'empty');
    await this.#follow();
    const deeds = [
      { weight: 20, name: 'write', act: () => this.#write() },
      { weight: 12, name: 'snapshot', act: () => this.#snapshot() },
      { weight: 4, name: 'restore', act: () => this.#restoreInPlace() },
      { weight: 3, name: 'restore fails', act: () => this.#goBack(true) },
      { weight: 2, name: 'restore is cancelled', act: () => this.#goBack(false) },
      { weight: 3, name: 'create again', act: () => this.#createAgain() },
      { weight: 3, name: 'owner restores', act: () => this.#restoreByOwner() },
      { weight: 4, name: 'suspend or resume', act: () => this.#suspend(!this.isSuspended) },
      { weight: 1, name: 'replace key', act: () => this.#replaceKey() },
      {
        weight: 2,
        name: 'delete snapshot',
        act: () => this.#delete(this.snapshots.filter(() => this.#chance.below(2))),
      },
      { weight: 2, name: 'retention', act: () => this.#retire() },
    ];
    for (let left = count; left > 0; left--) {
      const { name, act } = this.#chance.weighted(deeds);
      this.present.cluster.now += 2;
      await act();
      await this.#follow();
      const { cluster } = this.present;
      this.story.push(
        `${cluster.now}: ${name}, ${cluster.name} at ${cluster.data.revision}${this.isSuspended ? ', suspended' : ''}`,
      );
    }
    await this.#letPodNotice();
  }

  #begin(cluster: ArchivedCluster, began: TrueHistory['began']): void {
    cluster.now = this.histories.length === 0 ? 0 : this.present.cluster.now + 2;
    cluster.packing = { key: this.#key };
    const { since, all } = this.#restores;
    // Earlier releases noted no descent.
    if ((began === 'restored' || began === 'wentBack') && this.#chance.below(4) > 0)
      cluster.descent = { since: new Date(since).toISOString(), isRestored: all.length > 0 };
    this.histories.push({ cluster, began, since, stored: 0, isFollowed: false, undated: [] });
    this.#remember();
  }

  #remember(): void {
    const { now, data } = this.present.cluster;
    this.states.push({ at: now, history: this.present, revision: data.revision });
  }

  #write(): void {
    this.present.cluster.write(`k${this.#chance.below(4)}=${this.states.length}`);
    this.#remember();
  }

  /** What the pod does that archives changes. */
  async #follow(isLate = false): Promise<void> {
    const { present } = this;
    const { cluster } = present;
    if (this.isSuspended) return;
    if (!present.isFollowed) cluster.skip();
    if (!present.isFollowed && present.began === 'byOwner') await cluster.noteOrigin();
    const time = minute(cluster.now);
    if (isLate && present.tail && present.stored < cluster.data.revision)
      present.undated.push({ from: present.tail.time, until: time });
    present.tail = { key: await cluster.archive(undefined, isLate), time };
    Object.assign(present, { isFollowed: true, stored: cluster.data.revision });
  }

  async #suspend(isSuspended: boolean): Promise<void> {
    this.isSuspended = isSuspended;
    await this.#follow(true);
  }

  /** No store can tell of an owner's restore that no pod has ever seen. */
  async #letPodNotice(): Promise<void> {
    if (this.present.began !== 'byOwner' || this.present.isFollowed) return;
    this.present.cluster.now += 1;
    await this.#suspend(false);
  }

  async #snapshot(): Promise<void> {
    const { cluster } = this.present;
    const name = await cluster.snapshot({ compact: this.#chance.below(2) === 0, isDated: true });
    const { revision, keys } = cluster.data;
    const facts = { of: cluster.name.split('-')[0], revision, keys, raises: Math.floor(revision / revisionStep) };
    const at = new Date(minute(cluster.now));
    this.snapshots.push({ ...facts, name, at, outcome: 'succeeded', deleting: false, history: this.present });
  }

  async #restoreInPlace(): Promise<void> {
    // Raftsman restores no external etcd in place.
    if (this.present.began === 'byOwner') return;
    const { history, revision } = this.#chance.pick(this.states);
    const replaced = this.present.cluster.data.revision;
    const name = `c${this.histories.length}`;
    const { since, all } = this.#restores;
    this.#restores = { since, all: [...all, { name, restored: revision, replaced }] };
    this.#begin(history.cluster.restore(name, revision, raisedAbove(revision, replaced)), 'restored');
    const from = { revision, id: history.since === since ? undefined : history.cluster.name };
    await this.present.cluster.noteOrigin({ from, restores: formatRestores(this.#restores) });
    this.present.stored = this.present.cluster.data.revision;
  }

  /**
   * The members get their old data back, above the revision of the restored ones. `hasRun`: they had started on those.
   */
  async #goBack(hasRun: boolean): Promise<void> {
    const { cluster, began } = this.present;
    if (began === 'byOwner') return;
    const { history, revision } = this.#chance.pick(this.states);
    const [own, name] = [cluster.data.revision, `c${this.histories.length}`];
    const raised = raisedAbove(revision, own);
    if (hasRun && !this.isSuspended)
      await Object.assign(history.cluster.restore(`f${name}`, revision, raised), { now: cluster.now + 1 }).archive();
    this.#begin(cluster.restore(name, own, raisedAbove(own, raised)), 'wentBack');
  }

  async #createAgain(): Promise<void> {
    await this.#letPodNotice();
    this.#restores = { since: minute(this.present.cluster.now + 1), all: [] };
    this.#begin(new ArchivedCluster(this.bucket, `c${this.histories.length}`), 'empty');
  }

  #restoreByOwner(): void {
    const { cluster, isFollowed, began } = this.present;
    if (!isFollowed || began === 'restored' || began === 'wentBack') return;
    const [id, number = 1] = cluster.name.split('-');
    const revision = this.#chance.pick([...cluster.fingerprints.keys()]);
    this.#begin(cluster.restore(`${id}-${Number(number) + 1}`, revision), 'byOwner');
  }

  #replaceKey(): void {
    this.keyNumber++;
    this.present.cluster.packing = { key: this.#key };
  }

  async #retire(): Promise<void> {
    const { snapshots } = this;
    const gone = expired(snapshots, { last: 1, failed: 0 }, new Date(minute(this.present.cluster.now)));
    const lost = snapshots.filter((one, at) => one.keys && snapshots[at + 1]?.revision === 1);
    if (lost.some((one) => gone.includes(one)))
      throw new Error('retention deletes the last snapshot of a lost history');
    await this.#delete(gone);
  }

  async #delete(gone: readonly Kept[]): Promise<void> {
    for (const { name } of gone) await this.bucket.remove(name);
    this.snapshots = this.snapshots.filter((one) => !gone.includes(one));
  }
}
