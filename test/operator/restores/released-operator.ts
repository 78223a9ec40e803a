/** A released operator, by default that of 0.3.0, as after a downgrade. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { beforeChanges } from '../../e2e/released.ts';
import { programAt } from '../../member/first-release.ts';
import type { Ground, Plane } from '../resources/plane.ts';

/** Returns the function that stops it. */
export async function startReleased(
  server: Plane,
  { namespace }: Ground,
  commit: string = beforeChanges.commit,
): Promise<() => Promise<unknown>> {
  const flags = [`--watch-namespace=${namespace}`, '--leader-elect=false', '--http-address=', '--clusters-at-once=0'];
  const child = spawn(process.execPath, [await programAt(commit), 'operator', ...flags], {
    env: { KUBECONFIG: server.kubeconfig, RAFTSMAN_IMAGE: 'raftsman:test', RAFTSMAN_IMAGE_PULL_POLICY: 'Never' },
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  return () => {
    child.kill();
    return ended;
  };
}
