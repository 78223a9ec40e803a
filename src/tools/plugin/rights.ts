/** Keeps a command from stopping halfway for lack of a right, with an object left that waits for ever. */
import type { KubeObject, Live, ResourceType } from '../../kube/objects.ts';
import { accesses, type Review } from '../../kube/reviews.ts';
import { kubectlCommand, namedAs } from '../../operator/health/cluster-state.ts';
import { Failure, isForbidden, type Session } from './session.ts';

export async function isDenied<T extends KubeObject>(
  { client, namespace }: Session,
  verb: string,
  { group, plural: resource }: ResourceType<T>,
): Promise<boolean> {
  const spec: Review['spec'] = { resourceAttributes: { verb, group, resource, namespace } };
  const review = { apiVersion: `${accesses.group}/v1`, kind: accesses.kind, metadata: { name: '' }, spec };
  // A proxy may refuse the question itself. The command then finds out by trying.
  return (await client.create(accesses, review).catch(() => undefined))?.status?.allowed === false;
}

/** Call it before a run is created. `willAsk`: the user has to answer the run's question, which is a patch. */
export async function expectRights<T extends KubeObject>(
  session: Session,
  type: ResourceType<T>,
  willAsk = false,
): Promise<void> {
  const { namespace, flags } = session;
  const verbs = ['create', ...(flags['no-wait'] ? [] : ['get', ...(willAsk ? ['patch'] : [])])];
  const denied = await Promise.all(verbs.map((verb) => isDenied(session, verb, type)));
  const lacking = verbs.filter((_, at) => denied[at]);
  if (lacking.length > 0)
    throw new Failure(
      `you may not ${lacking.join(' or ')} ${type.plural} in namespace ${namespace}, so nothing was created. docs/reference/security.md#roles-for-people has a Role for this`,
    );
}

/** For a request that only some runs need, such as the deletion of one that the user declines. */
export const explainLeftOver =
  (run: Live<KubeObject>, verb: string) =>
  (error: unknown): never => {
    if (!isForbidden(error)) throw error;
    throw new Failure(
      `${run.kind} ${run.metadata.name} stays and waits, because you may not ${verb} it: ${(error as Error).message}. To end it, ask an administrator to run:`,
      kubectlCommand('delete', run.kind, namedAs(run)),
    );
  };
