/** Checks which message users get if a member refuses a request, and the command that grants the right. */
import { describe, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../hack/kubernetes/certificates.ts';
import { EngineError, NotAllowedError, type Unavailable } from '../../src/base/engine-error.ts';
import type { Access } from '../../src/engines/connection-credentials.ts';
import { whoIsRefused } from '../../src/engines/missing-rights.ts';
import { EtcdError, type EtcdErrorCode } from '../../src/etcd/errors.ts';

const refusal = (code: EtcdErrorCode, words: string, reason?: Unavailable) =>
  new EngineError('ENGINE_FORBIDDEN', words, { cause: new EtcdError(code, 7, words), reason });
const denied = refusal('ETCD_PERMISSION_DENIED', 'etcdserver: permission denied');
const cert = Buffer.from(issue(newAuthority('ca'), { commonName: 'kube backup', hosts: [] }).certificate);

describe('a refusal names the user, the request, the role and the command', () => {
  test.each<[string, EngineError, Access, RegExp]>([
    [
      'a user',
      denied,
      { user: { name: 'reader', password: 'p' } },
      /^user reader may not take snapshots \(etcdserver: permission denied\): that needs the role root\. As root run: etcdctl user grant-role reader root$/,
    ],
    [
      'the owner of a certificate',
      denied,
      { tls: { cert } },
      /^user kube backup, named by the certificate, .* etcdctl user add 'kube backup' --no-password && etcdctl user grant-role 'kube backup' root$/,
    ],
    [
      'a user as well as a certificate: the user counts',
      denied,
      { tls: { cert }, user: { name: 'reader', password: 'p' } },
      /^user reader may not/,
    ],
    [
      'nobody',
      refusal('ETCD_USER_EMPTY', 'etcdserver: user name is empty'),
      {},
      /no user is named .* put username and password/,
    ],
    [
      'a certificate without a user that they know',
      refusal('ETCD_USER_EMPTY', 'etcdserver: user name is empty'),
      { tls: { cert } },
      /no user is named .* put username and password/,
    ],
    [
      'a wrong password',
      refusal('ETCD_AUTH_FAILED', 'etcdserver: authentication failed, invalid user ID or password'),
      { user: { name: 'reader', password: 'p' } },
      /^user reader is unknown, or has another password/,
    ],
    [
      'a certificate that they do not trust',
      refusal('ETCD_TLS_REFUSED', 'tls alert bad certificate', 'tls'),
      { tls: { cert } },
      /do not accept the client certificate .* spec\.external\.secretNames$/,
    ],
  ])('%s', (_, error, access, words) => {
    const said = whoIsRefused(error, 'take snapshots', access);
    expect(said).toBeInstanceOf(NotAllowedError);
    expect(said).toMatchObject({ code: 'ENGINE_FORBIDDEN', message: expect.stringMatching(words) });
  });
});

test('other errors stay as they are', () => {
  const error = new EngineError('ENGINE_UNAVAILABLE', 'refused');
  expect(whoIsRefused(error, 'take snapshots')).toBe(error);
});
