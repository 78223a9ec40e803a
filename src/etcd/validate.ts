/**
 * The checks that etcd makes before a request reaches the member (server/etcdserver/api/v3rpc/key.go). All throw an
 * EtcdError.
 */
import { asBuffer } from './as-buffer.ts';
import { etcdError } from './errors.ts';
import type { DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from './gen/rpc.ts';

export interface RequestLimits {
  /**
   * How many comparisons, or operations in one branch, a transaction may have together with the transactions nested in
   * it.
   */
  readonly operations: number;
  readonly requestBytes: number;
}

/** etcd's defaults. */
export const defaultLimits: RequestLimits = { operations: 128, requestBytes: 1_572_864 };

/**
 * The largest message that the server reads. It is larger than a request may be, so that the client gets etcd's own
 * error.
 */
export const maxMessageBytesOf = ({ requestBytes }: RequestLimits): number => requestBytes + 524_288;

export function checkSize(bytes: Uint8Array, { requestBytes }: RequestLimits): void {
  if (bytes.length > requestBytes) throw etcdError('ETCD_REQUEST_TOO_LARGE');
}

export function checkRange(request: RangeRequest): void {
  if (request.key.length === 0) throw etcdError('ETCD_EMPTY_KEY');
  // As numbers: a client may send values that our types do not have.
  const order: number = request.sortOrder;
  const target: number = request.sortTarget;
  if (order < 0 || order > 2 || target < 0 || target > 4) throw etcdError('ETCD_INVALID_SORT_OPTION');
}

export function checkPut(request: PutRequest): void {
  if (request.key.length === 0) throw etcdError('ETCD_EMPTY_KEY');
  if (request.ignoreValue && request.value.length !== 0) throw etcdError('ETCD_VALUE_PROVIDED');
  if (request.ignoreLease && request.lease !== '0') throw etcdError('ETCD_LEASE_PROVIDED');
}

export function checkDelete(request: DeleteRangeRequest): void {
  if (request.key.length === 0) throw etcdError('ETCD_EMPTY_KEY');
}

export function checkTxn(request: TxnRequest, { operations }: Pick<RequestLimits, 'operations'> = defaultLimits): void {
  checkShape(request, operations);
  checkOverlap(request.success);
  checkOverlap(request.failure);
}

function checkShape(request: TxnRequest, max: number): void {
  const longest = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (longest > max) throw etcdError('ETCD_TOO_MANY_OPERATIONS');
  for (const compare of request.compare) if (compare.key.length === 0) throw etcdError('ETCD_EMPTY_KEY');
  for (const operation of request.success) checkOperation(operation, max - longest);
  for (const operation of request.failure) checkOperation(operation, max - longest);
}

function checkOperation({ request }: RequestOp, max: number): void {
  switch (request?.$case) {
    case 'requestRange':
      checkRange(request.value);
      break;
    case 'requestPut':
      checkPut(request.value);
      break;
    case 'requestDeleteRange':
      checkDelete(request.value);
      break;
    case 'requestTxn':
      checkShape(request.value, max);
      break;
    case undefined:
      throw etcdError('ETCD_KEY_NOT_FOUND');
  }
}

interface Deletion {
  readonly from: string;
  /** Exclusive; empty: only `from`. */
  readonly to: string;
}

interface Written {
  readonly puts: Set<string>;
  readonly deletions: Deletion[];
}

/** One character for each byte, so such texts have the order of their bytes. */
const asText = (key: Uint8Array): string => asBuffer(key).toString('latin1');

/** `range_end` of one zero byte covers nothing here: etcd compares it as a plain end, and so do we. */
const deletes = ({ from, to }: Deletion, key: string): boolean => (to === '' ? key === from : key >= from && key < to);

/**
 * One list of operations must not put a key twice, nor put and delete it. The two branches of a nested transaction may,
 * since only one of them happens. Order matters as in etcd: this level's deletions, nested transactions, then puts.
 */
function checkOverlap(operations: readonly RequestOp[]): Written {
  const puts = new Set<string>();
  const deletions: Deletion[] = [];
  const take = (key: string, exclusive: ReadonlySet<string> | undefined): void => {
    if (puts.has(key) && !exclusive?.has(key)) throw etcdError('ETCD_DUPLICATE_KEY');
    if (deletions.some((deletion) => deletes(deletion, key))) throw etcdError('ETCD_DUPLICATE_KEY');
  };
  for (const { request } of operations) {
    if (request?.$case !== 'requestDeleteRange') continue;
    const { key, rangeEnd } = request.value;
    deletions.push({ from: asText(key), to: asText(rangeEnd) });
  }
  for (const { request } of operations) {
    if (request?.$case !== 'requestTxn') continue;
    const success = checkOverlap(request.value.success);
    const failure = checkOverlap(request.value.failure);
    for (const key of success.puts) {
      take(key, undefined);
      puts.add(key);
    }
    for (const key of failure.puts) {
      take(key, success.puts);
      puts.add(key);
    }
    deletions.push(...success.deletions, ...failure.deletions);
  }
  for (const { request } of operations) {
    if (request?.$case !== 'requestPut') continue;
    const key = asText(request.value.key);
    take(key, undefined);
    puts.add(key);
  }
  return { puts, deletions };
}
