/**
 * Two stores in one process. Both use the same names for their credentials, so in the environment each name begins with
 * the store's part. No server gets the credentials of the other store, and an SDK that searches the environment does
 * not find them.
 */
import type { Environment } from './store.ts';

/**
 * `source`: archives are read there. `target`: archives are written there. `copy1`, `copy2`: further stores of
 * `job follow`.
 */
export type StorePart = 'source' | 'target' | `copy${number}`;

const ofAnyPart = /^(SOURCE|TARGET|COPY\d+)_/;

/** The beginning of the names of its variables. */
export function variablePrefix(part: StorePart): string {
  return `${part.toUpperCase()}_`;
}

/** The environment of one store: its own variables under their usual names, and those that belong to no part. */
export function environmentOf(environment: Environment, part: StorePart): Environment {
  const prefix = variablePrefix(part);
  const all = Object.entries(environment);
  return Object.fromEntries([
    ...all.filter(([name]) => !ofAnyPart.test(name)),
    ...all.filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value]),
  ]);
}
