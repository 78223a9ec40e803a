/** Objects for tables: each is stored as a value under its key, and read as a plan reads it. */
import { kindOfKey, parseObjectKey } from '../../../../src/archives/kubernetes/object-keys.ts';
import { toFacts } from '../../../../src/tools/put-back/objects/live-objects.ts';
import type { ObjectFacts } from '../../../../src/tools/put-back/objects/object-facts.ts';

const prefix = '/registry/';
const customKinds = new Map([
  ['shop.test/widgets', { kind: 'Widget', plural: 'widgets', group: 'shop.test', aliases: ['wd'] }],
]);
export const kubernetes = { prefix, customKinds };

export const readValue = (path: string, value: string, more = {}): ObjectFacts =>
  toFacts(kubernetes, {
    key: prefix + path,
    value: Buffer.from(value, 'latin1'),
    createRevision: 1,
    modRevision: 1,
    version: 1,
    hasLease: false,
    ...more,
  })!;

interface Content {
  readonly owners?: readonly ObjectFacts[];
  readonly metadata?: object;
  readonly [field: string]: unknown;
}

/** `path`: its key without the prefix. That is also its uid. */
export function store(path: string, { owners = [], metadata, ...fields }: Content = {}): ObjectFacts {
  const { resource, namespace, name } = parseObjectKey(prefix, prefix + path)!;
  const ownerReferences = owners.map(({ kind, name, uid = 'unknown' }) => ({ kind, name, uid }));
  const head = { apiVersion: 'v1', kind: kindOfKey({ resource }, kubernetes) };
  const object = { ...head, metadata: { name, namespace, uid: path, ownerReferences, ...metadata }, ...fields };
  return readValue(path, JSON.stringify(object));
}

export const encrypt = (path: string, head = 'aescbc:v1:one'): ObjectFacts =>
  readValue(path, `k8s:enc:${head}:${path}`);

export const terminating = (object: ObjectFacts): ObjectFacts => ({ ...object, isTerminating: true });
export const madeAgain = (object: ObjectFacts): ObjectFacts => ({ ...object, uid: 'new', createRevision: 9 });

export const defineWidgets = (versions = ['v1'], spec = {}): ObjectFacts =>
  store('apiextensions.k8s.io/customresourcedefinitions/widgets.shop.test', {
    spec: {
      names: { kind: 'Widget' },
      scope: 'Namespaced',
      versions: versions.map((name, at) => ({ name, storage: at === 0 })),
      ...spec,
    },
    status: { storedVersions: versions },
  });

export const formatName = ({ kind, name }: Pick<ObjectFacts, 'kind' | 'name'>): string => `${kind}/${name}`;
