/** What the screens and events say of the data that a new cluster has started with, or missed. */
import type { AnyCluster } from '../../api/cluster.ts';
import { type FirstStart, UNREAD } from '../../api/first-start.ts';
import { quoteWord } from '../../base/quote-word.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { ACCEPT_LOSS, nameEmptyStart } from '../resources/labels.ts';
import { kubectlCommand, namedAs, pluginCommand } from './cluster-state.ts';
import type { ClusterDetails } from './shown.ts';
import { formatUtc } from './time-words.ts';

export function restoreLastCommand(
  cluster: AnyCluster,
  { storeName, clusterId }: { readonly storeName: string; readonly clusterId?: string },
): string {
  const history = clusterId === undefined || clusterId === UNREAD ? '' : ` --cluster-id ${quoteWord(clusterId)}`;
  return pluginCommand('restore', namedAs(cluster), `last moment --store ${storeName}${history}`);
}

export const acceptLossCommand = (cluster: AnyCluster, loss: string): string =>
  `${kubectlCommand('annotate', cluster.kind, namedAs(cluster))} --overwrite ${ACCEPT_LOSS}=${quoteWord(loss)}`;

export const startEmptyCommand = (cluster: AnyCluster): string => acceptLossCommand(cluster, nameEmptyStart(cluster));

/** The stores that answered at the start. */
export const describeSearch = ({ stores }: FirstStart): string =>
  stores
    .filter(({ location, message }) => location !== undefined && message === undefined)
    .map(
      ({ name, location, otherNames }) =>
        `store ${name} (${location}${otherNames ? `, with backups of ${otherNames.join(', ')}` : ''})`,
    )
    .join(' or ');

export function describeFirstStart(firstStart: FirstStart): string {
  const { time, taken } = firstStart;
  const choice = taken
    ? `At ${formatUtc(time)}, autoRestore chose the data of ${formatUtc(taken.time)} in store ${taken.storeName}`
    : `At ${formatUtc(time)}, it started empty${explainEmptyStart(firstStart)}`;
  return [choice, ...describeSilent(firstStart)].join('. ');
}

function explainEmptyStart(firstStart: FirstStart): string {
  const search = describeSearch(firstStart);
  if (search !== '') return `: there was no backup with data under its name in ${search}`;
  return firstStart.acceptedUntil === undefined ? '' : ', and a user has accepted the loss of earlier data';
}

/** There is nothing to tell of a cluster that had no store to ask. */
export const isWorthTelling = ({ stores, acceptedUntil }: FirstStart): boolean =>
  acceptedUntil !== undefined || stores.some(({ location, message }) => (location ?? message) !== undefined);

export const describeSilent = ({ stores }: FirstStart): string[] =>
  stores.flatMap(({ name, message }) => (message ? `Store ${name} did not tell what it has: ${message}` : []));

/** The screens show it for a week. `isRestoreShown`: another line says which data the cluster was restored with. */
export function describeRecentStart(
  { status }: AnyCluster,
  now: number,
  isRestoreShown: boolean,
): Pick<ClusterDetails, 'firstStart' | 'startNote'> {
  const { firstStart } = status ?? {};
  if (firstStart === undefined || !isWorthTelling(firstStart) || now - Date.parse(firstStart.time) >= 7 * DAY_MS)
    return {};
  const whole = describeFirstStart(firstStart);
  return { firstStart: whole, startNote: isRestoreShown ? describeSilent(firstStart).join('. ') || undefined : whole };
}
