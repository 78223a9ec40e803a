/**
 * An answer in place of one from an S3 server: a status, a header and a body. The store must report the problem with an
 * error of its own.
 */
import { closeStandIns, listing, open, serve } from '../../../archives/stores/s3/s3-stand-in.ts';
import { refusedBy, type Target } from '../target.ts';

let answer: { readonly status: number; readonly type: string; readonly body: Buffer } = {
  status: 200,
  type: '',
  body: Buffer.alloc(0),
};
const endpoint = await serve((request, response) => {
  request.resume();
  response.writeHead(answer.status, { 'content-type': answer.type }).end(answer.body);
});
const store = open(endpoint, { idleMs: 500, completionMs: 500 });

const statuses = [200, 200, 204, 206, 301, 307, 400, 403, 404, 409, 411, 412, 501];
const objects =
  '<Contents><Key>a.snap</Key><Size>5</Size><ETag>"e"</ETag><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>';

export const target: Target = {
  words: [
    '<Error>',
    '<Code>AccessDenied</Code>',
    '<Message>',
    '<Region>eu-west-1</Region>',
    '&#0;',
    '<![CDATA[',
    objects,
  ],
  seeds: () =>
    [
      `\0${listing}`,
      `\0${listing.replace('</List', `${objects}<IsTruncated>false</IsTruncated></List`)}`,
      '\x07<Error><Code>AccessDenied</Code><Message>no</Message></Error>',
      '\x04<Error><Code>PermanentRedirect</Code><Endpoint>other</Endpoint></Error>',
      '\0{"status":"ok"}',
    ].map((text) => Buffer.from(text)),
  take: async (input) => {
    const status = statuses[(input[0] ?? 0) % statuses.length]!;
    answer = { status, type: (input.at(-1) ?? 0) % 2 === 0 ? 'application/xml' : 'text/html', body: input.subarray(1) };
    await refusedBy(['StoreError'], () => store.check());
    await refusedBy(['StoreError'], async () => {
      for await (const _ of store.list('')) break;
    });
  },
  close: closeStandIns,
};
