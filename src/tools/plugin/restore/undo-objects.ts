/**
 * `undelete CLUSTER undo`: prints the commands that delete the objects again. Deleting them in etcd would skip their
 * finalizers.
 */

import { quoteWord } from '../../../base/quote-word.ts';
import { formatKindAndName, listOutermost } from '../../put-back/name-list.ts';
import type { Named } from '../../put-back/put-back-way.ts';
import { plain } from '../screen.ts';
import { Failure, type Session } from '../session.ts';
import { readNames } from './put-back-log.ts';
import { listWritten } from './restore-keys.ts';

/** `named`: the RaftRestore. Default: the last one that has brought objects back. */
export async function printUndo(session: Session, cluster: string, named: string | undefined): Promise<void> {
  const { screen, flags } = session;
  await session.cluster(cluster);
  const run = (await listWritten(session, cluster, named)).findLast(({ spec }) => spec.target.objects);
  if (!run)
    throw new Failure(
      `no RaftRestore ${named === undefined ? '' : `"${named}" `}has brought objects back into ${cluster}, so there is nothing to undo`,
    );
  const { job, written, comesBack = [] } = run.status?.putBack ?? {};
  const objects = written && (await readNames(session, run))?.['comes back'];
  if (!objects)
    throw new Failure(
      `the names are in the log of Job ${job}, which has not ended, is gone, or is one that you may not read. Delete the objects with kubectl: ${comesBack.map(({ kind, count }) => `${kind} ${count}`).join(', ')}`,
    );
  const commands = formatDeletions(objects);
  if (flags.output) screen.data(commands, flags.output);
  else screen.print(commands);
  if (objects.length < written.count) screen.tell(`The log names only ${objects.length} of ${written.count} objects.`);
  if (objects.some(({ kind }) => kind === 'PersistentVolumeClaim'))
    screen.tell('This deletes claims. A volume with the reclaim policy Delete then loses its data.');
  screen.tell(
    `Nothing was changed. These commands undo RaftRestore ${run.metadata.name}. A namespace or a CRD takes its newer objects with it. Replace CONTEXT with the context of the Kubernetes that keeps its data in ${cluster}.`,
  );
}

/**
 * The plugin's own context may be that of another Kubernetes, with a namespace of the same name. So the user has to
 * fill one in.
 */
export function formatDeletions(objects: readonly Named[]): string[] {
  return listOutermost(objects)
    .toReversed()
    .map((object) => {
      const words = [formatKindAndName(object), ...(object.namespace === undefined ? [] : ['-n', object.namespace])];
      return plain(`kubectl --context CONTEXT delete --ignore-not-found ${words.map(quoteWord).join(' ')}`);
    });
}
