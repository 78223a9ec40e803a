/** The service `Lock`: waits in a queue for its caller, and leaves it when the caller has gone. */
import { etcdError } from '../../../etcd/errors.ts';
import type { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from '../../../etcd/gen/lock.ts';
import { lockMethods } from '../../../etcd/methods.ts';
import { putOp, rangeOp } from '../../../etcd/requests.ts';
import { type Caller, type Route, unary } from '../../../etcd/routes.ts';
import type { LocalClient } from './local-client.ts';
import { asUnknown, goneSignal, Queue } from './lock-queue.ts';

async function lock(client: LocalClient, { name, lease: given }: LockRequest, caller: Caller): Promise<LockResponse> {
  const queue = new Queue(client, caller, name);
  const lease = await queue.lease(given);
  const key = queue.keyOf(lease);
  const first = rangeOp(queue.firstOf);
  // A caller that is in the queue already, by this lease, keeps its place.
  const joined = await queue.when({ key, since: 0 }, [putOp({ key, lease }), first], [rangeOp({ key }), first]);
  const [own, oldest] = joined.responses.map(({ response }) =>
    response?.$case === 'responseRange' ? response.value.kvs[0] : undefined,
  );
  const since = joined.succeeded ? joined.header!.revision : own!.createRevision;
  if (oldest === undefined || oldest.createRevision === since) return { header: joined.header, key };
  try {
    await queue.wait(since, goneSignal(caller));
  } catch (error) {
    await queue.remove(key);
    throw error;
  }
  // The lease may have ended meanwhile, and then the place is lost.
  const { header, kvs } = await queue.read({ key });
  if (kvs.length === 0) throw etcdError('ETCD_SESSION_EXPIRED');
  return { header, key };
}

async function unlock(client: LocalClient, { key }: UnlockRequest, caller: Caller): Promise<UnlockResponse> {
  const { header } = await new Queue(client, caller, key).remove(key);
  return { header };
}

export const lockRoutes = (client: LocalClient): readonly Route[] => [
  unary(lockMethods.lock, (request, caller) => asUnknown(lock(client, request, caller))),
  unary(lockMethods.unlock, (request, caller) => asUnknown(unlock(client, request, caller))),
];
