/** Tokens that clients send, and the setting that chooses their kind. */

import { Jwt } from '../../../../src/member/flags/jwt.ts';
import { parseTokenOptions } from '../../../../src/member/flags/token-options.ts';
import { madeAt } from '../../../../src/member/serve/users/simple-tokens.ts';
import { refusedBy, type Target } from '../target.ts';

const jwt = new Jwt({
  method: 'HS256',
  privateKey: Buffer.from('secret'),
  publicKey: undefined,
  ttlSeconds: 300,
  now: () => 1_800_000_000_000,
});
const good = jwt.issue({ user: 'root', revision: 5 })!;

export const target: Target = {
  words: ['jwt,', 'sign-method=', 'HS256', 'ttl=', '1h30m', 'pub-key=', 'priv-key=', 'bnVsbA', 'e30', 'W10'],
  seeds: () =>
    [good, `${'a'.repeat(16)}.12`, 'jwt,sign-method=RS256,pub-key=a,priv-key=b,ttl=1h2.5ms', 'simple'].map((text) =>
      Buffer.from(text),
    ),
  take: async (input) => {
    const text = input.toString('utf8');
    const identity = jwt.identityOf(text);
    if (identity !== undefined && (identity.user !== 'root' || identity.revision !== 5))
      throw new Error(`an unsigned token is accepted for ${identity.user}`);
    madeAt(text);
    await refusedBy(['FlagFault', 'NodeError'], () => parseTokenOptions(text));
  },
};
