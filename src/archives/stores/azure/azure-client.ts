/**
 * Azure's library for blobs. Import this file lazily: the library takes memory that other stores should not pay for.
 */
import {
  ContainerClient,
  newPipeline,
  type RequestPolicyFactory,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import type { Send } from '../library-call.ts';
import type { Headers } from '../remote-store.ts';
import type { AzureAccess } from './azure-credentials.ts';
import { azureTransport } from './azure-transport.ts';

/** Each request gets `headers`, before the library signs it. */
export function openContainer({ endpoint, sharedKey }: AzureAccess, name: string, headers: Headers, send: Send) {
  const credential = sharedKey && new StorageSharedKeyCredential(sharedKey.account, sharedKey.key);
  const pipeline = newPipeline(credential, azureTransport(labelAsXml(send)));
  pipeline.factories.push(addHeaders(headers));
  return new ContainerClient(`${endpoint}/${encodeURIComponent(name)}`, pipeline);
}

/** The library parses a list only with this label, which a proxy may change. */
const labelAsXml =
  (send: Send): Send =>
  async (request) => {
    const answer = await send(request);
    return { ...answer, headers: { ...answer.headers, 'content-type': 'application/xml' } };
  };

const addHeaders = (headers: Headers): RequestPolicyFactory => ({
  create: (next) => ({
    sendRequest(request) {
      for (const [name, value] of Object.entries(headers)) request.headers.set(name, value);
      return next.sendRequest(request);
    },
  }),
});
