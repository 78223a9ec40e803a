/** Fills a volume with thousands of snapshots, far sooner than a store that syncs each. */
import { existsSync, linkSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type ArchiveFacts, factsText, keyOfFacts, parseFacts } from '../../../src/archives/stores/archive-facts.ts';

/** Copies of an archive from each of the hours before it. `change` gets the number of each, the oldest first. */
export function addEarlierCopies(
  volume: string,
  key: string,
  count: number,
  change: (number: number) => Partial<ArchiveFacts> = () => ({}),
): void {
  const beside = join(volume, keyOfFacts(key)!);
  const facts = existsSync(beside) ? parseFacts(readFileSync(beside, 'utf8')) : undefined;
  const newest = facts ? Date.parse(facts.createdAt!) : Date.now();
  for (let number = 0; number < count; number++) {
    const time = newest - (count - number) * 3_600_000;
    const copy = `${dirname(key)}/hourly-${Math.floor(time / 60_000)}-0badcafe.snap`;
    linkSync(join(volume, key), join(volume, copy));
    if (facts === undefined) continue;
    const own = { ...facts, createdAt: new Date(time).toISOString(), ...change(number) };
    writeFileSync(join(volume, keyOfFacts(copy)!), factsText(own));
  }
}
