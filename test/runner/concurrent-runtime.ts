import { createRequire } from 'node:module';

// The package's types describe its CommonJS module, so that one is loaded.
const { default: Runtime } = createRequire(import.meta.url)('jest-runtime') as typeof import('jest-runtime');

/**
 * Jest refuses `import()` between two tests. It takes the end of one concurrent test for that, although others still
 * run. Raftsman loads much of its code when it needs it, so those would fail by chance. Here Jest is between tests only
 * when none runs.
 */
export default class ConcurrentRuntime extends Runtime {
  #running = 0;

  override enterTestCode(): void {
    this.#running += 1;
    super.enterTestCode();
  }

  override leaveTestCode(): void {
    this.#running -= 1;
    if (this.#running === 0) super.leaveTestCode();
  }
}
