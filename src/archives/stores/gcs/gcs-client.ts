/**
 * Google's library for storage. Import this file lazily: the library takes memory that other stores should not pay for.
 */
import { type Bucket, Storage } from '@google-cloud/storage';
import { type gaxios, PassThroughClient } from 'google-auth-library';
import { type Send, sendTo } from '../library-call.ts';
import { googleTransport } from './google-transport.ts';

/**
 * The library would drop the path of an endpoint. So it gets this address, and `sendTo` puts the endpoint in its place.
 */
const placeholder = 'https://unused.invalid';

/** Has no credentials, since `send` adds the token. */
class ExchangeClient extends PassThroughClient {
  override request<T>(options: gaxios.GaxiosOptions) {
    // `File.delete` puts two options of its HTTP client into the query, one of them as source code, which firewalls may
    // refuse.
    const { responseType: _, validateStatus: __, ...params } = options.params ?? {};
    // Each request comes with the library's own way to the network.
    return this.transporter.request<T>({ ...options, params, ...this.transporter.defaults });
  }
}

export function openBucket(endpoint: string, name: string, send: Send): Bucket {
  const options = {
    authClient: new ExchangeClient(googleTransport(sendTo(endpoint, send))),
    // No request names the project. Without one, the library would run gcloud and ask the metadata server.
    projectId: 'unused',
    // With both, STORAGE_EMULATOR_HOST has no effect.
    apiEndpoint: placeholder,
    baseUrl: placeholder,
    useAuthWithCustomEndpoint: true,
    retryOptions: { autoRetry: false },
  };
  return new Storage(options).bucket(encodeURIComponent(name));
}
