/** The members' answers about the user in the Secrets, and how long the client's certificate is valid. */
import { describe, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../../hack/kubernetes/certificates.ts';
import type { EngineType } from '../../../../src/api/engine.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import { certificateSaid } from '../../../../src/operator/clusters/external/external-status.ts';
import {
  type KnownRights,
  rightsIn,
  whoAreWe,
} from '../../../../src/operator/resources/external-members/external-rights.ts';
import type { PollAnswer } from '../../../../src/operator/runtime/polls.ts';

const user = (...roles: string[]): PollAnswer<KnownRights> => ({
  value: { user: { name: 'backup', roles } },
  failures: 0,
});
const refused = new EngineError('ENGINE_FORBIDDEN', 'no');

describe('rights', () => {
  test.each<[string, PollAnswer<KnownRights>, unknown]>([
    ['no user is needed', { value: {}, failures: 0 }, 'enough'],
    ['root', user('reads', 'root'), 'enough'],
    [
      'a role that may only read',
      user('reads'),
      {
        lack: expect.stringMatching(
          /has the role reads, and needs root\. As root run: etcdctl user grant-role backup root$/,
        ),
      },
    ],
    ['no role', user(), { lack: expect.stringMatching(/it has no role, and/) }],
    [
      'a password that was changed since',
      { ...user('root'), failures: 1, error: refused },
      { obstacle: { reason: 'AuthenticationRequired', message: expect.stringMatching(/user backup/) } },
    ],
    ['no answer', { failures: 1, error: new EngineError('ENGINE_UNAVAILABLE', 'timeout') }, 'enough'],
  ])('%s', (_, answer, expected) => {
    expect(rightsIn(answer, 'Etcd', { user: { name: 'backup', password: 'p' } })).toEqual(expected);
  });
});

describe('members of another kind than spec.external.engine says', () => {
  const node = { value: { node: 'http://e is a node of Raftsman' }, failures: 0 };
  const wrong = (message: string) => ({
    obstacle: { reason: 'WrongEngine', message: expect.stringContaining(message) },
  });
  test.each<[string, EngineType, PollAnswer<KnownRights>, unknown]>([
    ['a node declared as etcd', 'Etcd', node, wrong('http://e is a node of Raftsman')],
    [
      'an etcd declared as a node',
      'Embedded',
      { value: {}, failures: 0 },
      wrong('set spec.external.engine to Etcd, or leave it out'),
    ],
    ['a node', 'Embedded', node, 'enough'],
  ])('%s', (_, engine, answer, expected) => {
    expect(rightsIn(answer, engine)).toEqual(expected);
  });
  test('only a server without any users is taken for a node of Raftsman', async () => {
    expect(await whoAreWe(Promise.reject(new EngineError('ENGINE_MISTAKEN', 'a node')))).toEqual({ node: 'a node' });
    await expect(whoAreWe(Promise.reject(refused))).rejects.toBe(refused);
  });
});

describe('the certificate of the client', () => {
  const pem = Buffer.from(issue(newAuthority('ca'), { commonName: 'backup', hosts: [] }).certificate);
  const end = Date.parse(certificateSaid(pem, new Date())!.expires);
  const day = 86_400_000;
  test.each<[string, number, string]>([
    ['long before its end', end - 90 * day, 'True Valid'],
    ['on its last day', end - day, 'False ExpiresSoon'],
    ['after its end', end + 1, 'False CertificateExpired'],
  ])('%s', (_, now, expected) => {
    const { status, reason } = certificateSaid(pem, new Date(now))!.condition;
    expect(`${status} ${reason}`).toBe(expected);
  });
  test('a malformed one is reported by the connection to the members', () => {
    expect(certificateSaid(Buffer.from('-----BEGIN'), new Date())).toBeUndefined();
  });
});
