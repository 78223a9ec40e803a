/** Keeps faults apart: while one uses something of a member, no other may use or repair it. */
export class Lock {
  #held = false;
  readonly #waiting: (() => void)[] = [];

  /** Undefined if the lock is taken. */
  tryTake(): (() => void) | undefined {
    if (this.#held) return undefined;
    this.#held = true;
    return this.#releaser();
  }

  async take(): Promise<() => void> {
    if (this.#held) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#held = true;
    return this.#releaser();
  }

  /** The next in line gets the lock at once, so that no other can take it in between. */
  #releaser(): () => void {
    let released = false;
    return () => {
      if (released) return;
      released = true;
      const next = this.#waiting.shift();
      if (next) next();
      else this.#held = false;
    };
  }
}
