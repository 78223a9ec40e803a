/** A world in which the operator ends at a given write, and another one starts with empty caches. */
import { type Condition, findCondition } from '../../../src/api/conditions.ts';
import type { Job } from '../../../src/kube/kinds.ts';
import { controllerOf, type KubeObject, type Live } from '../../../src/kube/objects.ts';
import { isMember } from '../../../src/operator/resources/labels.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { namespace, storeOf } from '../resources/objects.ts';
import { ApiServer } from './api-server.ts';
import { Nodes } from './nodes.ts';
import { Operator } from './operator.ts';

const MINUTE_MS = 60_000;

/** What users do, by minutes since the beginning. */
export interface Flow {
  readonly acts: Readonly<Record<number, (world: World) => void>>;
  /** The minute at which all work is done. */
  readonly minutes: number;
  readonly operatorNamespace?: string;
}

/** How an operator ends. */
export interface End {
  /** The number of its writes until then. */
  readonly writes: number;
  /** How long no operator runs after it. */
  readonly awayMs: number;
}

export class World {
  readonly clock = manualClock(Date.parse('2026-11-22T02:00:30Z'));
  readonly server = new ApiServer(this.clock);
  readonly nodes = new Nodes(this.server, this.clock);
  readonly #people = this.server.client(
    (_, act) => act(),
    () => {},
  );

  /** Like `kubectl apply` with a user's manifest. */
  apply(object: Live): void {
    const { name, labels, annotations } = object.metadata;
    this.server.create({ ...object, metadata: { namespace, name, labels, annotations } } as KubeObject);
  }

  /** Like `kubectl patch`. */
  edit(kind: string, name: string, patch: object): void {
    void this.#people.patch({ kind } as never, { namespace, name }, patch as never);
  }

  delete(kind: string, name: string): void {
    this.server.delete(kind, { namespace, name });
  }

  /**
   * Records with their reasons, remaining Jobs, and archives, by their names alone. The clusters that users made are
   * not included.
   */
  get rest(): readonly string[] {
    const records = ['RaftSnapshot', 'RaftSnapshotPolicy', 'RaftRestore'].flatMap((kind) => this.server.all(kind));
    const said = records.map((object) => {
      const { conditions } =
        (object as { readonly status?: { readonly conditions?: readonly Condition[] } }).status ?? {};
      const reason = findCondition(conditions, 'Complete')?.reason ?? findCondition(conditions, 'Ready')?.reason;
      const { name, deletionTimestamp } = object.metadata;
      return `${name}: ${deletionTimestamp === undefined ? reason : 'being deleted'}`;
    });
    const jobs = this.server.all('Job') as readonly Live<Job>[];
    // Kubernetes deletes the others by itself.
    const left = [
      ...jobs.filter(({ spec }) => spec['ttlSecondsAfterFinished'] === undefined),
      ...this.server
        .all('Pod')
        .filter((pod) => !isMember(pod) && !jobs.some(({ metadata }) => metadata.uid === controllerOf(pod)?.uid)),
    ];
    const archives = [...this.nodes.buckets].flatMap(([bucket, held]) =>
      [...held.keys()].map((key) => `${bucket}/${key.replace(/-[0-9a-f]{8}\.snap$/, '')}`),
    );
    return [...said, ...left.map(({ kind, metadata }) => `${kind} ${metadata.name}`), ...archives].sort();
  }
}

export interface Lived {
  readonly world: World;
  readonly operators: readonly Operator[];
}

/** `ends` is called for each operator in turn. One without an `End` runs until the flow is over. */
export async function live(
  { acts, minutes, operatorNamespace }: Flow,
  ends: () => End | undefined = () => undefined,
): Promise<Lived> {
  const world = new World();
  const { server, clock, nodes } = world;
  for (const name of ['s', 'away']) {
    const store = storeOf(name, true, { s3: { bucket: name } });
    world.apply(store);
    server.tell(server.one('RaftSnapshotStore', name)!, store.status!);
  }
  const operators: Operator[] = [];
  const begin = () => {
    const end = ends();
    const ended = () => void clock.after(end!.awayMs, begin);
    operators.push(
      new Operator({ server, clock, engine: nodes.engine, operatorNamespace, writes: end?.writes, ended }),
    );
  };
  begin();
  for (let minute = 0; minute < minutes; minute++) {
    acts[minute]?.(world);
    await clock.advance(MINUTE_MS);
  }
  for (const operator of operators) operator.end();
  return { world, operators };
}
