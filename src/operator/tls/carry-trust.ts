/** Keeps the Secret in which members of etcd find both CAs during a change. carry-plan.ts decides its content. */
import type { RaftCluster } from '../../api/cluster.ts';
import { profileOf } from '../../engines/register.ts';
import type { Secret } from '../../kube/kinds.ts';
import { keyBeside, keyOf, type Live } from '../../kube/objects.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { CA_SINCE, isMember, TRUST } from '../resources/labels.ts';
import { carriedSecretName, carriedTrust } from '../resources/tls/certificates.ts';
import { messageOf, warning } from '../runtime/event-words.ts';
import { same } from '../runtime/manifests.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { NameTakenError } from '../runtime/writes.ts';
import { encode } from './authority.ts';
import { type Carry, carriedRoles, mapRoles, planCarry } from './carry-plan.ts';
import { certificatesOf, hashTrust, textAt } from './inspect-secret.ts';
import { claimSecret, ownSecret, writeSecret } from './issue-certificates.ts';
import { FAULT_MS, findAgreed, type TlsOutcome } from './tls-report.ts';

const STEP = 'raftsman.dev/ca-step';
const files = { certificate: 'tls.crt', key: 'tls.key', ca: 'ca.crt' } as const;

const stepWords = {
  Trusting: 'members restart one at a time, to trust a new CA beside the old one',
  Switching: 'members change to certificates of the new CA, and restart without the old one in two minutes',
} as const;

export async function carryTrust(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  outcome: TlsOutcome,
  now: Date,
): Promise<TlsOutcome> {
  const { found } = outcome;
  const agreed = profileOf(cluster.spec.engine.type).reloadsTrust ? undefined : findAgreed(found, now);
  if (agreed === undefined) return outcome;
  const given = mapRoles((role) => agreed[role].material);
  const pods = deps.views.pods.byIndex('cluster', keyOf(cluster)).filter(isMember);
  const trusts = pods.map(({ metadata }) => metadata.annotations?.[TRUST]);
  const cached = deps.views.secrets.get(keyBeside(cluster, carriedSecretName(cluster.metadata.name)));
  let carry: Carry | undefined;
  try {
    const there = cached && (await claimSecret(deps, cluster, cached));
    carry = there && readCarry(there);
    const next = planCarry(carry, given, trusts, now);
    if (!cluster.spec.paused && !same(carry, next)) {
      await writeSecret(deps, cluster, toSecret(cluster, next), there);
      carry = next;
    }
  } catch (error) {
    // The cluster works without the copy, so this holds up nothing.
    if (!(error instanceof NameTakenError || isApiRefusal(error))) throw error;
    const message = `a change of CA would interrupt clients, because the operator cannot save the present certificates: ${messageOf(error)}`;
    deps.events.record(cluster, warning('Refused', 'RenewCertificates', message));
  }
  if (carry === undefined || same(carry, { step: 'Kept', materials: given })) return outcome;
  const recheckMs = Math.min(outcome.recheckMs, FAULT_MS);
  if (carry.step === 'Kept') return { found, recheckMs };
  const carried = { operator: carry.materials.operator, trust: carriedTrust(hashTrust(carry.materials)) };
  return { found: { ...found, carried, aside: stepWords[carry.step] }, recheckMs };
}

/** Undefined if the Secret is damaged. It is then written again. */
function readCarry(secret: Secret): Carry | undefined {
  const materials = mapRoles((role) => {
    const read = (part: keyof typeof files) => textAt(secret, `${role}.${files[part]}`) ?? '';
    return { certificate: read('certificate'), key: read('key'), ca: read('ca') };
  });
  try {
    for (const { certificate, ca } of Object.values(materials)) certificatesOf(certificate + ca);
  } catch {
    return undefined;
  }
  const { [STEP]: step, [CA_SINCE]: since = '' } = secret.metadata.annotations ?? {};
  if (step === 'Switching') return { step, since: Date.parse(since) || 0, materials };
  return { step: step === 'Trusting' ? step : 'Kept', materials };
}

function toSecret(cluster: Live<RaftCluster>, carry: Carry): Secret {
  const data = carriedRoles.flatMap((role) =>
    Object.entries(files).map(([part, file]) => [
      `${role}.${file}`,
      encode(carry.materials[role][part as keyof typeof files]),
    ]),
  );
  const since = carry.step === 'Switching' ? new Date(carry.since).toISOString() : '';
  return ownSecret(cluster, carriedSecretName(cluster.metadata.name), 'Opaque', Object.fromEntries(data), {
    [STEP]: carry.step,
    [CA_SINCE]: since,
  });
}
