/**
 * Measures how soon a learner with an empty disk serves. etcd keeps its whole log in memory for the first hundred
 * entries only. After that, a new member gets a snapshot first. If that already has its announcement, it may wait seven
 * seconds for it.
 */
import { type Kind, withBoth } from './members.ts';
import { median, type Pair, row, title } from './table.ts';

/** How many learners join in each round, for each kind of member, before there are a hundred entries and after. */
const joins = 4;
const puts = 150;
/** etcd's requests time out after five seconds and two election timeouts. */
const lateMs = 5_000;

export async function benchJoin(kinds: readonly [ours: Kind, theirs: Kind], rounds: number): Promise<void> {
  const short: Pair<number>[] = [];
  const long: Pair<number>[] = [];
  for (let round = 0; round < rounds; round++) {
    await withBoth(kinds, async (ours, theirs) => {
      const join = async (pairs: Pair<number>[]) => {
        for (let n = 0; n < joins; n++) pairs.push({ ours: await ours.joinMs(), theirs: await theirs.joinMs() });
      };
      await join(short);
      await ours.put(puts);
      await theirs.put(puts);
      await join(long);
    });
  }
  title(
    `ms from the start of a learner until it serves, ${rounds * joins} joins of each kind in turn: median, worst, late`,
  );
  row('', 'ours', 'worst', '> 5 s', 'etcd', 'worst', '> 5 s');
  row('short log', ...told(short, 'ours'), ...told(short, 'theirs'));
  row(`${puts} puts`, ...told(long, 'ours'), ...told(long, 'theirs'));
}

function told(pairs: readonly Pair<number>[], side: keyof Pair<number>): number[] {
  const times = pairs.map((pair) => pair[side]);
  return [Math.round(median(times)), Math.round(Math.max(...times)), times.filter((ms) => ms > lateMs).length];
}
