/** Cipher suites by their names in Go, and so in etcd. */

import { nearest } from '../../base/did-you-mean.ts';
import { knownSuites, newestSuites } from '../../base/embedded-limits.ts';
import { wrongFlag } from './node-error.ts';

/** As OpenSSL wants them; undefined if none are chosen. Throws NODE_FLAG_INVALID. */
export function ciphersOf(names: readonly string[]): string | undefined {
  const chosen = names.filter((name) => !newestSuites.includes(name));
  if (names.length === 0) return undefined;
  const found = chosen.map((name) => {
    const its = knownSuites.get(name);
    if (its !== undefined) return its;
    const near = nearest(name, knownSuites.keys());
    throw wrongFlag(
      'cipher-suites',
      `${name} is unknown here, or not safe any more${near === undefined ? '' : `: the nearest is ${near}`}`,
    );
  });
  return [...newestSuites, ...found].join(':');
}
