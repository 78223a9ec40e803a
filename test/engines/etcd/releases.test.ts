import { describe, expect, test } from '@jest/globals';
import { profileOf } from '../../../src/engines/register.ts';

const etcd = profileOf('Etcd');

describe('a cluster that is restored from an archive of etcd', () => {
  test.each([
    ['3.5.21', '3.5.37'],
    ['3.6.0', undefined],
    ['v3.5.37', '3.5.37'],
    ['3.7.0', '3.7.5'],
    // These releases are newer than all that Raftsman knows. Members have run them, and no older release reads their
    // data.
    ['3.5.99', '3.5.99'],
    ['3.6.99', '3.6.99'],
    ['v3.9.1', '3.9.1'],
    ['3.4.34', undefined],
    ['main', undefined],
    ['', undefined],
  ])('%j runs %j by default', (archived, expected) => {
    expect(etcd.restoredVersion(archived)).toBe(expected);
  });

  test.each([
    ['3.5.21', '3.5.37', undefined],
    ['3.5.21', '3.6.18', undefined],
    ['3.5.21', '3.7.5', undefined],
    ['3.6.18', '3.6.4', undefined],
    ['main', '3.6.18', undefined],
    ['3.7.0', '3.6.18', 'does not read data of 3.7: set engine.version to 3.7.5'],
    ['3.6.8', '3.5.37', undefined],
    ['3.7.5', '3.5.37', 'could never be updated with its data, which 3.6 does not read: set engine.version to 3.7.5'],
    ['3.9.1', '3.7.5', 'set engine.version to 3.9.1'],
  ])('%s into %s: %j', (archived, target, expected) => {
    const reason = etcd.cannotRestore(archived, target);
    if (expected === undefined) expect(reason).toBeUndefined();
    else expect(reason).toContain(expected);
  });

  test('can start with the default version', () => {
    for (const archived of ['3.4.34', '3.5.0', '3.6.0', '3.6.99', '3.7.0', '3.12.0'])
      expect(etcd.cannotRestore(archived, etcd.restoredVersion(archived) ?? etcd.defaultVersion)).toBeUndefined();
  });
});
