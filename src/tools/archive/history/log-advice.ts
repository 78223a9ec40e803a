/** The commands that undo the last change that `raftsman archive log` has listed, the gentlest first. Pure. */
import { qualifyResource } from '../../../archives/kubernetes/object-keys.ts';
import { formatKindAndName } from '../../put-back/name-list.ts';
import type { LogCommand } from '../history-flags.ts';
import type { WayBack } from './list-changes.ts';
import { formatCommand, formatMembers, toFlags, toSourceWords } from './typed-command.ts';
import { formatUndoPatch, type ShownChange } from './undo-patch.ts';

/** The last lines of the list. `change`: the last one, if the user has named its object alone, and has seen its lines. */
export function adviseUndo(
  command: LogCommand,
  key: string | undefined,
  way: WayBack,
  change: ShownChange | undefined,
): string[] {
  const undo = planUndo(way, change, toSourceWords(command, key), command.encryptionConfig);
  if (undo) return [undo.words, ...(undo.command === undefined ? [] : [`  ${undo.command}`])];
  const commands = way.revision === undefined ? [] : adviseCommands(command, key, way, way.revision);
  // Running members have no command that takes a new object back.
  if (way.revision !== undefined && commands.length === 0) return [];
  return [...(way.doubt ? [way.doubt] : []), way.words, ...commands];
}

/** Undefined unless an object was changed. `source`: the words with which `archive get` reads that history. `where`: in which Kubernetes. */
export function planUndo(
  way: WayBack,
  change: ShownChange | undefined,
  source: readonly string[],
  encryptionConfig: string | undefined,
  where = '',
): { readonly words: string; readonly command?: string } | undefined {
  if (way.object === undefined || change === undefined || way.what !== 'changed') return undefined;
  const patch = formatUndoPatch(way.object, change);
  if (patch === undefined)
    return {
      words:
        'The last write has changed only what Kubernetes keeps. To undo the last other change, leave out --with-status.',
    };
  if ('command' in patch) return { words: `To undo this change${where}:`, command: patch.command };
  const keyFile = change === 'encrypted' ? 'FILE' : encryptionConfig;
  const flags = toFlags({ at: way.revision, 'encryption-config': keyFile });
  const get = formatCommand(['raftsman', 'archive', 'get', ...source, ...toSelectorWords(way), ...flags, '--clean']);
  return {
    words: `${patch.obstacle}. This replaces the whole object${where}, so it also takes back all later changes:`,
    command: `${get} | kubectl replace -f -`,
  };
}

/** `key`: the archive that was read, if it is in a store. */
export function adviseCommands(command: LogCommand, key: string | undefined, way: WayBack, revision: number): string[] {
  const { source } = command;
  const { what, object } = way;
  const words = [...toSourceWords(command, key), ...toSelectorWords(way), ...toFlags({ at: revision })];
  const format = (verb: string, ...more: string[]) => formatCommand(['raftsman', 'archive', verb, ...words, ...more]);
  const into = toFlags({ into: source.kind === 'members' ? formatMembers(source) : 'URL' });
  const mode = toFlags({ mode: object ? undefined : way.keys?.mode });
  const opening = toFlags({ 'encryption-config': command.encryptionConfig });
  const steps = {
    'look at it': what !== 'created' && format('get', ...opening, '-o', 'yaml'),
    'put only that back':
      object === undefined || what === 'deleted'
        ? format('put-back', ...into, ...mode)
        : what === 'changed' && `${format('get', ...opening, '--clean')} | kubectl replace -f -`,
    'take all data back': formatWholeWay(command, key, revision),
  };
  return Object.entries(steps).flatMap(([aim, step]) => (step ? [`  ${`${aim}:`.padEnd(19)}  ${step}`] : []));
}

function toSelectorWords({ keys, object, what }: WayBack): string[] {
  if (object === undefined) {
    const { prefix, names = ['KEY'] } = keys ?? {};
    return prefix === undefined ? names.map((name) => (name.startsWith('-') ? 'KEY' : name)) : toFlags({ prefix });
  }
  const { kind, name, namespace, resource, etcdPrefix } = object;
  const others = toFlags({ 'etcd-prefix': etcdPrefix });
  if (resource === 'namespaces' && what === 'deleted') return [...toFlags({ in: name }), ...others];
  return [formatKindAndName({ kind, name, crd: qualifyResource(object) }), ...toFlags({ in: namespace }), ...others];
}

/** Members that run have no such way without an archive. */
function formatWholeWay({ source }: LogCommand, key: string | undefined, revision: number): string | undefined {
  if (source.kind === 'members') return undefined;
  if (source.kind === 'file')
    return `${formatCommand(['raftsman', 'node', `--restore-archive=${source.path}`, `--restore-until=${revision}`])} …`;
  const cluster = source.kind === 'cluster' ? source.cluster.split('/')[1] : key?.split('/').at(-2);
  const history = source.kind === 'cluster' && source.clusterId ? `, clusterId: "${source.clusterId}"` : '';
  return `source: {moment: {storeName: NAME, clusterName: ${cluster ?? 'NAME'}${history}, revision: ${revision}}}`;
}
