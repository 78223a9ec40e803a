import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { newFolder } from '../../setup/folder.ts';
import { closeStandIns, type Seen, serve, serveUploads } from './s3/s3-stand-in.ts';

/** Tests the variables that EKS's webhooks put into a pod, with local servers in place of those that they name. */

let folder: string;
let token: string;
const before = { ...process.env };

beforeAll(async () => {
  folder = newFolder();
  token = join(folder, 'token');
  await writeFile(token, 'a-token-of-the-pod');
});
beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  // The SDK may ask only these servers, and must not read the AWS configuration of the machine's user.
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
  process.env['AWS_CONFIG_FILE'] = join(folder, 'none');
  process.env['AWS_SHARED_CREDENTIALS_FILE'] = join(folder, 'none');
});
afterEach(async () => {
  process.env = { ...before };
  await closeStandIns();
});

async function signedBy(): Promise<Seen> {
  const { endpoint, seen } = await serveUploads();
  const store = openStore({ s3: { bucket: 'snaps', endpoint, forcePathStyle: true } });
  try {
    await store.check();
  } finally {
    store.close();
  }
  return seen[0]!;
}

const until = new Date(Date.now() + 3_600_000).toISOString();

describe('a store without credentials uses the identity of its pod', () => {
  test('by IRSA: the token of the ServiceAccount is exchanged for the role', async () => {
    const asked: string[] = [];
    const sts = await serve((request, response) => {
      let body = '';
      request.on('data', (chunk: Buffer) => (body += chunk.toString()));
      request.on('end', () => {
        asked.push(body);
        response.writeHead(200, { 'content-type': 'text/xml' }).end(
          `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>
            <Credentials><AccessKeyId>OF-THE-ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
            <SessionToken>session</SessionToken><Expiration>${until}</Expiration></Credentials>
            <AssumedRoleUser><AssumedRoleId>id</AssumedRoleId><Arn>arn:aws:sts::123456789012:assumed-role/backups/x</Arn></AssumedRoleUser>
          </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
        );
      });
    });
    process.env['AWS_ENDPOINT_URL_STS'] = sts;
    process.env['AWS_REGION'] = 'eu-central-1';
    process.env['AWS_ROLE_ARN'] = 'arn:aws:iam::123456789012:role/backups';
    process.env['AWS_WEB_IDENTITY_TOKEN_FILE'] = token;
    const { headers } = await signedBy();
    expect(headers['authorization']).toContain('Credential=OF-THE-ROLE/');
    expect(headers['x-amz-security-token']).toBe('session');
    expect(Object.fromEntries(new URLSearchParams(asked[0]))).toMatchObject({
      Action: 'AssumeRoleWithWebIdentity',
      RoleArn: 'arn:aws:iam::123456789012:role/backups',
      WebIdentityToken: 'a-token-of-the-pod',
    });
  });

  test('by EKS Pod Identity: the agent gives the credentials for the token', async () => {
    const asked: (string | undefined)[] = [];
    const agent = await serve((request, response) => {
      asked.push(request.headers.authorization);
      const credentials = { AccessKeyId: 'OF-THE-POD', SecretAccessKey: 's', Token: 'session', Expiration: until };
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(credentials));
    });
    process.env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] = `${agent}/v1/credentials`;
    process.env['AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'] = token;
    const { headers } = await signedBy();
    expect(headers['authorization']).toContain('Credential=OF-THE-POD/');
    expect(asked).toEqual(['a-token-of-the-pod']);
  });

  test('and names what is missing if the pod has none', async () => {
    await expect(signedBy()).rejects.toMatchObject({
      code: 'STORE_ACCESS_DENIED',
      message: expect.stringMatching(
        /There are no credentials: name a Secret in spec\.s3\.credentialsSecret.* identity$/,
      ),
    });
  });
});

describe('the credentials file of AWS', () => {
  const clean = '[default]\naws_access_key_id = AKIAFILE\naws_secret_access_key = hush\n';
  const save = (contents: string | Buffer) => {
    process.env['AWS_SHARED_CREDENTIALS_FILE'] = join(folder, 'credentials');
    return writeFile(join(folder, 'credentials'), contents);
  };

  test.each<[string, string | Buffer]>([
    ['with names in capitals', clean.replace(/aws_\w+/g, (name) => name.toUpperCase())],
    ['with quotes', clean.replace('AKIAFILE', '"AKIAFILE"')],
    ['with colons', clean.replaceAll(' =', ':')],
    ['with bare carriage returns', clean.replaceAll('\n', '\r')],
    ['in UTF-16', Buffer.from(`\ufeff${clean}`, 'utf16le')],
  ])('works %s', async (_, contents) => {
    await save(contents);
    expect(JSON.stringify(await signedBy())).toContain('Credential=AKIAFILE/');
  });

  test('keeps the quotes of credential_process, and does not blame the keys if that fails', async () => {
    const program = join(folder, 'my program');
    const answer = JSON.stringify({ Version: 1, AccessKeyId: 'AKIAPROGRAM', SecretAccessKey: 'hush' });
    await writeFile(program, `#!/bin/sh\n[ "$1" = 'a b' ] && echo '${answer}'`, { mode: 0o755 });
    await save(`[default]\ncredential_process = "${program}" "a b"\n`);
    expect(JSON.stringify(await signedBy())).toContain('Credential=AKIAPROGRAM/');
    await save(`[default]\ncredential_process = "${program}"\n`);
    expect(await signedBy().catch((error: Error) => error.message)).not.toContain('lacks');
  });

  test.each([
    [clean.replace('[default]', ''), 'which has no keys under a line [default]'],
    [clean.replace('default', 'backups'), 'name another profile in AWS_PROFILE'],
    [clean.replace('aws_secret_access_key', 'secret'), 'whose profile [default] lacks aws_secret_access_key'],
  ])('is named if it gives no key: %j', async (contents, words) => {
    await save(contents);
    const message = await signedBy().catch((error: Error) => error.message);
    expect(message).toContain(join(folder, 'credentials'));
    expect(message).toContain(words);
    expect(message).not.toContain('hush');
  });
});
