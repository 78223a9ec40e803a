/** The operator of the last release, which writes the objects that today's operator must read. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { releasedProgram } from '../../member/released-program.ts';
import type { Ground, Plane } from '../resources/plane.ts';

/** Returns the function that stops it. */
export async function startReleased(server: Plane, { namespace }: Ground): Promise<() => Promise<unknown>> {
  const flags = [`--watch-namespace=${namespace}`, '--leader-elect=false', '--http-address=', '--clusters-at-once=0'];
  const child = spawn(process.execPath, [await releasedProgram(), 'operator', ...flags], {
    env: { KUBECONFIG: server.kubeconfig, RAFTSMAN_IMAGE: 'raftsman:test', RAFTSMAN_IMAGE_PULL_POLICY: 'Never' },
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  return () => {
    child.kill();
    return ended;
  };
}
