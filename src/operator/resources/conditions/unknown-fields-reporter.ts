/**
 * Reports which parts of an object's spec this operator does not know, before it does anything because of the object.
 */
import type { EventRecorder } from '../../../kube/contract.ts';
import type { KubeObject, Live } from '../../../kube/objects.ts';
import { warning } from '../../runtime/event-words.ts';
import type { ControllerDefinition, Manager } from '../../runtime/runtime-types.ts';

export class UnknownFieldsReporter {
  readonly #manager: Manager;
  readonly #events: EventRecorder;
  /** What was reported, by the UID of the object. Several controllers look at the same object. */
  readonly #reported = new Map<string, string>();

  constructor(manager: Manager, events: EventRecorder) {
    this.#manager = manager;
    this.#events = events;
  }

  /** The same controller, which first reports this. */
  keep<T extends KubeObject>(definition: ControllerDefinition<T>): ControllerDefinition<T> {
    const objects = this.#manager.cache(definition.kind, definition.selector);
    return {
      ...definition,
      reconcile: (key, context) => {
        const object: Live | undefined = objects.get(key);
        const { uid = '', unknownFields } = object?.metadata ?? {};
        if (object && unknownFields !== undefined && this.#reported.get(uid) !== unknownFields) {
          context.log.warn('the spec has fields or values that this operator does not know', {
            object: key,
            beyond: unknownFields,
          });
          this.#events.record(object, warning('SpecNotKnown', 'ReadSpec', unknownFields));
          this.#reported.set(uid, unknownFields);
        }
        return definition.reconcile(key, context);
      },
    };
  }
}
