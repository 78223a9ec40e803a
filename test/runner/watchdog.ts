/** Jest's time limit is a timer, so it never ends a test in an endless loop. A second thread does. */
import { writeSync } from 'node:fs';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';

type Word = { readonly file: string; readonly limitMs: number } | undefined;

let dog: Worker | undefined;

/** Ends this process if it runs no timer for `limitMs`. Returns the function that ends the watch. */
export function watch(file: string, limitMs: number): () => void {
  dog ??= new Worker(import.meta.filename, { execArgv: ['--disable-warning=ExperimentalWarning'] });
  dog.unref();
  const tell = (word: Word) => dog!.postMessage(word);
  tell({ file, limitMs });
  const beating = setInterval(tell, limitMs / 10, { file, limitMs }).unref();
  return () => {
    clearInterval(beating);
    tell(undefined);
  };
}

if (!isMainThread) {
  let bite: NodeJS.Timeout | undefined;
  parentPort!.on('message', (word: Word) => {
    clearTimeout(bite);
    if (word === undefined) return;
    bite = setTimeout(() => {
      writeSync(2, `${word.file} has computed for ${word.limitMs / 1000} s without a pause, so its process is ended\n`);
      process.kill(process.pid, 'SIGKILL');
    }, word.limitMs);
  });
}
