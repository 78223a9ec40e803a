/** A cluster's events for the web UI, whether the operator or the plugin has listed them. */
import { raftCluster } from '../../api/kinds.ts';
import type { Event } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import type { Events } from './web-ui-answers.ts';

const MAX_EVENTS = 10;

/** A field selector. */
export const selectEvents = (cluster: string): string => `regarding.kind=${raftCluster.kind},regarding.name=${cluster}`;

export function eventRows(found: readonly Live<Event>[] | undefined): Events {
  const rows = found?.map(({ metadata, series, eventTime, deprecatedLastTimestamp, type, reason = '', note = '' }) => ({
    name: metadata.name,
    time: series?.lastObservedTime ?? eventTime ?? deprecatedLastTimestamp ?? metadata.creationTimestamp,
    isWarning: type === 'Warning',
    reason,
    message: note,
  }));
  return { rows: rows?.sort((a, b) => Date.parse(b.time) - Date.parse(a.time)).slice(0, MAX_EVENTS) };
}
