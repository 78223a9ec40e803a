/**
 * Gives a Job the time of the API server, whatever the clock of its node says. That needs no token: even a refusal has
 * a date.
 */
import https from 'node:https';
import { KUBERNETES_CA_VARIABLE } from '../../archives/contract/job-verbs.ts';
import { correctClocks, keepAliveClock, pause, systemClock } from '../../base/clock.ts';
import { ClockDifference } from '../../base/clock-difference.ts';
import type { Log } from '../../base/log.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import type { Env } from './command-io.ts';

/**
 * A new pod may be refused for some seconds. This is less than `NEW_POD_MS`: a NetworkPolicy may forbid the request for
 * good, and the backup matters more than its time.
 */
const FIRST_MS = 10_000;
const TIMEOUT_MS = 2_000;
const EVERY_MS = 10 * MINUTE_MS;
const TICK_MS = 1_000;
/** Answers have whole seconds. This many within a second narrow a difference down. */
const SAMPLES = 10;
/** If several API servers disagree. */
const MAX_SAMPLES = 50;

const UNKNOWN = 'cannot ask the API server for the time, so the clock of this node counts';

/**
 * Resolves with the first answer or after `withinMs`, and goes on until the signal fires. Does nothing outside of
 * Kubernetes.
 */
export async function followServerTime(env: Env, log: Log, signal: AbortSignal, withinMs = FIRST_MS): Promise<void> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, [KUBERNETES_CA_VARIABLE]: ca } = env;
  if (!host) return;
  if (!ca) return log.warn(UNKNOWN, { error: 'the namespace has no ConfigMap kube-root-ca.crt' });
  const difference = new ClockDifference({ now: () => Date.now(), monotonic: () => performance.now() });
  correctClocks(difference);
  let isKnown = false;
  const sample = async () => {
    const sentAt = performance.now();
    difference.note(await askDate({ host, port, ca }), sentAt);
    if (!isKnown) log.info('the API server has told its time');
    isKnown = true;
  };
  const countWanted = () => (difference.isUncertain ? MAX_SAMPLES : difference.aheadMs === 0 ? 1 : SAMPLES);
  let failures = 0;
  let dueAt = 0;
  let lastError: unknown;
  const compare = async () => {
    try {
      await sample();
      for (let taken = 1; taken < countWanted(); taken++) await pause(keepAliveClock, 1_000 / SAMPLES).then(sample);
      if (difference.aheadMs !== 0)
        log.warn("the clock of this node differs from the API server's, whose time is used", {
          aheadMs: difference.aheadMs,
        });
      failures = 0;
    } catch (error) {
      lastError = error;
      if (++failures === 1 && isKnown)
        log.warn('cannot ask the API server for the time again, so its last answer counts', { error });
    }
    dueAt = performance.now() + (failures === 0 ? EVERY_MS : Math.min(EVERY_MS, failures * TICK_MS));
  };
  const keepComparing = async () => {
    while (!signal.aborted) {
      if (performance.now() >= dueAt || (failures === 0 && difference.jumpMs !== 0)) await compare();
      await pause(systemClock, TICK_MS, signal);
    }
  };
  const end = performance.now() + withinMs;
  while (!signal.aborted) {
    await compare();
    if (isKnown || performance.now() >= end) break;
    await pause(keepAliveClock, TICK_MS, signal);
  }
  if (!isKnown && !signal.aborted) log.warn(UNKNOWN, { error: lastError });
  void keepComparing();
}

function askDate(server: https.RequestOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { ...server, path: '/version', agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
    https
      .get(options, (response) => {
        const { date } = response.resume().headers;
        if (date === undefined) reject(new Error('its answer has no date'));
        else resolve(date);
      })
      .on('error', reject);
  });
}
