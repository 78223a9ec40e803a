/**
 * Dates the revisions of a Kubernetes by its own Lease, for a source without samples of the operator.
 * kube-controller-manager renews it every two seconds. It reads its clock before it writes, and a write can stall. So a
 * renewal is certain to have happened only by the next one's time.
 */

import { fieldAt } from '../../../archives/kubernetes/object-json.ts';
import { findEtcdPrefixes, isLandmarkKey } from '../../../archives/kubernetes/object-keys.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { joinTimes, type RevisionTime, type RevisionTimes } from '../../../base/revision-times.ts';
import { formatText } from './shown-value.ts';

const LEASE = 'leases/kube-system/kube-controller-manager';

export interface Dating {
  readonly times: RevisionTimes;
  /** At each of these times, no later revision existed yet. */
  readonly renewals?: RevisionTimes | undefined;
}

interface Holding {
  readonly holder: string;
  readonly renewals: RevisionTime[];
}

/** `tell` gets a sentence that says whose clock it is, if the Lease is used. */
export async function dateByLease(
  history: ChangeHistory,
  times: RevisionTimes,
  tell: (text: string) => void,
  signal?: AbortSignal,
): Promise<Dating> {
  const holding = times.length > 1 ? undefined : await readHolding(history, signal);
  if (holding === undefined) return { times };
  const { holder, renewals } = holding;
  // The holder is the node's name, and then a random ID.
  tell(`times are by the clock of ${formatText(holder.replace(/_[^_]*$/, ''))}, where kube-controller-manager ran`);
  const reached = renewals.slice(1).map(({ time }, at) => ({ time, revision: renewals[at]!.revision }));
  return { times: joinTimes([...reached, ...times], history.newest), renewals };
}

/**
 * The renewals since the last change of the holder, or since its clock was last set back. Undefined unless the data
 * hold one Kubernetes.
 */
async function readHolding(history: ChangeHistory, signal?: AbortSignal): Promise<Holding | undefined> {
  const landmarks = new Set<string>();
  const holdings = new Map<string, Holding>();
  const changes = history.changes((buffer, { keyAt, keyEnd }, revision, isDeletion, readValue) => {
    const key = buffer.toString('latin1', keyAt, keyEnd);
    if (isLandmarkKey(key)) landmarks.add(key);
    if (isDeletion || !key.endsWith(LEASE)) return;
    const stored = decodeObject(readValue());
    const spec = stored.kind === 'object' ? stored.object['spec'] : undefined;
    const holder = fieldAt(spec, 'holderIdentity');
    const time = Date.parse(String(fieldAt(spec, 'renewTime')));
    // A holder that ends gives the Lease up, and leaves its name out.
    if (typeof holder !== 'string' || holder === '' || Number.isNaN(time)) return;
    const holding = holdings.get(key);
    const last = holding?.renewals.at(-1)?.time ?? 0;
    if (holding?.holder !== holder || time < last) holdings.set(key, { holder, renewals: [{ time, revision }] });
    else if (time > last) holding.renewals.push({ time, revision });
  });
  await runYielding(changes, signal);
  const [prefix, another] = findEtcdPrefixes(landmarks);
  return prefix === undefined || another !== undefined ? undefined : holdings.get(prefix + LEASE);
}
