import { createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { collect } from '../../format/samples.ts';

/** Issues tokens for a service account, as Google does: the request must be signed by the account's key. */
export interface GoogleTokens {
  /** The content of the account's key file. */
  keyFile(change?: object): string;
  /** The number of requests for tokens. */
  readonly asked: number;
  close(): void;
}

export async function startGoogleTokens(): Promise<GoogleTokens> {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const account = 'backup@project.iam.gserviceaccount.com';
  let asked = 0;
  const server = createServer(async (request, response) => {
    asked += 1;
    const assertion = new URLSearchParams((await collect(request)).toString()).get('assertion') ?? '';
    const [head, claims = '', signature = ''] = assertion.split('.');
    const signed = Buffer.from(`${head}.${claims}`);
    const good = verify('sha256', signed, createPublicKey(publicKey), Buffer.from(signature, 'base64url'));
    const { iss, aud } = JSON.parse(Buffer.from(claims, 'base64url').toString());
    if (good && iss === account && aud === url) {
      response.end(JSON.stringify({ access_token: 'token', expires_in: 3599 }));
      return;
    }
    const refusal = { error: 'invalid_grant', error_description: 'Invalid JWT Signature.' };
    response.writeHead(400).end(JSON.stringify(refusal));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as { port: number }).port}/token`;
  const file = { type: 'service_account', client_email: account, private_key_id: 'k1', private_key: privateKey };
  return {
    keyFile: (change = {}) => JSON.stringify({ ...file, token_uri: url, ...change }),
    get asked() {
      return asked;
    },
    close: () => server.close(),
  };
}
