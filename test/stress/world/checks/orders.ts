/** What users have asked for by RaftRestores, and whether each restore keeps to that. */

import { raftCluster, raftRecovery, raftRestore, raftSnapshot } from '../../../../src/api/kinds.ts';
import { isPutBack, type RaftRestore } from '../../../../src/api/restore.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { holdsLock } from '../../../../src/operator/resources/replacement/lock.ts';
import { isEqual } from '../kubernetes/patches.ts';
import type { History } from '../members/history.ts';
import { completeOf, hasEnded, stateOf } from '../records.ts';
import { dataOn, type World } from '../world.ts';
import { isBroughtBack } from './come-backs.ts';

export interface Order {
  /** As it was last seen. */
  restore: Live<RaftRestore>;
  /** How many events had changed the history when its author created it. */
  readonly eventsBefore: number;
  readonly createdAt: number;
  /** It has waited over ten minutes for a repair, and clients have written meanwhile. */
  isLeft?: boolean;
  /** Clients were kept out for it. */
  hasBegun?: boolean;
  /** The UID of the cluster that existed then. */
  beganOn?: string | undefined;
  /** What its archive holds. Known once it has begun. */
  archived?: History | undefined;
  /** Set once clients have the data that it asked for. */
  effect?: { readonly before: History; readonly after: History; readonly clusterId: string } | undefined;
}

/** Something after which an author might no longer want a restore. */
interface HistoryEvent {
  readonly what: 'a recovery' | 'a new cluster' | 'another restore';
  readonly restore?: string;
  /** When that restore ended. */
  readonly endedAt?: number;
}

/** A restore that has failed may leave its data all the same. It then says until when it can be undone. */
export const mayReplace = (restore: RaftRestore): boolean =>
  !hasEnded(restore) || restore.status?.replacement?.undoUntil !== undefined;

export class Orders {
  /** The newest first. Deleted ones stay. */
  readonly all: Order[] = [];
  /** Something has happened that may make a restore fail. */
  hasFault = false;
  /** A restore may have kept the operator from noting revisions for long. */
  hasSlowKubelet = false;
  readonly #events: HistoryEvent[] = [];
  readonly #world: World;

  constructor(world: World) {
    const { api } = world;
    this.#world = world;
    api.on(raftCluster, ({ type }) => type === 'DELETED' && this.#events.push({ what: 'a new cluster' }));
    api.on(raftCluster, ({ object }) => {
      const holder = this.all.find(({ restore }) => holdsLock(object, restore));
      if (holder?.hasBegun && holder.beganOn !== object.metadata.uid)
        world.story.fail('other-history', 'goes on with a new cluster', holder.restore.metadata.name);
    });
    api.on(raftRecovery, ({ object, before }) => {
      if (object.status?.replacement && !before?.status?.replacement) this.#events.push({ what: 'a recovery' });
    });
    api.on(raftRestore, ({ type, object, before }) => {
      // One that has come back is no new order, and must not act. The order stays as it was last seen.
      if (isPutBack(object) || isBroughtBack(object)) return;
      if (type === 'ADDED')
        this.all.unshift({ restore: object, eventsBefore: this.#events.length, createdAt: world.time.now() });
      const order = this.all.find(({ restore }) => restore.metadata.uid === object.metadata.uid)!;
      order.restore = object;
      if (object.status?.replacement && !order.hasBegun) this.#begin(order);
      if (hasEnded(object) && !hasEnded(before)) this.#end(order);
    });
  }

  /** A cluster with new volumes has no past. */
  forgetEffects(): void {
    for (const order of this.all) order.effect = undefined;
  }

  #begin(order: Order): void {
    const { api, bucket, story } = this.#world;
    const { metadata, spec, status } = order.restore;
    const { snapshotName = '', undoOf } = spec.source;
    const key = api.find(raftSnapshot, snapshotName)?.status?.key ?? status?.archive?.key ?? '';
    order.hasBegun = true;
    order.archived = bucket.archives.get(key)?.state.history;
    order.beganOn = this.#world.cluster()?.metadata.uid;
    // No write covers two objects, so a status can arrive just after the cluster's deletion. The restore must then keep
    // off the next one.
    if (order.beganOn === undefined || spec.acknowledge !== undefined) return;
    if (order.isLeft) story.fail('other-history', 'after a long wait', metadata.name);
    // The author of an undo expects the restore that it undoes, and wants the data that this one found.
    const undone = undoOf === undefined ? -1 : this.#events.findLastIndex(({ restore }) => restore === undoOf);
    // Kubernetes records whole seconds. And clients have the data of a restore a moment before its status says so.
    const isLater = ({ endedAt = Number.POSITIVE_INFINITY }: HistoryEvent) =>
      Math.floor(endedAt / 1000) > Math.floor(order.createdAt / 1000);
    const since = this.#events.slice(Math.max(order.eventsBefore, undone + 1)).find(isLater);
    if (since) story.fail('other-history', `after ${since.what}`, metadata.name);
    const first = this.#world.cluster()?.status?.autoRestore?.from?.restoreUid;
    const repeats = ({ restore, effect }: Order) =>
      (effect || restore.metadata.uid === first) &&
      restore.metadata.name === metadata.name &&
      isEqual(restore.spec.source, spec.source);
    if (this.all.some(repeats)) story.fail('other-history', 'created again', metadata.name);
  }

  #end(order: Order): void {
    // It has replaced nothing, and `checkFirstStarts` has judged its data.
    if (order.restore.status?.orderedFor?.firstStart && !order.hasBegun) return;
    if (stateOf(order.restore) === 'Succeeded') this.#checkSuccess(order);
    else this.#checkFailure(order);
  }

  #checkFailure({ restore, effect, hasBegun }: Order): void {
    const { story } = this.#world;
    const { name, deletionTimestamp } = restore.metadata;
    const cluster = this.#world.cluster();
    if (mayReplace(restore))
      this.#events.push({ what: 'another restore', restore: name, endedAt: this.#world.time.now() });
    if (hasBegun && !this.hasFault && deletionTimestamp === undefined)
      story.fail('shut-in-vain', '', `${name}: ${completeOf(restore)?.message}`);
    // Before `Opening`, clients see the restored data only if one of them ends the alarm.
    const isAdmitted = completeOf(restore)?.message.includes('unless a client has ended the alarm');
    if (
      !mayReplace(restore) &&
      !isAdmitted &&
      effect &&
      effect.before.hash !== effect.after.hash &&
      cluster &&
      !cluster.metadata.deletionTimestamp
    )
      story.fail('untrue-status', 'a failed restore has replaced the data', name);
  }

  #checkSuccess({ restore, effect }: Order): void {
    const { story, sets } = this.#world;
    const { name } = restore.metadata;
    this.#events.push({ what: 'another restore', restore: name, endedAt: this.#world.time.now() });
    const said = /(\d+)(?: of (?:the )?\d+)? members\b[^.]* hold\b/.exec(completeOf(restore)?.message ?? '')?.[1];
    const holding = [...sets.machines.values()].filter((machine) =>
      dataOn(machine).some(({ clusterId }) => clusterId === effect?.clusterId),
    );
    if (!effect) story.fail('untrue-status', 'a restore succeeded without its data', name);
    else if (holding.length < Number(said ?? 0))
      story.fail('untrue-status', 'fewer members hold the data', `${name} says ${said}, and ${holding.length} do`);
  }
}
