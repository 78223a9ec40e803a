/**
 * `version`: the plugin's and the operator's. Scripts read the first, so it is all that a pipe gets, and the command
 * does not fail.
 */
import { once } from 'node:events';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../api/operator-leases.ts';
import { version } from '../../base/version.ts';
import { ConfigurationError, isNotFound } from '../../kube/errors.ts';
import { leases, services } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { clusterNames } from '../../operator/resources/names.ts';
import { describeFailure } from './failure-words.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import type { Screen } from './screen.ts';
import { Failure, isForbidden, Session } from './session.ts';

const PATIENCE_MS = 5_000;

interface Operator {
  /** NAMESPACE/NAME. */
  readonly name: string;
  readonly version: string;
}

export async function printVersions(command: PluginCommand, screen: Screen): Promise<void> {
  const { output, client, ...where } = command.flags;
  if (output === undefined) screen.print([version]);
  if (client) return output && screen.data({ plugin: { version } }, output);
  const signal = AbortSignal.timeout(PATIENCE_MS);
  let session: Session | undefined;
  let operator: Operator | undefined;
  try {
    const asking = Session.open(command, screen, signal).then((opened) => {
      session = opened;
      return findOperator(opened);
    });
    const late = once(signal, 'abort').then(() => {
      throw new Failure(`Kubernetes does not answer within ${PATIENCE_MS / 1000} seconds`);
    });
    operator = await Promise.race([asking, late]);
  } catch (error) {
    // A script that has only installed the plugin has no kubeconfig, and misses no operator.
    const isUnasked = error instanceof ConfigurationError && !screen.isTerminal && Object.keys(where).length === 0;
    if (!isUnasked) screen.tell(`The operator's version is not known: ${describeFailure(error, session)}`);
  } finally {
    session?.close();
  }
  if (output) return screen.data({ plugin: { version }, operator }, output);
  if (operator === undefined) return;
  const differs = operator.version === version ? '' : `, and this plugin has ${version}`;
  screen.tell(`The operator ${operator.name} has version ${operator.version}${differs}.`);
}

/**
 * The operator writes its version on the Lease by which it manages a namespace, and on the Services of its clusters.
 */
async function findOperator(session: Session): Promise<Operator> {
  const { client, namespace, signal } = session;
  const unlessHidden = (error: unknown) =>
    isForbidden(error) || isNotFound(error) ? undefined : Promise.reject(error);
  for (const ref of [session.ref(NAMESPACE_LEASE), EVERYWHERE_LEASE]) {
    const lease = await client.find(leases, ref, { signal }).catch(unlessHidden);
    const { holderIdentity, renewTime = '', leaseDurationSeconds = 0 } = lease?.spec ?? {};
    const isHeld = Date.parse(renewTime) + leaseDurationSeconds * 1000 > session.now;
    const found = isHeld && readOperator(holderIdentity, lease);
    if (found) return found;
  }
  // Few users may read Leases in `default`.
  for (const { metadata, spec, status } of await session.clusters()) {
    // The operator leaves the Services of a paused cluster as they are.
    if (spec.paused || 'external' in spec) continue;
    const ref = session.ref(clusterNames(metadata.name).client);
    const found = readOperator(status?.operator, await client.find(services, ref, { signal }).catch(unlessHidden));
    if (found) return found;
  }
  throw new Failure(`no operator is found for namespace ${namespace}. Name a namespace with a RaftCluster in -n`);
}

function readOperator(name: string | undefined, written: KubeObject | undefined): Operator | undefined {
  const label = written?.metadata.labels?.['app.kubernetes.io/version'];
  return name && label ? { name, version: label } : undefined;
}
