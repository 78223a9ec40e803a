/** The commands that undo the last change that `raftsman archive log` has listed, the gentlest first. */
import { qualifyResource } from '../../../archives/kubernetes/object-keys.ts';
import { formatKindAndName } from '../../put-back/name-list.ts';
import type { ChangedObject } from '../change-lines.ts';
import type { LogCommand } from '../history-flags.ts';
import type { UndoAdvice } from './list-changes.ts';
import { isMixed, type Undoing } from './object-undo.ts';
import { planUndo } from './release-undo.ts';
import { formatCommand, formatMembers, toFlags, toSourceWords } from './typed-command.ts';

/** The last lines of the list. `key`: the archive that was read, if it is in a store. */
export async function adviseUndo(
  command: LogCommand,
  key: string | undefined,
  undoing: Pick<Undoing, 'history' | 'way' | 'signal'>,
): Promise<string[]> {
  const { way } = undoing;
  const format = (verb: string, objects: readonly ChangedObject[], flags: readonly string[]) =>
    formatCommand(['raftsman', 'archive', verb, ...toSourceWords(command, key), ...toObjectWords(objects), ...flags]);
  const steps = await planUndo({
    ...undoing,
    formatGet: (object, flags) => format('get', [object], flags),
    formatUndelete: (objects, { since, until }) =>
      format('put-back', objects, toFlags({ at: since - 1, until, into: formatInto(command) })),
    encryptionConfig: command.encryptionConfig,
  });
  if (steps.length > 0)
    return steps.flatMap(({ words, commands = [] }) => [words, ...commands.map((line) => `  ${line}`)]);
  if (isMixed(way))
    return [
      'To undo a change, name its object and its namespace, and add --diff. For deleted objects, add --what delete.',
    ];
  // The last write is often one of the status, and only a diff passes over those.
  if (way.object && way.what === 'changed')
    return command.diff ? [] : ['To see what has changed, and how to undo that, add --diff.'];
  const commands = way.revision === undefined ? [] : adviseCommands(command, key, way, way.revision);
  // No command takes a new object back.
  if (way.revision !== undefined && commands.length === 0) return [];
  return [...(way.caveat ? [way.caveat] : []), way.words, ...commands];
}

export function adviseCommands(
  command: LogCommand,
  key: string | undefined,
  way: UndoAdvice,
  revision: number,
): string[] {
  const { what, object } = way;
  const words = [...toSourceWords(command, key), ...toSelectorWords(way), ...toFlags({ at: revision })];
  const format = (verb: string, ...more: string[]) => formatCommand(['raftsman', 'archive', verb, ...words, ...more]);
  const into = toFlags({ into: formatInto(command) });
  const mode = toFlags({ mode: object ? undefined : way.keys?.mode });
  const opening = toFlags({ 'encryption-config': command.encryptionConfig });
  const steps = {
    'look at it': what !== 'created' && format('get', ...opening, '-o', 'yaml'),
    'put only that back': (object === undefined || what === 'deleted') && format('put-back', ...into, ...mode),
    'take all data back': object === undefined && formatWholeWay(command, key, revision),
  };
  return Object.entries(steps).flatMap(([aim, step]) => (step ? [`  ${`${aim}:`.padEnd(19)}  ${step}`] : []));
}

function toSelectorWords({ keys, object, what }: UndoAdvice): string[] {
  if (object === undefined) {
    const { prefix, names = ['KEY'] } = keys ?? {};
    return prefix === undefined ? names.map((name) => (name.startsWith('-') ? 'KEY' : name)) : toFlags({ prefix });
  }
  const { name, resource, etcdPrefix } = object;
  const isWhole = resource === 'namespaces' && what === 'deleted';
  return isWhole ? toFlags({ in: name, 'etcd-prefix': etcdPrefix }) : toObjectWords([object]);
}

const toObjectWords = (objects: readonly ChangedObject[]): string[] => [
  ...objects.map((object) => formatKindAndName({ ...object, crd: qualifyResource(object) })),
  ...toFlags({ in: objects[0]?.namespace, 'etcd-prefix': objects[0]?.etcdPrefix }),
];

const formatInto = ({ source }: LogCommand): string => (source.kind === 'members' ? formatMembers(source) : 'URL');

/** Members that run have no such way without an archive. */
function formatWholeWay({ source }: LogCommand, key: string | undefined, revision: number): string | undefined {
  if (source.kind === 'members') return undefined;
  if (source.kind === 'file')
    return `${formatCommand(['raftsman', 'node', `--restore-archive=${source.path}`, `--restore-until=${revision}`])} …`;
  const cluster = source.kind === 'cluster' ? source.cluster.split('/')[1] : key?.split('/').at(-2);
  const history = source.kind === 'cluster' && source.clusterId ? `, clusterId: "${source.clusterId}"` : '';
  return `source: {moment: {storeName: NAME, clusterName: ${cluster ?? 'NAME'}${history}, revision: ${revision}}}`;
}
