/**
 * `raftsman archive put-back`: writes keys, or objects of Kubernetes, of a moment into running members, without the
 * operator.
 */
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { formatKindAndName, listChecked, listOutermost, listPlanned, listWritten } from '../../put-back/name-list.ts';
import { openWay } from '../../put-back/open-way.ts';
import { countDone, countPreview } from '../../put-back/preview-counts.ts';
import { describePreview, describeWritten, formatRows } from '../../put-back/preview-lines.ts';
import { type Planned, planPutBack, writePutBack } from '../../put-back/put-back.ts';
import { type Named, PutBackError, type PutBackWay } from '../../put-back/put-back-way.ts';
import type { PutBackSelection } from '../../put-back/selection.ts';
import { askMembers } from '../ask-members.ts';
import { UsageError } from '../flag-table.ts';
import type { PutBackCommand } from '../history-flags.ts';
import type { Terminal } from '../terminal.ts';
import { type Looking, type View, withLooking } from './looking.ts';
import type { Selected } from './selection.ts';
import { findOnlyKey, formatCommand, formatMembers, toFlags, toSourceWords, withoutPassword } from './typed-command.ts';

export const putBack = (command: PutBackCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withLooking(command, io, signal, async (looking) => {
    const view = await looking.open(command.at, command.until);
    const { undo } = command;
    const selection = toSelection(command, view.selected);
    const way = await openWay(selection, signal, undo === undefined ? undefined : { base: undo });
    await askMembers(command.into, io.env, (engine, endpoints) =>
      planAndWrite(command, looking, view, way, engine.keys(endpoints, { signal })),
    );
  });

function toSelection({ mode, undo, until }: PutBackCommand, selected: Selected): PutBackSelection {
  if (selected.of === 'keys') {
    if (until !== undefined) throw new UsageError('--until is for objects of Kubernetes: leave it out');
    const { names, prefix } = selected;
    return { keys: { ...(names.length > 0 ? { names: [...names] } : { prefix }), mode: mode ?? 'Missing' } };
  }
  if (mode !== undefined && mode !== 'Missing')
    throw new UsageError(
      `--mode ${mode} is for keys. For an object that was changed, use get --for-replace and kubectl replace`,
    );
  if (undo !== undefined) throw new UsageError('--undo is for keys. To undo objects, delete them with kubectl');
  const { namespaces, kinds, names } = selected.selector;
  const listOrNone = (list: readonly string[] = []) => (list.length === 0 ? undefined : [...list]);
  return {
    objects: {
      namespaces: listOrNone(namespaces),
      kinds: listOrNone(kinds),
      names: listOrNone(names),
      ...(until &&
        ('time' in until
          ? { deletedUntil: new Date(until.time).toISOString() }
          : { deletedUntilRevision: until.revision })),
      etcdPrefix: selected.kubernetes.prefix,
    },
  };
}

async function planAndWrite(
  command: PutBackCommand,
  { io, signal, note }: Looking,
  view: View,
  way: PutBackWay,
  live: LiveKeys,
): Promise<void> {
  const say = (...lines: string[]) => io.stdout(`${lines.join('\n')}\n`);
  const planned = await planPutBack(way, view.past, live);
  const { preview, steps } = planned.plan;
  const head =
    command.undo === undefined ? `From revision ${view.past.revision}:` : `To undo, from revision ${command.undo}:`;
  say(head, formatRows(describePreview(countPreview(preview), listPlanned(preview))));
  const { deletedBefore } = planned.plan;
  if (deletedBefore !== undefined)
    say(
      `To get the objects that were deleted shortly before, too, use --at ${deletedBefore - 1} --until ${planned.base}.`,
    );
  if (steps.length === 0) return say('There is nothing to write.');
  if (!command.isConfirmed) {
    const pause = view.selected.of === 'objects' ? ' Pause Argo CD or Flux first if they would delete this again.' : '';
    return say(`Nothing was written. To write it, add --yes.${pause}`);
  }
  // Before the first write, since an interrupted run needs it too.
  if (view.selected.of === 'keys' && command.undo === undefined) say(...adviseKeyUndo(command, view, planned));
  const wait = io.env['RAFTSMAN_CHECK_AFTER_MS'];
  const checkAfterMs = wait ? Number(wait) : undefined;
  const onWritten = () => note('written. Checking in 10 s whether it stays');
  const done = await writePutBack(way, planned, live, { signal, onWritten, checkAfterMs });
  const names = { ...listWritten(preview, done.written), ...listChecked(done.checked) };
  const warning = done.written.warnings ?? [];
  const needsRestart = warning.some(({ reason }) => reason === 'RestartNeeded');
  const found = countPreview({ ...preview, warnings: warning }).warnings;
  const warnings = describePreview({ warnings: found }, { warning }).slice(1);
  say(needsRestart ? 'Written:' : 'Done:', formatRows([...describeWritten(countDone(done), names), ...warnings]));
  if (view.selected.of === 'objects' && done.written.count > 0) say(...adviseObjectUndo(names['comes back'] ?? []));
  if (needsRestart)
    throw new PutBackError(
      'PUT_BACK_RESTART_NEEDED',
      'the objects are back, but not safe yet. Restart kube-controller-manager now',
    );
}

function adviseKeyUndo(command: PutBackCommand, { past }: View, { base }: Planned): string[] {
  const { selection, mode, into } = command;
  const words = [
    ...['raftsman', 'archive', 'put-back', ...toSourceWords(command, findOnlyKey(past)), ...selection.words],
    ...toFlags({ prefix: selection.prefix, at: past.revision, mode, into: formatMembers(into) }),
    ...toFlags({
      'into-tls-dir': into.isLocal ? undefined : into.tlsFolder,
      'into-user': withoutPassword(into),
      undo: base,
    }),
  ];
  return [`To undo it, until the members compact revision ${base}:`, `  ${formatCommand(words)} --yes`];
}

/** Through the API server: deleted in etcd, objects would skip their finalizers. */
export function adviseObjectUndo(back: readonly Named[]): string[] {
  const commands = [...Map.groupBy(listOutermost(back), ({ namespace }) => namespace)].map(([namespace, objects]) => {
    const names = objects.map(formatKindAndName);
    return `  ${formatCommand(['kubectl', 'delete', ...names, ...toFlags({ namespace })])}`;
  });
  const hasClaims = back.some(({ kind }) => kind === 'PersistentVolumeClaim');
  return [
    'To undo it:',
    ...commands,
    ...(hasClaims ? ['Deleting a claim also deletes its data, unless its volume has the policy Retain.'] : []),
  ];
}
