/**
 * `raftsman job read NAMESPACE/CLUSTER`: the plugin runs it beside `follow`, in that pod. Its output is only for the
 * plugin, and reaches no log.
 */

import { toChangesPrefix } from '../../archives/changes/change-keys.ts';
import { joinStreams } from '../../archives/stores/piped/pipe-requests.ts';
import { servePiped } from '../../archives/stores/piped/serve-piped.ts';
import { environmentOf } from '../../archives/stores/source-and-target.ts';
import type { Env, Output } from './command-io.ts';
import { storeFrom } from './store-from-env.ts';

export async function runRead([cluster = '']: readonly string[], env: Env, { stderr }: Output): Promise<number> {
  if (!/^[a-z\d-]+\/[a-z\d-]+$/.test(cluster)) {
    stderr('raftsman job read takes NAMESPACE/CLUSTER\n');
    return 2;
  }
  // A user waits for the answer, and can ask again.
  const store = storeFrom({ ...environmentOf(env, 'target'), RAFTSMAN_STORE_PATIENCE: '5' });
  const prefixes = [`${cluster}/`, toChangesPrefix(`${cluster}/`)];
  await servePiped(store, prefixes, joinStreams(process.stdin, process.stdout));
  store.close();
  return 0;
}
