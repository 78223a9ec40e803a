import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Secret } from '../../../src/kube/kinds.ts';
import { planFleet } from '../../../src/operator/backups/policy/fleet-plan.ts';
import { heartbeatController } from '../../../src/operator/heartbeat/heartbeat-controller.ts';
import { explainSilence } from '../../../src/operator/heartbeat/heartbeat-plan.ts';
import { sendHeartbeat } from '../../../src/operator/heartbeat/send-heartbeat.ts';
import { startConnectProxy } from '../../archives/stores/connect-proxy.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { differing } from '../clusters/comparison/verdicts.ts';
import { hoursAgo } from '../resources/backups.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { clusterOf, condition, now, policyOf, view } from '../resources/objects.ts';
import { secretWith, startReceiver } from './receiver.ts';

let receiver: Awaited<ReturnType<typeof startReceiver>>;
beforeEach(async () => {
  receiver = await startReceiver();
});
afterEach(() => receiver.close());

const { signal } = new AbortController();
async function send(secret: Secret, options = {}) {
  const { reason, message } = await sendHeartbeat(secret, { signal, environment: {}, ...options });
  expect(message).not.toMatch(/token|127\.0|invalid/);
  return `${reason}: ${message}`;
}

test.each(['URL', 'URL\n', 'URL\r\n', '\ufeffURL', ' "URL" '])('%j is called once, without data', async (text) => {
  expect(await send(secretWith(text.replace('URL', `${receiver.url}/200/token?a=b`)))).toMatch(/^HeartbeatSent/);
  expect(receiver.calls.map(({ method, url, headers }) => [method, url, ...Object.keys(headers).sort()])).toEqual([
    ['GET', '/200/token?a=b', 'connection', 'host', 'user-agent'],
  ]);
});

test.each([
  ['URL/302/token', /^HeartbeatFailed.*redirect/, 1],
  ['URL/404/token', /^HeartbeatFailed.*status 404/, 1],
  ['curl URL/200/token', /^HeartbeatSecretInvalid.*no URL/, 0],
  ['URL/200/token\nURL/200/token', /no URL/, 0],
  ['file:///token', /no URL/, 0],
  ['', /no URL/, 0],
])('%j gives %s', async (text, message, calls) => {
  expect(await send(secretWith(text.replaceAll('URL', receiver.url)))).toMatch(message);
  expect(receiver.calls).toHaveLength(calls);
});

test.each([
  ['OK', /^HeartbeatSent/],
  ['{"ok":true}', /^HeartbeatSent/],
  ['<html><body>Got it. <a href="/login">Log in</a></body></html>', /^HeartbeatSent/],
  ['endless', /^HeartbeatSent/],
  ['OK (not found)', /^HeartbeatFailed.*does not know/],
  ['<!DOCTYPE html><form><input name="token" type="password"></form>', /^HeartbeatFailed.*login page/],
  ['<html><head><title>Sign in - Access</title>', /^HeartbeatFailed.*login page/],
])('status 200 with the text %j gives %s', async (body, message) => {
  expect(await send(secretWith(`${receiver.url}/200/token?${new URLSearchParams({ body })}`))).toMatch(message);
});

test('a Secret without the label or the key is not used', async () => {
  const secret = secretWith(`${receiver.url}/200/token`);
  expect(await send({ ...secret, metadata: { name: 'beat', namespace: 'n' } })).toMatch(/kubectl label secret beat/);
  expect(await send({ ...secret, data: {} })).toMatch(/has no key url/);
  expect(receiver.calls).toEqual([]);
});

test('a service that hangs or is gone is named by the code of the error', async () => {
  expect(await send(secretWith(`${receiver.url}/token`), { timeoutMs: 50 })).toMatch(/ETIMEDOUT/);
  receiver.close();
  expect(await send(secretWith(`${receiver.url}/token`))).toMatch(/ECONNREFUSED/);
});

test('the call goes through the proxy', async () => {
  const proxy = await startConnectProxy(receiver.port);
  const environment = { http_proxy: proxy.url, HTTPS_PROXY: proxy.url };
  expect(await send(secretWith('http://beat.invalid/200/token'), { environment })).toMatch(/^HeartbeatSent/);
  // The receiver has no TLS.
  expect(await send(secretWith('https://beat.invalid/200/token'), { environment })).toMatch(/^HeartbeatFailed/);
  await proxy.close();
  expect(proxy.asked).toEqual(['GET http://beat.invalid/200/token', 'CONNECT beat.invalid:443']);
});

