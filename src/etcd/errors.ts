/** etcd's errors: each has a stable code of ours, a gRPC status, and the exact message that etcd's clients know. */
import { status } from './status.ts';

/**
 * gRPC status and message, from etcd's api/v3rpc/rpctypes. Messages that begin with `raftsman: ` are our own, where
 * etcd has none. Operators recognise errors of older and newer members by these messages, so they must not change.
 */
const catalogue = {
  ETCD_EMPTY_KEY: [status.INVALID_ARGUMENT, 'etcdserver: key is not provided'],
  ETCD_KEY_NOT_FOUND: [status.INVALID_ARGUMENT, 'etcdserver: key not found'],
  ETCD_VALUE_PROVIDED: [status.INVALID_ARGUMENT, 'etcdserver: value is provided'],
  ETCD_LEASE_PROVIDED: [status.INVALID_ARGUMENT, 'etcdserver: lease is provided'],
  ETCD_TOO_MANY_OPERATIONS: [status.INVALID_ARGUMENT, 'etcdserver: too many operations in txn request'],
  ETCD_DUPLICATE_KEY: [status.INVALID_ARGUMENT, 'etcdserver: duplicate key given in txn request'],
  ETCD_INVALID_SORT_OPTION: [status.INVALID_ARGUMENT, 'etcdserver: invalid sort option'],
  ETCD_REQUEST_TOO_LARGE: [status.INVALID_ARGUMENT, 'etcdserver: request is too large'],
  ETCD_COMPACTED: [status.OUT_OF_RANGE, 'etcdserver: mvcc: required revision has been compacted'],
  ETCD_FUTURE_REVISION: [status.OUT_OF_RANGE, 'etcdserver: mvcc: required revision is a future revision'],
  ETCD_NO_SPACE: [status.RESOURCE_EXHAUSTED, 'etcdserver: mvcc: database space exceeded'],
  ETCD_TOO_MANY_REQUESTS: [status.RESOURCE_EXHAUSTED, 'etcdserver: too many requests'],
  ETCD_LEASE_NOT_FOUND: [status.NOT_FOUND, 'etcdserver: requested lease not found'],
  ETCD_LEASE_EXISTS: [status.FAILED_PRECONDITION, 'etcdserver: lease already exists'],
  ETCD_LEASE_TTL_TOO_LARGE: [status.OUT_OF_RANGE, 'etcdserver: too large lease TTL'],
  ETCD_MEMBER_NOT_FOUND: [status.NOT_FOUND, 'etcdserver: member not found'],
  ETCD_MEMBER_EXISTS: [status.FAILED_PRECONDITION, 'etcdserver: member ID already exist'],
  ETCD_PEER_URL_EXISTS: [status.FAILED_PRECONDITION, 'etcdserver: Peer URLs already exists'],
  ETCD_BAD_MEMBER_URLS: [status.INVALID_ARGUMENT, 'etcdserver: given member URLs are invalid'],
  ETCD_NOT_ENOUGH_STARTED: [
    status.FAILED_PRECONDITION,
    'etcdserver: re-configuration failed due to not enough started members',
  ],
  ETCD_MEMBER_NOT_LEARNER: [status.FAILED_PRECONDITION, 'etcdserver: can only promote a learner member'],
  ETCD_LEARNER_NOT_READY: [
    status.FAILED_PRECONDITION,
    'etcdserver: can only promote a learner member which is in sync with leader',
  ],
  ETCD_TOO_MANY_LEARNERS: [status.FAILED_PRECONDITION, 'etcdserver: too many learner members in cluster'],
  ETCD_NOT_SUPPORTED_FOR_LEARNER: [status.FAILED_PRECONDITION, 'etcdserver: rpc not supported for learner'],
  ETCD_NOT_LEADER: [status.FAILED_PRECONDITION, 'etcdserver: not leader'],
  ETCD_BAD_LEADER_TRANSFEREE: [status.FAILED_PRECONDITION, 'etcdserver: bad leader transferee'],
  ETCD_TRANSFER_TIMEOUT: [status.UNKNOWN, 'etcdserver: request timed out, leader transfer took too long'],
  ETCD_TRANSFER_BUSY: [status.UNAVAILABLE, 'raftsman: leadership is being handed to another member already'],
  ETCD_CHANGE_PENDING: [
    status.UNAVAILABLE,
    'raftsman: the membership change before this one is not committed yet; nothing was changed, try again',
  ],
  ETCD_CHANGE_OVERTAKEN: [
    status.UNAVAILABLE,
    'raftsman: the membership was changed by somebody else meanwhile; nothing was changed, look again',
  ],
  ETCD_NO_LEADER: [status.UNAVAILABLE, 'etcdserver: no leader'],
  ETCD_LEADER_CHANGED: [status.UNAVAILABLE, 'etcdserver: leader changed'],
  ETCD_STOPPED: [status.UNAVAILABLE, 'etcdserver: server stopped'],
  ETCD_TIMEOUT: [status.UNAVAILABLE, 'etcdserver: request timed out'],
  ETCD_TIMEOUT_LEADER_LOST: [
    status.UNAVAILABLE,
    'etcdserver: request timed out, possibly due to previous leader failure',
  ],
  ETCD_UNHEALTHY: [status.UNAVAILABLE, 'etcdserver: unhealthy cluster'],
  ETCD_TIMEOUT_CONNECTION_LOST: [status.UNAVAILABLE, 'etcdserver: request timed out, possibly due to connection lost'],
  ETCD_TIMEOUT_APPLYING: [
    status.UNAVAILABLE,
    'etcdserver: request timed out, waiting for the applied index took too long',
  ],
  ETCD_CORRUPT: [status.DATA_LOSS, 'etcdserver: corrupt cluster'],
  ETCD_USER_EMPTY: [status.INVALID_ARGUMENT, 'etcdserver: user name is empty'],
  ETCD_USER_NOT_FOUND: [status.FAILED_PRECONDITION, 'etcdserver: user name not found'],
  ETCD_USER_EXISTS: [status.FAILED_PRECONDITION, 'etcdserver: user name already exists'],
  ETCD_ROLE_EXISTS: [status.FAILED_PRECONDITION, 'etcdserver: role name already exists'],
  ETCD_ROLE_EMPTY: [status.INVALID_ARGUMENT, 'etcdserver: role name is empty'],
  ETCD_ROLE_NOT_FOUND: [status.FAILED_PRECONDITION, 'etcdserver: role name not found'],
  ETCD_ROLE_NOT_GRANTED: [status.FAILED_PRECONDITION, 'etcdserver: role is not granted to the user'],
  ETCD_NO_ROOT_USER: [status.FAILED_PRECONDITION, 'etcdserver: root user does not exist'],
  ETCD_NO_ROOT_ROLE: [status.FAILED_PRECONDITION, 'etcdserver: root user does not have root role'],
  ETCD_PERMISSION_NOT_GIVEN: [status.INVALID_ARGUMENT, 'etcdserver: permission not given'],
  ETCD_PERMISSION_NOT_GRANTED: [status.FAILED_PRECONDITION, 'etcdserver: permission is not granted to the role'],
  ETCD_AUTH_MANAGEMENT: [status.INVALID_ARGUMENT, 'etcdserver: invalid auth management'],
  ETCD_PERMISSION_DENIED: [status.PERMISSION_DENIED, 'etcdserver: permission denied'],
  ETCD_AUTH_FAILED: [status.INVALID_ARGUMENT, 'etcdserver: authentication failed, invalid user ID or password'],
  ETCD_AUTH_TOKEN: [status.UNAUTHENTICATED, 'etcdserver: invalid auth token'],
  ETCD_AUTH_OLD_REVISION: [status.INVALID_ARGUMENT, 'etcdserver: revision of auth store is old'],
  ETCD_DOWNGRADE_UNDERWAY: [status.FAILED_PRECONDITION, 'etcdserver: cluster has a downgrade job in progress'],
  ETCD_NO_DOWNGRADE: [status.FAILED_PRECONDITION, 'etcdserver: no inflight downgrade job'],
  ETCD_DOWNGRADE_VERSION_FORMAT: [status.INVALID_ARGUMENT, 'etcdserver: wrong downgrade target version format'],
  ETCD_DOWNGRADE_TARGET: [status.INVALID_ARGUMENT, 'etcdserver: invalid downgrade target version'],
  // The lock and election services send these errors without a status of their own.
  ETCD_SESSION_EXPIRED: [status.UNKNOWN, 'mutex: session is expired'],
  ETCD_NOT_ELECTED: [status.UNKNOWN, 'election: not leader'],
  ETCD_NOBODY_ELECTED: [status.UNKNOWN, 'election: no leader'],
  ETCD_LEADER_KEY_MISSING: [status.UNKNOWN, '"leader" field must be provided'],
  ETCD_AUTH_NOT_ENABLED: [status.FAILED_PRECONDITION, 'etcdserver: authentication is not enabled'],
} as const satisfies Record<string, readonly [status, string]>;

