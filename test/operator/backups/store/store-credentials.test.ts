import { describe, expect, test } from '@jest/globals';
import { secretOf } from '../../../../src/archives/stores/store-secret.ts';
import type { Secret } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { judgeSecret, labelLine, STORE_CREDENTIALS } from '../../../../src/operator/backups/store/store-credentials.ts';
import { meta } from '../../resources/objects.ts';

const secret = (data: Readonly<Record<string, string>>, more: { type?: string; labels?: object } = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: meta('cred', { labels: more.labels ?? {} }),
    type: more.type ?? 'Opaque',
    data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')])),
  }) as unknown as Live<Secret>;
const keys = (id: string, key: string, token?: string) => ({
  name: 'cred',
  variables: { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key, AWS_SESSION_TOKEN: token },
});
const usual = keys('AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY');
const own = keys('user', 'password');
const aws = { AWS_ACCESS_KEY_ID: 'id\n', AWS_SECRET_ACCESS_KEY: ' key\r\n', AWS_SESSION_TOKEN: 'token' };
const labelled = { labels: { [STORE_CREDENTIALS]: 'true' } };

describe('a Secret of a store', () => {
  test('gives its credentials under the usual names, without the newline that an editor added', () => {
    for (const allowed of ['Any', 'Labelled'] as const) {
      expect(judgeSecret(usual, secret(aws), allowed)).toEqual({
        kind: 'credentials',
        environment: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' },
        unlabelled: false,
      });
    }
    const withToken = keys('AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN');
    expect(judgeSecret(withToken, secret(aws), 'Labelled')).toMatchObject({
      environment: { AWS_SESSION_TOKEN: 'token' },
    });
  });

  test('gives keys of other names when its label says that it is for a store, or with a warning when any Secret is allowed', () => {
    const other = { user: 'id', password: 'key' };
    const environment = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' };
    expect(judgeSecret(own, secret(other, labelled), 'Labelled')).toEqual({
      kind: 'credentials',
      environment,
      unlabelled: false,
    });
    expect(judgeSecret(own, secret(other), 'Any')).toEqual({ kind: 'credentials', environment, unlabelled: true });
    expect(judgeSecret(own, secret(other), 'Labelled')).toMatchObject({ kind: 'secretRefused', label: true });
    expect(labelLine('cred', 'default')).toBe(
      'kubectl label secret cred --namespace default raftsman.dev/store-credentials=true',
    );
  });

  test('does not give one usual key for another field, where it would be readable', () => {
    for (const wanted of [
      keys('AWS_SECRET_ACCESS_KEY', 'AWS_SECRET_ACCESS_KEY'),
      keys('AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SECRET_ACCESS_KEY'),
    ]) {
      expect(judgeSecret(wanted, secret(aws), 'Labelled').kind).toBe('secretRefused');
    }
  });

  test('with another purpose gives nothing, whatever its keys are called and whatever is allowed', () => {
    for (const type of [
      'kubernetes.io/service-account-token',
      'kubernetes.io/tls',
      'kubernetes.io/dockercfg',
      'kubernetes.io/dockerconfigjson',
      'bootstrap.kubernetes.io/token',
      'helm.sh/release.v1',
    ]) {
      for (const more of [{}, labelled])
        expect(judgeSecret(usual, secret(aws, { type, ...more }), 'Any')).toMatchObject({
          kind: 'secretRefused',
          why: `its type is ${type}`,
          label: false,
        });
    }
    const ours = { 'app.kubernetes.io/managed-by': 'raftsman', ...labelled.labels };
    expect(judgeSecret(usual, secret(aws, { labels: ours }), 'Any').kind).toBe('secretRefused');
    const basic = { type: 'kubernetes.io/basic-auth' };
    expect(judgeSecret(own, secret({ user: 'a', password: 'b' }, basic), 'Any')).toMatchObject({ label: true });
    expect(judgeSecret(own, secret({ user: 'a', password: 'b' }, { ...basic, ...labelled }), 'Any').kind).toBe(
      'credentials',
    );
  });

  test('without a key names the missing one', () => {
    expect(judgeSecret(usual, secret({ AWS_ACCESS_KEY_ID: 'id' }), 'Any')).toEqual({
      kind: 'secretKeyMissing',
      secret: 'cred',
      keys: ['AWS_SECRET_ACCESS_KEY'],
    });
  });

  test('with only white space or quotes under a key lacks it, since a store without credentials would use an identity', () => {
    for (const nothing of [' \n', '""\n'])
      expect(
        judgeSecret(usual, secret({ AWS_ACCESS_KEY_ID: nothing, AWS_SECRET_ACCESS_KEY: 'key' }), 'Any'),
      ).toMatchObject({ kind: 'secretKeyMissing', keys: ['AWS_ACCESS_KEY_ID'] });
  });

  test('for Google gives its key without a label only to Google, since any other endpoint would get its tokens', () => {
    const of = (endpoint?: string) =>
      secretOf({
        gcs: { bucket: 'b', endpoint, credentialsSecret: { name: 'cred', key: 'key.json' } },
        archives: 'AnyNamespace',
      })!;
    const file = secret({ 'key.json': '{}' });
    expect(judgeSecret(of(), file, 'Labelled').kind).toBe('credentials');
    expect(judgeSecret(of('https://storage.example.org'), file, 'Labelled').kind).toBe('secretRefused');
  });

  test('of which one key is enough gives those that exist, and lacks all or none', () => {
    const wanted = {
      name: 'cred',
      variables: { ACCOUNT: 'ACCOUNT', KEY: 'KEY', TOKEN: 'TOKEN' },
      oneOf: ['KEY', 'TOKEN'],
    };
    expect(judgeSecret(wanted, secret({ TOKEN: 't' }), 'Labelled')).toMatchObject({ environment: { TOKEN: 't' } });
    expect(judgeSecret(wanted, secret({ ACCOUNT: 'a' }), 'Any')).toMatchObject({
      kind: 'secretKeyMissing',
      keys: ['KEY', 'TOKEN'],
    });
  });
});
