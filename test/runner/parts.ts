/** Divides test files into parts that take about equally long, for `make test-all PART=3/6`. */
import { Failure } from '../../hack/kubernetes/failure.ts';
import { countWorkers, suiteNames, suiteOf } from './suites.ts';
import { secondsOf, type Times } from './times.ts';

/**
 * `typed`: such as `3/6`. The parts follow the order of the suites, so that few of them start nodes. They are cut for
 * two cores, since each machine must get the same parts.
 */
export function choosePart(files: readonly string[], typed: string, times: Times): string[] {
  const [, wanted = 0, count = 0] = /^(\d\d?)\/(\d\d?)$/.exec(typed)?.map(Number) ?? [];
  if (wanted < 1 || wanted > count)
    throw new Failure('BAD_ARGUMENT', `PART=${typed}: name a part and the number of parts, such as 3/6`);
  let total = 0;
  const placed = suiteNames
    .flatMap((suite) => files.filter((file) => suiteOf(file) === suite))
    .map((file) => {
      const seconds = secondsOf(file, times) / countWorkers(suiteOf(file), 2, Number.POSITIVE_INFINITY);
      total += seconds;
      return { file, middle: total - seconds / 2 };
    });
  return placed.filter(({ middle }) => Math.ceil((middle / total) * count) === wanted).map(({ file }) => file);
}
