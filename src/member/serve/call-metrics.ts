/** Metrics of clients' calls, under the names that etcd's alerts and dashboards know. */
import { Counter, type Registry } from '@prometheus-io/client';
import { type CallCounts, Calls, type Method } from '../../etcd/call-counts.ts';
import { callDurations } from './call-durations.ts';
import { countersOf } from './read-metrics.ts';

/** The names of gRPC's status codes, by number, as Go writes them. */
const codes = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
];

function labelsOf({ path, requestStream, responseStream }: Method) {
  const [service, name] = path.slice(1).split('/') as [string, string];
  const kind = requestStream ? 'bidi_stream' : responseStream ? 'server_stream' : 'unary';
  return { grpc_type: kind, grpc_service: service, grpc_method: name };
}

const labelNames = ['grpc_type', 'grpc_service', 'grpc_method'] as const;

/** `timesStreams`: also measures how long streams last. */
export function callMetrics(registry: Registry, timesStreams: boolean): Calls {
  const registers = [registry];
  const recorderOf = callDurations(registry);
  const calls = new Calls((method) => {
    const labels = labelsOf(method);
    return timesStreams || labels.grpc_type === 'unary' ? recorderOf(labels) : undefined;
  });
  const perMethod = (name: string, help: string, read: (counts: CallCounts, isUnary: boolean) => number): void => {
    new Counter({
      name,
      help,
      labelNames,
      registers,
      collect() {
        this.reset();
        for (const { method, counts } of calls.methods.values()) {
          const labels = labelsOf(method);
          this.inc(labels, read(counts, labels.grpc_type === 'unary'));
        }
      },
    });
  };
  perMethod('grpc_server_started_total', 'Calls begun.', ({ started }) => started);
  perMethod('grpc_server_msg_received_total', 'Requests in calls.', (counts, isUnary) =>
    isUnary ? counts.started : counts.messagesReceived,
  );
  perMethod('grpc_server_msg_sent_total', 'Answers in calls.', (counts, isUnary) =>
    isUnary ? counts.handled[0]! : counts.messagesSent,
  );
  new Counter({
    name: 'grpc_server_handled_total',
    help: 'Calls ended, by how.',
    labelNames: [...labelNames, 'grpc_code'],
    registers,
    collect() {
      this.reset();
      for (const { method, counts } of calls.methods.values()) {
        const labels = labelsOf(method);
        // Includes codes that have not occurred yet, or the first failure would be no increase. A method that was never
        // called has only OK.
        const seen = counts.started > 0 ? codes : codes.slice(0, 1);
        seen.forEach((code, n) => {
          this.inc({ ...labels, grpc_code: code }, counts.handled[n]!);
        });
      }
    },
  });
  const bytes = countersOf(registry);
  bytes('etcd_network_client_grpc_sent_bytes_total', 'Bytes of answers to clients.', () => calls.sentBytes);
  bytes('etcd_network_client_grpc_received_bytes_total', 'Bytes of clients’ requests.', () => calls.receivedBytes);
  return calls;
}
