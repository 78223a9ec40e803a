import { expect, test } from '@jest/globals';
import {
  compareData,
  type DataComparison,
  type DataHashes,
  needsWholeRead,
} from '../../../../src/operator/restores/replacement/compare-data.ts';

const archive = { hash: 7, content: 'right' };
const equal = { kind: 'equal' } as const;
const unread = (...doubtful: string[]) => ({ kind: 'unread', doubtful }) as const;
const differs = (...differing: string[]) => ({ kind: 'differs', differing }) as const;
const read = (hash: number, content: string) => ({ hash, content });

test.each<[string, DataHashes, DataHashes[], DataComparison]>([
  ['with the expected quick hash are not read', archive, [{ hash: 7 }, { hash: 7 }], equal],
  ['with another quick hash are read first', archive, [read(7, 'right'), { hash: 8 }], unread('c-1')],
  ['that all have the same wrong quick hash are read', archive, [{ hash: 8 }, { hash: 8 }], unread('c-0', 'c-1')],
  ['with another quick hash may have the right keys', archive, [read(7, 'right'), read(8, 'right')], equal],
  ['that agree, but not with the archive, differ', archive, [read(8, 'x'), read(8, 'x')], differs('c-0', 'c-1')],
  ['are read if the archive has no quick hash', { content: 'right' }, [{ hash: 7 }, { hash: 7 }], unread()],
  ['that were only read are compared too', { content: 'right' }, [{ content: 'wrong' }], differs('c-0')],
  ['without an archive are compared with each other', {}, [{ hash: 8 }, { hash: 8 }], equal],
  ['without an archive differ from the first', {}, [read(7, 'one'), read(8, 'other')], differs('c-1')],
])('members %s', (_, expected, reports, comparison) => {
  const members = reports.map((data, ordinal) => ({ name: `c-${ordinal}`, data }));
  expect(compareData(members, expected)).toEqual(comparison);
  // Otherwise the plan would wait for an answer that the operator never asks for.
  const hashes = reports.map(({ hash }) => hash);
  if (comparison.kind === 'unread') expect(needsWholeRead(hashes, expected)).toBe(true);
});
