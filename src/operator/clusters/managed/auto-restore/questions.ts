/** What a cluster that waits for its first data asks of a person, with the commands that answer it. */
import type { RaftCluster } from '../../../../api/cluster.ts';
import { findCondition } from '../../../../api/conditions.ts';
import { DECRYPTS } from '../../../../api/snapshot.ts';
import { describeStoreCommand, kubectlCommand, namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import { restoreLastCommand, startEmptyCommand } from '../../../health/first-start-words.ts';
import { MISSING_STORE_CURE } from '../../../health/store-troubles.ts';
import { expectsData, type Offer, type SilentStore } from '../../../rebuild/choose-backup.ts';
import { type Advised, advise, offerSteps } from '../../../resources/conditions/advice.ts';
import { isReadable, lacksSecret, SAVED_SECRETS } from '../../../resources/stores/store-readiness.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { BackupsObserved } from './observe-backups.ts';

const EARLIER = 'For earlier data, put a time in place of "last moment"';

export type Waiting = ClusterObserved & { readonly backups: BackupsObserved };

/** Repairs come first, and the loss last. With several histories, there is a restore for each. */
export function offerData({ cluster, backups }: Waiting, why: string, offers: readonly Offer[]): Advised {
  const stores = backups.stores.flatMap(({ store }) => store ?? []);
  const locked = stores.find(({ status }) => findCondition(status?.conditions, DECRYPTS));
  // Beside a backup that can be restored, the repair of another store can wait.
  const broken = locked ?? (offers.length === 0 && stores.find((store) => !isReadable(store)));
  const repair = broken && {
    words: locked
      ? `First bring back the encryption key, from ${SAVED_SECRETS}. The store's condition ${DECRYPTS} says how:`
      : 'First repair the store, as its condition Ready says:',
    command: describeStoreCommand(namedAs(broken)),
  };
  const look = offers.length !== 1 && {
    words: offers.length === 0 ? 'To see its backups:' : 'To compare them first:',
    command: pluginCommand('snapshots', namedAs(cluster)),
  };
  const restores = offers.map((offer, at) => ({
    words: at === 0 ? 'To restore now:' : 'Or:',
    command: restoreLastCommand(cluster, offer),
  }));
  const loss = {
    words: 'To give up all data of the earlier cluster, and start empty:',
    command: startEmptyCommand(cluster),
  };
  const steps = [repair || [], look || [], restores, loss].flat();
  return offerSteps(offers.length === 0 ? why : `${why}. ${EARLIER}`, steps);
}

/** For a wait that ends with this very restore. */
export const offerShortcut = (cluster: RaftCluster, why: string, offer: Offer): Advised =>
  advise(`${why}. ${EARLIER}. To restore now`, restoreLastCommand(cluster, offer));

/** For a silent store, while no other has a backup. An empty start would give up data that it may have. */
export function offerRepair(
  { cluster, backups }: Waiting,
  why: string,
  { name, policyName, silence }: SilentStore,
): Advised {
  const named = namedAs(cluster);
  const store = { ...named, name };
  if (silence.isRefused)
    return advise(`${why}. To change the store`, kubectlCommand('edit', 'RaftSnapshotStore', store));
  const { status } = backups.stores.find((searched) => searched.name === name)?.store ?? {};
  // `kubectl apply` would also replace an encryption key that is newer than the file.
  if (expectsData(cluster, backups.hasSeed === true) && lacksSecret(status))
    return advise(
      `${why}. To add the missing Secrets from your saved file (AlreadyExists is no fault)`,
      `kubectl create -f ${named.name}-secrets.yaml -n ${named.namespace}`,
    );
  // The message has the cure of a store that exists.
  if (silence.reason !== 'StoreNotFound') return { message: why };
  const kind = policyName ? 'RaftSnapshotPolicy' : 'RaftCluster';
  return advise(
    `${why}. ${MISSING_STORE_CURE}`,
    kubectlCommand('edit', kind, { ...named, name: policyName ?? named.name }),
  );
}
