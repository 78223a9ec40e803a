/** What members run, and what users asked for, as recorded in annotations of the cluster's ConfigMap. */
import type { ConfigMap } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { type Labels, MEMBER_SETTINGS, TEMPLATE } from '../../../resources/labels.ts';
import type { Before } from './template-revision.ts';

/** Undefined for a cluster that has not been created yet. */
export function beforeOf(config: Live<ConfigMap> | undefined): Before | undefined {
  const { [MEMBER_SETTINGS]: asked, [TEMPLATE]: runs } = config?.metadata.annotations ?? {};
  return asked === undefined ? undefined : { asked, runs };
}

/**
 * The annotations that the ConfigMap gets. `wanted`: the annotations of the template that members should have. `isMet`:
 * all members run it. If spec now says the same in other words, no member is replaced, and the operator's next update
 * does not count as a user's request.
 */
export function buildVersionRecord(before: Before | undefined, wanted: Labels, isMet: boolean): Labels {
  const runs = isMet ? wanted[TEMPLATE] : before?.runs;
  const asked = before === undefined || runs === wanted[TEMPLATE] ? wanted[MEMBER_SETTINGS] : before.asked;
  return { ...(asked !== undefined && { [MEMBER_SETTINGS]: asked }), ...(runs !== undefined && { [TEMPLATE]: runs }) };
}
