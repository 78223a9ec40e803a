/**
 * What a shell offers at the Tab key. kubectl's own completion asks for it, with the words so far and the one that is
 * being typed.
 */
import { engineTypes } from '../../api/engine.ts';
import {
  raftClient,
  raftCluster,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../api/kinds.ts';
import { targetName } from '../../api/restore.ts';
import { namespaces } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { outcomeOf } from '../../operator/health/rows.ts';
import { modes } from '../archive/history-flags.ts';
import { spellsKind } from './flags/object-names.ts';
import {
  describeFlag,
  type FlagName,
  flags,
  flagsOf,
  formatsOf,
  isVerb,
  parseLoosely,
  parseWords,
  verbs,
} from './flags/plugin-flags.ts';
import type { Screen } from './screen.ts';
import { Session } from './session.ts';

/** The last line tells the shell whether to offer the names of files. */
const WITH_FILES = ':0';
const WITHOUT_FILES = ':4';
const TIMEOUT_MS = 3_000;

export async function complete(argv: readonly string[], screen: Screen): Promise<number> {
  const [before, typed = ''] = [argv.slice(0, -1), argv.at(-1)];
  // A shell shows every word of a failure in the middle of the line.
  const offers = await offersAfter(before, typed, screen).catch(() => []);
  screen.print(offers ? [...offers.filter((offer) => offer.startsWith(typed)), WITHOUT_FILES] : [WITH_FILES]);
  return 0;
}

/** Each may have a tab and an explanation after it. Undefined: files. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
async function offersAfter(
  before: readonly string[],
  typed: string,
  screen: Screen,
): Promise<readonly string[] | undefined> {
  const awaited = Object.entries(flags).find(
    ([name, flag]) =>
      'value' in flag && [`--${name}`, `-${'short' in flag && flag.short}`].includes(before.at(-1) ?? ''),
  );
  const given = parseLoosely(awaited ? before.slice(0, -1) : before);
  const [verb, ...after] = given.words;
  const [cluster, ...words] = isVerb(verb) ? parseWords(verb, after) : [];
  const looking = async (look: (session: Session) => Promise<readonly string[]>) => {
    const session = await Session.open(given, screen, AbortSignal.timeout(TIMEOUT_MS));
    return look(session).finally(() => session.close());
  };
  const named = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name);
  const members = () =>
    looking(async (session) => (await session.cluster(cluster ?? '')).status?.members?.map(({ name }) => name) ?? []);
  const restores = (hasEnded: boolean) =>
    looking(async (session) =>
      named(
        (await session.visible(raftRestore)).filter(
          (restore) => targetName(restore) === cluster && hasEnded === (outcomeOf(restore) !== 'Running'),
        ),
      ),
    );
  switch (awaited?.[0] as FlagName | undefined) {
    case undefined:
      break;
    case 'namespace':
      return looking(async (session) => named(await session.visible(namespaces)));
    case 'store':
      return looking(async (session) => named(await session.visible(raftSnapshotStore)));
    case 'client':
      return verb === 'connect' ? looking(async (session) => named(await session.visible(raftClient))) : [];
    case 'member':
      return members();
    case 'engine':
      return engineTypes;
    case 'output':
      return isVerb(verb) ? formatsOf(verb) : [];
    case 'mode':
      return verb === 'verify' ? ['Restore', 'Checksum'] : modes;
    case 'resume':
      return restores(false);
    case 'what':
      return ['put', 'delete'];
    case 'file':
    case 'kubeconfig':
      return undefined;
    default:
      return [];
  }
  if (before.includes('--')) return undefined;
  if (!isVerb(verb)) return Object.entries(verbs).map(([name, { help }]) => `${name}\t${help}`);
  if (typed.startsWith('-')) return flagsOf(verb).map((name) => `--${name}\t${describeFlag(verb, name).help}`);
  if (verbs[verb].words[1] === 0) return [];
  if (cluster === undefined) {
    if (verbs[verb].takes === 'POLICY')
      return looking(async (session) => named(await session.visible(raftSnapshotPolicy)));
    const [kind = '', name] = typed.split('/');
    const start = name !== undefined && spellsKind(kind, raftCluster) ? `${kind}/` : '';
    return looking(async (session) => named(await session.clusters()).map((cluster) => start + cluster));
  }
  if ((verb === 'move-leader' || verb === 'replace') && words.length === 0) return members();
  const snapshots = () =>
    looking(async (session) =>
      named((await session.visible(raftSnapshot)).filter(({ spec }) => spec.clusterName === cluster)),
    );
  if (verb === 'verify' && words.length === 0) return snapshots();
  if (verb !== 'restore' && verb !== 'undelete') return [];
  if (words.join(' ') === 'undo') return restores(true);
  // The names of deleted objects are only in a snapshot, which takes too long for a key press.
  if (verb === 'undelete') return words.length === 0 ? ['namespace', 'crd', 'deployment', 'undo'] : [];
  if (words.join(' ') === 'snapshot') return snapshots();
  return momentWords.get(words.join(' ')) ?? [];
}

/** What may follow the first words of a moment. */
const momentWords = new Map([
  ['', ['before', 'revision', 'snapshot', 'newest', 'last', 'yesterday', 'undo']],
  ['before', ['deletion', 'revision']],
  ['before deletion', ['of']],
  ['newest', ['backup']],
  ['last', ['moment']],
]);
