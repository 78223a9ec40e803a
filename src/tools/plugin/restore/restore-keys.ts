/** `restore` with `--prefix` or `--key`, and its undo. */
import { isDeepStrictEqual } from 'node:util';
import type { AnyCluster } from '../../../api/cluster.ts';
import { raftRestore } from '../../../api/kinds.ts';
import type { KeysTarget } from '../../../api/put-back.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { outcomeOf } from '../../../operator/health/rows.ts';
import { modes } from '../../archive/history-flags.ts';
import { parseChoice, UsageError } from '../flags/flag.ts';
import type { PastMoment } from '../flags/moment-words.ts';
import type { PluginFlags } from '../flags/plugin-flags.ts';
import { manifestOf, printManifest } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { findWritableCluster, finishPutBack, requestPreview } from './put-back.ts';
import { type DescribedSource, findSource } from './restore-source.ts';

type Keys = Pick<KeysTarget, 'prefix' | 'names' | 'mode'>;

/** The most that `spec.target.keys.names` takes. */
const MAX_KEYS = 64;

/** Undefined if no keys are selected, so that all data are meant. Throws UsageError. */
export function parseKeys(flags: PluginFlags): Keys | undefined {
  const { prefix, key, mode: typed, into, size, replicas, engine } = flags;
  if (prefix === undefined && key === undefined) {
    if (typed === undefined) return undefined;
    throw new UsageError('--mode is for some keys: add --prefix or --key');
  }
  if (prefix !== undefined && key !== undefined) throw new UsageError('use --prefix or --key, not both');
  if ((into ?? size ?? replicas ?? engine) !== undefined)
    throw new UsageError(
      '--prefix and --key write into this cluster: leave out --into, --size, --replicas and --engine',
    );
  if (flags['restore-users']) throw new UsageError('--restore-users is for all data: leave out --prefix and --key');
  // A variable that a script has not set must not select all keys.
  if (prefix === '' || key?.includes(''))
    throw new UsageError(`--${key ? 'key' : 'prefix'} is empty: name the keys to put back`);
  const names = key && [...new Set(key)];
  if (names && names.length > MAX_KEYS)
    throw new UsageError(`--key is given more than ${MAX_KEYS} times: use --prefix`);
  const mode = parseChoice('mode', typed, modes);
  return { ...(names ? { names } : { prefix }), ...(mode && { mode }) };
}

export async function restoreKeys(
  session: Session,
  clusterName: string,
  moment: PastMoment,
  keys: Keys,
): Promise<void> {
  const cluster = await findWritableCluster(session, clusterName);
  await putKeysBack(session, await findSource(session, clusterName, moment, cluster), { clusterName, ...keys });
}

export async function undoKeys(session: Session, undone: RaftRestore): Promise<void> {
  const { name } = undone.metadata;
  await findWritableCluster(session, targetName(undone));
  const source = { source: { undoOf: name }, data: `those from before RaftRestore ${name}` };
  await putKeysBack(session, source, undone.spec.target.keys!);
}

async function putKeysBack(session: Session, { source, data }: DescribedSource, keys: KeysTarget): Promise<void> {
  const manifest = await manifestOf(session, raftRestore, keys.clusterName, { source, target: { keys } });
  if (session.flags['dry-run']) return printManifest(session, manifest);
  await finishPutBack(session, await requestPreview(session, manifest), { data });
}

/**
 * The restore of keys that `undo` means. Undefined if it means a restore of all data: that is the named one, or it came
 * after each put-back.
 * `keys`: only a restore of these counts.
 */
export async function findKeysToUndo(
  session: Session,
  cluster: AnyCluster,
  named: string | undefined,
  keys: Keys | undefined,
): Promise<RaftRestore | undefined> {
  const { name } = cluster.metadata;
  const restores = await listWritten(session, name, named);
  const isMeant = ({ spec: { target } }: RaftRestore) =>
    !keys || (target.keys?.prefix === keys.prefix && isDeepStrictEqual(target.keys?.names, keys.names));
  const last = restores.findLast(isMeant);
  if (keys && !last)
    throw new Failure(`no RaftRestore has put these keys back into ${name}, so there is nothing to undo`);
  const replacedAt = cluster.status?.pastRestores?.at(-1)?.time ?? '';
  if (!last || last.spec.target.cluster || (!keys && named === undefined && replacedAt > lastWriteOf(last)))
    return undefined;
  if (last.spec.target.objects)
    throw new Failure(
      `RaftRestore ${last.metadata.name} has brought objects back into ${name}. Name another restore after undo, or print the commands that delete them again:`,
      pluginCommand('undelete', session.ref(name), `undo ${last.metadata.name}`),
    );
  if (outcomeOf(last) === 'Running')
    throw new Failure(`RaftRestore ${last.metadata.name} has not ended: wait for its end, and then undo it`);
  if (last.spec.source.undoOf !== undefined)
    throw new Failure(
      `RaftRestore ${last.metadata.name} is the undo of ${last.spec.source.undoOf}. To put the keys back again, repeat that restore. To undo an earlier one, name it after undo`,
    );
  return last;
}

const lastWriteOf = ({ status }: RaftRestore): string => status?.completionTime ?? status?.putBack?.since ?? '';

/** The restores that have changed the data of a cluster, the last one last. With `named`, only that one. */
export async function listWritten(
  session: Session,
  cluster: string,
  named: string | undefined,
): Promise<RaftRestore[]> {
  const all =
    named === undefined
      ? await session.visible(raftRestore)
      : [await session.client.find(raftRestore, session.ref(named), { signal: session.signal })].flatMap(
          (restore) => restore ?? [],
        );
  const hasWritten = ({ status: { putBack, replacement } = {} }: RaftRestore) =>
    putBack?.mayHaveWritten || putBack?.written !== undefined || replacement?.undoUntil !== undefined;
  return all
    .filter((restore) => targetName(restore) === cluster && hasWritten(restore))
    .sort((a, b) => lastWriteOf(a).localeCompare(lastWriteOf(b)));
}
