/** What a person reads about archives that no encryption key opens, and the commands that bring the key back. */
import { findCondition } from '../../api/conditions.ts';
import { DECRYPTS, type RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { addEntry, findFreeId } from '../../base/key-commands.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import { KEY_REASONS, lacksKey, newestFirst } from '../resources/backups/restorable.ts';
import { ACCEPT_LOST_KEY } from '../resources/labels.ts';
import { kubectlCommand, namedAs } from './cluster-state.ts';
import type { Step } from './finding.ts';

export interface LackingKeys {
  readonly reason: string;
  readonly title: string;
  readonly message: string;
  readonly steps: readonly Required<Step>[];
  /** The newest first. */
  readonly snapshots: readonly RaftSnapshot[];
}

const MAX_NAMED = 3;

const reasonOf = ({ status }: RaftSnapshot): string => findCondition(status?.conditions, DECRYPTS)?.reason ?? '';
const idOf = ({ status }: RaftSnapshot): string => status?.lackingKeyId ?? 'unknown';

/** Undefined if all archives of the store among `snapshots` open, or if a user has accepted their loss. */
export function describeLackingKeys(
  store: RaftSnapshotStore,
  snapshots: readonly RaftSnapshot[],
  now: number,
): LackingKeys | undefined {
  const { metadata, spec } = store;
  const acceptedUntil = readAccepted(store, now);
  const open = snapshots
    .filter((snapshot) => snapshot.spec.storeName === metadata.name && lacksKey(snapshot))
    .filter(({ status }) => !(Date.parse(status?.completionTime ?? '') <= (acceptedUntil ?? 0)))
    .sort(newestFirst);
  const recent = open.filter((snapshot) => reasonOf(snapshot) !== KEY_REASONS.removedEarlier);
  const lacking = recent.length > 0 ? recent : open;
  const [newest] = lacking;
  if (newest === undefined) return undefined;
  const id = idOf(newest);
  const reason = reasonOf(newest);
  const ids = [...new Set(lacking.map(idOf))];
  const named = `${ids.length === 1 ? 'key' : 'keys'} ${ids.slice(0, MAX_NAMED).join(', ')}${ids.length > MAX_NAMED ? ' and more' : ''}`;
  const title = `${lacking.length === 1 ? '1 archive lacks' : `${lacking.length} archives lack`} the encryption ${named}`;
  const count = lacking.filter((snapshot) => idOf(snapshot) === id).length;
  const others = lacking.length - count;
  const isIgnored = acceptedUntil === undefined && metadata.annotations?.[ACCEPT_LOST_KEY] !== undefined;
  const sentences = [
    describeCause(store, id, reason),
    `So ${count === 1 ? '1 archive' : `${count} archives`} in store ${metadata.name} cannot be restored.`,
    ...(others > 0 ? [`${others} more ${others === 1 ? 'lacks' : 'lack'} another key, whose cure comes next.`] : []),
    ...(isIgnored
      ? [`The annotation ${ACCEPT_LOST_KEY} has no effect, because its value is not a time in the past.`]
      : []),
  ];
  const edit = { words: 'Name their Secret in spec.encryption again:', command: commandFor('edit', store) };
  const steps = [...(spec.encryption ? listRepairs(store, id, reason) : [edit]), adviseAccepting(store, newest)];
  return { reason, title, message: sentences.join(' '), steps, snapshots: lacking };
}

/** A time in the future would also cover the archives of the next accident. An hour is left for clocks that differ. */
function readAccepted({ metadata }: RaftSnapshotStore, now: number): number | undefined {
  const value = metadata.annotations?.[ACCEPT_LOST_KEY]?.trim() ?? '';
  const time = /^\d{4}-\d\d-\d\d/.test(value) ? Date.parse(value) : Number.NaN;
  return time <= now + HOUR_MS ? time : undefined;
}

function describeCause({ spec: { encryption }, status }: RaftSnapshotStore, id: string, reason: string): string {
  if (!encryption) return `The store no longer has spec.encryption, which named the Secret with the key ${id}.`;
  const secret = `Secret ${encryption.secretName}`;
  if (reason === KEY_REASONS.replaced) return `The entry ${id} of ${secret} has a new value.`;
  const isGone = status?.triedKeys && !status.triedKeys.entries;
  return isGone ? `${secret}, which had the key ${id}, does not exist.` : `${secret} no longer has the entry ${id}.`;
}

const commandFor = (verb: string, store: RaftSnapshotStore) => kubectlCommand(verb, store.kind, namedAs(store));

/** A store without `keyId` refuses a Secret with two entries, so that field comes first. */
function listRepairs(store: RaftSnapshotStore, id: string, reason: string): Required<Step>[] {
  const { secretName, keyId } = store.spec.encryption!;
  const secret = `${secretName} -n ${store.metadata.namespace}`;
  const entries = store.status?.triedKeys?.entries ?? (reason === KEY_REASONS.replaced ? [id] : undefined);
  const steps: Required<Step>[] = [];
  if (entries === undefined)
    steps.push({ words: 'First create the Secret again:', command: `kubectl create secret generic ${secret}` });
  else if (keyId === undefined && entries.length === 1)
    steps.push({
      words: 'New archives need the present entry. First name it in the store, and in its manifest:',
      command: `${commandFor('patch', store)} --type merge -p '{"spec":{"encryption":{"keyId":"${entries[0]}"}}}'`,
    });
  const freeId = entries?.includes(id) ? findFreeId(`${id.slice(0, 240)}-old`, entries) : id;
  steps.push({
    words: `${steps.length > 0 ? 'Then add' : 'Add'} the old key as a new entry. For OLD_KEY, paste the value of ${id} from your saved Secret:`,
    command: addEntry(secret, entries ?? [], freeId, 'OLD_KEY'),
  });
  return steps;
}

function adviseAccepting(store: RaftSnapshotStore, { status }: RaftSnapshot): Required<Step> {
  const again = store.metadata.annotations?.[ACCEPT_LOST_KEY] === undefined ? '' : ' --overwrite';
  return {
    words:
      "If the old key is lost for good, accept that for the store's archives up to this time. That deletes nothing:",
    command: `${commandFor('annotate', store)} ${ACCEPT_LOST_KEY}=${status?.completionTime}${again}`,
  };
}
