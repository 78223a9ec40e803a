/** The labels and annotations that the objects of a RaftCluster or a RaftSnapshotStore inherit. */
import * as Type from 'typebox';
import { labelValue } from './client-service.ts';
import { mapOf, type Rule, rules, text } from './schema.ts';

const MAX_ENTRIES = 32;

const NAME = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?';
const KEY = `^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?${NAME}$`;

/** By these, Argo CD, Flux and Velero would take the claims for their own, and could prune them. */
const OF_TOOLS = '^([^/]*[.])?(argoproj[.]io|fluxcd[.]io|velero[.]io)/|^app[.]kubernetes[.]io/instance$';
/** Raftsman and Kubernetes select and restart pods by these. */
const RESERVED =
  '^([^/]*[.])?raftsman[.]dev/|^app[.]kubernetes[.]io/(name|component|part-of|managed-by|version)$|^(kubectl|batch|apps|statefulset)[.]kubernetes[.]io/|^(controller-revision-hash|controller-uid|job-name)$';

const listRules = (field: string): Rule[] => [
  {
    rule: `!has(self.${field}) || self.${field}.all(key, key.matches('${KEY}'))`,
    message: `spec.inheritedMetadata.${field} has a key that Kubernetes refuses: write one such as team or example.com/team`,
    fieldPath: `.${field}`,
  },
  {
    rule: `!has(self.${field}) || self.${field}.all(key, !key.matches('${OF_TOOLS}'))`,
    message: `spec.inheritedMetadata.${field} must not have app.kubernetes.io/instance, or keys of Argo CD, Flux or Velero: such a tool could delete the claims. Remove the key`,
    fieldPath: `.${field}`,
    reason: 'FieldValueForbidden',
  },
  {
    rule: `!has(self.${field}) || self.${field}.all(key, !key.matches('${RESERVED}'))`,
    message: `spec.inheritedMetadata.${field} must not have keys that Raftsman or Kubernetes set themselves, such as raftsman.dev/…, or name, component, part-of, managed-by and version after app.kubernetes.io/. Remove the key`,
    fieldPath: `.${field}`,
    reason: 'FieldValueForbidden',
  },
];

/** `whose`: the objects that get them. */
export const inheritedMetadata = (whose: string) =>
  Type.Object(
    {
      labels: Type.Optional(mapOf(labelValue, { description: 'The labels.', maxProperties: MAX_ENTRIES })),
      annotations: Type.Optional(
        mapOf(text('A value.', 4096), { description: 'The annotations.', maxProperties: MAX_ENTRIES }),
      ),
    },
    {
      description: `Labels and annotations for every object that Raftsman makes for ${whose}. A change reaches the existing objects, and restarts no member. For the same key, the store wins over the cluster, and podTemplate.metadata and clientService win over both. On claims and Secrets, the field takes over a key that you had set by hand. Existing Jobs keep an entry that you remove. Keys of Raftsman, Argo CD, Flux and Velero are refused.`,
      ...rules(...listRules('labels'), ...listRules('annotations')),
    },
  );

export type InheritedMetadata = Type.Static<ReturnType<typeof inheritedMetadata>>;
