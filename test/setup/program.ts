/** The commands with which tests start Raftsman as a process. */
import { join, resolve } from 'node:path';

/** The folder with the bundle that `program-setup.ts` has made for this run. Without it, tests run the source files. */
const bundle = process.env['RAFTSMAN_TEST_BUNDLE'];
const root = resolve(import.meta.dirname, '../..');

export const mainFile = bundle === undefined ? join(root, 'src/main.ts') : join(bundle, 'main.mjs');

/** A module for `node --import` that resolves the names of pods, in place of the cluster's DNS. */
export const standInNames =
  bundle === undefined ? join(root, 'test/operator/resources/stand-in-names.ts') : join(bundle, 'stand-in-names.mjs');

/** With this variable, processes share the code that Node has compiled. */
export const compiled: NodeJS.ProcessEnv = bundle === undefined ? {} : { NODE_COMPILE_CACHE: join(bundle, 'compiled') };
