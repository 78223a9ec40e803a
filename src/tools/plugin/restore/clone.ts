/** The spec of the cluster that `restore` creates, also with the data of one in another namespace. */
import { type AnyCluster, engineTypeOf, isExternal, productOf } from '../../../api/cluster.ts';
import type { EngineType } from '../../../api/engine.ts';
import { isProduct } from '../../../api/external.ts';
import { raftSnapshot } from '../../../api/kinds.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { notFound } from '../../../operator/resources/words/not-found.ts';
import type { MomentOrUndo } from '../flags/moment-words.ts';
import { anyCluster, Failure, isForbidden, type Session } from '../session.ts';
import { copyInherited, copySpec, type PlannedCluster } from './copy-spec.ts';
import { changeEngine } from './other-engine.ts';

/** Undefined if the source is in the namespace of the command. */
export const otherNamespace = ({ flags, namespace }: Session): string | undefined =>
  flags['from-namespace'] === namespace ? undefined : flags['from-namespace'];

/** Like the old one, as far as that is known. `engine`: the one that the user has named. */
export async function planNewCluster(
  session: Session,
  { name, cluster, moment }: { name: string; cluster: AnyCluster | undefined; moment: MomentOrUndo },
  engine: EngineType | undefined,
): Promise<PlannedCluster> {
  const { into = name, size } = session.flags;
  const from = otherNamespace(session);
  const old = from === undefined ? cluster : await findPermitted(session, { namespace: from, name });
  if (old && !isExternal(old)) {
    const copy = copySpec(old, into);
    const { spec, leftOut } = from === undefined ? copy : withoutLocalNames(copy);
    const changed = changeEngine(spec.engine, engine);
    return {
      spec: { ...spec, storage: { ...spec.storage, size: size ?? spec.storage.size }, engine: changed.engine },
      leftOut: [...leftOut, ...changed.leftOut],
      isOtherEngine: changed.engine.type !== spec.engine.type,
    };
  }
  const snapshots = (from === undefined ? await session.visible(raftSnapshot) : []).filter(({ metadata, spec }) =>
    'snapshot' in moment ? metadata.name === moment.snapshot : spec.clusterName === name,
  );
  const archived = snapshots.findLast(({ status }) => status?.engine)?.status?.engine;
  const product = productOf(old) ?? (isProduct(archived) ? archived : undefined);
  if (product)
    throw new Failure(
      `Raftsman cannot create a cluster of ${product}: start the servers, create a RaftCluster with spec.external for them, and restore into that`,
    );
  if (size === undefined) {
    const cure = `To create ${into} with ${from === undefined ? 'the' : 'its'} data, say how large its volumes are`;
    throw new Failure(`${await explainNoSize(session, name, old)}. ${cure}: --size 10Gi`);
  }
  const type = engine ?? engineTypeOf(old) ?? archived;
  const { spec, leftOut } = copyInherited(old?.spec);
  return { spec: { ...spec, ...(type && { engine: { type } }), storage: { size } }, leftOut };
}

const findPermitted = ({ client, signal }: Session, source: Named) =>
  client
    .find(anyCluster, source, { signal })
    .catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error)));

async function explainNoSize(session: Session, name: string, old: AnyCluster | undefined): Promise<string> {
  const from = otherNamespace(session);
  if (from !== undefined)
    return `RaftCluster ${from}/${name} ${old ? 'is external' : 'does not exist here, or you may not read it'}`;
  return old ? `${name} is external` : notFound('RaftCluster', session.ref(name), await session.clusters());
}

/** Without the settings that can name objects of the old cluster's namespace. */
function withoutLocalNames(copy: ReturnType<typeof copySpec>) {
  const { podTemplate: { resources, ...pods } = {}, tls, ...same } = copy.spec;
  const spec = { ...same, ...(resources && { podTemplate: { resources } }), ...(tls && !tls.certManager && { tls }) };
  const leftOut = [
    ...copy.leftOut,
    ...Object.keys(pods).map((field) => `podTemplate.${field}`),
    ...(tls?.certManager ? ['tls'] : []),
  ];
  return { spec, leftOut };
}