export type EtcdErrorCode =
  | keyof typeof catalogue
  /** An endpoint is not `http://host:port` or `https://host:port`. */
  | 'ETCD_INVALID_ENDPOINT'
  /** The CA, certificate or key that was given cannot be used. */
  | 'ETCD_TLS_INVALID'
  /** The endpoint was reached, but one side rejects the other's certificate, or only one side speaks TLS. */
  | 'ETCD_TLS_REFUSED'
  /** No endpoint could be reached. */
  | 'ETCD_UNREACHABLE'
  /** The client's own deadline passed. */
  | 'ETCD_DEADLINE_EXCEEDED'
  /** Cancelled by the caller. */
  | 'ETCD_CANCELLED'
  /** The server does not serve this call. */
  | 'ETCD_UNIMPLEMENTED'
  /** A message that cannot be decoded as its type. */
  | 'ETCD_MALFORMED'
  /** An answer that is larger than allowed for its kind, or than memory holds. It was not read. */
  | 'ETCD_ANSWER_TOO_LARGE'
  /** The snapshot stream ended early. */
  | 'ETCD_SNAPSHOT_TRUNCATED'
  /** The snapshot stream's SHA-256 is not that of its bytes. */
  | 'ETCD_SNAPSHOT_CORRUPT'
  /** Any other error from the server: see `status` and `message`. */
  | 'ETCD_OTHER';

