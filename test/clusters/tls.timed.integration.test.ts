import { expect, test } from '@jest/globals';
import { plane } from '../controllers/plane.ts';
import { LONGEST_PAUSE_MS, rotateWhileWriting } from './tls/rotation.ts';

test('writes never pause for long while the operator replaces certificates and CA', async () => {
  const server = await plane('controllers-tls-timed');
  try {
    expect(await rotateWhileWriting(server)).toBeLessThan(LONGEST_PAUSE_MS);
  } finally {
    await server.stop();
  }
});
