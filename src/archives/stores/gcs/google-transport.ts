/** Makes Google's libraries send their requests through our exchange. */
import type { gaxios } from 'google-auth-library';
import type { StoreRequest } from '../http-exchange.ts';
import type { Send } from '../library-call.ts';
import { jsonOf } from '../parse-answers.ts';

/** Options for a client of `google-auth-library`. */
export const googleTransport = (send: Send) => ({
  transporterOptions: sendThrough(send),
  // Otherwise GOOGLE_SDK_NODE_LOGGING would print tokens.
  useAuthRequestParameters: false,
});

function sendThrough(send: Send): gaxios.GaxiosOptions {
  return {
    // The exchange tries again, and finds the proxy.
    retryConfig: { retry: 0, shouldRetry: () => false },
    noProxy: [/^/],
    async adapter<T>(config: gaxios.GaxiosOptionsPrepared) {
      const { status, headers, body } = await send({
        method: (config.method ?? 'GET') as StoreRequest['method'],
        url: config.url,
        headers: Object.fromEntries(config.headers),
        body: config.body ? [Buffer.from(String(config.body))] : [],
      });
      const received = new Headers(headers as Record<string, string>);
      return { config, status, headers: received, data: jsonOf(body) } as gaxios.GaxiosResponse<T>;
    },
  };
}
