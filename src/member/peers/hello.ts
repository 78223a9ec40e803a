/**
 * The greeting between two members. The one that dials says who it is and whom it expects. The other agrees, or says
 * why not. Members of different clusters never exchange more than this.
 */

import { version } from '../../base/version.ts';
import { hostAndPort } from '../flags/urls.ts';
import { isId } from '../raft/membership.ts';
import { asMemberId, type MemberId } from '../raft/types.ts';
import type { ReloadingCertificates } from './member-certificates.ts';
import { genesisFrom, type MemberIdentity, peerUrlsFrom } from './member-ids.ts';
import { type Found, NameLookups } from './name-lookups.ts';
import { Channel, controlOf } from './peer-channel.ts';
import { FrameError } from './peer-frames.ts';
import { dialUrl, InsecureError } from './tls-connections.ts';

/** 2: configuration changes, leadership transfer, joining. */
export const protocolVersion = 2;

/**
 * `messages`: Raft messages from the dialer. `snapshot`: one snapshot from the dialer. `leases`: questions about
 * leases, and their answers. `urgent`: the Raft messages that may overtake the others (peer-lanes.ts). `probe`: nothing
 * more.
 */
type Purpose = 'messages' | 'urgent' | 'snapshot' | 'leases' | 'probe';
const purposes: readonly Purpose[] = ['messages', 'urgent', 'snapshot', 'leases', 'probe'];

export interface Meeting {
  readonly purpose: Purpose;
  readonly clusterId: string;
  readonly from: MemberId;
  readonly to: MemberId;
  /** The dialer's addresses, for a member that does not know it yet. */
  readonly peerUrls: readonly string[];
  /** See `Party`. Only a probe may lack it. */
  readonly process?: string;
}

