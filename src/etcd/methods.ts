/** The services' methods, for server and client alike: paths, and how messages become bytes. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { asBuffer } from './as-buffer.ts';
import {
  AuthDisableRequest,
  AuthDisableResponse,
  AuthEnableRequest,
  AuthEnableResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleAddRequest,
  AuthRoleAddResponse,
  AuthRoleDeleteRequest,
  AuthRoleDeleteResponse,
  AuthRoleGetRequest,
  AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  AuthRoleGrantPermissionResponse,
  AuthRoleListRequest,
  AuthRoleListResponse,
  AuthRoleRevokePermissionRequest,
  AuthRoleRevokePermissionResponse,
  AuthStatusRequest,
  AuthStatusResponse,
  AuthUserAddRequest,
  AuthUserAddResponse,
  AuthUserChangePasswordRequest,
  AuthUserChangePasswordResponse,
  AuthUserDeleteRequest,
  AuthUserDeleteResponse,
  AuthUserGetRequest,
  AuthUserGetResponse,
  AuthUserGrantRoleRequest,
  AuthUserGrantRoleResponse,
  AuthUserListRequest,
  AuthUserListResponse,
  AuthUserRevokeRoleRequest,
  AuthUserRevokeRoleResponse,
} from './gen/auth.ts';
import {
  CampaignRequest,
  CampaignResponse,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from './gen/election.ts';
import { HealthCheckRequest, HealthCheckResponse, HealthListRequest, HealthListResponse } from './gen/health.ts';
import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from './gen/lock.ts';
import { HashKeysRequest, HashKeysResponse, VolumeResponse } from './gen/raftsman.ts';
import {
  AlarmRequest,
  AlarmResponse,
  CompactionRequest,
  CompactionResponse,
  DefragmentRequest,
  DefragmentResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  DowngradeRequest,
  DowngradeResponse,
  HashKVRequest,
  HashKVResponse,
  HashRequest,
  HashResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberPromoteResponse,
  MemberRemoveRequest,
  MemberRemoveResponse,
  MemberUpdateRequest,
  MemberUpdateResponse,
  MoveLeaderRequest,
  MoveLeaderResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  SnapshotRequest,
  SnapshotResponse,
  StatusRequest,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchRequest,
  WatchResponse,
} from './gen/rpc.ts';
import { decodePutRequest } from './put-request.ts';
import { encodePutResponse, encodeRangeResponse, snapshotResponseParts } from './response-encoding.ts';

/** A request with its encoded bytes. They go into the log as they are, so that nothing is encoded twice. */
export interface Received<T> {
  readonly message: T;
  readonly bytes: Uint8Array;
}

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

function method<Q, R>(
  path: string,
  request: Codec<Q>,
  response: Codec<R>,
  streams: 'none' | 'response' | 'both' = 'none',
): MethodDefinition<Q, R> {
  return {
    path: path.includes('.') ? `/${path}` : `/etcdserverpb.${path}`,
    requestStream: streams === 'both',
    responseStream: streams !== 'none',
    requestSerialize: (message) => asBuffer(request.encode(message).finish()),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (message) => asBuffer(response.encode(message).finish()),
    responseDeserialize: (bytes) => response.decode(bytes),
  };
}

