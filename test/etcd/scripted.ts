/** A gRPC server with a few of etcd's methods. The test decides when and how it answers. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData, status } from '@grpc/grpc-js';
import { PutResponse, ResponseHeader, StatusResponse } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { withDefaults } from '../../src/etcd/requests.ts';

interface Asked {
  /** Sends the answer. */
  answer(): void;
  /** Answers UNAVAILABLE with this message. */
  refuse(details: string): void;
}

export interface Scripted {
  readonly url: string;
  /** The number of calls so far. */
  readonly calls: number;
  /** The next call that comes. */
  next(): Promise<Asked>;
  /** Breaks its connections, also during a call. Idempotent. */
  close(): void;
}

export async function startScripted(): Promise<Scripted> {
  const server = new Server();
  let calls = 0;
  let waiting: ((asked: Asked) => void)[] = [];
  const handler =
    <R>(response: R) =>
    (_: ServerUnaryCall<unknown, R>, send: sendUnaryData<R>): void => {
      calls++;
      const heard = waiting;
      waiting = [];
      const asked: Asked = {
        answer: () => send(null, response),
        refuse: (details) => send({ code: status.UNAVAILABLE, details }),
      };
      for (const hear of heard) hear(asked);
    };
  server.addService(
    { status: methods.status, put: methods.put },
    {
      status: handler(withDefaults(StatusResponse, { version: '3.6.0' })),
      put: handler(withDefaults(PutResponse, { header: withDefaults(ResponseHeader, { revision: 7 }) })),
    },
  );
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  // A gRPC server that is closed cancels its calls. A broken connection sends nothing, so the server is behind a proxy.
  const sockets = new Set<Socket>();
  const front = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}));
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await once(front, 'listening');
  return {
    url: `http://127.0.0.1:${(front.address() as { port: number }).port}`,
    get calls() {
      return calls;
    },
    next: () => new Promise((resolve) => waiting.push(resolve)),
    close() {
      front.close();
      for (const socket of sockets) socket.destroy();
      server.forceShutdown();
    },
  };
}
