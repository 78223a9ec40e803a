/**
 * Messages between members. They can be late, lost, doubled, reordered, or held back while a link is cut. The two
 * directions between a pair of members are separate links. A message becomes bytes when it is sent. The core allows all
 * of these faults, except that proposals arrive at most once. A link may have a limited bandwidth, so that messages
 * queue up, and urgent ones overtake them.
 */
import type { WireMessage } from '../../../src/member/peers/message-codec.ts';
import type { Chance } from '../soak/random.ts';
import type { Clock } from './clock.ts';
import type { Climate } from './plan.ts';

/** A frame on its way. */
interface Letter {
  readonly from: string;
  readonly to: string;
  readonly type: WireMessage['type'];
  readonly frame: Buffer;
}

/**
 * One connection of a link. Urgent messages are so small that the bandwidth which they take from the others is not
 * counted.
 */
interface Lane {
  /** When the last byte so far has left the sender. */
  sendsUntil: number;
  /** When the last message that keeps its order arrives. The next one comes after it. */
  busyUntil: number;
}

/** About what the messages for one write take beside its value. */
const writeOverheadBytes = 200;

interface Link {
  readonly main: Lane;
  readonly urgent: Lane;
  /**
   * While the link is cut: whether messages are lost, or are held and delivered later, as by a connection that
   * survives.
   */
  cut: 'lost' | 'held' | undefined;
  readonly held: Letter[];
  slowMs: number;
  /** The sender knows that the link is cut. */
  isDown: boolean;
}

export interface NetworkOptions {
  readonly clock: Clock;
  readonly chance: Chance;
  readonly climate: Climate;
  readonly isUrgent: (type: WireMessage['type']) => boolean;
  readonly deliver: (from: string, to: string, frame: Buffer) => void;
}

export class Network {
  readonly counts = { sent: 0, lost: 0, doubled: 0 };
  /** From now on, no message is lost, doubled or reordered at random, and the bandwidth has no limit. */
  isCalm = false;
  readonly #options: NetworkOptions;
  /** By sender and receiver. */
  readonly #links = new Map<string, Map<string, Link>>();

  constructor(options: NetworkOptions) {
    this.#options = options;
  }

  link(from: string, to: string): Link {
    let links = this.#links.get(from);
    if (!links) {
      links = new Map();
      this.#links.set(from, links);
    }
    let link = links.get(to);
    if (!link) {
      const lane = (): Lane => ({ sendsUntil: 0, busyUntil: 0 });
      link = { main: lane(), urgent: lane(), cut: undefined, held: [], slowMs: 0, isDown: false };
      links.set(to, link);
    }
    return link;
  }

  passes(from: string, to: string): boolean {
    return this.link(from, to).cut === undefined;
  }

  /** Sends `frame`, which may get lost. The sender is not told. */
  send(from: string, to: string, type: WireMessage['type'], frame: Buffer): void {
    const { chance, climate } = this.#options;
    const link = this.link(from, to);
    const letter = { from, to, type, frame };
    this.counts.sent++;
    if (link.cut === 'held') link.held.push(letter);
    if (link.cut !== undefined) return;
    if (!this.isCalm && chance.next() < climate.loss) {
      this.counts.lost++;
      return;
    }
    this.#carry(link, letter);
    if (this.isCalm || type === 'propose' || chance.next() >= climate.doubling) return;
    this.counts.doubled++;
    this.#carry(link, letter);
  }

  cut(from: string, to: string, how: 'lost' | 'held'): void {
    this.link(from, to).cut = how;
  }

  /** Delivers the messages that were held, in order. */
  mend(from: string, to: string): void {
    const link = this.link(from, to);
    link.cut = undefined;
    link.isDown = false;
    for (const letter of link.held.splice(0)) this.#carry(link, letter);
  }

  mendAll(): void {
    for (const [from, links] of this.#links) {
      for (const [to, link] of links) {
        link.slowMs = 0;
        this.mend(from, to);
      }
    }
  }

  /** Whether a link is still sending what queued up while its bandwidth was limited. New messages wait after that. */
  get hasBacklog(): boolean {
    const links = [...this.#links.values()].flatMap((from) => [...from.values()]);
    return links.some(({ main }) => main.sendsUntil > this.#options.clock.now);
  }

  latency(from: string, to: string): number {
    const { chance, climate } = this.#options;
    return climate.latencyMs * (0.2 + 1.6 * chance.next()) + this.link(from, to).slowMs * chance.next();
  }

  /** How long a link takes to send this many bytes. */
  sendingMs(bytes: number): number {
    const { linkWrites, valueBytes } = this.#options.climate;
    return this.isCalm || linkWrites === 0 ? 0 : (1000 * bytes) / (linkWrites * (valueBytes + writeOverheadBytes));
  }

  #carry(link: Link, { from, to, type, frame }: Letter): void {
    const { clock, chance, climate, deliver, isUrgent } = this.#options;
    const lane = climate.hasLanes && isUrgent(type) ? link.urgent : link.main;
    lane.sendsUntil = Math.max(lane.sendsUntil, clock.now) + this.sendingMs(frame.length);
    let at = lane.sendsUntil + this.latency(from, to);
    if (this.isCalm || chance.next() >= climate.disorder) {
      at = Math.max(at, lane.busyUntil + 0.001);
      lane.busyUntil = at;
    } else at += 20 * climate.latencyMs * chance.next();
    clock.after(at - clock.now, undefined, () => deliver(from, to, frame));
  }
}