export const methods = {
  range: method('KV/Range', RangeRequest, {
    encode: (message: RangeResponse) => ({ finish: () => encodeRangeResponse(message) }),
    decode: (bytes) => RangeResponse.decode(bytes),
  }),
  rangeStream: method('KV/RangeStream', RangeRequest, RangeStreamResponse, 'response'),
  put: method(
    'KV/Put',
    { encode: (message: PutRequest) => PutRequest.encode(message), decode: decodePutRequest },
    {
      encode: (message: PutResponse) => ({ finish: () => encodePutResponse(message) }),
      decode: (bytes) => PutResponse.decode(bytes),
    },
  ),
  deleteRange: method('KV/DeleteRange', DeleteRangeRequest, DeleteRangeResponse),
  txn: method('KV/Txn', TxnRequest, TxnResponse),
  compact: method('KV/Compact', CompactionRequest, CompactionResponse),
  memberList: method('Cluster/MemberList', MemberListRequest, MemberListResponse),
  memberAdd: method('Cluster/MemberAdd', MemberAddRequest, MemberAddResponse),
  memberRemove: method('Cluster/MemberRemove', MemberRemoveRequest, MemberRemoveResponse),
  memberUpdate: method('Cluster/MemberUpdate', MemberUpdateRequest, MemberUpdateResponse),
  memberPromote: method('Cluster/MemberPromote', MemberPromoteRequest, MemberPromoteResponse),
  moveLeader: method('Maintenance/MoveLeader', MoveLeaderRequest, MoveLeaderResponse),
  alarm: method('Maintenance/Alarm', AlarmRequest, AlarmResponse),
  defragment: method('Maintenance/Defragment', DefragmentRequest, DefragmentResponse),
  status: method('Maintenance/Status', StatusRequest, StatusResponse),
  hashKv: method('Maintenance/HashKV', HashKVRequest, HashKVResponse),
  snapshot: {
    ...method('Maintenance/Snapshot', SnapshotRequest, SnapshotResponse, 'response'),
    responseParts: snapshotResponseParts,
  },
  hash: method('Maintenance/Hash', HashRequest, HashResponse),
  downgrade: method('Maintenance/Downgrade', DowngradeRequest, DowngradeResponse),
  watch: method('Watch/Watch', WatchRequest, WatchResponse, 'both'),
  leaseGrant: method('Lease/LeaseGrant', LeaseGrantRequest, LeaseGrantResponse),
  leaseRevoke: method('Lease/LeaseRevoke', LeaseRevokeRequest, LeaseRevokeResponse),
  leaseKeepAlive: method('Lease/LeaseKeepAlive', LeaseKeepAliveRequest, LeaseKeepAliveResponse, 'both'),
  leaseTimeToLive: method('Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, LeaseTimeToLiveResponse),
  leaseLeases: method('Lease/LeaseLeases', LeaseLeasesRequest, LeaseLeasesResponse),
};

export const authMethods = {
  authEnable: method('Auth/AuthEnable', AuthEnableRequest, AuthEnableResponse),
  authDisable: method('Auth/AuthDisable', AuthDisableRequest, AuthDisableResponse),
  authStatus: method('Auth/AuthStatus', AuthStatusRequest, AuthStatusResponse),
  authenticate: method('Auth/Authenticate', AuthenticateRequest, AuthenticateResponse),
  userAdd: method('Auth/UserAdd', AuthUserAddRequest, AuthUserAddResponse),
  userGet: method('Auth/UserGet', AuthUserGetRequest, AuthUserGetResponse),
  userList: method('Auth/UserList', AuthUserListRequest, AuthUserListResponse),
  userDelete: method('Auth/UserDelete', AuthUserDeleteRequest, AuthUserDeleteResponse),
  userChangePassword: method('Auth/UserChangePassword', AuthUserChangePasswordRequest, AuthUserChangePasswordResponse),
  userGrantRole: method('Auth/UserGrantRole', AuthUserGrantRoleRequest, AuthUserGrantRoleResponse),
  userRevokeRole: method('Auth/UserRevokeRole', AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse),
  roleAdd: method('Auth/RoleAdd', AuthRoleAddRequest, AuthRoleAddResponse),
  roleGet: method('Auth/RoleGet', AuthRoleGetRequest, AuthRoleGetResponse),
  roleList: method('Auth/RoleList', AuthRoleListRequest, AuthRoleListResponse),
  roleDelete: method('Auth/RoleDelete', AuthRoleDeleteRequest, AuthRoleDeleteResponse),
  roleGrantPermission: method(
    'Auth/RoleGrantPermission',
    AuthRoleGrantPermissionRequest,
    AuthRoleGrantPermissionResponse,
  ),
  roleRevokePermission: method(
    'Auth/RoleRevokePermission',
    AuthRoleRevokePermissionRequest,
    AuthRoleRevokePermissionResponse,
  ),
};

/** Methods that only Raftsman's own members have. */
export const memberMethods = {
  hashKeys: method('raftsmanpb.Member/HashKeys', HashKeysRequest, HashKeysResponse),
  volume: method('raftsmanpb.Member/Volume', StatusRequest, VolumeResponse),
  /**
   * The member's release, in `version`. No user is needed. etcd does not know this method, which tells the two apart.
   */
  release: method('raftsman.Node/Release', StatusRequest, StatusResponse),
};

export const healthMethods = {
  check: method('grpc.health.v1.Health/Check', HealthCheckRequest, HealthCheckResponse),
  list: method('grpc.health.v1.Health/List', HealthListRequest, HealthListResponse),
  watch: method('grpc.health.v1.Health/Watch', HealthCheckRequest, HealthCheckResponse, 'response'),
};

export const lockMethods = {
  lock: method('v3lockpb.Lock/Lock', LockRequest, LockResponse),
  unlock: method('v3lockpb.Lock/Unlock', UnlockRequest, UnlockResponse),
};

export const electionMethods = {
  campaign: method('v3electionpb.Election/Campaign', CampaignRequest, CampaignResponse),
  proclaim: method('v3electionpb.Election/Proclaim', ProclaimRequest, ProclaimResponse),
  leader: method('v3electionpb.Election/Leader', LeaderRequest, LeaderResponse),
  observe: method('v3electionpb.Election/Observe', LeaderRequest, LeaderResponse, 'response'),
  resign: method('v3electionpb.Election/Resign', ResignRequest, ResignResponse),
};

/** The same method, for a server that wants the request's bytes too. */
export function receiving<Q, R>(definition: MethodDefinition<Q, R>): MethodDefinition<Received<Q>, R> {
  return {
    ...definition,
    requestSerialize: (received) => asBuffer(received.bytes),
    requestDeserialize: (bytes) => ({ message: definition.requestDeserialize(bytes), bytes }),
  };
}
