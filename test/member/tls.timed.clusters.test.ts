import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { endSecured, refuseStrangers, replaceAuthority, type Secured, startSecured } from './tls-cluster.ts';

let secured: Secured;
beforeAll(async () => {
  secured = await startSecured();
});
afterAll(() => endSecured(secured));

test('no client waits while members refuse strangers', async () => {
  expect(await refuseStrangers(secured)).toBeLessThan(3000);
});

test('no write waits long while members take new certificates and a new authority', async () => {
  expect(await replaceAuthority(secured)).toBeLessThan(3000);
});
