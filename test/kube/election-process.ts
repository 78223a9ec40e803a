/**
 * One candidate as a process of its own, which a test can stop (SIGSTOP) and continue. While it leads, it prints the
 * machine's monotonic clock in nanoseconds every few milliseconds. It exits with 3 if it loses the lease.
 */
import { writeSync } from 'node:fs';
import { createLog } from '../../src/base/log.ts';
import { connect } from '../../src/kube/api-connection.ts';
import { createClient } from '../../src/kube/client.ts';
import { createElection, LeadershipLostError } from '../../src/kube/leader-election.ts';

const [kubeconfig = '', namespace = '', identity = ''] = process.argv.slice(2);
const client = createClient(await connect({ kubeconfig }));
const election = createElection({
  client,
  log: createLog({ write: () => {} }),
  namespace,
  name: 'election',
  identity,
  leaseDurationMs: 8_000,
  renewDeadlineMs: 6_000,
  retryPeriodMs: 200,
});
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());
const telling = setInterval(() => {
  if (election.leading) writeSync(1, `${process.hrtime.bigint()}\n`);
}, 2);
try {
  await election.run(stop.signal, (signal) => new Promise((end) => signal.addEventListener('abort', () => end())));
  process.exitCode = 0;
} catch (error) {
  process.exitCode = error instanceof LeadershipLostError ? 3 : 1;
} finally {
  clearInterval(telling);
  client.close();
}
