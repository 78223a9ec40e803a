/**
 * A network for one test. Each member has a network namespace. A bridge connects them, in the namespace of this
 * process, where the clients are too. The machine's own network is not changed, and everything disappears with this
 * process (sandbox.ts). Links are cut silently and in one direction: the sender gets a hardware address that does not
 * exist, so its packets are lost. Slow links have a limited rate: packets queue, and are lost when the queue is full.
 */
import { run } from '../../../hack/kubernetes/command.ts';

/** Addresses are the same in every run, since each run has a network of its own. */
const addressOf = (place: number): string => `10.99.0.${place + 1}`;
const hardwareOf = (place: number): string => `02:00:00:00:00:${(place + 1).toString(16).padStart(2, '0')}`;
const nobody = '02:00:00:00:ff:ff';
/** The place of the clients. Members have the lower numbers. */
export const clients = 199;

const namespaceOf = (place: number): string => `m${place}`;

export interface Slowness {
  readonly kilobits: number;
  /** The longest time that a packet waits before it is lost. */
  readonly queueMs: number;
}

const ip = (...commands: string[]): Promise<string> =>
  run('ip', ['-batch', '-'], { input: `${commands.join('\n')}\n` });

const inside = (place: number, ...commands: string[]): Promise<string> =>
  run('ip', ['-netns', namespaceOf(place), '-batch', '-'], { input: `${commands.join('\n')}\n` });

export class Network {
  readonly places: readonly number[];
  /** How many faults cut each direction of a link. */
  readonly #cuts = new Map<string, number>();
  #settling: Promise<unknown> = Promise.resolve();

  static async create(size: number): Promise<Network> {
    // `ip` keeps the names of network namespaces as files there.
    await run('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
    await ip(
      'link set lo up',
      `link add br0 address ${hardwareOf(clients)} type bridge`,
      `addr add ${addressOf(clients)}/24 dev br0`,
      'link set br0 up',
    );
    const network = new Network(size);
    for (const place of network.places) await network.#join(place);
    return network;
  }

  private constructor(size: number) {
    this.places = Array.from({ length: size }, (_, place) => place);
  }

  address(place: number): string {
    return addressOf(place);
  }

  /** The beginning of a command that runs in the network of this member. */
  command(place: number): readonly string[] {
    return ['nsenter', `--net=/run/netns/${namespaceOf(place)}`];
  }

  /** Packets of `from` to `to` are lost until `mend` was called as often as `cut`. */
  cut(from: number, to: number): Promise<void> {
    return this.#change(from, to, 1);
  }

  mend(from: number, to: number): Promise<void> {
    return this.#change(from, to, -1);
  }

  /** Slows down everything that the member sends, or everything that it receives. */
  async slow(place: number, way: 'out' | 'in', { kilobits, queueMs }: Slowness): Promise<void> {
    const shape = ['root', 'tbf', 'rate', `${kilobits}kbit`, 'burst', '4kb', 'latency', `${queueMs}ms`];
    await this.#discipline(place, way, 'replace', shape);
  }

  async quicken(place: number, way: 'out' | 'in'): Promise<void> {
    await this.#discipline(place, way, 'delete', ['root']);
  }

  /** The connections of all members and clients, for an investigation. */
  async connections(): Promise<string> {
    const wheres = [[], ...this.places.map((place) => ['-N', namespaceOf(place)])];
    const all = await Promise.all(wheres.map((where) => run('ss', [...where, '-tno']).catch(String)));
    return all.join('\n');
  }

  async #discipline(place: number, way: 'out' | 'in', verb: string, rest: readonly string[]): Promise<void> {
    const where = way === 'out' ? ['-netns', namespaceOf(place)] : [];
    const device = way === 'out' ? 'eth0' : `veth${place}`;
    await run('tc', [...where, 'qdisc', verb, 'dev', device, ...rest]);
  }

  async #join(place: number): Promise<void> {
    const others = [...this.places, clients].filter((other) => other !== place);
    await ip(
      `netns add ${namespaceOf(place)}`,
      `link add veth${place} type veth peer name eth0 address ${hardwareOf(place)} netns ${namespaceOf(place)}`,
      `link set veth${place} master br0 up`,
      `neigh replace ${addressOf(place)} lladdr ${hardwareOf(place)} dev br0 nud permanent`,
    );
    await inside(
      place,
      'link set lo up',
      `addr add ${addressOf(place)}/24 dev eth0`,
      'link set eth0 up',
      ...others.map((other) => `neigh replace ${addressOf(other)} lladdr ${hardwareOf(other)} dev eth0 nud permanent`),
    );
  }

  async #change(from: number, to: number, by: 1 | -1): Promise<void> {
    const way = `${from}>${to}`;
    const before = this.#cuts.get(way) ?? 0;
    this.#cuts.set(way, before + by);
    if (before > 0 && before + by > 0) return;
    // Changes are made one after another, so that the last one stays.
    const apply = (): Promise<string> => {
      const hardware = (this.#cuts.get(way) ?? 0) > 0 ? nobody : hardwareOf(to);
      const entry = (device: string) => `neigh replace ${addressOf(to)} lladdr ${hardware} dev ${device} nud permanent`;
      return from === clients ? ip(entry('br0')) : inside(from, entry('eth0'));
    };
    const settled = this.#settling.then(apply);
    this.#settling = settled.catch(() => {});
    await settled;
  }
}
