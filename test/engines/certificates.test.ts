import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readEndpoints, withCertificates } from '../../src/engines/endpoints.ts';
import { newFolder } from '../setup/folder.ts';

const root = newFolder();

function folder(name: string): string {
  const path = join(root, name);
  mkdirSync(path);
  for (const file of ['ca.crt', 'tls.crt', 'tls.key']) writeFileSync(join(path, file), `${name} ${file}`);
  return path;
}

test('of several folders, the first with a certificate counts, and a name may contain a comma', async () => {
  const [one, two, odd] = [folder('one'), folder('two'), folder('o,dd')];
  const certificate = async (...folders: string[]) => {
    const [endpoint] = await withCertificates([{ url: 'https://m:2379' }], folders);
    return Buffer.from(endpoint!.tls!.cert!).toString();
  };
  expect(await certificate(one)).toBe('one tls.crt');
  expect(await certificate(one, two)).toBe('one tls.crt');
  expect(await certificate(join(root, 'none'), two)).toBe('two tls.crt');
  expect(await certificate(odd)).toBe('o,dd tls.crt');
  await expect(certificate(join(root, 'none'))).rejects.toThrow(/no tls\.crt in .*none: --tls-dir takes the folder/);
  expect(await withCertificates([{ url: 'http://m:2379' }], undefined)).toEqual([{ url: 'http://m:2379' }]);
});

test('of each file, the one in the first folder counts', async () => {
  const [user, all] = [join(root, 'user'), folder('all')];
  mkdirSync(user);
  for (const [file, text] of Object.entries({ 'ca.crt': 'CA', username: 'u\n', password: 'p' }))
    writeFileSync(join(user, file), text);
  expect(
    await readEndpoints({
      endpoints: ['https://m:2379'],
      credentialsDirs: [join(root, 'none'), user, all],
      serverName: 'etcd',
    }),
  ).toEqual([
    {
      url: 'https://m:2379',
      tls: {
        serverName: 'etcd',
        ca: Buffer.from('CA'),
        cert: Buffer.from('all tls.crt'),
        key: Buffer.from('all tls.key'),
      },
      user: { name: 'u', password: 'p' },
    },
  ]);
});
