/** Writes a plan, and keeps no journal: what is under a key tells whether its object is back. */

import type { LeftOutReason, WarningReason } from '../../../api/put-back-reasons.ts';
import { namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { withoutOwners } from '../../../archives/kubernetes/without-owners.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { runSideBySide } from '../../../base/side-by-side.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { PutBackError, type Written } from '../put-back-way.ts';
import { CollectorMemory, listReferences } from './collector-memory.ts';
import { readValues } from './deleted-past.ts';
import { judgeObjects, type Present } from './leave-out.ts';
import { LiveObjects, toFacts } from './live-objects.ts';
import { claimResource, isSameObject, type ObjectFacts, secretResource, toNamed } from './object-facts.ts';
import type { ObjectsPlan } from './plan-objects.ts';
import { orderWrites, type Wave } from './write-order.ts';

export interface ObjectsWritten extends Written {
  /** The objects that are back, each with the `createRevision` that its key has now. */
  readonly back: ReadonlyMap<ObjectFacts, number>;
}

export interface WritePace {
  readonly signal: AbortSignal;
  readonly pause: (milliseconds: number) => Promise<void>;
  readonly onProgress: (done: number, total: number) => void;
}

/**
 * The namespace controller ends the round of deletions that it has begun. It counts as ended after this many quiet
 * seconds.
 */
const quietSeconds = 5;
/** How long the pods of a webhook get to become ready. */
const backendSeconds = 60;

/** Claims come back without their owners. The owners of an encrypted object are unknown. */
const mayBeCollected = ({ resource, owners, content }: ObjectFacts): boolean =>
  resource !== claimResource && (owners.length > 0 || content === 'encrypted');

export class ObjectsWriter {
  readonly #plan: ObjectsPlan;
  readonly #live: LiveKeys;
  readonly #pace: WritePace;
  readonly #cluster: LiveObjects;
  readonly #back = new Map<ObjectFacts, number>();
  readonly #kept = new Map<ObjectFacts, LeftOutReason>();
  readonly #replaced: ObjectFacts[] = [];
  readonly #withheld = new Set<ObjectFacts>();
  #count = 0;
  /** The revision at which the first attempt began to write, as far as it can be known. */
  #began = 0;

  constructor(plan: ObjectsPlan, live: LiveKeys, pace: WritePace) {
    this.#plan = plan;
    this.#live = live;
    this.#pace = pace;
    this.#cluster = new LiveObjects(live, plan.kubernetes);
  }

  async write(): Promise<ObjectsWritten> {
    const { past, objects, source } = this.#plan;
    const values = await readValues(source.history, objects, this.#pace.signal);
    const now = await this.#live.revision();
    const present = await this.#cluster.readPresent(past, objects);
    this.#expectSameNamespaces(present);
    const { comesBack, leftOut } = judgeObjects(past, objects, present, true);
    for (const [object, reason] of leftOut) this.#kept.set(object, reason);
    this.#began = this.#findBeginning(present, now);

    await this.#stopDeletions([...comesBack].filter(({ resource }) => resource === namespaceResource));
    const waves = orderWrites(past, comesBack);
    const firstGate = waves.findIndex(({ stage }) => stage === 'gates');
    const withGates = firstGate < 0 ? [] : waves.splice(firstGate);
    const remembered = await this.#writeWaves(waves, values, this.#listUndeletedEarlier());
    // Gates alone do not wait: some pods only become ready once their configuration exists.
    if (waves.length > 0)
      await this.#waitForBackends([...comesBack].filter((object) => !present.objects.has(object.key)));
    if (withGates.length > 0) remembered.push(...(await this.#writeWaves(withGates, values)));
    const warn = (some: Iterable<ObjectFacts>, reason: WarningReason) =>
      [...some].map((object) => ({ ...toNamed(object), reason }));
    return {
      back: this.#back,
      count: this.#count,
      alreadyThere: this.#back.size - this.#count,
      kept: [...this.#kept].map(([object, reason]) => ({ ...toNamed(object), reason })),
      warnings: [
        ...warn(remembered, 'RestartNeeded'),
        ...warn(this.#withheld, 'BackendNotReady'),
        ...warn(this.#replaced, 'SecretReplaced'),
      ],
      lastRevision: await this.#live.revision(),
    };
  }

  /** Returns the owners that the garbage collector may still take for deleted. */
  async #writeWaves(
    waves: readonly Wave[],
    values: ReadonlyMap<string, Buffer>,
    earlier: readonly ObjectFacts[] = [],
  ): Promise<ObjectFacts[]> {
    const { past, kubernetes } = this.#plan;
    const collector = new CollectorMemory(this.#live, kubernetes, this.#pace.pause);
    const dependent = waves.flatMap(({ families }) => families.flat()).find(mayBeCollected);
    for (const { pauseMs, families } of waves) {
      // No sooner than needed: a claim that is Terminating may lose its volume at any moment.
      if (dependent && families.flat().includes(dependent)) await collector.awaitBacklog(dependent);
      // Also after waves that had nothing to write: an earlier attempt may have written them just now.
      if (pauseMs > 0) await this.#pace.pause(pauseMs);
      await runSideBySide(families, async (family) => {
        for (const object of family)
          if (!this.#withheld.has(object)) await this.#putBack(object, values.get(object.key)!);
      });
    }
    const back = new Set([
      ...earlier,
      ...waves.flatMap(({ families }) => families.flat()).filter((object) => this.#back.has(object)),
    ]);
    return collector.refresh(listReferences(past, back));
  }

  /** An undelete that stopped halfway has left these without a proof. They have their old uid under a new key. */
  #listUndeletedEarlier(): ObjectFacts[] {
    const { past, atBase } = this.#plan;
    return past.all.filter((object) => {
      const live = atBase.get(object.key);
      return live && !live.isTerminating && isSameObject(object, live) && live.createRevision > object.createRevision;
    });
  }

  /** A webhook without its pods can refuse all pods of the cluster, also its own. */
  async #waitForBackends(objects: readonly ObjectFacts[]): Promise<void> {
    for (const object of objects) if (object.backends?.length) this.#withheld.add(object);
    for (let seconds = 0; this.#withheld.size > 0 && seconds < backendSeconds; seconds++) {
      await this.#pace.pause(1000);
      for (const object of this.#withheld)
        if (await this.#cluster.areReady(object.backends!)) this.#withheld.delete(object);
    }
  }

  /** The user has agreed to a plan that did not warn of a new namespace. */
  #expectSameNamespaces({ objects }: Present): void {
    const { past, atBase } = this.#plan;
    for (const object of this.#plan.objects) {
      const namespace = object.resource === namespaceResource ? object : past.findNamespace(object);
      const now = namespace && objects.get(namespace.key);
      if (!namespace || !now || now.uid === (atBase.get(namespace.key) ?? namespace).uid) continue;
      throw new PutBackError(
        'PUT_BACK_NAMESPACE_MADE_AGAIN',
        'a namespace was made again after the plan. Pause the tool that made it, such as Argo CD or Flux, and undelete again: the new preview shows what can come back',
        { hint: `The namespace is ${namespace.name}.` },
      );
    }
  }

  #findBeginning({ objects }: Present, now: number): number {
    const { base, atBase } = this.#plan;
    return this.#plan.objects.reduce((earliest, object) => {
      const live = objects.get(object.key);
      if (live === undefined || live.isTerminating || !isSameObject(object, live)) return earliest;
      if (live.createRevision > base) return Math.min(earliest, live.createRevision);
      // It was overwritten in place, at a revision that later changes have hidden.
      return atBase.get(object.key)?.isTerminating ? Math.min(earliest, base) : earliest;
    }, now);
  }

  /** Deletes the keys of namespaces that are Terminating, and waits until nothing in them goes any more. */
  async #stopDeletions(namespaces: readonly ObjectFacts[]): Promise<void> {
    const stopped = new Set<string | undefined>();
    for (const namespace of namespaces) {
      const { key } = namespace;
      let live = (await this.#cluster.find([namespace])).get(key);
      // An earlier attempt may have deleted the key just now.
      if (live === undefined && this.#plan.atBase.has(key)) stopped.add(namespace.name);
      while (live?.isTerminating && isSameObject(namespace, live)) {
        stopped.add(namespace.name);
        await this.#live.change([{ key, value: undefined, ifModRevision: live.modRevision }]);
        live = (await this.#cluster.find([namespace])).get(key);
      }
    }
    if (stopped.size === 0) return;
    const inside = this.#plan.past.all.filter(({ namespace }) => stopped.has(namespace));
    // Only deletions count: kubelets may go on changing pods for ever.
    const countLeft = async () =>
      [...(await this.#cluster.find(inside)).values()].reduce((sum, object) => sum + (object.isTerminating ? 1 : 2), 0);
    for (let quiet = 0, least = await countLeft(); quiet < quietSeconds;) {
      await this.#pace.pause(1000);
      const left = await countLeft();
      quiet = left < least ? 0 : quiet + 1;
      least = Math.min(least, left);
    }
  }

  async #putBack(object: ObjectFacts, stored: Buffer): Promise<void> {
    this.#pace.signal.throwIfAborted();
    // The garbage collector cannot take a claim without owners, and its StatefulSet adopts it again.
    const value = object.resource === claimResource ? withoutOwners(stored) : stored;
    const reason = this.#findLostParent(object) ?? (await this.#writeKey(object, value));
    if (reason !== undefined) this.#kept.set(object, reason);
    this.#pace.onProgress(this.#back.size + this.#kept.size, this.#plan.objects.length);
  }

  /** A client has made its CRD or its owners again during this run. */
  #findLostParent(object: ObjectFacts): LeftOutReason | undefined {
    const { past } = this.#plan;
    const definition = past.findDefinition(object);
    if (definition !== undefined && this.#kept.has(definition)) return 'DefinitionMissing';
    const owners = past.findNeededOwners(object);
    return owners.length > 0 && owners.every((owner) => this.#kept.has(owner) || this.#withheld.has(owner))
      ? 'OwnerMissing'
      : undefined;
  }

  /** One key in each transaction: a watch of Kubernetes that resumes skips the rest of a revision. */
  async #writeKey(object: ObjectFacts, value: Buffer): Promise<LeftOutReason | undefined> {
    for (let replaces: ObjectFacts | undefined; ;) {
      const ifModRevision = replaces?.modRevision ?? 0;
      const { revision, found } = await this.#live.change([{ key: object.key, value, ifModRevision }]);
      const outcome = found[0]!;
      if (outcome.isWritten) {
        this.#count++;
        this.#back.set(object, replaces?.createRevision ?? revision);
        if (replaces !== undefined && !isSameObject(object, replaces)) this.#replaced.push(object);
        return undefined;
      }
      replaces = outcome.instead && toFacts(this.#plan.kubernetes, outcome.instead);
      if (replaces === undefined) continue;
      const isSame = isSameObject(object, replaces);
      if (isSame && replaces.isTerminating) continue;
      const isUnsure = !isSame && (object.uid === undefined || replaces.uid === undefined);
      const wasOurs = isUnsure ? await this.#hadValue(outcome.instead!, value) : isSame;
      if (wasOurs) return void this.#back.set(object, replaces.createRevision);
      // A quick operator has made up a new password, which the old data do not know.
      const isOfThisRun = object.resource === secretResource && replaces.createRevision > this.#began;
      if (!isOfThisRun || wasOurs === undefined) return 'MadeAgain';
    }
  }

  /** Whether a key had this value since it was created. Undefined if that is compacted. */
  async #hadValue(stored: StoredKey, value: Buffer): Promise<boolean | undefined> {
    if (stored.value.equals(value)) return true;
    if (stored.version === 1) return false;
    try {
      for await (const before of this.#live.read({ key: stored.key }, { revision: stored.modRevision - 1 }))
        return await this.#hadValue(before, value);
      return false;
    } catch (error) {
      if (error instanceof EngineError && error.code === 'ENGINE_REVISION_UNAVAILABLE') return undefined;
      throw error;
    }
  }
}
