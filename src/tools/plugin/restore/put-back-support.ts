/** Whether the installed Raftsman can put a part back, or clone. An older one would refuse the manifest with a message about another field, or ignore it. */
import { apiVersion } from '../../../api/meta.ts';
import { version } from '../../../base/version.ts';
import { ApiError } from '../../../kube/errors.ts';
import { Failure, patiently, type Session } from '../session.ts';
import { findOperator } from '../version.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema | undefined>>;
}

/** What the user may not read, or what does not exist, proves nothing. */
const unlessUnknown = (error: unknown) =>
  error instanceof ApiError || error instanceof Failure ? undefined : Promise.reject(error);

/** The operator, and the fields of a RaftRestore's spec. */
async function findInstalled(session: Session) {
  const call = { method: 'GET', path: `/openapi/v3/apis/${apiVersion}`, ...patiently, signal: session.signal } as const;
  const [published, operator] = await Promise.all([
    session.transport.json(call).catch(unlessUnknown) as Promise<
      { components?: { schemas?: Record<string, Schema> } } | undefined
    >,
    findOperator(session).catch(unlessUnknown),
  ]);
  const [, restore] =
    Object.entries(published?.components?.schemas ?? {}).find(([name]) => name.endsWith('.RaftRestore')) ?? [];
  return { operator, fields: restore?.properties?.['spec']?.properties };
}

/** An older Raftsman ignores the namespace, and would restore the backups of the local cluster with that name. */
export async function expectCloneSupport(session: Session): Promise<void> {
  const { operator, fields } = await findInstalled(session);
  const sources = fields?.['source']?.properties;
  if (/^0\.[1-5]\./.test(operator?.version ?? '') || (sources && !sources['moment']?.properties?.['namespace']))
    throw new Failure(
      '--from-namespace needs Raftsman 0.6.0 or newer, and this Kubernetes has an older one: upgrade its Helm release, with its CRDs',
    );
}

export async function expectPutBackSupport(session: Session): Promise<void> {
  const { operator, fields } = await findInstalled(session);
  const targets = fields?.['target']?.properties;
  const needs = 'putting back a part needs a newer Raftsman than 0.3.0';
  // After a step back, the CRDs are newer than the operator. One of this plugin's own version knows all that the plugin knows.
  if (operator && operator.version !== version && /^0\.[1-3]\./.test(operator.version))
    throw new Failure(
      `${needs}, and the operator ${operator.name} has version ${operator.version}: upgrade its Helm release`,
    );
  if (targets && !targets['objects'])
    throw new Failure(
      `${needs}, and the CRD of RaftRestore in this Kubernetes is older: upgrade the Helm release, with its CRDs`,
    );
}
