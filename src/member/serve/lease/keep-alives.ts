/** One client's stream of keep-alives. They are answered in the order in which they came, as in etcd. */
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse, ResponseHeader } from '../../../etcd/gen/rpc.ts';
import type { StreamingCall } from '../../../etcd/routes.ts';
import type { LeaseId } from '../../mvcc/types.ts';

export interface KeepAliveOptions {
  /** The header at the moment when a request came: a lease that ends later was still alive at that revision. */
  readonly header: () => ResponseHeader;
  /** Seconds that the lease lives from now on; 0: there is no such lease. */
  readonly renew: (id: LeaseId) => Promise<number>;
  readonly onEnd: () => void;
}

/** How many requests may wait for their answers before no more are read. */
const MAX_WAITING = 10_000;

interface Answer {
  readonly response: LeaseKeepAliveResponse;
  isKnown: boolean;
}

export function keepAlive(
  call: StreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>,
  { header, renew, onEnd }: KeepAliveOptions,
): void {
  let waiting: Answer[] = [];
  let isComplete = false;
  /** The client does not read. */
  let isFull = false;
  let isHeld = false;
  const hold = (): void => {
    const isTooMuch = isFull || waiting.length >= MAX_WAITING;
    if (isTooMuch === isHeld) return;
    isHeld = isTooMuch;
    if (isHeld) call.pause?.();
    else call.resume?.();
  };
  let isSending = false;
  const send = (): void => {
    isSending = false;
    const unknown = waiting.findIndex(({ isKnown }) => !isKnown);
    const known = unknown < 0 ? waiting : waiting.slice(0, unknown);
    waiting = unknown < 0 ? [] : waiting.slice(unknown);
    for (const { response } of known) isFull = !call.send(response);
    hold();
    if (isComplete && waiting.length === 0) call.end();
  };
  call.listen({
    onRequest: ({ ID }) => {
      const answer: Answer = { response: { header: header(), ID, TTL: 0 }, isKnown: false };
      waiting.push(answer);
      hold();
      renew(ID).then(
        (seconds) => {
          answer.response.TTL = seconds;
          answer.isKnown = true;
          // Most answers come together, and the others are noted before `send` runs.
          if (answer !== waiting[0] || isSending) return;
          isSending = true;
          queueMicrotask(send);
        },
        (error: unknown) => call.end(error),
      );
    },
    onHalfClose: () => {
      isComplete = true;
      send();
    },
    onDrain: () => {
      isFull = false;
      hold();
    },
    onEnd,
  });
}
