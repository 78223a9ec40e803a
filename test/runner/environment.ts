/** What each test file gets from the harness: a folder of its own, and the time limits of its kind. */
import { chmodSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { relative } from 'node:path';
import v8 from 'node:v8';
import vm from 'node:vm';
import type { EnvironmentContext, JestEnvironmentConfig } from '@jest/environment';
import type { Circus } from '@jest/types';
import { newFolder } from '../setup/folder.ts';
import { limitsOf, root } from './suites.ts';
import { watch } from './watchdog.ts';

// The package's types describe its CommonJS module, so that one is loaded.
const { TestEnvironment } = createRequire(import.meta.url)(
  'jest-environment-node',
) as typeof import('jest-environment-node');

// Test files and the processes that they start inherit this, so none of them uses a cloud login of this machine.
process.env['RAFTSMAN_LOGIN_ENDPOINT'] = 'none';

// Raftsman's programs tune V8 for their whole process. Here that is a worker, which runs many files. The later ones
// would run without the optimizing compiler, or collect garbage most of their time.
const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  if (flag.endsWith('-expose-gc')) setFlagsFromString(flag);
};

export default class Environment extends TestEnvironment {
  readonly #folder = newFolder();
  readonly #testMs: number;
  readonly #unwatch: () => void;

  constructor(config: JestEnvironmentConfig, context: EnvironmentContext) {
    // Jest puts a proxy in front of a file's globals, and has no setting against it. Then each use of `Math` or
    // `Buffer` is a call into C++, which makes tests that compute several times slower. A plain context has its globals
    // as Node has them.
    const { createContext } = vm;
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
    const file = relative(root, context.testPath);
    const { testMs, patienceMs } = limitsOf(file, config.projectConfig.displayName?.name ?? '');
    this.#testMs = testMs;
    this.#unwatch = watch(file, testMs);
    // Some tests act as another user, in a folder that they open to that user.
    chmodSync(this.#folder, 0o711);
    Object.assign(this.global.process.env, {
      RAFTSMAN_TEST_FOLDER: this.#folder,
      RAFTSMAN_TEST_PATIENCE_MS: String(patienceMs),
    });
  }

  handleTestEvent(event: Circus.Event, state: Circus.State): void {
    if (event.name === 'setup') state.testTimeout = this.#testMs;
  }

  override async teardown(): Promise<void> {
    this.#unwatch();
    await super.teardown();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
