/** One line on a terminal that shows that a long command still works. */
import type { Terminal } from './terminal.ts';

const EVERY_MS = 1_000;

/** The line gives way to all other output, and ends with the first result: a pager may have the terminal by then. */
export function showProgress(io: Terminal, name: string): Terminal & Disposable {
  const { stdout, stderr, writeBytes } = io;
  let [seconds, read, isDrawn] = [0, '', false];
  const draw = () => {
    stderr(`\r${name}: ${++seconds} s${read}\x1b[K`);
    isDrawn = true;
  };
  const timer = io.showsProgress ? setInterval(draw, EVERY_MS).unref() : undefined;
  const erase = () => {
    if (isDrawn) stderr('\r\x1b[K');
    isDrawn = false;
  };
  const end = () => {
    clearInterval(timer);
    erase();
  };
  const after =
    <T>(first: () => void, write: (output: T) => void) =>
    (output: T) => {
      first();
      write(output);
    };
  return {
    ...io,
    stdout: after(end, stdout),
    writeBytes: writeBytes && after(end, writeBytes),
    stderr: after(erase, stderr),
    onProgress(bytes, totalBytes) {
      read = `, ${Math.round(bytes / 1e6)}${totalBytes ? ` of ${Math.round(totalBytes / 1e6)}` : ''} MB read`;
    },
    [Symbol.dispose]: end,
  };
}
