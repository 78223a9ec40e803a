/**
 * gRPC's interoperability cases with Node's client: `interop.ts PORT`. It exits with an error at the first case that
 * fails. https://github.com/grpc/grpc/blob/master/doc/interop-test-descriptions.md describes the cases.
 */
import { deepEqual, equal, rejects } from 'node:assert/strict';
import { once } from 'node:events';
import { Client, compressionAlgorithms, credentials, Metadata, status } from '@grpc/grpc-js';
import { codecOf, describeMessages, type Payload, payloadOf, sizeOf } from './messages.ts';

const [asked, answered] = [
  [27_182, 8, 1828, 45_904],
  [31_415, 9, 2653, 58_979],
];
const echoed = {
  'x-grpc-test-echo-initial': 'test_initial_metadata_value',
  'x-grpc-test-echo-trailing-bin': Buffer.of(0xab, 0xab, 0xab),
};
const messages = codecOf(describeMessages());
const of = (method: string, request: string, response: string) =>
  [
    `/grpc.testing.${method.includes('/') ? method : `TestService/${method}`}`,
    messages<object>(request).write,
    messages<Payload & { aggregatedPayloadSize?: number }>(response).read,
  ] as const;
const unaryCall = of('UnaryCall', 'SimpleRequest', 'SimpleResponse');
const fullDuplex = of('FullDuplexCall', 'StreamingOutputCallRequest', 'StreamingOutputCallResponse');

const wanted = (sizes: readonly number[], size = 0) => ({
  responseParameters: sizes.map((one) => ({ size: one })),
  ...payloadOf(size),
});

async function sizesOf(answers: AsyncIterable<Payload>): Promise<number[]> {
  const sizes: number[] = [];
  for await (const answer of answers) sizes.push(sizeOf(answer));
  return sizes;
}

async function play(port: string, compression: compressionAlgorithms): Promise<void> {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.default_compression_algorithm': compression,
  });
  const ask = (method: ReturnType<typeof of>, request: object): Promise<Payload> =>
    new Promise((resolve, reject) => {
      client.makeUnaryRequest(...method, request, (error, answer) => (error ? reject(error) : resolve(answer!)));
    });
  const add = () => {
    const sum = Promise.withResolvers<number | undefined>();
    const call = client.makeClientStreamRequest(
      ...of('StreamingInputCall', 'StreamingInputCallRequest', 'StreamingInputCallResponse'),
      (error, answer) => (error ? sum.reject(error) : sum.resolve(answer?.aggregatedPayloadSize)),
    );
    return { call, sum: sum.promise };
  };

  // empty_unary, large_unary
  deepEqual(await ask(of('EmptyCall', 'Empty', 'Empty'), {}), {});
  equal(sizeOf(await ask(unaryCall, { responseSize: 314_159, ...payloadOf(271_828) })), 314_159);
  // client_streaming, server_streaming
  const { call, sum } = add();
  for (const size of asked!) call.write(payloadOf(size));
  call.end();
  equal(await sum, 74_922);
  const outputCall = of('StreamingOutputCall', 'StreamingOutputCallRequest', 'StreamingOutputCallResponse');
  deepEqual(await sizesOf(client.makeServerStreamRequest(...outputCall, wanted(answered!))), answered);
  // ping_pong, empty_stream
  const game = client.makeBidiStreamRequest(...fullDuplex);
  for (const [n, size] of answered!.entries()) {
    game.write(wanted([size], asked![n]));
    equal(sizeOf((await once(game, 'data'))[0]), size);
  }
  game.end();
  await once(game, 'end');
  const nothing = client.makeBidiStreamRequest(...fullDuplex);
  nothing.end();
  deepEqual(await sizesOf(nothing), []);
  // cancel_after_begin, cancel_after_first_response, timeout_on_sleeping_server
  const begun = add();
  begun.call.cancel();
  await rejects(begun.sum, { code: status.CANCELLED });
  const cut = client.makeBidiStreamRequest(...fullDuplex);
  cut.write(wanted([31_415], 27_182));
  await once(cut, 'data');
  cut.cancel();
  equal((await once(cut, 'error'))[0].code, status.CANCELLED);
  const late = client.makeBidiStreamRequest(...fullDuplex, { deadline: Date.now() + 100 });
  late.write({ responseParameters: [{ intervalUs: 1_000_000 }] });
  await rejects(sizesOf(late), { code: status.DEADLINE_EXCEEDED });
  // custom_metadata
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(echoed)) metadata.set(name, value);
  const echo = client.makeBidiStreamRequest(...fullDuplex, metadata);
  const [head, end] = [once(echo, 'metadata'), once(echo, 'status')];
  echo.end(wanted([1]));
  deepEqual(await sizesOf(echo), [1]);
  const [initial, trailing] = Object.keys(echoed) as [string, string];
  deepEqual((await head)[0].get(initial), [echoed['x-grpc-test-echo-initial']]);
  deepEqual((await end)[0].metadata.get(trailing), [echoed['x-grpc-test-echo-trailing-bin']]);
  // status_code_and_message, special_status_message
  for (const message of ['test status message', '\t\ntest with whitespace\r\nand Unicode BMP ☺ and non-BMP 😈\t\n']) {
    const refused = { code: status.UNKNOWN, details: message };
    await rejects(ask(unaryCall, { responseStatus: { code: 2, message } }), refused);
    const failing = client.makeBidiStreamRequest(...fullDuplex);
    failing.end({ responseStatus: { code: 2, message } });
    await rejects(sizesOf(failing), refused);
  }
  // unimplemented_method, unimplemented_service
  for (const method of ['TestService/UnimplementedCall', 'UnimplementedService/UnimplementedCall'])
    await rejects(ask(of(method, 'Empty', 'Empty'), {}), { code: status.UNIMPLEMENTED });
  client.close();
}

for (const compression of [compressionAlgorithms.identity, compressionAlgorithms.gzip, compressionAlgorithms.deflate])
  await play(process.argv[2]!, compression);
console.log('all well');
// If a call was cancelled before it was sent, the library keeps the connection open, with any server.
process.exit();
