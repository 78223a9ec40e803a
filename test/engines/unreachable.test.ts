/**
 * A member may give no answer, refuse, or not serve. Checks that these three cases are told apart, with real members
 * and simulated ones.
 */
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData, status } from '@grpc/grpc-js';
import { afterEach, describe, expect, test } from '@jest/globals';
import { EngineError } from '../../src/base/engine-error.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { CallOptions } from '../../src/engines/engine.ts';
import { type EtcdErrorCode, etcdError } from '../../src/etcd/errors.ts';
import { MemberListResponse, StatusResponse } from '../../src/etcd/gen/rpc.ts';
import { authMethods, methods } from '../../src/etcd/methods.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { startSingle } from '../etcd/single.ts';

type Refusal = { readonly code: status; readonly details: string };
const engine = new EmbeddedEngine();
const quick: CallOptions = { timeoutMs: 2_000 };
const ending: (() => unknown)[] = [];
afterEach(async () => {
  engine.close();
  for (const end of ending.splice(0)) await end();
});

/** A member that answers requests for its status and its member list, or refuses them. */
async function member(refused: {
  readonly status?: Refusal;
  readonly list?: Refusal;
  readonly first?: Refusal[];
}): Promise<{ url: string }> {
  const server = new Server();
  const answer =
    <R>(response: R, always?: Refusal, first: Refusal[] = []) =>
    (_: ServerUnaryCall<unknown, R>, send: sendUnaryData<R>): void => {
      const refusal = first.shift() ?? always;
      if (refusal) send(refusal);
      else send(null, response);
    };
  const header = { clusterId: '16', memberId: '17', revision: 3, raftTerm: 2 };
  const self = { ID: '17', name: 'm0', peerURLs: ['http://m0:2380'], clientURLs: [], isLearner: false };
  server.addService(
    { status: methods.status, memberList: methods.memberList, authenticate: authMethods.authenticate },
    {
      status: answer(
        withDefaults(StatusResponse, { header, leader: '17', version: '3.6.0' }),
        refused.status,
        refused.first,
      ),
      authenticate: answer({ header, token: 'new.5' }),
      memberList: answer(withDefaults(MemberListResponse, { header, members: [self] }), refused.list),
    },
  );
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  ending.push(() => server.forceShutdown());
  return { url: `http://127.0.0.1:${port}` };
}

const denied = { code: status.PERMISSION_DENIED, details: 'etcdserver: permission denied' };

describe('a member that answers, but refuses', () => {
  test('a new token only until it has applied the sign-in, is asked again', async () => {
    const unsigned = { code: status.INVALID_ARGUMENT, details: 'etcdserver: user name is empty' };
    const unknown = { code: status.UNAUTHENTICATED, details: 'etcdserver: invalid auth token' };
    const user = { name: 'root', password: 'secret' };
    const lagging = await member({ first: [unsigned, unknown, unknown] });
    expect(await engine.status({ ...lagging, user }, { timeoutMs: 60_000 })).toMatchObject({ memberId: '11' });
    const refusing = await member({ status: unknown, first: [unsigned] });
    await expect(engine.status({ ...refusing, user }, { timeoutMs: 60_000 })).rejects.toThrow(unknown.details);
  });

  test('its member list gives everything else, and the reason', async () => {
    const found = await engine.status(await member({ list: denied }), quick);
    expect(found).toMatchObject({ memberId: '11', leaderId: '11', revision: 3, members: [], refusal: denied.details });
    expect((await engine.status(await member({}), quick)).refusal).toBeUndefined();
  });

  test.each<[string, Refusal]>([
    ['with the message of etcd 3.6', { code: status.FAILED_PRECONDITION, details: 'etcdserver: user name not found' }],
    ['without a user', { code: status.INVALID_ARGUMENT, details: 'etcdserver: user name is empty' }],
    ['with the message that etcd 3.5 forwards', { code: status.UNKNOWN, details: 'auth: user not found' }],
    ['for its token', { code: status.UNAUTHENTICATED, details: 'etcdserver: invalid auth token' }],
    ['with the message of a proxy before it', { code: status.PERMISSION_DENIED, details: 'RBAC: access denied' }],
  ])('%s: it counts as an answer, and its message is passed on', async (_, refusal) => {
    const error = await engine.status(await member({ status: refusal }), quick).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(EngineError);
    expect(error).toMatchObject({ code: 'ENGINE_FORBIDDEN', reason: undefined });
    expect((error as Error).message).toContain(refusal.details);
  });
});

test.each<[EtcdErrorCode, object]>([
  ['ETCD_TOO_MANY_REQUESTS', { code: 'ENGINE_BUSY' }],
  ['ETCD_AUTH_OLD_REVISION', { code: 'ENGINE_BUSY' }],
  ['ETCD_NO_LEADER', { code: 'ENGINE_UNAVAILABLE', reason: 'noLeader' }],
  ['ETCD_TIMEOUT_CONNECTION_LOST', { code: 'ENGINE_UNAVAILABLE', reason: 'noLeader' }],
  ['ETCD_NO_SPACE', { code: 'ENGINE_REFUSED' }],
])('%s for a compaction is temporary or final', async (code, expected) => {
  const single = await startSingle();
  ending.push(() => single.close());
  single.refuse = etcdError(code as Parameters<typeof etcdError>[0]);
  await expect(engine.compact([{ url: single.url }], 1, quick)).rejects.toMatchObject(expected);
});
