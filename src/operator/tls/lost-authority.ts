/** Decides whether the CAs of a cluster that has lost `<cluster>-ca` come back from the operator's seed. */

import type { RaftCluster } from '../../api/cluster.ts';
import type { Secret } from '../../kube/kinds.ts';
import { isOwnSeed, readCaFiles } from '../resources/tls/ca-seed.ts';
import { secretNames } from '../resources/tls/certificates.ts';
import { type AuthorityState, bundleOf, endOf, findValidFrom, readAuthority } from './authority.ts';
import { certificatesOf, hashTrust, textAt } from './inspect-secret.ts';

export interface LossFacts {
  readonly cluster: RaftCluster;
  /** The Secret with the name of the operator's seed, whichever side has written it. */
  readonly seed: Secret | undefined;
  /** The Secrets that members mount. */
  readonly server: Secret | undefined;
  readonly peer: Secret | undefined;
  /** In milliseconds since 1970. */
  readonly now: number;
}

export type Return =
  | { readonly kind: 'take'; readonly state: AuthorityState }
  /** `why`: a clause for the warning. */
  | { readonly kind: 'lost'; readonly why: string };

/** The state has the seed's own generation. With that of the spec, a leaked CA would count as replaced already. */
export function planReturn(facts: LossFacts): Return {
  const { cluster, seed, now } = facts;
  const lost = (what: string): Return => ({
    kind: 'lost',
    why: `Secret "${secretNames.seed(cluster.metadata.name)}" ${what}`,
  });
  if (seed === undefined) return lost('does not exist');
  if (!isOwnSeed(cluster, seed)) return lost("is not the operator's own copy");
  let state: AuthorityState;
  try {
    state = readAuthority({ ...seed, data: readCaFiles(seed) });
  } catch (error) {
    return lost(`cannot be used (${(error as Error).message})`);
  }
  const signers = state.next ? [state.current, state.next] : [state.current];
  if (signers.some((signer) => now < findValidFrom(signer) || now >= endOf(signer)))
    return lost('has a CA that is not valid now');
  return isTrusted(state, facts) ? { kind: 'take', state } : lost('may have other CAs than the members trust');
}

/**
 * The order counts, since the first CA signs: a seed that is one step behind has the same CAs, and would make the old
 * one sign again.
 */
function isTrusted(state: AuthorityState, { cluster, server, peer }: LossFacts): boolean {
  const ofSeed = { server: { ca: bundleOf(state, 'client') }, peer: { ca: bundleOf(state, 'peer') } };
  const [ofServer, ofPeer] = [server, peer].map((secret) => listFingerprints(secret && textAt(secret, 'ca.crt')));
  if (ofServer !== undefined && ofServer !== listFingerprints(ofSeed.server.ca)) return false;
  if (ofPeer !== undefined && ofPeer !== listFingerprints(ofSeed.peer.ca)) return false;
  if (ofServer !== undefined && ofPeer !== undefined) return true;
  // Members still have the files of deleted Secrets. The status records their CAs, unless a replacement is underway.
  return cluster.status?.certificatesChecked?.trust === hashTrust(ofSeed);
}

/** Undefined unless the text has certificates. */
function listFingerprints(pem = ''): string | undefined {
  try {
    return (
      certificatesOf(pem)
        .map(({ fingerprint256 }) => fingerprint256)
        .join() || undefined
    );
  } catch {
    return undefined;
  }
}
