/** Puts deleted objects of Kubernetes back: it writes their old bytes into etcd, and only those that are missing. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { UnknownQuota } from '../../../api/put-back-reasons.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { expectSpaceFor } from '../keys/write-changes.ts';
import type { Checked, Named, PutBackWay, SourceAtMoment } from '../put-back-way.ts';
import { findDeletionsEnd, invalidSelection, type ObjectSelection } from '../selection.ts';
import { LiveObjects } from './live-objects.ts';
import { toNamed } from './object-facts.ts';
import { type ObjectsPlan, planObjects } from './plan-objects.ts';
import { ObjectsWriter, type ObjectsWritten, type WritePace } from './write-objects.ts';

export class ObjectsWay implements PutBackWay<ObjectsPlan, ObjectsWritten> {
  readonly #selection: ObjectSelection;
  readonly #signal: AbortSignal;
  readonly #pause: WritePace['pause'];

  constructor(
    selection: ObjectSelection,
    signal: AbortSignal,
    pause: WritePace['pause'] = (milliseconds) => sleep(milliseconds, undefined, { signal }),
  ) {
    const { namespaces, kinds, names, deletedUntil } = selection;
    if (!findDeletionsEnd(selection) && ![namespaces, kinds, names].some((list) => list?.length))
      throw invalidSelection(
        'the selection would take every object. Name namespaces, kinds, names or deletedUntil, or restore the whole cluster',
      );
    if (deletedUntil !== undefined && Number.isNaN(Date.parse(deletedUntil)))
      throw invalidSelection(`deletedUntil is "${deletedUntil}": use a time such as 2026-12-22T14:05:00Z`);
    this.#selection = selection;
    this.#signal = signal;
    this.#pause = pause;
  }

  plan(past: SourceAtMoment, live: LiveKeys, base: number): Promise<ObjectsPlan> {
    return planObjects(this.#selection, past, live, base, this.#signal);
  }

  expectSpace({ objects }: ObjectsPlan, live: LiveKeys): Promise<UnknownQuota | undefined> {
    const changes = objects.map((object) => ({ key: object.key, from: undefined, to: { digest: '', ...object } }));
    return expectSpaceFor(changes, live);
  }

  write(plan: ObjectsPlan, live: LiveKeys, onProgress: WritePace['onProgress']): Promise<ObjectsWritten> {
    return new ObjectsWriter(plan, live, { signal: this.#signal, pause: this.#pause, onProgress }).write();
  }

  /** Controllers change what is back all the time. So only another object under the same name counts as a change. */
  async check({ kubernetes }: ObjectsPlan, live: LiveKeys, { back }: ObjectsWritten): Promise<Checked> {
    const present = await new LiveObjects(live, kubernetes).find(back.keys());
    const goneAgain: Named[] = [];
    const changedByOthers: Named[] = [];
    for (const [object, createRevision] of back) {
      const now = present.get(object.key);
      if (now === undefined || now.isTerminating) goneAgain.push(toNamed(object));
      else if (now.createRevision !== createRevision) changedByOthers.push(toNamed(object));
    }
    return { goneAgain, changedByOthers };
  }
}
