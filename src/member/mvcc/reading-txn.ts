/** A transaction that only reads, in the steps of one `Reading`. So its conditions and ranges all see one revision. */
import type { Reading, ReadSteps } from './reading.ts';
import type { KvOperation, Result, TxnOperation, TxnResult } from './types.ts';

/** A transaction whose conditions have been decided, those of nested ones too. */
export interface Decided {
  readonly succeeded: boolean;
  readonly operations: readonly KvOperation[];
  /** One for each nested transaction among `operations`, in order. */
  readonly nested: readonly Decided[];
}

export function* decideInSteps(reading: Reading, operation: TxnOperation): ReadSteps<Decided> {
  let succeeded = true;
  for (const compare of operation.compare) succeeded &&= yield* reading.isMet(compare);
  const operations = succeeded ? operation.success : operation.failure;
  const nested: Decided[] = [];
  for (const inner of operations) if (inner.kind === 'txn') nested.push(yield* decideInSteps(reading, inner));
  return { succeeded, operations, nested };
}

export function* readInSteps(reading: Reading, { succeeded, operations, nested }: Decided): ReadSteps<TxnResult> {
  const results: Result[] = [];
  let next = 0;
  for (const operation of operations) {
    if (operation.kind === 'range') results.push(yield* reading.range(operation));
    else if (operation.kind === 'txn') results.push(yield* readInSteps(reading, nested[next++]!));
    else throw new TypeError(`a transaction that only reads has a ${operation.kind}`);
  }
  return { kind: 'txn', revision: 0, succeeded, results };
}
