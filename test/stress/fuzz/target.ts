/** What the fuzzer needs to know about a parser. */
export interface Target {
  /** Valid inputs to begin with. */
  seeds(): Promise<readonly Buffer[]> | readonly Buffer[];
  /** Words that the parser looks for, and that random changes would not find. */
  readonly words?: readonly string[];
  /** Throws if the parser fails. It is right to refuse an input with an error that callers expect. */
  take(input: Buffer): Promise<void>;
  /** Called after the last input. */
  close?(): Promise<void>;
}

/** Ignores errors with these names, which callers expect. Any other error is a finding. */
export async function refusedBy(names: readonly string[], read: () => unknown): Promise<void> {
  try {
    await read();
  } catch (error) {
    if (!names.includes((error as Error).name)) throw error;
  }
}

/** The input in one piece or in two. Its last bytes say where it is cut. A parser must give the same result. */
export async function* pieces(input: Buffer): AsyncGenerator<Buffer> {
  const at = input.length < 3 ? 0 : input.readUInt16LE(input.length - 2) % input.length;
  if (at > 0) yield Buffer.from(input.subarray(0, at));
  yield Buffer.from(input.subarray(at));
}
