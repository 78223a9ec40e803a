/** Preloaded into a member: names below `.test` are this machine, and take as long as three questions of 800 ms. */
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';

const real = dns.lookup as (...args: unknown[]) => void;
function lookup(name: string, ...rest: unknown[]): void {
  if (name.endsWith('.test')) setTimeout(() => real('127.0.0.1', ...rest), 2400);
  else real(name, ...rest);
}
Object.assign(dns, { lookup });
syncBuiltinESMExports();
