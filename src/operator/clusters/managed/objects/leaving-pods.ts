/**
 * Takes pods that will leave out of the rules that spread members. Otherwise the zone of the extra member looks taken,
 * the member of that zone gets its new volume in another, and the zone ends up empty.
 */
import { isObject } from '../../../../base/is-object.ts';
import type { LabelSelectorRequirement, PodTemplateSpec } from '../../../../kube/shapes.ts';

type Change = (expressions: readonly LabelSelectorRequirement[]) => readonly LabelSelectorRequirement[];

const NOT_NAMED = { key: 'statefulset.kubernetes.io/pod-name', operator: 'NotIn' };

/** No hash of the template covers this, so no member restarts for it. */
export const ignoreLeavingPods = (template: PodTemplateSpec, pods: readonly string[]): PodTemplateSpec =>
  pods.length === 0 ? template : changeRules(template, (own) => [...own, { ...NOT_NAMED, values: pods }]);

/** Undoes `ignoreLeavingPods`, for a template that was read from the StatefulSet. */
export const countAllPods = (template: PodTemplateSpec): PodTemplateSpec =>
  changeRules(template, (all) =>
    all.filter(({ key, operator }) => key !== NOT_NAMED.key || operator !== NOT_NAMED.operator),
  );

function changeRules(template: PodTemplateSpec, change: Change): PodTemplateSpec {
  const { spec } = template;
  if (spec === undefined) return template;
  const { affinity, topologySpreadConstraints: spread } = spec;
  const apart = affinity?.podAntiAffinity;
  return {
    ...template,
    spec: {
      ...spec,
      ...(apart !== undefined && {
        affinity: { ...affinity, podAntiAffinity: changeSelectors(apart, change) as typeof apart },
      }),
      ...(spread && { topologySpreadConstraints: changeSelectors(spread, change) as typeof spread }),
    },
  };
}

function changeSelectors(rules: unknown, change: Change): unknown {
  if (Array.isArray(rules)) return rules.map((rule) => changeSelectors(rule, change));
  if (!isObject(rules)) return rules;
  if (!isObject(rules['labelSelector']))
    return Object.fromEntries(Object.entries(rules).map(([field, inner]) => [field, changeSelectors(inner, change)]));
  const { matchExpressions: own = [], ...selector } = rules['labelSelector'];
  const matchExpressions = change(own as readonly LabelSelectorRequirement[]);
  return { ...rules, labelSelector: { ...selector, ...(matchExpressions.length > 0 && { matchExpressions }) } };
}
