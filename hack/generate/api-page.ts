/** docs/reference/api.md: the spec of every kind, from the CRDs. */
import { describeBounds, describeType, type Schema } from './json-schema.ts';
import { escapeText, formatCode, formatPage, formatTable } from './markdown.ts';

export interface Crd {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string; readonly plural: string; readonly shortNames: readonly string[] };
    readonly versions: readonly { readonly name: string; readonly schema: { readonly openAPIV3Schema: Schema } }[];
  };
}

/** Fields that have a type of Kubernetes, by the end of their path, with the type's name and API group. */
const kubernetesTypes: readonly (readonly [RegExp, string, string])[] = [
  [/\.affinity$/, 'Affinity', 'core'],
  [/\.tolerations$/, 'Toleration', 'core'],
  [/\.topologySpreadConstraints$/, 'TopologySpreadConstraint', 'core'],
  [/\.resources$/, 'ResourceRequirements', 'core'],
  [/\.imagePullSecrets$/, 'LocalObjectReference', 'core'],
  [/\.securityContext$/, 'PodSecurityContext', 'core'],
  [/\.env$/, 'EnvVar', 'core'],
  [/\.envFrom$/, 'EnvFromSource', 'core'],
  [/\.volumes$/, 'Volume', 'core'],
  [/\.volumeMounts$/, 'VolumeMount', 'core'],
  [/\.clusterSelector$/, 'LabelSelector', 'meta'],
  [/\.networkPolicy\.clients$/, 'NetworkPolicyPeer', 'networking-k8s-io'],
];
const KUBERNETES_API = 'https://kubernetes.io/docs/reference/generated/kubernetes-api/v1.34/';

/** Fields that many kinds have, with the heading of their own section. */
const sharedFields: Readonly<Record<string, string>> = { podTemplate: 'Pod template' };

const HEADINGS = ['field', 'type', 'default', 'bounds', 'description'];
const linkTo = (heading: string) => `[${heading}](#${heading.toLowerCase().replaceAll(' ', '-')})`;
const schemaOf = (crd: Crd): Schema => crd.spec.versions[0]!.schema.openAPIV3Schema;

/** The messages of the rules that the API server checks. A message that begins with the field's path is shortened. */
function listRules(schema: Schema, path: string): string[] {
  const inner = schema.items ?? schema.additionalProperties;
  const own = (schema['x-kubernetes-validations'] ?? []).flatMap(({ message }) => message ?? []);
  const prefix = `${path.replaceAll('[]', '')} `;
  return [
    ...[...new Set(own)].map((message) =>
      escapeText(message.startsWith(prefix) ? message.slice(prefix.length) : message),
    ),
    ...(typeof inner === 'object' ? listRules(inner, path) : []),
  ];
}

/** Equal for objects with the same fields. Rules are left out, because their messages name the place of the object. */
const identify = ({ properties, required }: Schema): string =>
  JSON.stringify([properties, required], (key, value) => (key === 'x-kubernetes-validations' ? undefined : value));

interface Section {
  readonly heading: string;
  /** Where the fields of an object are listed, by `identify`. All sections of a page share it. */
  readonly listed: Map<string, string>;
  /** The objects of `sharedFields` that the page has met, by their name. */
  readonly shared: Map<string, readonly [Schema, string]>;
}

/** One sentence in place of the rows for the fields of `object`, if they are described elsewhere. */
function referElsewhere(object: Schema, path: string, section: Section): string | undefined {
  const name = path.split('.').at(-1)!;
  if (Object.hasOwn(sharedFields, name)) {
    if (!section.shared.has(name)) section.shared.set(name, [object, path]);
    if (identify(section.shared.get(name)![0]) === identify(object)) return `See ${linkTo(sharedFields[name]!)}.`;
  }
  const [, type, group] = kubernetesTypes.find(([end]) => end.test(path)) ?? [];
  if (type !== undefined) {
    const fields = Object.keys(object.properties!).map(formatCode).join(', ');
    return `Kubernetes' [${type}](${KUBERNETES_API}#${type.toLowerCase()}-v1-${group}), with ${fields}.`;
  }
  const place = section.listed.get(identify(object));
  return place && `Same fields as ${place}.`;
}

function listFields(parent: Schema, parentPath: string, section: Section): string[][] {
  return Object.entries(parent.properties ?? {}).flatMap(([name, field]) => {
    const path = `${parentPath}.${name}`;
    const object = field.items ?? field;
    const elsewhere = object.properties && referElsewhere(object, path, section);
    const hasDefault = field.default !== undefined && field.type !== 'object';
    // The CRD repeats the default in the description, for `kubectl explain`.
    const description = (field.description ?? '').replace(hasDefault ? ` Default: ${field.default}.` : '', '');
    const pattern = field.pattern === undefined ? [] : [`matches ${formatCode(field.pattern)}`];
    const row = [
      formatCode(path),
      describeType(field),
      parent.required?.includes(name) ? 'required' : hasDefault ? formatCode(field.default) : '',
      [...describeBounds(field), ...pattern, ...listRules(field, path)].join('<br>'),
      [escapeText(description), elsewhere ?? ''].join(' ').trim(),
    ];
    if (elsewhere || !object.properties) return [row];
    section.listed.set(identify(object), `${formatCode(path)} in ${linkTo(section.heading)}`);
    return [row, ...listFields(object, field.items ? `${path}[]` : path, section)];
  });
}

export function formatApiPage(crds: readonly Crd[]): string {
  const page = { listed: new Map<string, string>(), shared: new Map<string, readonly [Schema, string]>() };
  const formatRules = (rules: readonly string[]) =>
    rules.length > 0 ? [rules.map((rule) => `- ${rule}`).join('\n')] : [];
  const kinds = crds.flatMap((crd) => {
    const { kind } = crd.spec.names;
    const schema = schemaOf(crd);
    const [spec, heading] = [schema.properties!['spec']!, `${kind} spec`];
    const rows = listFields(spec, 'spec', { ...page, heading });
    const parts = [`### ${heading}`, formatTable(HEADINGS, rows), ...formatRules(listRules(spec, ''))];
    return [`## ${kind}`, escapeText(schema.description ?? ''), ...formatRules(listRules(schema, '')), ...parts];
  });
  const shared = [...page.shared].flatMap(([name, [object, path]]) => {
    const heading = sharedFields[name]!;
    const rows = listFields(object, path, { ...page, heading });
    return [`## ${heading}`, formatTable(HEADINGS, rows)];
  });
  const { group, versions } = crds[0]!.spec;
  return formatPage('the schemas in src/api', [
    '# API reference',
    `All kinds have \`apiVersion: ${group}/${versions[0]!.name}\`, and belong to a namespace. \`kubectl explain raftcluster.spec\` shows the same descriptions,
and \`kubectl explain raftcluster.status\` those of a status.
A field that is "required" must be set if its parent is. The API server checks the bounds, and the rules listed beside each table.
[Reasons and error codes](../troubleshoot/codes.md) explains what conditions report.`,
    formatTable(
      ['kind', 'names for kubectl'],
      crds.map(({ spec: { names } }) => [
        linkTo(names.kind),
        [names.plural, ...names.shortNames].map(formatCode).join(', '),
      ]),
    ),
    ...kinds,
    ...shared,
  ]);
}
