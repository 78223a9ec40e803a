/** gRPC's health check. A member that serves is healthy, except a learner. */
import { EtcdError, etcdError } from '../../etcd/errors.ts';
import {
  type HealthCheckRequest,
  type HealthCheckResponse,
  HealthCheckResponse_ServingStatus as Serving,
} from '../../etcd/gen/health.ts';
import { healthMethods } from '../../etcd/methods.ts';
import { type Route, type StreamingCall, stream, unary } from '../../etcd/routes.ts';
import { status } from '../../etcd/status.ts';

export class HealthService {
  readonly routes: readonly Route[];
  readonly #watching = new Set<StreamingCall<HealthCheckRequest, HealthCheckResponse>>();

  constructor(expectVoter: () => void) {
    this.routes = [
      unary(healthMethods.check, async ({ service }) => {
        expectVoter();
        if (service !== '') throw new EtcdError('ETCD_OTHER', status.NOT_FOUND, 'unknown service');
        return { status: Serving.SERVING };
      }),

      unary(healthMethods.list, async () => {
        expectVoter();
        return { statuses: { '': { status: Serving.SERVING } } };
      }),

      stream(healthMethods.watch, (call) => this.#watch(call)),
    ];
  }

  stop(): void {
    for (const call of this.#watching) call.end(etcdError('ETCD_STOPPED'));
  }

  /**
   * Sends the status once. It would send more only if the status changed, and it does not change while there is a
   * server.
   */
  #watch(call: StreamingCall<HealthCheckRequest, HealthCheckResponse>): void {
    this.#watching.add(call);
    call.listen({
      onRequest: ({ service }) => {
        call.send({ status: service === '' ? Serving.SERVING : Serving.SERVICE_UNKNOWN });
      },
      onHalfClose: () => {},
      onDrain: () => {},
      onEnd: () => this.#watching.delete(call),
    });
  }
}
