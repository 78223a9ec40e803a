/**
 * A control plane whose etcd the test can write to, and whose Secrets are encrypted. No kubelet runs, so no image is
 * pulled.
 */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { get as getHttps } from 'node:https';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Api } from '../../../../hack/kubernetes/api.ts';
import { startCluster } from '../../../../hack/kubernetes/cluster.ts';
import type { StartStorage } from '../../../../hack/kubernetes/control-plane-parts.ts';
import { readAccess } from '../../../../hack/kubernetes/credentials.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { cachedInside, clusterFolder, inside } from '../../../../hack/kubernetes/places.ts';
import { silent } from '../../../../hack/kubernetes/progress.ts';
import { startPart } from '../../../../hack/kubernetes/sandbox.ts';
import { pluralize } from '../../../../src/archives/kubernetes/built-in-resources.ts';
import type { RevisionTimes } from '../../../../src/base/revision-times.ts';
import type { LiveKeys } from '../../../../src/engines/live-keys.ts';
import { openMemberState } from '../../../../src/engines/member-state.ts';
import { openEngine } from '../../../../src/engines/register.ts';
import { ObjectsWay } from '../../../../src/tools/put-back/objects/objects-way.ts';
import { planPutBack, writePutBack } from '../../../../src/tools/put-back/put-back.ts';
import type { Named } from '../../../../src/tools/put-back/put-back-way.ts';
import type { ObjectSelection } from '../../../../src/tools/put-back/selection.ts';
import { until } from '../../../setup/until.ts';

// biome-ignore lint/suspicious/noExplicitAny: the tests read many kinds, and compare what they read
export type AnyObject = any;

const providers = [{ aescbc: { keys: [{ name: 'one', secret: Buffer.alloc(32, 1).toString('base64') }] } }];
export const encryption = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [{ resources: ['secrets', 'podtemplates'], providers }],
};

const storage: StartStorage = async (sandbox, folder) => {
  const url = 'http://127.0.0.1:2379';
  const etcd = [cachedInside(await tool('etcd')), '--unsafe-no-fsync', `--data-dir=${inside.state}/etcd/m0`];
  const urls = ['--listen-client-urls=http://0.0.0.0:2379', `--advertise-client-urls=${url}`];
  writeFileSync(join(folder, 'encryption.json'), JSON.stringify(encryption));
  const flags = [`--encryption-provider-config=${inside.state}/encryption.json`, '--etcd-compaction-interval=0'];
  return { endpoints: [url], flags, parts: [startPart(sandbox, folder, 'member', [...etcd, ...urls])] };
};

const listPath = ({ apiVersion, kind, metadata }: AnyObject): string =>
  `/api${apiVersion.includes('/') ? 's' : ''}/${apiVersion}${metadata?.namespace ? `/namespaces/${metadata.namespace}` : ''}/${pluralize(kind)}`;
export const objectPath = (object: AnyObject): string => `${listPath(object)}/${object.metadata.name}`;

export const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: AnyObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
});

export const formatNames = (all: readonly (Named & { reason?: string })[] = []): string[] =>
  all.map(({ kind, name, reason }) => `${kind}/${name}${reason ? ` ${reason}` : ''}`).sort();

export type RealKubernetes = Awaited<ReturnType<typeof startKubernetes>>;

