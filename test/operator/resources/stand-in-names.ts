/**
 * Replaces the cluster's DNS inside a member's process. It reads the names of pods from a file that the node writes.
 */
import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { isIP } from 'node:net';
import { promisify } from 'node:util';

const file = process.env['RAFTSMAN_STAND_IN_HOSTS'];
const real = dns.lookup;

type Callback = (error: Error | null, address: string | dns.LookupAddress[], family?: number) => void;

function lookup(name: string, options: dns.LookupOptions | Callback, callback?: Callback): void {
  const done = callback ?? (options as Callback);
  const [, member, server] =
    /^(?:([a-z0-9-]+)\.[a-z0-9-]+-peers|([a-z0-9-]+-archive-\w+))\.[a-z0-9-]+\.svc$/.exec(name) ?? [];
  const pod = member ?? server;
  if (file === undefined || pod === undefined) {
    (real as unknown as (...args: unknown[]) => void)(name, options, callback);
    return;
  }
  const address = (JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>)[pod];
  process.nextTick(() => {
    if (address === undefined) done(Object.assign(new Error(`ENOTFOUND ${name}`), { code: 'ENOTFOUND' }), '');
    else if (typeof options === 'object' && options.all) done(null, [{ address, family: isIP(address) }]);
    else done(null, address, isIP(address));
  });
}

dns.lookup = lookup as typeof dns.lookup;
// gRPC uses this form.
dns.promises.lookup = promisify(lookup) as unknown as typeof dns.promises.lookup;
// Members import the function by its name.
syncBuiltinESMExports();
