/**
 * Questions about leases between two members. They have a connection of their own, so that they do not wait behind
 * entries. One frame holds many questions, and each is answered as soon as it can be.
 *
 *     {"first": 7, "renew": ["81", "82"], "left": ["83"]}      they have the numbers 7, 8 and 9
 *     {"answers": [[7, 60], [9, -1], [8, null]]}               null: the member that was asked does not lead
 */
import type { LeaseId } from '../../mvcc/types.ts';
import { type Channel, controlOf } from '../../peers/peer-channel.ts';
import { FrameError } from '../../peers/peer-frames.ts';
import type { MemberId } from '../../raft/types.ts';
import type { LeaseQuestion } from './lessor.ts';

/** More than this waits only if the other member does not read. */
const maxWaitingBytes = 32 << 20;

/** The connection to one leader: opened when there is something to ask. */
export class Asking {
  readonly to: MemberId;
  readonly #open: (to: MemberId) => Promise<Channel>;
  readonly #pending = new Map<number, LeaseQuestion>();
  #last = 0;
  #channel: Promise<Channel> | undefined;
  #isClosed = false;

  constructor(to: MemberId, open: (to: MemberId) => Promise<Channel>) {
    this.to = to;
    this.#open = open;
  }

  async ask(questions: readonly LeaseQuestion[]): Promise<void> {
    const renew = questions.filter(({ kind }) => kind === 'renew');
    const left = questions.filter(({ kind }) => kind === 'left');
    const first = this.#last + 1;
    for (const question of [...renew, ...left]) this.#pending.set(++this.#last, question);
    const id = (question: LeaseQuestion): LeaseId => question.id;
    try {
      this.#channel ??= this.#connect();
      (await this.#channel).sendControl({ first, renew: renew.map(id), left: left.map(id) });
    } catch {
      this.#lose();
    }
  }

  close(): void {
    this.#isClosed = true;
    void this.#channel?.then(
      (channel) => channel.close(),
      () => {},
    );
    this.#lose();
  }

  async #connect(): Promise<Channel> {
    const channel = await this.#open(this.to);
    channel.handOver({ onPayload: (payload) => this.#hear(payload), onClose: () => this.#lose() });
    if (this.#isClosed) channel.close();
    return channel;
  }

  #hear(payload: Buffer): void {
    const answers = controlOf(payload)?.['answers'];
    if (!Array.isArray(answers)) throw new FrameError('no answers about leases');
    for (const answer of answers as unknown[]) {
      const [number, seconds] = Array.isArray(answer) ? (answer as unknown[]) : [];
      const question = this.#pending.get(number as number);
      if (question === undefined || (seconds !== null && !Number.isSafeInteger(seconds)))
        throw new FrameError('an answer to no question about leases');
      this.#pending.delete(number as number);
      question.answer((seconds as number | null) ?? undefined);
    }
  }

  /** Questions without an answer may have been carried out. That does no harm: a lease can be renewed twice. */
  #lose(): void {
    this.#channel = undefined;
    const lost = [...this.#pending.values()];
    this.#pending.clear();
    for (const { answer } of lost) answer(undefined);
  }
}

/** Answers what another member asks on this channel. */
export function answerOn(channel: Channel, take: (questions: readonly LeaseQuestion[]) => void): void {
  let answers: (readonly [number, number | null])[] = [];
  const send = (): void => {
    if (channel.waitingBytes > maxWaitingBytes) channel.close(new FrameError('it does not read answers about leases'));
    else channel.sendControl({ answers });
    answers = [];
  };
  channel.redirect({
    onClose: () => {},
    onPayload: (payload) => {
      const { first, renew, left } = controlOf(payload) ?? {};
      if (!Number.isSafeInteger(first) || !areIds(renew) || !areIds(left))
        throw new FrameError('no question about leases');
      const question = (kind: LeaseQuestion['kind'], id: LeaseId, number: number): LeaseQuestion => ({
        kind,
        id,
        answer: (seconds) => {
          if (answers.push([number, seconds ?? null]) === 1) setImmediate(send);
        },
      });
      take([
        ...renew.map((id, n) => question('renew', id, (first as number) + n)),
        ...left.map((id, n) => question('left', id, (first as number) + renew.length + n)),
      ]);
    },
  });
}

const areIds = (value: unknown): value is LeaseId[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string' && /^-?\d{1,19}$/.test(item));
