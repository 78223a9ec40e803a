import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { clampNumbers, generate } from '../../../hack/generate/etcd-messages.ts';
import { newFolder } from '../../setup/folder.ts';

const committed = join(import.meta.dirname, '../../../src/etcd/gen');

function files(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

function inFolder(use: (folder: string) => void): void {
  const folder = newFolder();

  use(folder);
}

test('the committed code is the generator’s output for the protos', () =>
  inFolder((folder) => {
    generate(folder);
    expect(files(folder)).toEqual(files(committed));
  }));

test('a release of the generator that throws for large numbers in other words is noticed', () =>
  inFolder((folder) => {
    const thrown = 'throw new globalThis.Error("Value is larger than Number.MAX_SAFE_INTEGER")';
    writeFileSync(join(folder, 'kv.ts'), `${thrown};\nthrow new RangeError("too small")`);
    expect(() => clampNumbers(folder)).toThrow(/ts-proto/);
  }));
