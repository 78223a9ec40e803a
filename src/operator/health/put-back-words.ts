/** What lists say of a restore that puts some keys or objects back. They have counts, and no names. */

import { explainPutBackReason } from '../../api/put-back-reasons.ts';
import { type RaftRestore, targetName } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { counted } from '../resources/words/units.ts';
import { explainUnknownQuota } from '../resources/words/unknown-quota.ts';
import { namedAs, pluginCommand } from './cluster-state.ts';
import type { Fact, Named } from './shown.ts';

const keyTerms: Readonly<Record<string, string>> = {
  Created: 'To bring back',
  Overwritten: 'To overwrite',
  Deleted: 'To delete',
};

/** The plan that a put-back asks about. */
export function listPlanFacts({ spec, status }: RaftRestore): Fact[] | undefined {
  if (status?.putBack?.step !== 'Asking') return undefined;
  const { comesBack = [], leftOut = [], warnings = [], olderSnapshot: older, unknownQuota, ...plan } = status.putBack;
  const { keys } = spec.target;
  const explain = (term: string, rows: typeof warnings) =>
    [...new Set(rows.map(({ reason }) => reason))].map((reason): Fact => {
      const count = rows.reduce((sum, row) => sum + (row.reason === reason ? row.count : 0), 0);
      return [term, `${counted(count, keys ? 'key' : 'object')}. ${explainPutBackReason(reason)}`];
    });
  const toFact = (term: string, text: string | undefined): Fact[] => (text ? [[term, text]] : []);
  return [
    ...(keys
      ? comesBack.map(({ kind, count }): Fact => [keyTerms[kind] ?? kind, counted(count, 'key')])
      : toFact('To bring back', comesBack.map(({ kind, count }) => `${count} ${kind}`).join(', '))),
    ...toFact('Older data', older && `from snapshot ${older.name}, since no archive has that moment`),
    ...toFact('Changed', plan.difference),
    ...explain('Left out', leftOut),
    ...explain('Warning', warnings),
    ...toFact('Warning', unknownQuota && explainUnknownQuota(unknownQuota)),
    ...toFact('Atomic', keys && (plan.isAtomic ? 'yes' : 'no, clients can see a part while it is written')),
    ['Written', plan.mayHaveWritten ? 'perhaps a part of an earlier plan' : 'nothing yet'],
  ];
}

/** Whether it is a put-back that may have written something. */
export function hasWritten({ status }: RaftRestore): boolean {
  const { written, mayHaveWritten = false } = status?.putBack ?? {};
  return written ? written.count + written.alreadyThere > 0 : mayHaveWritten;
}

/** Undefined unless it has written. An undo has no undo. */
export function formatUndo(run: RaftRestore): string | undefined {
  return hasWritten(run) && run.spec.source.undoOf === undefined ? formatCommand(run, 'undo') : undefined;
}

/** The command that shows the preview, and asks. */
export const formatResume = (run: RaftRestore): string => formatCommand(run, '--resume');

function formatCommand(run: RaftRestore, word: string): string {
  const { namespace, name } = namedAs(run);
  const verb = run.spec.target.keys ? 'restore' : 'undelete';
  return pluginCommand(verb, { namespace, name: targetName(run) }, `${word} ${name}`);
}

/**
 * The commands that take a part of a snapshot or a moment, with words for the user to fill in.
 * `at` names it for undelete, and `moment` for restore. Only the objects of a Kubernetes can be undeleted.
 */
export const formatPutBacks = (cluster: Named, at: string, moment: string, isKubernetes: boolean): string[] => [
  ...(isKubernetes ? [pluginCommand('undelete', cluster, `KIND/NAME --at ${at}`)] : []),
  pluginCommand('restore', cluster, `${moment} --prefix PREFIX`),
];

/** One is enough, since copies and the records of earlier archives do not tell. */
export const areOfKubernetes = (snapshots: readonly RaftSnapshot[]): boolean =>
  snapshots.some(({ status }) => status?.kubernetes);
