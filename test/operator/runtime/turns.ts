/**
 * Measures whether long work lets other tasks have their turn of the event loop. It counts the work in each turn, and
 * uses no clock.
 */
export interface Turns {
  /** One piece of work that takes at least so many milliseconds. */
  work(milliseconds: number): void;
  /** Resolves when `pieces` were done, with the largest number that was done in one turn. */
  mostIn(pieces: number): Promise<number>;
}

export function countTurns(): Turns {
  let done = 0;
  let inTurn = 0;
  let most = 0;
  return {
    work(milliseconds) {
      for (const end = performance.now() + milliseconds; performance.now() < end;);
      done++;
      most = Math.max(most, ++inTurn);
    },
    async mostIn(pieces) {
      while (done < pieces) {
        await new Promise((resolve) => setImmediate(resolve));
        inTurn = 0;
      }
      return most;
    },
  };
}