const ready = ['Ready', 'Available'].map((type) => condition(type, 'True', 'MembersReady'));
const well = (status = {}, spec = {}) =>
  clusterOf('c', spec, {
    formed: true,
    conditions: [...ready, condition('BackedUp', 'True', 'SnapshotsGood')],
    lastSnapshot: { name: 'n', time: hoursAgo(3) },
    health: { state: 'Healthy' },
    ...status,
  });
const heartbeat = { secretName: 'beat' };
const fleet = { clusterName: undefined, clusterSelector: {} };
const [asleep, overdue] = [well({}, { replicas: 0 }), well({ snapshotDueTime: hoursAgo(2) })];

test.each([
  [{}, [well()], /^sent$/],
  [{ suspend: true }, [well()], /suspend/],
  [{}, [], /does not exist/],
  [{}, [overdue], /overdue/],
  [{}, [asleep], /Hibernated/],
  [{}, [well(differing(['c-1']))], /c-1 differ/],
  [{}, [well({ conditions: ready })], /no snapshot/],
  [{}, [well({ conditions: [condition('Available', 'False', 'QuorumLost')] })], /serves no client/],
  [fleet, [well(), asleep], /^sent$/],
  [fleet, [well(), overdue], /overdue/],
  [fleet, [asleep], /selects no/],
])('silence, case %#', (spec, clusters, why) => {
  const watched = clusters.map((cluster) => ({ cluster, related: { runs: [], policies: [] } }));
  expect(explainSilence(policyOf(spec), watched, now.getTime()) ?? 'sent').toMatch(why);
});

test('the parts of a policy for many clusters send none of their own', () => {
  const [first] = planFleet({ policy: policyOf({ ...fleet, heartbeat }) as never, clusters: [well()], parts: [] }, now);
  expect(first).toHaveProperty('part.spec.clusterName', 'c');
  expect(first).not.toHaveProperty('part.spec.heartbeat');
});

test('calls are five minutes apart, a failed one is repeated sooner, and none is sent without the API server', async () => {
  const clock = manualClock(now.getTime());
  const written: unknown[] = [];
  let minute = 0;
  const client = {
    async find() {
      if (minute > 12) throw new Error('the API server is gone');
      return secretWith(`${receiver.url}/${minute === 5 ? 500 : 200}/${minute}`);
    },
    replace(_: unknown, policy: ReturnType<typeof policyOf>) {
      written.push(findCondition(policy.status?.conditions, 'Heartbeat')?.reason);
      return policy;
    },
  };
  const policy = policyOf({ heartbeat }, { conditions: [] });
  const { reconcile } = heartbeatController(
    fakeDependencies({ clock, client, views: { policies: view(policy), clusters: view(well()) } }),
  );
  const waits: number[] = [];
  for (; minute < 20; minute++) {
    const { requeueAfterMs } = await reconcile(`default/${policy.metadata.name}`, {
      now: clock.now(),
      signal,
    } as never);
    waits.push(requeueAfterMs! / 60_000);
    await clock.advance(60_000);
  }
  expect(receiver.calls.map(({ url }) => url)).toEqual(['/200/0', '/500/5', '/200/6', '/200/11']);
  expect(waits.join('')).toBe('54321154321543211111');
  expect(written).toEqual(['HeartbeatSent', 'HeartbeatFailed', 'HeartbeatSent', 'HeartbeatFailed']);
});

test('the time for which calls have failed begins with the first of them, not with a silence before', async () => {
  const clock = manualClock(now.getTime());
  const since: unknown[] = [];
  const client = {
    find: async () => secretWith(`${receiver.url}/500/token`),
    replace(_: unknown, policy: ReturnType<typeof policyOf>) {
      since.push(Date.parse(findCondition(policy.status?.conditions, 'Heartbeat')!.lastTransitionTime));
      return policy;
    },
  };
  for (const reason of ['HeartbeatWithheld', 'HeartbeatSecretInvalid']) {
    const before = { ...condition('Heartbeat', 'False', reason), lastTransitionTime: hoursAgo(1) };
    const views = { policies: view(policyOf({ heartbeat }, { conditions: [before] })), clusters: view(well()) };
    const { reconcile } = heartbeatController(fakeDependencies({ clock, client, views }));
    await reconcile('default/p', { now: clock.now(), signal } as never);
  }
  expect(since).toEqual([now.getTime(), Date.parse(hoursAgo(1))]);
});
