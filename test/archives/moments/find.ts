/** Asks a store for a moment as a Job does, and tells the data. */

import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type ChangeName, parseChangeKey } from '../../../src/archives/changes/change-keys.ts';
import type { JobRequest, RequestOf } from '../../../src/archives/contract/job-requests.ts';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { openMoment } from '../../../src/archives/moments/open-moment.ts';
import { type ClusterArchives, tryPlans } from '../../../src/archives/moments/try-plans.ts';
import type { HistoryOptions } from '../../../src/archives/state/open-history.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { newFolder } from '../../setup/folder.ts';
import { toArguments } from '../../tools/jobs/job-arguments.ts';
import { type ArchivedCluster, minute } from '../changes/archived-cluster.ts';

const { signal } = new AbortController();
export const atRevision = (revision: number): Moment => ({ kind: 'revision', revision });
export const atMinute = (number: number): Moment => ({ kind: 'time', time: minute(number) });
export const last: Moment = { kind: 'last' };
export const near = (revision: number, number: number) =>
  `revision ${revision} (${new Date(minute(number)).toISOString()})`;

export async function find(
  { store }: { store: Store },
  moment: Moment,
  more: Partial<ClusterArchives & HistoryOptions> = {},
) {
  const archives = { store, prefix: 'prod/demo/', signal, ...more };
  const { found, refusals, warnings } = await tryPlans(archives, moment, async (plan, wanted) => {
    const { history, revision, notes = [], close } = await openMoment(store, plan, wanted, archives);
    try {
      const { keys, hash } = await history.fingerprint(revision, { folder: tmpdir() });
      return { revision, notes, base: plan.objects[0], data: { keys, hash } };
    } finally {
      await close();
    }
  });
  return { ...found, notes: [...found.notes, ...refusals, ...warnings] };
}

/** `keys`: the folder with the encryption keys. */
interface Volume {
  readonly path: string;
  readonly keys?: string;
}

export const findNewest = (bucket: Volume, newest: RequestOf<'find'>['newest'] = {}) =>
  runInBucket(bucket, { verb: 'find', newest, prefix: 'prod/demo/' });

/** Resolves to the result of a Job. */
export async function runInBucket({ path, keys }: Volume, request: JobRequest) {
  const result = `${newFolder()}/result`;
  const spec = { volume: { claimName: 'c' }, encryption: keys && { secretName: 'keys' } };
  const store = { RAFTSMAN_STORE: JSON.stringify(spec), RAFTSMAN_STORE_MOUNT: path, RAFTSMAN_STORE_KEYS: keys };
  const env = { ...store, RAFTSMAN_TERMINATION_LOG: result, RAFTSMAN_PROGRESS_PORT: '0' };
  await runJob(toArguments(request), env, { stdout() {}, stderr() {} });
  return JSON.parse(readFileSync(result, 'utf8'));
}

export const whole = (cluster: ArchivedCluster, revision: number) => ({
  revision,
  data: cluster.fingerprints.get(revision),
});

/**
 * A store whose lists end at the first object that `isHidden` picks, and do not say so. `after`: where a list begins.
 */
export function withShortLists(
  store: Store,
  isHidden: (name: ChangeName, after: string | undefined) => boolean,
): Store {
  const list: Store['list'] = async function* (prefix, options) {
    for await (const object of store.list(prefix, options)) {
      const name = parseChangeKey(object.key);
      if (name && isHidden(name, options?.after)) return;
      yield object;
    }
  };
  return new Proxy(store, {
    get(_, name: keyof Store) {
      const value = name === 'list' ? list : store[name];
      return typeof value === 'function' ? value.bind(store) : value;
    },
  });
}
