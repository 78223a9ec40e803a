/**
 * kine implements etcd's protocol for an SQL database. These are the answers of its `pkg/server/maintenance.go` and
 * `cluster.go`.
 */
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from '@grpc/grpc-js';
import { expect, test } from '@jest/globals';
import type { ExternalCluster } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { EtcdEngine } from '../../../../src/engines/etcd/etcd-engine.ts';
import { Member, MemberListResponse, ResponseHeader, StatusResponse } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { externalStatus } from '../../../../src/operator/clusters/external/external-status.ts';
import { seenIn } from '../../../../src/operator/resources/external-members/external-members.ts';
import { meta, now } from '../../resources/objects.ts';

test('kine is called by its name, with the advice to back up its database', async () => {
  const server = new Server();
  const header = withDefaults(ResponseHeader);
  const answer =
    <R>(response: (call: ServerUnaryCall<unknown, R>) => R) =>
    (call: ServerUnaryCall<unknown, R>, send: sendUnaryData<R>): void =>
      send(null, response(call));
  server.addService(
    { status: methods.status, memberList: methods.memberList },
    {
      status: answer(() => withDefaults(StatusResponse, { header, dbSize: 4096, version: '3.5.13' })),
      memberList: answer((call) => {
        const urls = [`http://${call.getHost()}`];
        return withDefaults(MemberListResponse, {
          header,
          members: [withDefaults(Member, { name: 'kine', clientURLs: urls, peerURLs: urls })],
        });
      }),
    },
  );
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  const engine = new EtcdEngine();
  try {
    const url = `http://127.0.0.1:${port}`;
    const value = await engine.status({ url });
    const seen = seenIn({ endpoints: [url] }, new Map([[url, { value, at: 1, failures: 0 }]]));
    const cluster = {
      metadata: meta('c'),
      spec: { external: { endpoints: [url] } },
    } as unknown as Live<ExternalCluster>;
    const { conditions } = externalStatus(
      { cluster, seen, snapshots: [], policies: [], holderEnded: false },
      now,
    ).status;
    expect(findCondition(conditions, 'Ready')).toMatchObject({ status: 'False', reason: 'WrongEngine' });
    expect(findCondition(conditions, 'Stalled')?.message).toMatch(/is kine, not etcd\. .* Back up that database/);
  } finally {
    engine.close();
    server.forceShutdown();
  }
});
