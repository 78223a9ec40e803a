/** The service `Election`: the queue of a lock, in which the first also has a value to proclaim. */
import { etcdError } from '../../../etcd/errors.ts';
import type {
  CampaignRequest,
  CampaignResponse,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from '../../../etcd/gen/election.ts';
import { Event_EventType } from '../../../etcd/gen/kv.ts';
import type { ResponseHeader } from '../../../etcd/gen/rpc.ts';
import { electionMethods } from '../../../etcd/methods.ts';
import { deleteOp, putOp, rangeOp } from '../../../etcd/requests.ts';
import { type Caller, type Route, type StreamingCall, stream, unary } from '../../../etcd/routes.ts';
import type { LeaseId } from '../../mvcc/types.ts';
import type { LocalClient } from './local-client.ts';
import { asUnknown, goneSignal, Queue, type QueuePlace } from './lock-queue.ts';

async function campaign(client: LocalClient, request: CampaignRequest, caller: Caller): Promise<CampaignResponse> {
  const { name, value } = request;
  const queue = new Queue(client, caller, name);
  const lease = await queue.lease(request.lease);
  const key = queue.keyOf(lease);
  const { header, succeeded, responses } = await queue.when(
    { key, since: 0 },
    [putOp({ key, value, lease })],
    [rangeOp({ key })],
  );
  const response = responses[0]?.response;
  const own = response?.$case === 'responseRange' ? response.value.kvs[0] : undefined;
  const place = { key, since: succeeded ? header!.revision : own!.createRevision };
  try {
    if (own !== undefined && Buffer.compare(own.value, value) !== 0) await say(queue, place, value, lease);
    await queue.wait(place.since, goneSignal(caller));
  } catch (error) {
    await queue.when(place, [deleteOp({ key })]);
    throw error;
  }
  return { header, leader: { name, key, rev: place.since, lease } };
}

async function say(
  queue: Queue,
  place: QueuePlace,
  value: Uint8Array,
  lease: LeaseId,
): Promise<ResponseHeader | undefined> {
  const { header, succeeded } = await queue.when(place, [putOp({ key: place.key, value, lease })]);
  if (!succeeded) throw etcdError('ETCD_NOT_ELECTED');
  return header;
}

function placeOf(leader: LeaderKey | undefined): LeaderKey & QueuePlace {
  if (leader === undefined) throw etcdError('ETCD_LEADER_KEY_MISSING');
  return { ...leader, since: leader.rev };
}

async function proclaim(client: LocalClient, request: ProclaimRequest, caller: Caller): Promise<ProclaimResponse> {
  const place = placeOf(request.leader);
  const queue = new Queue(client, caller, place.name);
  return { header: await say(queue, place, request.value, await queue.lease(place.lease)) };
}

async function resign(client: LocalClient, request: ResignRequest, caller: Caller): Promise<ResignResponse> {
  const place = placeOf(request.leader);
  const { header } = await new Queue(client, caller, place.name).when(place, [deleteOp({ key: place.key })]);
  return { header };
}

async function leader(client: LocalClient, { name }: LeaderRequest, caller: Caller): Promise<LeaderResponse> {
  const queue = new Queue(client, caller, name);
  const { header, kvs } = await queue.read(queue.firstOf);
  if (kvs.length === 0) throw etcdError('ETCD_NOBODY_ELECTED');
  return { header, kv: kvs[0] };
}

/** Each leader, and what it proclaims, in order. May leave out what happened between two watches. */
async function* leaders(queue: Queue, gone: AbortSignal): AsyncGenerator<LeaderResponse & { header: ResponseHeader }> {
  while (!gone.aborted) {
    const { header, kvs } = await queue.read(queue.firstOf);
    const now = kvs[0] ? { header: header!, kv: kvs[0] } : await firstPut(queue, header!.revision, gone);
    if (now === undefined) return;
    yield now;
    let isOver = false;
    for await (const { header, type, kv } of queue.changes(
      { key: now.kv.key, startRevision: now.header.revision + 1 },
      gone,
    )) {
      isOver = type === Event_EventType.DELETE;
      if (isOver) break;
      yield { header, kv };
    }
    // The watch ended before the leadership did.
    if (!isOver) return;
  }
}

async function firstPut(queue: Queue, from: number, gone: AbortSignal) {
  for await (const { header, type, kv } of queue.changes({ ...queue.all, startRevision: from }, gone)) {
    if (type === Event_EventType.PUT) return { header: { ...header, revision: kv.modRevision }, kv };
  }
  return undefined;
}

async function observe(client: LocalClient, call: StreamingCall<LeaderRequest, LeaderResponse>): Promise<void> {
  const gone = new AbortController();
  const request = Promise.withResolvers<LeaderRequest>();
  let drained = Promise.withResolvers<void>();
  call.listen({
    onRequest: request.resolve,
    onHalfClose: () => {},
    onDrain: () => drained.resolve(),
    onEnd: () => {
      gone.abort();
      drained.resolve();
    },
  });
  const queue = new Queue(client, call.caller, (await request.promise).name);
  for await (const response of leaders(queue, gone.signal)) {
    drained = Promise.withResolvers();
    if (!call.send(response)) await drained.promise;
    if (gone.signal.aborted) return;
  }
}

export const electionRoutes = (client: LocalClient): readonly Route[] => [
  unary(electionMethods.campaign, (request, caller) => asUnknown(campaign(client, request, caller))),
  unary(electionMethods.proclaim, (request, caller) => asUnknown(proclaim(client, request, caller))),
  unary(electionMethods.leader, (request, caller) => asUnknown(leader(client, request, caller))),
  unary(electionMethods.resign, (request, caller) => asUnknown(resign(client, request, caller))),
  stream(electionMethods.observe, (call) => {
    asUnknown(observe(client, call)).then(
      () => call.end(),
      (error: unknown) => call.end(error),
    );
  }),
];
