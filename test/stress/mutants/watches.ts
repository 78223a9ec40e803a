/** Mutants for the rules by which watchers get events. */
import type { Mutant } from './mutant.ts';

const source = 'RS-29';
const checkers = ['watches'] as const;

export const watches: readonly Mutant[] = [
  {
    name: 'event-lost-at-a-compaction',
    rule: 'a watcher that is behind a compaction is told so, and not read what is left',
    source,
    changes: [
      { file: 'member/serve/watch/watch-hub.ts', from: 'else if (from < compactRevision)', to: 'else if (from < 0)' },
    ],
    checkers,
  },
  {
    name: 'event-lost-in-the-turn-of-a-compaction',
    rule: 'what is new is taken from the history before a compaction of the same turn can remove it',
    source,
    changes: [
      { file: 'member/serve/watch/watch-hub.ts', from: 'else if (isHeard) while', to: 'else if (!isHeard) while' },
    ],
    checkers,
  },
  {
    name: 'event-told-twice',
    rule: 'a watcher goes on after the last revision that it was told',
    source,
    changes: [
      {
        file: 'member/serve/watch/watch-events.ts',
        from: 'if (next > this.changes[0]!.modRevision)',
        to: 'if (next < 0)',
      },
    ],
    shows: /^a watcher at/,
    checkers: ['cluster'],
  },
  {
    name: 'event-before-its-commit',
    rule: 'a watcher is told of an event only once it is committed',
    source,
    changes: [{ file: 'member/raft/raft.ts', from: 'asIndex(Math.min(log.commit, log.stable))', to: 'log.stable' }],
    shows: /^a watcher at .* before it is committed/,
    checkers: ['cluster'],
  },
  {
    name: 'progress-ahead-of-events',
    rule: 'a client hears how far its watches are only when all of them are that far',
    source,
    changes: [
      {
        file: 'member/serve/watch/watch-stream.ts',
        from: "      if (state !== 'current') return false;\n",
        to: '',
      },
    ],
    checkers,
  },
];