/** A member without data asks for its id. */
export interface JoinRequest {
  readonly purpose: 'join';
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export type Hello = { readonly protocol: number; readonly version: string } & (Meeting | JoinRequest);

/**
 * Why a member was refused, if that matters to it. `removed`: it was removed from the cluster. `unknown`: no member has
 * these addresses.
 * `started`: the member with these addresses has taken part already.
 */
export type Refusal = 'removed' | 'unknown' | 'started';
const refusals: readonly Refusal[] = ['removed', 'unknown', 'started'];

export interface Welcome {
  /** The replicated member list shows that the dialer has taken part before. */
  readonly knowsYou: boolean;
  /** See `Party`. */
  readonly process: string;
}

export type No = { readonly ok: false; readonly reason: string; readonly why?: Refusal };
export type HelloAnswer = ({ readonly ok: true } & Welcome) | No;
export type JoinAnswer = ({ readonly ok: true } & MemberIdentity) | No;

/** The other member answered, and refused this one. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
  readonly code = 'PEER_REFUSED';
  readonly why: Refusal | undefined;

  constructor(reason: string, why?: Refusal) {
    super(reason);
    this.why = why;
  }
}

const nobody = 'the connection does not begin with a greeting';

const processFrom = (value: unknown): string => (typeof value === 'string' && value.length <= 100 ? value : '');

export function parseHello(control: Record<string, unknown> | undefined): Hello {
  const { protocol, version: theirs, purpose, clusterId, from, to, name } = control ?? {};
  const known = purpose === 'join' ? purpose : purposes.find((other) => other === purpose);
  if (!Number.isSafeInteger(protocol) || known === undefined || typeof theirs !== 'string' || theirs.length > 100)
    throw new FrameError(nobody);
  const base = { protocol: protocol as number, version: theirs };
  const peerUrls = peerUrlsFrom(control?.['peerUrls']);
  if (known === 'join') {
    if (typeof name !== 'string' || name.length > 300 || !peerUrls) throw new FrameError(nobody);
    return { ...base, purpose: known, name, peerUrls };
  }
  if (!isId(clusterId) || !isId(from) || !isId(to)) throw new FrameError(nobody);
  // A member with another protocol may send no addresses. It gets an answer that says so, and is not just cut off.
  return {
    ...base,
    purpose: known,
    clusterId,
    from: asMemberId(from),
    to: asMemberId(to),
    peerUrls: peerUrls ?? [],
    process: processFrom(control?.['process']),
  };
}

type Step = 'lookup' | 'connection' | 'TLS' | 'answer';
export type DialError = NodeJS.ErrnoException & { readonly step?: Step };

const failedAt = (step: Step, error: Error): DialError => Object.assign(error, { step });

/**
 * Connects and greets. Rejects with a RefusedError, an InsecureError, or with the error of the lookup or the
 * connection. Each is a DialError. `timeoutMs` begins after the lookup, which has its own limit.
 */
export async function dial(
  url: string,
  meeting: Meeting,
  timeoutMs: number,
  certificates?: ReloadingCertificates,
  lookups?: NameLookups,
  givenUp?: AbortSignal,
): Promise<{ channel: Channel; welcome: Welcome }> {
  const { channel, answer } = await greet(url, meeting, timeoutMs, certificates, lookups, givenUp);
  return { channel, welcome: { knowsYou: answer['knowsYou'] === true, process: processFrom(answer['process']) } };
}

/** Asks a member of the cluster for this member's id. Rejects as `dial` does. */
export async function askToJoin(
  url: string,
  request: JoinRequest,
  timeoutMs: number,
  certificates?: ReloadingCertificates,
  lookups?: NameLookups,
): Promise<MemberIdentity> {
  const { channel, answer } = await greet(url, request, timeoutMs, certificates, lookups);
  channel.close();
  const { clusterId, memberId } = answer;
  const genesis = genesisFrom(answer['genesis']);
  if (!isId(clusterId) || !isId(memberId) || !genesis) throw new FrameError('the answer makes no sense');
  return { clusterId, memberId: asMemberId(memberId), genesis };
}

function tooLate(step: Step, { addresses, areEarlier }: Found, ms: number): string {
  if (step === 'answer') return `connected, but no answer within ${ms} ms`;
  if (step === 'TLS') return `connected, but the TLS handshake did not finish within ${ms} ms`;
  const advice = areEarlier
    ? "the name was not resolved, and this is its last known address: check that the member runs, and the cluster's DNS"
    : 'check that the member runs, the network and NetworkPolicies';
  return `no connection to ${addresses.join(' or ')} within ${ms} ms: ${advice}`;
}

async function greet(
  url: string,
  greeting: Meeting | JoinRequest,
  timeoutMs: number,
  certificates: ReloadingCertificates | undefined,
  lookups = new NameLookups(),
  givenUp?: AbortSignal,
): Promise<{ channel: Channel; answer: Record<string, unknown> }> {
  const found = await lookups.find(hostAndPort(url).host, givenUp).catch((error: Error) => {
    throw failedAt('lookup', error);
  });
  givenUp?.throwIfAborted();
  return new Promise((resolve, reject) => {
    const { socket, onReady, explain } = dialUrl(url, certificates, found.addresses);
    let step: Step = 'connection';
    // Without TLS, `onReady` follows at once.
    socket.once('connect', () => {
      step = 'TLS';
    });
    const timer = setTimeout(() => channel.close(new Error(tooLate(step, found, timeoutMs))), timeoutMs);
    const channel = new Channel(socket, {
      onPayload: (payload) => {
        clearTimeout(timer);
        const answer = controlOf(payload);
        if (answer?.['ok'] === true) {
          channel.handOver({ onPayload: () => {}, onClose: () => {} });
          resolve({ channel, answer });
        } else {
          const why = refusals.find((refusal) => refusal === answer?.['why']);
          channel.close(new RefusedError(String(answer?.['reason'] ?? 'without a reason'), why));
        }
      },
      onClose: (error) => {
        clearTimeout(timer);
        const closed = { code: 'ECONNRESET', message: 'the connection was closed before it was answered' };
        const explained = explain(error ?? Object.assign(new Error(), closed));
        reject(failedAt(explained instanceof InsecureError ? 'TLS' : step, explained));
      },
    });
    givenUp?.addEventListener('abort', () => channel.close());
    const hello: Hello = { protocol: protocolVersion, version, ...greeting };
    onReady(() => {
      step = 'answer';
      channel.sendControl(hello);
    });
  });
}
