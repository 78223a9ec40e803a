/**
 * Keeps every controller off the namespaces that cannot be read, or that another operator manages. It reports the
 * latter once on each RaftCluster there.
 */
import type { EventRecorder } from '../../kube/contract.ts';
import { type Key, type KubeObject, type Live, refOf } from '../../kube/objects.ts';
import type { Responsibility } from './responsibility.ts';
import type { Cache, ControllerDefinition, Manager } from './runtime-types.ts';

export interface NamespaceGateOptions {
  readonly manager: Manager;
  readonly responsibility: Pick<Responsibility, 'acts' | 'other'>;
  readonly events: EventRecorder;
  /** The name of this operator, for people. */
  readonly operator: string;
  /** The controller on whose objects the events are recorded. */
  readonly telling: string;
}

interface Controlled {
  readonly objects: Cache<KubeObject>;
  /** Keys that it was asked for and has skipped, those of deleted objects among them. */
  readonly missed: Set<Key>;
}

export class NamespaceGate {
  readonly #options: NamespaceGateOptions;
  readonly #controllers = new Map<string, Controlled>();
  readonly #running = new Set<{ readonly namespace: string; readonly stop: AbortController }>();
  /** By uid: the operator that a RaftCluster's last event has named. */
  readonly #reported = new Map<string, string>();

  constructor(options: NamespaceGateOptions) {
    this.#options = options;
  }

  /** The same controller, which does nothing in namespaces that another operator manages. */
  keep<T extends KubeObject>(definition: ControllerDefinition<T>): ControllerDefinition<T> {
    const { manager, responsibility } = this.#options;
    const { name } = definition;
    const objects = manager.cache(definition.kind, definition.selector) as unknown as Cache<KubeObject>;
    const missed = new Set<Key>();
    this.#controllers.set(name, { objects, missed });
    return {
      ...definition,
      reconcile: async (key, context) => {
        const { namespace = '' } = refOf(key);
        const pass = () => {
          missed.add(key);
          if (name === this.#options.telling) this.#tell(objects.get(key), namespace);
          return {};
        };
        if (!responsibility.acts(namespace)) return pass();
        const running = { namespace, stop: new AbortController() };
        this.#running.add(running);
        // Not AbortSignal.any: with a source that lives as long as this one, it keeps every signal that still has a
        // listener.
        const end = () => running.stop.abort(context.signal.reason);
        context.signal.addEventListener('abort', end, { once: true });
        if (context.signal.aborted) end();
        try {
          return await definition.reconcile(key, { ...context, signal: running.stop.signal });
        } catch (error) {
          // Another operator has taken over in the middle of it, and goes on from the present state.
          if (!context.signal.aborted && !responsibility.acts(namespace)) return pass();
          throw error;
        } finally {
          context.signal.removeEventListener('abort', end);
          this.#running.delete(running);
        }
      },
    };
  }

  /**
   * To be called when another operator has begun or ceased to act, in one namespace or in all. Ends reconciles where
   * this operator no longer acts, and has all objects looked at again.
   */
  changed(where: string | undefined): void {
    const { manager, responsibility } = this.#options;
    for (const { namespace, stop } of this.#running) if (!responsibility.acts(namespace)) stop.abort();
    for (const [name, { objects, missed }] of this.#controllers) {
      for (const key of new Set([...objects.keys(), ...missed])) {
        if (where !== undefined && refOf(key).namespace !== where) continue;
        missed.delete(key);
        manager.enqueue(name, key);
      }
    }
  }

  #tell(object: Live | undefined, namespace: string): void {
    const { responsibility, events, operator } = this.#options;
    const other = responsibility.other(namespace);
    if (object === undefined || other === undefined || this.#reported.get(object.metadata.uid) === other) return;
    this.#reported.set(object.metadata.uid, other);
    events.record(object, {
      reason: 'ManagedElsewhere',
      action: 'KeepOff',
      note: `The operator ${other} manages namespace ${namespace}. ${operator} changes nothing there until that one is gone.`,
    });
  }
}
