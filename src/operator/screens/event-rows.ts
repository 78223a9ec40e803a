/** A cluster's events for the web UI, whether the operator or the plugin has listed them. */
import { raftCluster } from '../../api/kinds.ts';
import { apiVersion } from '../../api/meta.ts';
import type { Event } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import type { Events } from './web-ui-answers.ts';

const MAX_EVENTS = 30;

/** A field selector. It cannot name several objects, so it selects those of the other clusters too. */
export const OUR_EVENTS = `regarding.apiVersion=${apiVersion}`;

/** `related`: the cluster's policies and runs, each as `KIND NAME`. */
export function eventRows(found: readonly Live<Event>[], cluster: string, related: readonly string[] = []): Events {
  const wanted = new Set([`${raftCluster.kind} ${cluster}`, ...related]);
  const rows = found.map(
    ({ metadata, regarding, series, eventTime, deprecatedLastTimestamp, type, reason = '', note = '' }) => ({
      about: `${regarding?.kind} ${regarding?.name}`,
      name: metadata.name,
      time: series?.lastObservedTime ?? eventTime ?? deprecatedLastTimestamp ?? metadata.creationTimestamp,
      isWarning: type === 'Warning',
      reason,
      message: note,
    }),
  );
  const own = rows.filter(({ about }) => wanted.has(about));
  return { rows: own.sort((a, b) => Date.parse(b.time) - Date.parse(a.time)).slice(0, MAX_EVENTS) };
}
