/**
 * Vault, Nomad and Consul are products: engines whose servers the operator never runs, and which send and take whole
 * archives over HTTP. This is what has to be known about one of them. `servers.ts` does all that they have in common.
 */
import type { Reply } from './connections.ts';

/** A request to one server, with a token if one is needed. */
export type CallServer = (method: 'GET' | 'PUT' | 'POST', path: string, body?: object) => Promise<Reply>;

/** `force`: to restore an archive that other keys have sealed. */
export type Right = 'save' | 'restore' | 'force';

export interface Dialect {
  /** The usual port, for messages. */
  readonly port: number;
  readonly tokenHeader: string;
  /** Only this product answers there with JSON and status 200. It needs no token, so none is sent to a stranger. */
  readonly mark: string;
  readonly snapshotPath: string;
  restoreBy(isForced: boolean): { readonly method: 'PUT' | 'POST'; readonly path: string };
  /** What a token needs, in the words of the product's policies. */
  readonly needs: Readonly<Record<Right, string>>;
  /** Only for a product whose standbys do not pass requests on to the leader. */
  readonly standbys?: Standbys;
  /** Needs no token. `mark`: the answer at that path. */
  stateOf(call: CallServer, mark: Reply): Promise<ServerState>;
  /** Undefined if the token may not read it. */
  autopilot(call: CallServer): Promise<Autopilot | undefined>;
  /** Whether the servers know the token. */
  knows(call: CallServer): Promise<boolean>;
  /** Undefined if the servers do not tell. */
  may(call: CallServer, right: Right): Promise<boolean | undefined>;
}

/** These need no token. */
interface Standbys {
  /** Whether the server says that it is the active one. */
  isActive(call: CallServer): Promise<boolean>;
  /** Where the server sends a client that asks for a snapshot. Undefined if it does not redirect. */
  findRedirect(call: CallServer): Promise<string | undefined>;
}

/** What any client can find out from one server. */
export interface ServerState {
  /**
   * Leader, Follower: it serves. Nomad and Consul pass every request on to their leader, so all their servers count as
   * followers.
   */
  readonly role: 'Leader' | 'Follower' | 'Sealed' | 'Uninitialized' | 'NoLeader';
  /** Of a sealed Vault: it has noted on its disk that it is no member any more. */
  readonly isRemoved?: boolean;
  /** The address of the leader for other servers. */
  readonly leader?: string | undefined;
  /** Of Vault: the address of the leader for clients. */
  readonly leaderUrl?: string | undefined;
  /** Of a standby of Vault 1.19 and later: whether the active server answers its heartbeats. */
  readonly hearsLeader?: boolean | undefined;
  /** The same of all servers with a vote. */
  readonly peers?: readonly string[];
  readonly version?: string | undefined;
  readonly isOpenBao?: boolean;
  /** Of Vault: the type of its seal, unless that is unseal keys. */
  readonly autoUnseal?: string | undefined;
  /** A standby would answer a request for a snapshot from its own data, and seal itself on a restore. */
  readonly standbysAnswer?: boolean;
  readonly clusterId?: string | undefined;
  /** The last entry that it has applied. */
  readonly index?: number | undefined;
  /** Why this cluster has no snapshots for us, and what to do instead. */
  readonly unfit?: string;
}

/** How the leader sees all servers. */
export interface Autopilot {
  readonly isHealthy: boolean;
  /** How many servers may fail. */
  readonly tolerance: number;
  readonly servers: readonly PilotedServer[];
}

export interface PilotedServer {
  readonly id: string;
  readonly name: string;
  readonly isLeader: boolean;
  readonly isVoter: boolean;
  readonly isHealthy: boolean;
  readonly version?: string | undefined;
  readonly index?: number | undefined;
  readonly term?: number | undefined;
}

/** One way to get a token. `path`: where Vault has mounted the auth method. */
export type ProductIdentity =
  | { readonly token: string }
  | { readonly path: string; readonly roleId: string; readonly secretId: string }
  | { readonly path: string; readonly role: string; readonly tokenFile: string };

/** Where users set things, for messages: fields of a RaftCluster, or flags and variables. */
export interface Places {
  readonly engine: string;
  readonly endpoints: string;
  readonly token: string;
  readonly ca: string;
  readonly certificate: string;
  readonly serverName: string;
  /** What has chosen a namespace of Vault, if anything has. */
  readonly namespace?: string | undefined;
}

export const inSpec: Places = {
  engine: 'spec.external.engine',
  endpoints: 'spec.external.endpoints',
  token: 'the key token of a Secret of spec.external.secretNames',
  ca: 'the key ca.crt of a Secret of spec.external.secretNames',
  certificate: 'the keys tls.crt and tls.key of a Secret of spec.external.secretNames',
  serverName: 'spec.external.serverName',
};

/** Of the token of a Job's ServiceAccount. The API server does not accept a token with this audience. */
export const audience = 'raftsman';
