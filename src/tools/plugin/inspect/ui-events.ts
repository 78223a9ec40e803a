/**
 * Events for the web UI, with the user's own rights. The chart's reader has no right to them, because RBAC cannot limit
 * it to the events of RaftClusters.
 */
import { events } from '../../../kube/kinds.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { eventRows, OUR_EVENTS } from '../../../operator/screens/event-rows.ts';
import type { Events, PageAnswer } from '../../../operator/screens/web-ui-answers.ts';
import { isForbidden, type Session } from '../session.ts';

export async function fillEvents(
  { client, signal }: Session,
  { namespace, name }: Named,
  answer: PageAnswer<Events>,
): Promise<PageAnswer<Events>> {
  if (answer.data.rows !== undefined) return answer;
  try {
    const { items } = await client.listAll(events, { namespace, fieldSelector: OUR_EVENTS, signal });
    return { ...answer, data: eventRows(items, name, answer.data.related) };
  } catch (error) {
    if (isForbidden(error)) return answer;
    throw error;
  }
}
