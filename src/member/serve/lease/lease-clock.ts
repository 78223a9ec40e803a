/** The time by which leases end. It never goes back, whatever happens to the machine's date. */
export interface LeaseClock {
  /** Milliseconds. */
  now(): number;
  /** Returns a function that cancels the action. */
  after(ms: number, action: () => void): () => void;
}

export const machineClock: LeaseClock = {
  now: () => performance.now(),
  after: (ms, action) => {
    const timer = setTimeout(action, ms);
    return () => clearTimeout(timer);
  },
};
