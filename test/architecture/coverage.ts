/** Finds the statements that a run of Jest has proven. Only the titles of passed tests count. */
import { idsIn, isKnown } from '../../hack/generate/conformance.ts';
import { type StatementId, statements } from './statements.ts';

/** The fields of Jest's results that are used here. */
export interface Run {
  readonly testResults: readonly {
    readonly testFilePath: string;
    readonly testResults: readonly { readonly fullName: string; readonly status: string }[];
  }[];
}

/** Statements that no passed test of the run names. Skipped and failed tests prove nothing. */
export function unproven({ testResults }: Run): readonly StatementId[] {
  const passed = testResults.flatMap((file) => file.testResults).filter(({ status }) => status === 'passed');
  const proven = new Set(passed.flatMap(({ fullName }) => idsIn(fullName)).filter(isKnown));
  return (Object.keys(statements) as StatementId[]).filter((id) => !proven.has(id));
}

/** Whether all of these files ran, and no test was left out by its name. Otherwise the coverage means nothing. */
export function isWhole(run: Run, files: readonly string[], namePattern: string | undefined): boolean {
  const ran = new Set(run.testResults.map(({ testFilePath }) => testFilePath));
  return !namePattern && files.every((file) => ran.has(file));
}
