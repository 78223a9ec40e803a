/**
 * @needs linux
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { until } from '../setup/until.ts';
import { stall } from './stalls.ts';

let child: ChildProcess;
beforeEach(() => {
  child = spawn('sleep', ['600']);
});
afterEach(() => void child.kill('SIGKILL'));

const isStopped = () => /^State:\tT/m.test(readFileSync(`/proc/${child.pid}/status`, 'utf8'));

test('a stalled process stands still, and then goes on', async () => {
  await stall(child.pid!, () => until(isStopped));
  expect(isStopped()).toBe(false);
});

test('a process that a test stops during a stall stays stopped', async () => {
  await stall(child.pid!, async () => {
    await until(isStopped);
    child.kill('SIGSTOP');
  });
  expect(isStopped()).toBe(true);
});
