/** Starts one API server for all test files that need one, and makes the bundle that their members and Jobs run. */
import { type Cluster, startControlPlane } from '../../hack/kubernetes/control-plane.ts';
import bundle from '../setup/program-setup.ts';

export const running = globalThis as { raftsmanPlane?: Cluster };

export default async function setup(): Promise<void> {
  await bundle();
  if (process.env['RAFTSMAN_TEST_KUBECONFIG'] !== undefined) return;
  try {
    running.raftsmanPlane = await startControlPlane(`shared-${process.pid}`);
    process.env['RAFTSMAN_TEST_KUBECONFIG'] = running.raftsmanPlane.kubeconfig;
  } catch (error) {
    // Tests that need no API server still run. Files that need one start their own, or fail.
    process.stderr.write(`no API server for all: ${(error as Error).message}\n`);
  }
}
