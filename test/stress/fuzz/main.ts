/**
 * `make fuzz`: tries changed inputs on each of Raftsman's own parsers, guided by the branches that they reach. Inputs
 * with a new path stay in the cache for the next run. An input on which a parser fails is stored in `found`, and the
 * tests try it from then on.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { cacheRoot } from '../../../hack/kubernetes/places.ts';
import { bundleTarget } from './bundle.ts';
import type { Report, Setting } from './fuzz.ts';
import { MAX_BYTES } from './mutate.ts';
import { parsers } from './parsers.ts';

const targets = Object.keys(parsers);
const found = join(import.meta.dirname, 'found');
const corpora = join(cacheRoot(), 'fuzz');
/** How long each parser is tried before the next one, so that a short run reaches all of them. */
const turnMs = 60_000;
/** A parser reads any input in milliseconds. The limit is this long because the machine may be busy. */
const longestMs = 20_000;
const heap = { maxOldGenerationSizeMb: 256, maxYoungGenerationSizeMb: 32 };
/** Memory outside the heap: buffers, zlib and OpenSSL. */
const MAX_MEMORY = 1024 * 1024 * 1024;

const nameOf = (input: Uint8Array): string => createHash('sha256').update(input).digest('hex').slice(0, 16);

function save(folder: string, input: Uint8Array): string {
  mkdirSync(folder, { recursive: true });
  const path = join(folder, nameOf(input));
  if (!existsSync(path)) writeFileSync(path, input);
  return path;
}

const known = (folder: string): Buffer[] =>
  existsSync(folder) ? readdirSync(folder).map((name) => readFileSync(join(folder, name))) : [];

/** The report has no `failure` if the time ended without one. */
async function run(name: string, file: string, seed: number, forMs: number): Promise<Report> {
  const trying = new SharedArrayBuffer(8 + MAX_BYTES);
  const setting: Setting = { seed, untilMs: Date.now() + forMs, known: known(join(corpora, name)), trying };
  const code = `
    import { parentPort, workerData } from 'node:worker_threads';
    const { fuzz, target } = await import(workerData.file);
    parentPort.postMessage(await fuzz(target, workerData.setting));
    process.exit();`;
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`), {
    workerData: { file: pathToFileURL(file).href, setting },
    resourceLimits: heap,
  });
  const state = new Int32Array(trying, 0, 2);
  const ended = new AbortController();
  const { promise, resolve } = Promise.withResolvers<Report>();
  const fail = (why: string) => {
    const input = Buffer.from(new Uint8Array(trying, 8, state[1]!));
    resolve({ tried: state[0]!, kept: [], failure: { input, why } });
  };
  worker.on('message', resolve);
  worker.on('error', (error: Error) => fail(error.stack ?? error.message));
  worker.on('exit', (code) => fail(`the thread ended with ${code}`));
  const watch = async () => {
    for (let [before, since] = [-1, 0]; !ended.signal.aborted;) {
      await delay(250, undefined, { signal: ended.signal }).catch(() => {});
      const now = Atomics.load(state, 0);
      if (now !== before) [before, since] = [now, Date.now()];
      else if (now > 0 && Date.now() - since > longestMs) fail(`it takes longer than ${longestMs / 1000} s`);
      if (process.memoryUsage.rss() > MAX_MEMORY) fail(`it takes more than ${MAX_MEMORY / 2 ** 20} MiB`);
    }
  };
  const watching = watch();
  const report = await promise;
  ended.abort();
  await watching;
  await worker.terminate();
  return report;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
      only: { type: 'string', multiple: true, default: targets },
    },
  });
  const unknown = values.only.find((name) => !targets.includes(name));
  if (unknown !== undefined) {
    console.error(`fuzz: there is no "${unknown}", but ${targets.join(', ')}`);
    return 2;
  }
  const endsAt = Date.now() + Number(values.minutes) * 60_000;
  const turn = Math.min(turnMs, (endsAt - Date.now()) / values.only.length);
  const folder = join(corpora, '.bundles');
  const files = new Map<string, string>();
  for (const name of values.only) {
    const file = join(folder, `${name}.mjs`);
    await bundleTarget(name, file);
    files.set(name, file);
  }
  console.log(`seed ${values.seed}, ${values.only.length} parsers, ${Math.round(turn / 1000)} s each in turn`);
  const totals = new Map<string, number>();
  const failed = new Map<string, string>();
  for (let seed = Number(values.seed); Date.now() < endsAt && failed.size < files.size; seed++) {
    for (const [name, file] of files) {
      if (failed.has(name) || Date.now() >= endsAt) continue;
      const { tried, kept, failure } = await run(name, file, seed, Math.min(turn, endsAt - Date.now()));
      for (const input of kept) save(join(corpora, name), input);
      totals.set(name, (totals.get(name) ?? 0) + tried);
      console.log(`${name.padEnd(8)} ${String(tried).padStart(8)} inputs, ${kept.length} of them went a new way`);
      if (failure === undefined) continue;
      failed.set(name, save(join(found, name), failure.input));
      console.log(`${name}: ${failure.why}\n  the input: ${failed.get(name)}`);
    }
  }
  const all = [...totals.values()].reduce((sum, each) => sum + each, 0);
  console.log(`${all} inputs, ${failed.size} of ${files.size} parsers fell over one`);
  return failed.size === 0 ? 0 : 1;
}

process.exitCode = await main();
