/** Loads the product under test: this repository's source, or a copy with one rule disabled. */
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface Product {
  readonly answerMemory: typeof import('../../../src/member/serve/answers/answer-memory.ts');
  readonly answers: typeof import('../../../src/member/serve/answers/large-answers.ts');
  readonly bootstrap: typeof import('../../../src/member/start/bootstrap.ts');
  readonly channel: typeof import('../../../src/member/peers/peer-channel.ts');
  readonly codec: typeof import('../../../src/member/peers/message-codec.ts');
  readonly dataDir: typeof import('../../../src/member/storage/data-dir.ts');
  readonly diverged: typeof import('../../../src/member/start/diverged-member.ts');
  readonly driver: typeof import('../../../src/member/run/raft-driver.ts');
  readonly firstElection: typeof import('../../../src/member/run/first-election.ts');
  readonly flags: typeof import('../../../src/member/flags/node-options.ts');
  readonly identity: typeof import('../../../src/member/peers/member-ids.ts');
  readonly join: typeof import('../../../src/member/start/join.ts');
  readonly lanes: typeof import('../../../src/member/peers/peer-lanes.ts');
  readonly memberDriver: typeof import('../../../src/member/run/member-driver.ts');
  readonly membership: typeof import('../../../src/member/serve/membership.ts');
  readonly startGate: typeof import('../../../src/member/serve/start-gate.ts');
  readonly valueFile: typeof import('../../../src/member/storage/value-file.ts');
  readonly watcher: typeof import('../../../src/member/serve/watch/watcher.ts');
  readonly watchHub: typeof import('../../../src/member/serve/watch/watch-hub.ts');
}

export const ownSource = resolve(import.meta.dirname, '../../../src');

/** Must be called after the clock is installed. */
export async function loadProduct(folder = ownSource): Promise<Product> {
  const load = (file: string): Promise<unknown> => import(pathToFileURL(join(resolve(folder), file)).href);
  const files = {
    answerMemory: 'member/serve/answers/answer-memory.ts',
    answers: 'member/serve/answers/large-answers.ts',
    bootstrap: 'member/start/bootstrap.ts',
    channel: 'member/peers/peer-channel.ts',
    codec: 'member/peers/message-codec.ts',
    dataDir: 'member/storage/data-dir.ts',
    diverged: 'member/start/diverged-member.ts',
    driver: 'member/run/raft-driver.ts',
    firstElection: 'member/run/first-election.ts',
    flags: 'member/flags/node-options.ts',
    identity: 'member/peers/member-ids.ts',
    join: 'member/start/join.ts',
    lanes: 'member/peers/peer-lanes.ts',
    memberDriver: 'member/run/member-driver.ts',
    membership: 'member/serve/membership.ts',
    startGate: 'member/serve/start-gate.ts',
    valueFile: 'member/storage/value-file.ts',
    watcher: 'member/serve/watch/watcher.ts',
    watchHub: 'member/serve/watch/watch-hub.ts',
  } satisfies Record<keyof Product, string>;
  const loaded = Object.entries(files).map(async ([name, file]) => [name, await load(file)]);
  return Object.fromEntries(await Promise.all(loaded)) as Product;
}
