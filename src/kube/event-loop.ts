/**
 * Code that goes through many objects awaits `othersTurn` between any two of them. After ten milliseconds of such work,
 * in however many places, timers, sockets and probes get their turn of the event loop. Like `clock.ts`, this file lies
 * below the rooms that need it.
 */
const MAX_TURN_MS = 10;

/** When the work of this turn began; undefined before the first of it. */
let since: number | undefined;
/** Callers whose work goes on in a later turn. Each turn serves one of them, the first that came. */
const waiting: (() => void)[] = [];

/** Undefined, which need not be awaited, while there is time left. */
export function othersTurn(): Promise<void> | undefined {
  if (since === undefined) begin();
  else if (performance.now() - since >= MAX_TURN_MS) return new Promise((resolve) => waiting.push(resolve));
  return undefined;
}

function begin(): void {
  since = performance.now();
  setImmediate(() => {
    since = undefined;
    const next = waiting.shift();
    if (next === undefined) return;
    begin();
    next();
  });
}
