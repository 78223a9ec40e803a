/** Keeps a few calls to the members under way. */

const underWay = 16;

/** After a failure it begins nothing new, and rejects when the calls under way have ended. */
export async function runSideBySide<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  let next = 0;
  const failures: unknown[] = [];
  const takeItems = async () => {
    while (next < items.length && failures.length === 0) await work(items[next++]!).catch((e) => failures.push(e));
  };
  await Promise.all(Array.from({ length: underWay }, takeItems));
  if (failures.length > 0) throw failures[0];
}
