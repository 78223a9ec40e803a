/** `restore --from-namespace`: a cluster with the data of one in another namespace. */
import { engineTypeOf, isExternal, productOf } from '../../../api/cluster.ts';
import type { EngineType } from '../../../api/engine.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { anyCluster, Failure, isForbidden, type Session } from '../session.ts';
import { copyInherited, copySpec, type PlannedCluster } from './copy-spec.ts';
import { changeEngine } from './other-engine.ts';

/** Undefined if the source is in the namespace of the command. */
export const otherNamespace = ({ flags, namespace }: Session): string | undefined =>
  flags['from-namespace'] === namespace ? undefined : flags['from-namespace'];

/** Like the source, if the user may read it, but without settings that can name objects of its namespace. */
export async function planClone(
  { client, flags, signal }: Session,
  source: Named,
  engine: EngineType | undefined,
): Promise<PlannedCluster> {
  const { into = source.name, size } = flags;
  const cluster = await client
    .find(anyCluster, source, { signal })
    .catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error)));
  const product = productOf(cluster);
  if (product)
    throw new Failure(
      `Raftsman cannot create a cluster of ${product}: start the servers, create a RaftCluster with spec.external for them, and restore into that`,
    );
  if (!cluster || isExternal(cluster)) {
    if (size === undefined)
      throw new Failure(
        `RaftCluster ${source.namespace}/${source.name} ${cluster ? 'is external' : 'does not exist here, or you may not read it'}. To create ${into} with its data, say how large its volumes are: --size 10Gi`,
      );
    const type = engine ?? engineTypeOf(cluster);
    const { spec, leftOut } = copyInherited(cluster?.spec);
    return { spec: { ...spec, ...(type && { engine: { type } }), storage: { size } }, leftOut };
  }
  const copy = copySpec(cluster, into);
  const { podTemplate: { resources, ...pods } = {}, tls, ...same } = copy.spec;
  const changed = changeEngine(same.engine, engine);
  const spec = {
    ...same,
    storage: { ...same.storage, size: size ?? same.storage.size },
    engine: changed.engine,
    ...(resources && { podTemplate: { resources } }),
    ...(tls && !tls.certManager && { tls }),
  };
  const leftOut = [
    ...copy.leftOut,
    ...Object.keys(pods).map((field) => `podTemplate.${field}`),
    ...(tls?.certManager ? ['tls'] : []),
    ...changed.leftOut,
  ];
  return { spec, leftOut, isOtherEngine: changed.engine.type !== same.engine.type };
}
