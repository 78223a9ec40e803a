import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { checkKey, readFirst, readingsOf } from '../../../src/archives/stores/archive-key.ts';
import { StoreError, type StoreErrorCode } from '../../../src/archives/stores/store.ts';

const refusal = (code: StoreErrorCode, message: string = code) => new StoreError(code, message);

/** Reads from a store with these answers. Other keys are missing. */
function reader(answers: Readonly<Record<string, string | StoreError>>) {
  return async (key: string) => {
    const answer = answers[key] ?? refusal('STORE_KEY_MISSING', `no ${key}`);
    if (typeof answer === 'string') return answer;
    throw answer;
  };
}

describe('the key for reading an archive', () => {
  test('is first looked up as the store’s own key, and then as the bucket lists it', () => {
    expect(readingsOf('default/demo/a.snap', 'backups/prod')).toEqual(['default/demo/a.snap']);
    expect(readingsOf('backups/prod/default/demo/a.snap', 'backups/prod')).toEqual([
      'backups/prod/default/demo/a.snap',
      'default/demo/a.snap',
    ]);
    expect(readingsOf('backups/production/a.snap', 'backups/prod')).toEqual(['backups/production/a.snap']);
    expect(readingsOf('prod', 'prod')).toEqual(['prod']);
    expect(readingsOf('default/demo/a.snap')).toEqual(['default/demo/a.snap']);
  });

  test('finds only archives of the namespace to which the store is limited', () => {
    expect(readingsOf('team/demo/a.snap', undefined, 'team')).toEqual(['team/demo/a.snap']);
    expect(readingsOf('team-b/demo/a.snap', undefined, 'team')).toEqual([]);
    expect(readingsOf('team', undefined, 'team')).toEqual([]);
    // If the store's prefix has the name of the namespace, every reading still leads to the namespace's own archives.
    expect(readingsOf('team/demo/a.snap', 'team', 'team')).toEqual(['team/demo/a.snap']);
    expect(readingsOf('team/team/demo/a.snap', 'team', 'team')).toEqual(['team/team/demo/a.snap', 'team/demo/a.snap']);
    expect(readingsOf('team/other/demo/a.snap', 'team', 'team')).toEqual(['team/other/demo/a.snap']);
  });

  test('never leaves the folder, whatever the key and the prefix are', async () => {
    const path = fc.array(fc.constantFrom('a', 'b', '..', '.', '', 'a-b'), { minLength: 1, maxLength: 4 });
    const name = fc.option(fc.constantFrom('a', 'b'), { nil: undefined });
    await fc.assert(
      fc.property(
        path,
        fc.option(fc.constantFrom('a', 'a/b'), { nil: undefined }),
        name,
        (names, prefix, namespace) => {
          const key = names.join('/');
          const valid = key !== '' && names.every((one) => one !== '.' && one !== '..');
          if (!valid) {
            expect(() => readingsOf(key, prefix, namespace)).toThrow('is not a key');
            return;
          }
          for (const reading of readingsOf(key, prefix, namespace)) {
            expect(reading.split('/').filter((one) => one === '.' || one === '..')).toEqual([]);
            expect([key, `${prefix}/${reading}`]).toContain(reading === key ? reading : key);
            if (namespace !== undefined) expect(reading.startsWith(`${namespace}/`)).toBe(true);
          }
        },
      ),
      { seed: 20261217, numRuns: 3000 },
    );
  });

  test('can be any that S3 allows, while new archives get a simple one', () => {
    for (const key of ['.nightly/db@prod 2026-01-01T02:30.snap', '/a//b', 'über/*?#%', '-', 'k'.repeat(1024)]) {
      expect(readingsOf(key)).toEqual([key]);
    }
    for (const key of ['', 'a\n', 'a/../b', '.', 'é'.repeat(513)])
      expect(() => readingsOf(key)).toThrow('is not a key');
    for (const key of ['.a', 'a b', 'a:b', '/a', 'a//b', '']) expect(() => checkKey(key)).toThrow('is not a key');
    expect(checkKey('ns/demo/a_b-1.snap')).toBe('ns/demo/a_b-1.snap');
  });

  test('has the first meaning that exists, and a refused one may be missing', async () => {
    const readings = ['p/k', 'k'];
    expect(await readFirst('p/k', readings, reader({ 'p/k': 'first', k: 'second' }))).toBe('first');
    expect(await readFirst('p/k', readings, reader({ k: 'second' }))).toBe('second');
    expect(await readFirst('p/k', readings, reader({ 'p/k': refusal('STORE_ACCESS_DENIED'), k: 'second' }))).toBe(
      'second',
    );
  });

  test('is not replaced by another one if it cannot be looked up, and the error has the refusal rather than the missing file', async () => {
    const readings = ['p/k', 'k'];
    const cases: [Readonly<Record<string, string | StoreError>>, string][] = [
      [{ 'p/k': refusal('STORE_UNREACHABLE'), k: 'second' }, 'STORE_UNREACHABLE'],
      [{ k: refusal('STORE_UNREACHABLE') }, 'STORE_UNREACHABLE'],
      [{ k: refusal('STORE_ACCESS_DENIED') }, 'STORE_ACCESS_DENIED'],
      [{ 'p/k': refusal('STORE_ACCESS_DENIED') }, 'STORE_ACCESS_DENIED'],
      [{}, 'no p/k'],
    ];
    for (const [answers, message] of cases) {
      await expect(readFirst('p/k', readings, reader(answers))).rejects.toThrow(message);
    }
    await expect(readFirst('x/k', [], reader({}))).rejects.toMatchObject({
      code: 'STORE_KEY_INVALID',
      message: expect.stringContaining('"x/k" is no archive of this namespace'),
    });
  });
});
