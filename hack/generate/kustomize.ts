/** The kustomize component. It tells which fields name other objects, and where the image of members is. */
import { parse, stringify } from 'yaml';
import { kinds } from '../../src/api/kinds.ts';
import { crdFiles } from './crd-files.ts';

const GROUP = 'raftsman.dev';

/** By the kind that is named, with its group. Each pattern matches the end of a field's path. */
const namedBy: Readonly<Record<string, RegExp>> = {
  Secret: /(secretNames?|seedSecret|tls\/secrets\/\w+|secret(s|Ref|KeyRef)?\/name)$/i,
  ConfigMap: /configMap(Ref|KeyRef)?\/name$/i,
  PersistentVolumeClaim: /claimName$/,
  ServiceAccount: /serviceAccountName$/,
  'StorageClass.storage.k8s.io': /storageClassName$/,
  'PriorityClass.scheduling.k8s.io': /priorityClassName$/,
  'RuntimeClass.node.k8s.io': /runtimeClassName$/,
  'Issuer.cert-manager.io': /issuerRef\/name$/,
  'ClusterIssuer.cert-manager.io': /issuerRef\/name$/,
  // A RaftClient's whole `cluster`, so that kustomize heeds its namespace.
  [`RaftCluster.${GROUP}`]: /(clusterName|^spec\/cluster|target\/cluster\/name)$/,
  [`RaftSnapshotStore.${GROUP}`]: /storeName$/i,
  [`RaftSnapshot.${GROUP}`]: /(snapshotName|copyOf)$/,
  [`RaftRestore.${GROUP}`]: /undoOf$/,
};

/** A RaftClient's Secret has its name. These fields of workloads name that Secret. */
const clientSecretPaths = ['spec', 'spec/template/spec', 'spec/jobTemplate/spec/template/spec'].flatMap((pod) => [
  `${pod}/volumes/secret/secretName`,
  `${pod}/volumes/projected/sources/secret/name`,
  ...['containers', 'initContainers'].flatMap((list) => [
    `${pod}/${list}/env/valueFrom/secretKeyRef/name`,
    `${pod}/${list}/envFrom/secretRef/name`,
  ]),
]);

/**
 * kustomize cannot be told that one variable holds an image, only that all do: it would then also rewrite an
 * application's `DATABASE=postgres`. So RAFTSMAN_IMAGE reads an annotation, and `images` changes that.
 */
const IMAGE = `${GROUP}/member-image`;
const images = [{ kind: 'Deployment', path: `spec/template/metadata/annotations/${IMAGE.replace('/', '\\/')}` }];

const copyImage = [
  // Members must never get the image of a container that a base has put first.
  { op: 'test', path: '/spec/template/spec/containers/0/name', value: 'operator' },
  {
    op: 'copy',
    from: '/spec/template/spec/containers/0/image',
    path: `/spec/template/metadata/annotations/${IMAGE.replace('/', '~1')}`,
  },
];

const variable = {
  name: 'RAFTSMAN_IMAGE',
  value: null,
  valueFrom: { fieldRef: { fieldPath: `metadata.annotations['${IMAGE}']` } },
};
const readImage = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'any' },
  spec: { template: { spec: { containers: [{ name: 'operator', env: [variable] }] } } },
};

/** Unlike a replacement, a patch may match nothing: most bases that use the component have no operator. */
const patches = [copyImage, readImage].map((patch) => ({
  target: { kind: 'Deployment', labelSelector: 'app.kubernetes.io/name=raftsman,app.kubernetes.io/component=operator' },
  patch: stringify(patch),
}));

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

const listPaths = (schema: Schema, above: string): string[] =>
  Object.entries((schema.items ?? schema).properties ?? {}).flatMap(([name, field]) => [
    `${above}/${name}`,
    ...listPaths(field, `${above}/${name}`),
  ]);

/** All fields in the specs of all kinds. */
export const listFields = () =>
  [...crdFiles(kinds, {}).values()].flatMap((text) => {
    const { names, versions } = parse(text).spec;
    const paths = listPaths(versions[0].schema.openAPIV3Schema.properties.spec, 'spec');
    return paths.map((path) => ({ group: GROUP, kind: names.kind as string, path }));
  });

export const isReference = (path: string): boolean => Object.values(namedBy).some((pattern) => pattern.test(path));

/** By their names. */
export function componentFiles(): ReadonlyMap<string, string> {
  const fields = listFields();
  const nameReference = [
    ...Object.entries(namedBy).map(([name, pattern]) => {
      const [kind, group] = name.split(/\.(.*)/);
      return {
        kind,
        ...(group ? { group } : { version: 'v1' }),
        fieldSpecs: fields.filter(({ path }) => pattern.test(path)),
      };
    }),
    { kind: 'RaftClient', group: GROUP, fieldSpecs: clientSecretPaths.map((path) => ({ path })) },
  ];
  const component = {
    apiVersion: 'kustomize.config.k8s.io/v1alpha1',
    kind: 'Component',
    configurations: ['references.yaml'],
    patches,
  };
  const format = (value: object) =>
    `# Generated from the schemas by \`make generate\`.\n${stringify(value, { aliasDuplicateObjects: false, blockQuote: 'literal' })}`;
  return new Map([
    ['kustomization.yaml', format(component)],
    ['references.yaml', format({ nameReference, images })],
  ]);
}