export async function startKubernetes(name: string) {
  const cluster = await startCluster(name, { depth: 'control-plane', ephemeral: true, progress: silent, storage });
  const access = readAccess(clusterFolder(cluster.name), cluster.addresses);
  const api = new Api(access);
  const ending = new AbortController();
  const { signal } = ending;
  const engine = openEngine('Etcd');
  const endpoints = [{ url: `http://${cluster.addresses.node}:2379` }];
  const live = engine.keys(endpoints);
  const opened: { close(): Promise<void> }[] = [];

  const call = async (method: string, path: string, body?: unknown): Promise<AnyObject> => {
    const answer = await api.request(
      method,
      path,
      body,
      method === 'PATCH' ? 'application/merge-patch+json' : undefined,
    );
    if (answer.status === 404 && method === 'GET') return undefined;
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.body}`);
    return JSON.parse(answer.body);
  };
  const get = (object: AnyObject) => call('GET', objectPath(object));
  const create = (object: AnyObject) => call('POST', listPath(object), object);
  const watch = (path: string, onEvent: (type: string, object: AnyObject) => void) =>
    new Promise<void>((resolve, reject) => {
      const tls = { ca: access.authority, cert: access.certificate, key: access.key };
      getHttps(`${access.server}${path}?watch=1`, { ...tls, signal }, (answer) => {
        const lines = createInterface(answer.on('error', () => {})).on('error', () => {});
        lines.on('line', (line) => onEvent(JSON.parse(line).type, JSON.parse(line).object));
        resolve();
      }).on('error', reject);
    });

  return {
    live,
    kubeconfig: cluster.kubeconfig,
    etcdUrl: endpoints[0]!.url,
    /** One value that the API server cannot read makes the list of its kind fail. */
    async listEveryKind() {
      const { groups } = await call('GET', '/apis');
      const roots = ['/api/v1', ...groups.map((one: AnyObject) => `/apis/${one.preferredVersion.groupVersion}`)];
      // For componentstatuses, the API server calls other programs.
      for (const root of roots)
        for (const { name, verbs } of (await call('GET', root)).resources)
          if (verbs.includes('list') && name !== 'componentstatuses') await call('GET', `${root}/${name}`);
    },
    call,
    get,
    create,
    watch,
    patch: (object: AnyObject, change: object, part = '') => call('PATCH', objectPath(object) + part, change),
    async list(apiVersion: string, kind: string, namespace?: string): Promise<AnyObject[]> {
      const { items } = await call('GET', listPath({ apiVersion, kind, metadata: { namespace } }));
      return items.map((item: AnyObject) => ({ apiVersion, kind, ...item }));
    },
    async remove(...objects: AnyObject[]) {
      for (const one of objects) await call('DELETE', objectPath(one));
      for (const one of objects) await until(`${objectPath(one)} to go`, async () => !(await get(one)));
    },
    /** Creates a namespace, and returns it with a function that creates objects in it. */
    async namespace(namespace: string) {
      const self = await create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
      for (const path of ['serviceaccounts/default', 'configmaps/kube-root-ca.crt'])
        await until(() => call('GET', `/api/v1/namespaces/${namespace}/${path}`));
      const make = (apiVersion: string, kind: string, name: string, rest = {}, metadata = {}) =>
        create({ apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest });
      return { self, make };
    },
    async define(kind: string, versions = ['v1']) {
      const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
      const plural = pluralize(kind);
      const definition = await create({
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: `${plural}.shop.test` },
        spec: {
          group: 'shop.test',
          scope: 'Namespaced',
          names: { kind, plural },
          versions: versions.map((name, at) => ({
            name,
            served: true,
            storage: at === 0,
            subresources: { status: {} },
            schema,
          })),
        },
      });
      await until(() => call('GET', `/apis/shop.test/${versions[0]}/${plural}`));
      return definition;
    },
    /** Like the operator of a database: a new password whenever it sees a Database without one. */
    runOperator: () =>
      watch('/apis/shop.test/v1/databases', (type, database) => {
        const { name, namespace, deletionTimestamp } = database.metadata;
        if (type === 'DELETED' || deletionTimestamp) return;
        const metadata = { name: `${name}-password`, namespace, ...ownedBy(database) };
        // It exists already, or the namespace does not.
        create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: randomUUID() } }).catch(() => {});
      }),
    /** Plans from the members' own history. `write` plans again at the same base, as the second Job does. */
    async plan(selection: ObjectSelection, revision: number, times: RevisionTimes = [], into = live) {
      const state = await openMemberState(engine, endpoints, { signal });
      opened.push(state);
      const past = { history: state.history, times, revision };
      const way = new ObjectsWay(selection, signal);
      const { plan, base, hash } = await planPutBack(way, past, into);
      return {
        ...plan.preview,
        async write(through: LiveKeys = into, checkAfterMs = 0) {
          const began = performance.now();
          const again = await planPutBack(way, past, into, base);
          if (again.hash !== hash) throw new Error('the same base gave another plan');
          const done = await writePutBack(way, again, through, { signal, checkAfterMs });
          return { ...done.written, ...done.checked, seconds: (performance.now() - began - checkAfterMs) / 1000 };
        },
      };
    },
    async stop() {
      ending.abort();
      api.close();
      for (const one of opened) await one.close();
      await cluster.stop();
    },
  };
}
