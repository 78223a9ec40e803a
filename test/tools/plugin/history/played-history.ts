import type { OnChange } from '../../../../src/archives/state/state-history.ts';

/**
 * Each step is one revision, from 2 on. `+key` puts, `~key` puts with a lease, and `-key` deletes. A value is its
 * revision.
 */
export function play(steps: readonly string[], oldest = 1) {
  const states = [new Map(), new Map()];
  const records: { key: string; revision: number; isDeletion: boolean; lease: string }[] = [];
  for (const step of steps) {
    const state = new Map(states.at(-1));
    const revision = states.length;
    for (const word of step.split(' ')) {
      const key = word.slice(1);
      const before = state.get(key);
      const isDeletion = word[0] === '-';
      if (isDeletion && !before) continue;
      const record = { key, revision, isDeletion, lease: word[0] === '~' ? '7' : '0' };
      const life = { version: (before?.version ?? 0) + 1, createRevision: before?.createRevision ?? revision };
      records.push({ ...record, ...life });
      if (isDeletion) state.delete(key);
      else state.set(key, records.at(-1));
    }
    states.push(state);
  }
  const kept = records.filter((record) => record.revision > oldest || states[oldest]!.get(record.key) === record);
  const history = {
    oldest,
    newest: states.length - 1,
    *changes(onChange: OnChange) {
      for (const record of kept) {
        const key = Buffer.from(record.key, 'latin1');
        onChange(
          key,
          { ...record, keyAt: 0, keyEnd: key.length } as never,
          record.revision,
          record.isDeletion,
          () => key,
        );
      }
    },
  };
  return { history, states, records };
}