export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  readonly code: EtcdErrorCode;
  /** gRPC status code, 1..16. */
  readonly status: status;
  constructor(code: EtcdErrorCode, status: status, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.status = status;
  }
}

/** The error of this code, with etcd's message. */
export function etcdError(code: keyof typeof catalogue, options?: ErrorOptions): EtcdError {
  const [grpcStatus, message] = catalogue[code];
  return new EtcdError(code, grpcStatus, message, options);
}

const byMessage = new Map<string, keyof typeof catalogue>(
  Object.entries(catalogue).map(([code, [, message]]) => [message, code as keyof typeof catalogue]),
);

/**
 * Other messages for some of these errors: etcd passes its inner errors on for snapshots, hashes, defragmentation and
 * signing in.
 */
const inner: Readonly<Record<string, keyof typeof catalogue>> = {
  'auth: user name is empty': 'ETCD_USER_EMPTY',
  'auth: user not found': 'ETCD_USER_NOT_FOUND',
  'auth: permission denied': 'ETCD_PERMISSION_DENIED',
  'auth: invalid auth token': 'ETCD_AUTH_TOKEN',
  'auth: revision in header is old': 'ETCD_AUTH_OLD_REVISION',
  'auth: authentication failed, password was given for no password user': 'ETCD_AUTH_FAILED',
};

/** Our code for a message that a server sent. */
export function codeOfMessage(message: string): keyof typeof catalogue | undefined {
  return byMessage.get(message) ?? (Object.hasOwn(inner, message) ? inner[message] : undefined);
}
