/** Ends the alarm that keeps clients out. Restores, recoveries and the cluster's controller all do it here. */
import type { RaftCluster } from '../../../api/cluster.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { CallOptions, Endpoint } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../dependencies.ts';

/**
 * The data may be from before `users.enabled`. So where authentication must be on, this rejects until the members say
 * that it is.
 */
export async function admitClients(
  deps: Pick<Dependencies, 'engine' | 'users'>,
  cluster: Live<RaftCluster>,
  endpoints: readonly Endpoint[],
  options: CallOptions,
): Promise<void> {
  const { type } = cluster.spec.engine;
  const engine = deps.engine(type);
  const report = deps.users.of(cluster);
  const obstacle = cluster.spec.paused ? 'spec.paused is true' : report?.status === 'False' && report.message;
  if (deps.users.mustBeOn(cluster) && (await engine.users?.areOn(endpoints, options)) === false)
    throw new EngineError(
      'ENGINE_BUSY',
      `authentication is still off, and clients wait until the operator has turned it on${obstacle ? ` (${obstacle})` : ''}. To admit them without it, set spec.engine.${type.toLowerCase()}.users.enabled to false`,
    );
  await engine.open(endpoints, options);
}
