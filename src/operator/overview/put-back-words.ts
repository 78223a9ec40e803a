/** What lists say of a restore that puts some keys or objects back. They have counts, and no names. Pure. */
import { isPutBack, type RaftRestore, targetName } from '../../api/restore.ts';
import { counted } from '../resources/units.ts';
import { namedAs, pluginCommand } from './cluster-state.ts';
import type { Named } from './shown.ts';

/** `29 objects`, or `keys` until they are counted. Undefined for a restore of all data. */
export function describePart(run: RaftRestore): string | undefined {
  if (!isPutBack(run)) return undefined;
  const what = run.spec.target.keys ? 'key' : 'object';
  const planned = run.status?.putBack?.comesBack?.reduce((sum, { count }) => sum + count, 0);
  return planned === undefined ? `${what}s` : counted(planned, what);
}

/** The command that shows the preview, and asks. */
export function formatResume(run: RaftRestore): string {
  const { namespace, name } = namedAs(run);
  const verb = run.spec.target.keys ? 'restore' : 'undelete';
  return pluginCommand(verb, { namespace, name: targetName(run) }, `--resume ${name}`);
}

/** The commands that take a part of a snapshot, with words for the user to fill in. */
export const formatPutBacks = (cluster: Named, snapshot: string): string[] => [
  pluginCommand('undelete', cluster, `KIND/NAME --at ${snapshot}`),
  pluginCommand('restore', cluster, `snapshot ${snapshot} --prefix PREFIX`),
];
