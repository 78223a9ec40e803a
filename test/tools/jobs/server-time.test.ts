import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { KUBERNETES_CA_VARIABLE } from '../../../src/archives/contract/job-verbs.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { correctClocks, systemClock } from '../../../src/base/clock.ts';
import { createLog } from '../../../src/base/log.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { withStore } from '../../../src/tools/jobs/job.ts';
import { Tracker } from '../../../src/tools/jobs/job-report.ts';
import { followServerTime } from '../../../src/tools/jobs/server-time.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';

let stop: AbortController;
let logged: string;
const log = createLog({ write: (line) => (logged += line) });
beforeEach(() => {
  [stop, logged] = [new AbortController(), ''];
});
afterEach(() => {
  stop.abort();
  correctClocks({ aheadMs: 0 });
});

/** An API server that is 30 days ahead. Resolves to a pod's variables. `admits` gets the number of each connection. */
async function startServer(admits: (number: number) => boolean) {
  const authority = newAuthority('kubernetes');
  const { certificate: cert, key } = issue(authority, { commonName: 'api', hosts: ['127.0.0.1'] });
  let connections = 0;
  const server = createServer({ cert, key }, (_, response) =>
    response.writeHead(401, { date: new Date(Date.now() + 30 * DAY_MS).toUTCString() }).end(),
  ).on('connection', (socket: Socket) => admits(++connections) || socket.destroy());
  await once(server.listen({ host: '127.0.0.1', port: 0, signal: stop.signal }), 'listening');
  return {
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String((server.address() as AddressInfo).port),
    [KUBERNETES_CA_VARIABLE]: authority.certificate,
  };
}

const daysUntil = (time: number) => Math.abs(Math.round((time - Date.now()) / DAY_MS));
const BY_NODE = 'the clock of this node counts';

test("a pod that is refused at first has the API server's time before it begins", async () => {
  await followServerTime(await startServer((number) => number > 2), log, stop.signal);
  expect(daysUntil(systemClock.now())).toBe(30);
  expect(logged).not.toContain('cannot ask');
});

test("a pod that is refused for longer begins with its node's clock, says so, and keeps asking", async () => {
  await followServerTime(await startServer(() => logged.includes(BY_NODE)), log, stop.signal, 0);
  expect(daysUntil(systemClock.now())).toBe(0);
  await until(() => daysUntil(systemClock.now()) === 30);
});

test("after one answer, a failure does not claim that the node's clock counts", async () => {
  await followServerTime(await startServer(() => !logged.includes('has told')), log, stop.signal);
  expect(daysUntil(systemClock.now())).toBe(30);
  expect(logged).toContain('its last answer counts');
  expect(logged).not.toContain(BY_NODE);
});

test("a pod without the API server's CA says that its node's clock counts", async () => {
  await followServerTime({ ...(await startServer(() => true)), [KUBERNETES_CA_VARIABLE]: '' }, log, stop.signal);
  expect(logged).toMatch(new RegExp(`${BY_NODE}.*kube-root-ca.crt`));
});

test("an API server that is ahead does not lengthen an archive's lock", async () => {
  const { signal } = stop;
  await followServerTime(await startServer(() => true), log, signal);
  const env = { RAFTSMAN_STORE: '{"volume":{"claimName":"a"}}', RAFTSMAN_STORE_MOUNT: newFolder() };
  const job = {
    request: { verb: 'copy', from: 'a', key: 'b', lockDays: 1 } as const,
    env,
    open: openStore,
    tracker: new Tracker(),
    signal,
    log,
  };
  expect(await withStore(job, async ({ lockUntil }) => daysUntil(lockUntil!.getTime()))).toBe(1);
});
