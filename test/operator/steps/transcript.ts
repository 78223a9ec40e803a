/**
 * Writes down what users can see of restores and recoveries, in order: statuses, events, the lock, and the objects that
 * are created.
 */
import type { RaftCluster } from '../../../src/api/cluster.ts';
import type { Condition } from '../../../src/api/conditions.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import type { EventInput } from '../../../src/kube/contract.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { ApiServer } from './api-server.ts';

type Fields = ReadonlyMap<string, string>;

export class Transcript {
  readonly #lines: string[] = [];

  constructor(server: ApiServer) {
    server.subscribe((before, after) => this.#noteChange(before, after));
  }

  /** Times end at the minute, so that one more reconcile does not change every later line. */
  get text(): string {
    return `${this.#lines.join('\n').trim()}\n`.replaceAll(/(T\d\d:\d\d):\d\d(\.\d+)?Z/g, '$1Z');
  }

  heading(text: string): void {
    this.#lines.push('', `# ${text}`);
  }

  readonly record = (regarding: Live, { type = 'Normal', reason, action, note }: EventInput): void => {
    this.#lines.push(`event of ${nameOf(regarding)}: ${type} ${reason} (${action}): ${note}`);
  };

  /** The same engine. The calls that change a cluster are written down. */
  watchCalls(engine: Partial<Engine>): Partial<Engine> {
    const noted = (['shut', 'open', 'proveWrite'] as const).map((call) => [
      call,
      (...given: Parameters<Engine['shut']>) => {
        this.#lines.push(`call to the members: ${call}`);
        return engine[call]!(...given);
      },
    ]);
    return { ...engine, ...Object.fromEntries(noted) };
  }

  #noteChange(before: Live | undefined, after: Live | undefined): void {
    const object = (after ?? before)!;
    if (object.kind === 'Pod') return;
    const changes = after ? describeChanges(before ? fieldsOf(before) : new Map(), fieldsOf(after)) : [];
    const verb = !before ? 'is created' : after ? 'changes' : 'is deleted';
    if (verb !== 'changes' || changes.length > 0) this.#lines.push(`${nameOf(object)} ${verb}`, ...changes);
  }
}

const nameOf = ({ kind, metadata }: Live): string => `${kind} ${metadata.name}`;

function describeChanges(before: Fields, after: Fields): string[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .sort()
    .filter((path) => before.get(path) !== after.get(path))
    .map((path) => `  ${path}: ${after.get(path) ?? '(removed)'}`);
}

/** The fields of an object that a restore or a recovery decides. */
function fieldsOf(object: Live): Fields {
  const { metadata, spec, status } = object as Live & { spec: object; status?: { conditions?: Condition[] } };
  const { annotations, finalizers } = metadata;
  switch (object.kind) {
    case 'Job': {
      const { template } = spec as { template: { spec: { containers: [{ args: string[] }] } } };
      return flatten({ args: template.spec.containers[0].args.join(' ') });
    }
    case 'RaftCluster': {
      const cluster = object as Live<RaftCluster>;
      return flatten({ annotations, bootstrap: cluster.spec.bootstrap, lock: cluster.status?.operation });
    }
    case 'RaftSnapshot':
      return flatten({ annotations, spec });
    default: {
      const { conditions = [], ...rest } = status ?? {};
      const said = conditions.map(({ type, status: is, reason, message }) => [type, `${is} ${reason}: ${message}`]);
      return flatten({ ...Object.fromEntries(said), finalizers, spec, status: rest });
    }
  }
}

function flatten(value: unknown, path: readonly string[] = []): Fields {
  if (value === undefined) return new Map();
  if (typeof value === 'string') return new Map([[path.join('.'), value]]);
  const isLeaf = typeof value !== 'object' || value === null || (Array.isArray(value) && typeof value[0] !== 'object');
  if (isLeaf) return new Map([[path.join('.'), JSON.stringify(value)]]);
  return new Map(Object.entries(value).flatMap(([name, inner]) => [...flatten(inner, [...path, name])]));
}
