/** What a cluster that waits for its first data asks of a person, with the commands that answer it. */
import type { RaftCluster } from '../../../../api/cluster.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import { restoreLastCommand, startEmptyCommand } from '../../../health/first-start-words.ts';
import { MISSING_STORE_CURE } from '../../../health/store-troubles.ts';
import type { Offer, SilentStore } from '../../../rebuild/choose-backup.ts';
import { type Advised, advise, offerSteps, type Step } from '../../../resources/conditions/advice.ts';

const EARLIER = 'For earlier data, put a time in place of "last moment"';

const startEmpty = (cluster: RaftCluster): Step => ({ words: 'To start empty:', command: startEmptyCommand(cluster) });

/** With several histories, there is a command for each, and then the one that shows them. */
export function offerData(cluster: RaftCluster, why: string, offers: readonly Offer[]): Advised {
  const restores = offers.map((offer, at) => ({
    words: at === 0 ? 'To restore now:' : 'Or:',
    command: restoreLastCommand(cluster, offer),
  }));
  const look = {
    words: offers.length === 0 ? 'To see its backups:' : 'To compare them first:',
    command: pluginCommand('snapshots', namedAs(cluster)),
  };
  const steps = [startEmpty(cluster), ...restores, ...(offers.length === 1 ? [] : [look])];
  return offerSteps(offers.length === 0 ? why : `${why}. ${EARLIER}`, steps);
}

/** For a wait that ends with this very restore. */
export const offerShortcut = (cluster: RaftCluster, why: string, offer: Offer): Advised =>
  advise(`${why}. ${EARLIER}. To restore now`, restoreLastCommand(cluster, offer));

/** For a silent store, while no other has a backup. An empty start would give up data that it may have. */
export function offerRepair(cluster: RaftCluster, why: string, { name, policyName, silence }: SilentStore): Advised {
  const named = namedAs(cluster);
  const store = { ...named, name };
  if (silence.isRefused)
    return advise(`${why}. To change the store`, kubectlCommand('edit', 'RaftSnapshotStore', store));
  // The message has the cure of a store that exists.
  if (silence.reason !== 'StoreNotFound') return { message: why };
  const kind = policyName ? 'RaftSnapshotPolicy' : 'RaftCluster';
  return advise(
    `${why}. ${MISSING_STORE_CURE}`,
    kubectlCommand('edit', kind, { ...named, name: policyName ?? named.name }),
  );
}
