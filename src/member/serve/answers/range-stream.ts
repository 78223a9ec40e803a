/**
 * Sends a range in pieces, which clients of etcd 3.7 can ask for. Neither member nor client has to hold the whole range
 * in memory.
 */
import { turn } from '../../../base/turn.ts';
import { asBuffer } from '../../../etcd/as-buffer.ts';
import { EtcdError } from '../../../etcd/errors.ts';
import {
  RangeRequest_SortOrder as Order,
  type RangeRequest,
  type ResponseHeader,
  RangeRequest_SortTarget as Target,
} from '../../../etcd/gen/rpc.ts';
import { methods } from '../../../etcd/methods.ts';
import type { Caller, Route, StreamMethod } from '../../../etcd/routes.ts';
import { serverStreaming } from '../../../etcd/server-streaming.ts';
import { status } from '../../../etcd/status.ts';
import { checkRange } from '../../../etcd/validate.ts';
import type { Key, KeyRecord, RangeOperation, RangeResult } from '../../mvcc/types.ts';
import type { KeyValues } from '../../state/kv.ts';
import { reading } from '../../state/kv-errors.ts';
import { rangeOperation } from '../../state/kv-messages.ts';
import type { Access } from '../user-access.ts';
import type { AnswerMemory } from './answer-memory.ts';
import { encodeAnswer, encodeFieldHead, encodeRangeFields } from './large-answers.ts';
import { fieldLength } from './record-encoding.ts';

const FIRST_KEYS = 10;
const PIECE_BYTES = 1_572_864;
const KEYS_PER_TURN = 4_096;
const MAX_BATCH_KEYS = 65_536;
const rangeResponseTag = 10;

/** The encoded fields of a `RangeResponse`. */
type Piece = readonly Buffer[];

const framePiece = (piece: Piece): [Buffer, ...Buffer[]] => [
  encodeFieldHead(
    rangeResponseTag,
    piece.reduce((sum, { length }) => sum + length, 0),
  ),
  ...piece.filter(({ length }) => length > 0),
];

const method: StreamMethod<RangeRequest, Piece> = {
  ...methods.rangeStream,
  responseParts: framePiece,
  responseSerialize: (piece) => Buffer.concat(framePiece(piece)),
  responseDeserialize: (bytes) => [bytes],
};

export interface RangeStreamParts {
  readonly keyValues: KeyValues;
  readonly access: Access;
  readonly memory: AnswerMemory;
  readonly header: (revision: number) => ResponseHeader;
  /** Chooses records as `Range` does. */
  readonly range: (request: RangeRequest, caller: Caller) => Promise<RangeResult>;
}

function check(request: RangeRequest): void {
  checkRange(request);
  const refuse = (what: string): EtcdError =>
    new EtcdError('ETCD_UNIMPLEMENTED', status.UNIMPLEMENTED, `RangeStream does not support ${what}`);
  const { sortOrder, sortTarget } = request;
  if (sortOrder !== Order.NONE && !(sortTarget === Target.KEY && sortOrder === Order.ASCEND))
    throw refuse('custom sort orders');
  if (request.minModRevision || request.maxModRevision || request.minCreateRevision || request.maxCreateRevision)
    throw refuse('revision filters');
}

/** The next records, from the key `from` on. Their values are read together, and make several pieces. */
async function chooseBatch(
  { keyValues, memory }: RangeStreamParts,
  { range, revision, limit }: RangeOperation,
  from: Key | undefined,
): Promise<KeyRecord[]> {
  const records: KeyRecord[] = [];
  const end = { to: range.kind === 'span' ? range.to : undefined, maxBytes: memory.batchBytes };
  for (; from !== undefined && records.length < limit && end.maxBytes > 0; await turn()) {
    const page = reading(() =>
      keyValues.store.page(from!, revision, Math.min(KEYS_PER_TURN, limit - records.length), end),
    );
    records.push(...page.records);
    end.maxBytes -= page.bytes;
    from = page.next;
  }
  return records;
}

/** Cuts between encoded records. Without any, there is one empty piece. */
function cutIntoPieces(bytes: Buffer): Buffer[][] {
  const pieces: Buffer[][] = [];
  let from = 0;
  for (let at = 0; at < bytes.length; at += fieldLength(bytes, at)) {
    if (at - from < PIECE_BYTES) continue;
    pieces.push([bytes.subarray(from, at)]);
    from = at;
  }
  return [...pieces, [bytes.subarray(from)]];
}

/**
 * Reads all pieces at the revision of the first one, which alone counts the range. Header and count come with the last.
 */
export function rangeStreamRoute(parts: RangeStreamParts): Route {
  const { access, memory, header, range } = parts;
  return serverStreaming(method, async (request, send, { caller }) => {
    check(request);
    const wanted = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
    // A sort target without an order would sort only the first piece, and the next one could not continue after it.
    const first = await range({ ...request, sortTarget: Target.KEY, limit: Math.min(FIRST_KEYS, wanted) }, caller);
    const operation = {
      ...rangeOperation(request),
      revision: request.revision > 0 ? request.revision : first.revision,
    };
    const last = encodeRangeFields(header(first.revision), first.more && first.count > wanted, first.count);
    let left = request.countOnly ? 0 : Math.min(first.count, wanted);
    for (let { records } = first; ;) {
      left -= records.length;
      const batch = await encodeAnswer(undefined, { ...first, records, more: false, count: 0 }, caller, memory);
      try {
        const pieces = cutIntoPieces(batch.bytes);
        if (left === 0) pieces.at(-1)!.push(asBuffer(last));
        for (const piece of pieces) await send(piece);
      } finally {
        batch.release();
      }
      if (left === 0) return;
      access.expectRead(access.identify(caller), operation.range);
      const limit = Math.min(left, MAX_BATCH_KEYS);
      records = await chooseBatch(parts, { ...operation, limit }, `${records.at(-1)!.key}\0`);
    }
  });
}
