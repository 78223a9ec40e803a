/**
 * `make bench`. The image has the bundle, so that is what runs. It has to exist before `program.ts` is loaded, which
 * chooses it.
 */
import bundle from '../../test/setup/program-setup.ts';
import removeBundle from '../../test/setup/program-teardown.ts';

await bundle();
try {
  const { bench } = await import('./bench.ts');
  process.exitCode = await bench();
} finally {
  removeBundle();
}
