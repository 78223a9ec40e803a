import { expect, test } from '@jest/globals';
import { deniedError } from '../../../src/archives/stores/access-token.ts';
import type { StoreSpec } from '../../../src/archives/stores/store.ts';
import { firstThatWorks } from '../../../src/tools/archive/logins/first-that-works.ts';
import { whyWithheld } from '../../../src/tools/archive/logins/logins.ts';

const storeAt = (place: string, endpoint?: string) => ({ [place]: { endpoint } }) as StoreSpec;

test.each([
  ['gcs', undefined, undefined, true],
  ['gcs', 'https://storage.europe-west3.rep.googleapis.com', undefined, true],
  ['gcs', 'http://storage.googleapis.com', undefined, false],
  ['gcs', 'https://storage.googleapis.com.example', undefined, false],
  ['gcs', 'https://a.blob.core.windows.net', undefined, false],
  ['azure', undefined, undefined, true],
  ['azure', 'https://a.blob.core.chinacloudapi.cn/', undefined, true],
  ['azure', 'https://hub.example/a', undefined, false],
  ['azure', 'https://hub.example/a', 'https://hub.example', true],
  ['azure', 'https://hub.example:8443/a', 'https://hub.example', false],
  ['azure', undefined, 'none', false],
])('%s at %s, with RAFTSMAN_LOGIN_ENDPOINT %s, gets a login: %s', (place, endpoint, allowed, gets) => {
  expect(whyWithheld(storeAt(place, endpoint), { RAFTSMAN_LOGIN_ENDPOINT: allowed }) === undefined).toBe(gets);
});

test.each(['gcs', 'azure'])('the environment of tests allows no login for %s', (place) => {
  expect(whyWithheld(storeAt(place), process.env)).toContain('no login is used');
});

test('a command keeps its identity when its login expires', async () => {
  const expired = new Set<string>();
  const tokens = firstThatWorks(
    ['person', 'machine'].map((name) => ({
      name,
      tokens: async () => (expired.has(name) ? Promise.reject(deniedError('expired')) : { value: name, lifetime: 1 }),
      onChosen: () => {},
    })),
  );
  expect((await tokens()).value).toBe('person');
  expired.add('person');
  await expect(tokens()).rejects.toThrow('expired');
});
