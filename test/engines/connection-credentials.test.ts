import { expect, test } from '@jest/globals';
import { identitiesIn } from '../../src/engines/connection-credentials.ts';

test.each([
  ['with quotes and a line break', Buffer.from('"hvs.abc"\r\n')],
  ['in UTF-16', Buffer.from('\ufeffhvs.abc\r\n', 'utf16le')],
  ['in UTF-16 without a byte order mark', Buffer.from('hvs.abc\r\n', 'utf16le')],
])('a token in a Secret works %s', (_, token) => expect(identitiesIn([{ token }])).toEqual([{ token: 'hvs.abc' }]));
