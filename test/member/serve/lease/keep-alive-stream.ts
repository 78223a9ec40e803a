/** A client's stream of keep-alives. */
import { Client, type ClientDuplexStream, credentials } from '@grpc/grpc-js';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';

export class KeepAliveStream {
  readonly #client: Client;
  readonly #call: ClientDuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>;
  readonly #waiting: PromiseWithResolvers<LeaseKeepAliveResponse>[] = [];
  /** Resolves when the stream has ended. */
  readonly ended: Promise<Error | undefined>;

  constructor(url: string) {
    this.#client = new Client(new URL(url).host, credentials.createInsecure());
    const { path, requestSerialize, responseDeserialize } = methods.leaseKeepAlive;
    this.#call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#call.on('data', (response: LeaseKeepAliveResponse) => this.#waiting.shift()!.resolve(response));
    this.ended = new Promise((resolve) => {
      this.#call.on('end', () => resolve(undefined));
      this.#call.on('error', (error) => {
        for (const { reject } of this.#waiting.splice(0)) reject(error);
        resolve(error);
      });
    });
  }

  renew(ID: string): Promise<LeaseKeepAliveResponse> {
    const answer = Promise.withResolvers<LeaseKeepAliveResponse>();
    this.#waiting.push(answer);
    this.#call.write({ ID });
    return answer.promise;
  }

  halfClose(): void {
    this.#call.end();
  }

  close(): void {
    this.#call.cancel();
    this.#client.close();
  }
}
