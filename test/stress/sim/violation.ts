/** A broken promise. In another run, the message for the same promise differs only in names and numbers. */
export class Violation extends Error {
  override readonly name = 'Violation';

  /** The message without names and numbers. */
  get kind(): string {
    return kindOf(this.message);
  }
}

const kindOf = (message: string): string => message.replaceAll(/"[^"]*"|\d+/g, '#');
