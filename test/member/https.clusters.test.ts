/** A member with certificates. One port serves gRPC, HTTP/1.1 and HTTP/2, and TLS negotiates which. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { newAuthority } from '../../hack/kubernetes/certificates.ts';
import { newFolder } from '../setup/folder.ts';
import { bytes, TestCluster } from './members.ts';
import { clientOf, MountedSecret, serving } from './tls-files.ts';

const authority = newAuthority('clients');
const { ca, cert, key } = clientOf(authority) as { ca: Buffer; cert: Buffer; key: Buffer };

let folder: string;
let cluster: TestCluster;
beforeAll(async () => {
  folder = newFolder();
  const secret = await MountedSecret.create(join(folder, 'member'), {
    pair: serving(authority),
    authorities: [authority],
  });
  const flags = [...secret.flags('client'), ...secret.flags('peer')];
  cluster = await TestCluster.create(1, [], 'https', { flags, client: clientOf(authority) });
  await cluster.start();
});
afterAll(async () => {
  await cluster?.end();
});

async function textOf(stream: AsyncIterable<unknown>): Promise<string> {
  let text = '';
  for await (const chunk of stream) text += String(chunk);
  return text;
}

test('health answers HTTP/1.1 and HTTP/2 on the port of gRPC', async () => {
  const [member] = cluster.members;
  await member!.client.put({ key: bytes('k'), value: bytes('v') });
  const well = '{"health":"true","reason":""}';

  const plain = request(`${member!.clientUrl}/health`, { ca, cert, key, agent: false }).end();
  const [response] = await once(plain, 'response');
  expect([response.httpVersion, response.statusCode, await textOf(response)]).toEqual(['1.1', 200, well]);

  const session = connect(member!.clientUrl, { ca, cert, key });
  const asked = session.request({ ':path': '/health' });
  const [head] = await once(asked, 'response');
  expect([session.alpnProtocol, head[':status'], await textOf(asked)]).toEqual(['h2', 200, well]);
  session.close();
});
