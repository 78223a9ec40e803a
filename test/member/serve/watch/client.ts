/** A client's stream of watches in its simplest form: single requests and answers. */
import { Client, type ClientDuplexStream, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { WatchCreateRequest, type WatchRequest, type WatchResponse } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';

type Union = NonNullable<WatchRequest['requestUnion']>;
type Create = Extract<Union, { $case: 'createRequest' }>['value'];

export interface Told {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly before?: string;
}

/** The events of an answer in a short form for comparisons. */
export function toldIn(answer: WatchResponse): Told[] {
  return answer.events.map(({ type, kv, prevKv }) => ({
    type: type === 0 ? 'put' : 'delete',
    key: Buffer.from(kv!.key).toString('latin1'),
    value: Buffer.from(kv!.value).toString('latin1'),
    revision: kv!.modRevision,
    ...(prevKv && { before: Buffer.from(prevKv.value).toString('latin1') }),
  }));
}

export class TestWatches {
  readonly #client: Client;
  readonly call: ClientDuplexStream<WatchRequest, WatchResponse>;
  readonly #answers: WatchResponse[] = [];
  readonly #waiting: PromiseWithResolvers<WatchResponse>[] = [];
  /** The error with which the stream ended. */
  readonly ended: Promise<ServiceError | undefined>;
  #end: ServiceError | undefined | 'not yet' = 'not yet';

  constructor(url: string, metadata: Readonly<Record<string, string>> = {}) {
    this.#client = new Client(url.replace('http://', ''), credentials.createInsecure());
    const head = new Metadata();
    for (const [name, value] of Object.entries(metadata)) head.set(name, value);
    const { path, requestSerialize, responseDeserialize } = methods.watch;
    this.call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, head);
    this.call.on('data', (answer: WatchResponse) => {
      const waiting = this.#waiting.shift();
      if (waiting) waiting.resolve(answer);
      else this.#answers.push(answer);
    });
    this.ended = new Promise((resolve) => {
      const end = (error?: ServiceError): void => {
        if (this.#end !== 'not yet') return;
        this.#end = error;
        for (const { reject } of this.#waiting) reject(new Error('the stream has ended', { cause: error }));
        resolve(error);
      };
      this.call.on('error', end);
      this.call.on('end', () => end());
    });
  }

  /** Answers that no `next` has taken yet. */
  get unread(): readonly WatchResponse[] {
    return this.#answers;
  }

  send(request: Union): void {
    this.call.write({ requestUnion: request });
  }

  create(key: string, request: Partial<Create> = {}): void {
    const value = withDefaults(WatchCreateRequest, { ...request, key: Buffer.from(key, 'latin1') });
    this.send({ $case: 'createRequest', value });
  }

  cancel(watchId: string): void {
    this.send({ $case: 'cancelRequest', value: { watchId } });
  }

  askProgress(): void {
    this.send({ $case: 'progressRequest', value: {} });
  }

  next(): Promise<WatchResponse> {
    const answer = this.#answers.shift();
    if (answer) return Promise.resolve(answer);
    if (this.#end !== 'not yet') return Promise.reject(new Error('the stream has ended', { cause: this.#end }));
    const waiting = Promise.withResolvers<WatchResponse>();
    this.#waiting.push(waiting);
    return waiting.promise;
  }

  /** The next `count` events, in however many answers they come. */
  async events(count: number): Promise<Told[]> {
    const events: Told[] = [];
    while (events.length < count) {
      const answer = await this.next();
      if (answer.canceled) throw new Error(`the watch has ended at ${answer.compactRevision}`);
      events.push(...toldIn(answer));
    }
    return events;
  }

  close(): void {
    this.call.cancel();
    this.#client.close();
  }
}
