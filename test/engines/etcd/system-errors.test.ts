import { expect, test } from '@jest/globals';
import { crash } from '../../../src/engines/etcd/etcd-crash.ts';

const endWith = (error: string) => JSON.stringify({ level: 'fatal', msg: 'failed to open WAL', error });

test.each([
  'stale file handle',
  'stale NFS file handle',
  'no locks available',
  'disk quota exceeded',
  'transport endpoint is not connected',
  'operation not permitted',
  'connection timed out',
  'host is down',
  'device or resource busy',
  'resource temporarily unavailable',
  'no such device',
])('a log that the storage does not open is not damaged: %s', (reason) => {
  expect(crash(endWith(`open /var/lib/raftsman/member/wal/0.wal: ${reason}`)).verdict).toBeUndefined();
});

test('a log with a wrong checksum is', () => expect(crash(endWith('wal: crc mismatch')).verdict).toBe('corrupt'));
