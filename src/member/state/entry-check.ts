/**
 * Checks what other members propose. An entry that cannot be applied stops every member that has it, and stops it again
 * at each start. So it must never get into the log.
 */

import { isObject } from '../../base/is-object.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  TxnRequest,
} from '../../etcd/gen/rpc.ts';
import { decodePutRequest } from '../../etcd/put-request.ts';
import { checkDelete, checkPut, checkTxn } from '../../etcd/validate.ts';
import { noLease } from '../mvcc/types.ts';
import { peerUrlsFrom } from '../peers/member-ids.ts';
import { isId } from '../raft/membership.ts';
import { isSpaceCause } from './alarms.ts';
import { decodeEntry, type KvEntry, plainPutIn } from './kv-entries.ts';
import { isSignIn, isUsersChange } from './users/user-changes.ts';

/** Whether a member of this version could have made this entry. */
export function isProposable(data: Uint8Array): boolean {
  const put = plainPutIn(data);
  if (put !== undefined) return put.keyEnd > put.keyAt;
  try {
    return isSound(decodeEntry(0, data));
  } catch {
    // Whatever the decoders and checks throw: it is not a valid entry.
    return false;
  }
}

function isSound({ kind, payload }: KvEntry): boolean {
  switch (kind) {
    case 'put':
      checkPut(decodePutRequest(payload));
      return true;
    case 'deleteRange':
      checkDelete(DeleteRangeRequest.decode(payload));
      return true;
    case 'txn':
      // The member that took the request has checked its own limit (`--max-txn-ops`).
      checkTxn(TxnRequest.decode(payload), { operations: Number.POSITIVE_INFINITY });
      return true;
    case 'compact':
      CompactionRequest.decode(payload);
      return true;
    case 'attributes': {
      const { memberId, name, clientUrls } = fieldsOf(payload);
      return isId(memberId) && typeof name === 'string' && areStrings(clientUrls);
    }
    case 'peerUrls': {
      const { memberId, peerUrls } = fieldsOf(payload);
      return isId(memberId) && peerUrlsFrom(peerUrls) !== undefined;
    }
    case 'alarm': {
      const { type, memberId, cause } = fieldsOf(payload);
      return isId(memberId) && (type === 'lift' || type === 'disarm' || (type === 'raise' && isSpaceCause(cause)));
    }
    case 'door': {
      const { type, memberId } = fieldsOf(payload);
      return isId(memberId) && (type === 'shut' || type === 'open');
    }
    case 'leaseGrant': {
      const { ID, TTL } = LeaseGrantRequest.decode(payload);
      return ID !== noLease && TTL > 0;
    }
    case 'leaseRevoke':
      return LeaseRevokeRequest.decode(payload).ID !== noLease;
    case 'leaseExpire': {
      const { term, ids } = fieldsOf(payload);
      return isCount(term) && areStrings(ids);
    }
    case 'leaseCheckpoint': {
      const { left } = fieldsOf(payload);
      return isLeft(left);
    }
    case 'users':
    case 'usersBehindDoor':
      return isUsersChange(fieldsOf(payload));
    case 'signIn':
      return isSignIn(fieldsOf(payload));
  }
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

const isLeft = (value: unknown): boolean => isObject(value) && Object.values(value).every(isCount);

const fieldsOf = (payload: Uint8Array): Readonly<Record<string, unknown>> =>
  JSON.parse(Buffer.from(payload).toString()) as Record<string, unknown>;

const areStrings = (value: unknown): boolean => Array.isArray(value) && value.every((item) => typeof item === 'string');
