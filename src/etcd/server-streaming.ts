/**
 * Serves methods with one request and many responses, no faster than the client reads. Each response is made after the
 * one before it was sent. That takes a turn of the event loop, so that other clients are served in between.
 */
import { EtcdError } from './errors.ts';
import { type Route, type StreamingCall, type StreamMethod, stream } from './routes.ts';
import { status } from './status.ts';

export const clientGone = (): EtcdError =>
  new EtcdError('ETCD_CANCELLED', status.CANCELLED, 'the client has ended the stream');

/** Resolves when the response was sent. Rejects when the client had ended the stream before. */
export type Send<R> = (response: R) => Promise<void>;

/** The call ends when `perform` is done. */
export function serverStreaming<Q, R>(
  method: StreamMethod<Q, R>,
  perform: (request: Q, send: Send<R>, call: StreamingCall<Q, R>) => Promise<void>,
): Route {
  return stream(method, (call) => {
    let isOver = false;
    let wake = (): void => {};
    const send: Send<R> = async (response) => {
      if (isOver) throw clientGone();
      const sent = Promise.withResolvers<void>();
      wake = sent.resolve;
      call.send(response, sent.resolve);
      await sent.promise;
    };
    call.listen({
      onRequest: (request) => {
        perform(request, send, call).then(
          () => call.end(),
          (error: unknown) => call.end(error),
        );
      },
      onHalfClose: () => {},
      onDrain: () => {},
      onEnd: () => {
        isOver = true;
        wake();
      },
    });
  });
}
