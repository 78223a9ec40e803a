/**
 * Real Helm makes mistakes on a real Kubernetes, and the tests type what the lists print. No Deployment has a pod.
 * @needs root conda go
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { run } from '../../../../hack/kubernetes/command.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { oldestHelm, readyPackages } from '../../../../hack/kubernetes/parts.ts';
import { toStderr } from '../../../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../../../hack/kubernetes/ready.ts';
import { seeded } from '../../../member/raft/moves.ts';
import { newFolder } from '../../../setup/folder.ts';
import { searchSeed } from '../../../setup/seeds.ts';
import { until } from '../../../setup/until.ts';
import { launchWith, oneFile } from '../../plugin/launch.ts';
import {
  type AnyObject,
  encryption,
  type RealKubernetes,
  startKubernetes,
} from '../../put-back/objects/real-kubernetes.ts';
import { archive } from '../run.ts';

const root = join(import.meta.dirname, '../../../..');
const cwd = newFolder();
const keyFile = join(cwd, 'encryption.json');
const keys = `--encryption-config=${keyFile}`;
let kubernetes: RealKubernetes;
let folders: string[];

const typeWith = (helm: string, line: string) =>
  run('bash', ['-euo', 'pipefail', '-c', line], {
    cwd,
    env: { PATH: [helm, ...folders].join(':'), HOME: cwd, KUBECONFIG: kubernetes.kubeconfig },
  });
const plugin = (line: string) => launchWith(kubernetes.kubeconfig, line.split(' ')).ended;
const findCommands = (text: string) =>
  [...text.matchAll(/^ {2}((?:helm|kubectl|raftsman) .*)$/gm)].map(([, line]) => line!);
const findVerbs = (commands: readonly string[]) =>
  commands.map((line) =>
    / (history|rollback pay \d+|put-back|replace|patch|delete) /.exec(line)?.[1]?.replace(' pay', ''),
  );

beforeAll(async () => {
  kubernetes = await startKubernetes(`helm-${process.pid}`);
  folders = [dirname(await tool('kubectl')), join(root, 'bin'), cwd, process.env['PATH']!];
  mkdirSync(join(cwd, 'chart/templates'), { recursive: true });
  const files = {
    'encryption.json': JSON.stringify(encryption),
    'kubectl-raftsman': `#!/bin/sh\nexec '${process.execPath}' '${oneFile}' "$@"\n`,
    'chart/Chart.yaml': JSON.stringify({ apiVersion: 'v2', name: 'pay', version: '1.0.0' }),
    'chart/templates/all.yaml': '{{ range .Values.objects }}\n---\n{{ toYaml . }}\n{{ end }}',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o700 });
  await typeWith(cwd, `kubectl apply --server-side -f ${root}/crds`);
  const spec = { external: { engine: 'Etcd', endpoints: [kubernetes.etcdUrl], allowPutBack: true } };
  const metadata = { name: 'theirs', namespace: 'default' };
  await until(() => kubernetes.create({ apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftCluster', metadata, spec }));
}, 15 * 60_000);
afterAll(() => kubernetes?.stop());

type Values = Record<string, string | null>;
/** By `KIND/NAME`. */
type Chart = Record<string, Values>;
type Failure = 'halfway' | 'at the end';

function toObject(path: string, values: Values): AnyObject {
  const [kind, name] = path.split('/');
  const head = { apiVersion: 'v1', kind, metadata: { name } };
  if (kind === 'ConfigMap') return { ...head, data: values };
  if (kind === 'Secret')
    return { ...head, data: Object.fromEntries(Object.entries(values).map(([key, one]) => [key, one && btoa(one)])) };
  const labels = { app: name };
  // Kubernetes rewrites this quantity.
  const containers = [{ name: 'web', image: 'none', resources: { limits: { cpu: 0.5 } } }];
  const template = { metadata: { labels, annotations: values }, spec: { containers } };
  return { ...head, apiVersion: 'apps/v1', spec: { replicas: 0, selector: { matchLabels: labels }, template } };
}

/** The API server refuses the key `!`. */
function toManifests(chart: Chart, failure?: Failure): AnyObject[] {
  const annotations = { 'helm.sh/hook': 'post-upgrade', 'helm.sh/hook-delete-policy': 'hook-succeeded' };
  const hook = toObject('ConfigMap/hook', { [failure === 'at the end' ? '!' : 'a']: '1' });
  const all = { ...chart, ...(failure === 'halfway' && { 'ConfigMap/refused': { '!': '1' } }) };
  return [
    ...Object.entries(all).map(([path, values]) => toObject(path, values)),
    { ...hook, metadata: { ...hook.metadata, annotations } },
  ];
}

describe.each([oldestHelm, readyPackages['kubernetes-helm'].version])('Helm %s', (version) => {
  const isOld = version === oldestHelm;
  let helm: string;
  let count = 0;
  const type = (line: string) => typeWith(helm, line);

  beforeAll(async () => {
    helm = await unpackPackages([`kubernetes-helm=${version}`], toStderr(), ['helm']);
  }, 15 * 60_000);

  async function install(first: Chart) {
    const namespace = `billing-${version[0]}-${++count}`;
    await kubernetes.namespace(namespace);
    const upgrade = async (chart: Chart, failure?: Failure, flags = isOld ? '' : '--force-conflicts') => {
      writeFileSync(join(cwd, 'values.json'), JSON.stringify({ objects: toManifests(chart, failure) }));
      const done = type(`helm upgrade --install pay ./chart -n ${namespace} -f values.json ${flags}`);
      await (failure ? expect(done).rejects.toThrow('is invalid') : done);
    };
    const log = async (...words: string[]) =>
      (await archive('log', '--endpoints', kubernetes.etcdUrl, `--in=${namespace}`, ...words)).out;
    await upgrade(first);
    return {
      namespace,
      upgrade,
      log,
      advise: async (...words: string[]) => findCommands(await log(keys, ...words)),
      edit(path: string, values: Values) {
        const { data, spec } = toObject(path, values);
        const patch = spec ? { spec: { template: { metadata: spec.template.metadata } } } : { data };
        return type(`kubectl patch ${path} -n ${namespace} --type merge -p '${JSON.stringify(patch)}'`);
      },
      async read() {
        const kinds = [
          ['v1', 'ConfigMap'],
          ['v1', 'Secret'],
          ['apps/v1', 'Deployment'],
        ] as const;
        const all = await Promise.all(kinds.map(([group, kind]) => kubernetes.list(group, kind, namespace)));
        return all
          .flat()
          .filter(({ metadata }) => metadata.labels?.owner !== 'helm')
          .map(({ metadata: { name, uid }, data, spec }) => ({ name, uid, data, spec }));
      },
      /** Types the commands of this screen, and does what it and their answers say. */
      async follow(screen: string) {
        for (const line of findCommands(screen)) {
          if (line.includes(' put-back ')) {
            expect(await archive(...line.split(' ').slice(2), '--yes')).toMatchObject({ status: 0 });
            continue;
          }
          await type(line).catch((error: Error) => {
            if (!/no \w+ with the name .* found/.test(error.message) || !screen.includes('repeat the rollback'))
              throw error;
            return type(line);
          });
        }
      },
    };
  }

  const good = { 'ConfigMap/settings': { pool: '10' }, 'Deployment/pay': { image: 'good' } };
  const bad = { ...good, 'Deployment/pay': { image: 'bad' } };

  test("every list gives the same rollback, also that of Helm's record", async () => {
    const { namespace, upgrade, log, advise } = await install(good);
    await upgrade(bad);
    const rollback = [`helm rollback pay 1 -n ${namespace}`];
    for (const words of [
      [],
      ['--diff'],
      ['deployment/pay', '--diff'],
      ['secret/sh.helm.release.v1.pay.v2', '--diff'],
    ]) {
      expect(await advise(...words)).toEqual(rollback);
      const { stderr } = await plugin(['changes theirs --in', namespace, keys, ...words].join(' '));
      expect(findCommands(stderr)).toEqual(rollback);
    }
    expect(findVerbs(findCommands(await log('--diff')))).toEqual(['history']);
    expect(await advise('secret/sh.helm.release.v1.pay.v1', '--diff', '--what=put')).toEqual(rollback);
  });

  test('no rollback leads to a failed revision, or reverts a later upgrade, a rollback or a later edit', async () => {
    const { namespace, upgrade, log, advise, edit } = await install(good);
    const history = [`helm history pay -n ${namespace}`];
    const pool = (pool: string) => ({ ...bad, 'ConfigMap/settings': { pool } });
    await upgrade(bad, 'at the end');
    await upgrade(pool('1'));
    expect([await advise(), await advise('cm/settings', '--diff')]).toEqual([history, history]);
    await upgrade({ ...pool('1'), 'Deployment/pay': { image: 'other' } });
    await upgrade({ ...pool('2'), 'Deployment/pay': { image: 'other' } });
    expect([findVerbs(await advise()), await advise('deploy/pay', '--diff')]).toEqual([['rollback 4'], history]);
    await type(`helm rollback pay 4 -n ${namespace}`);
    expect([await advise(), await advise('cm/settings', '--diff')]).toEqual([history, history]);
    await upgrade(pool('3'));
    await edit('ConfigMap/settings', { pool: '50' });
    expect([await advise(), findVerbs(await advise('cm/settings', '--diff'))]).toEqual([history, ['patch']]);
    await upgrade(pool('4'));
    await type(`kubectl delete deployment/pay -n ${namespace}`);
    expect([await advise(), await log('deploy/pay')]).toEqual([history, expect.stringContaining(' put-back ')]);
  });

  test('no rollback deletes an object that the upgrade has only adopted', async () => {
    const { namespace, upgrade, advise } = await install(good);
    const annotations = { 'meta.helm.sh/release-name': 'pay', 'meta.helm.sh/release-namespace': namespace };
    const metadata = { name: 'older', namespace, annotations, labels: { 'app.kubernetes.io/managed-by': 'Helm' } };
    await kubernetes.create({ ...toObject('ConfigMap/older', { a: '1' }), metadata });
    await upgrade({ ...bad, 'ConfigMap/older': { a: '1' } });
    expect(findVerbs(await advise())).toEqual(['history']);
  });

  test.each([
    ['set', '50', good, ['patch']],
    ['removed', null, good, ['patch']],
    ['set, beside a mistake in the chart,', '50', bad, ['rollback 1', 'replace']],
  ])('a value that was %s by hand comes back', async (_, pool, chart, verbs) => {
    const { namespace, upgrade, log, advise, edit, read, follow } = await install(good);
    await edit('ConfigMap/settings', { pool });
    const before = await read();
    await upgrade(chart);
    expect(findVerbs(await advise())).toEqual(verbs);
    expect(await advise('cm/settings', '--diff')).toEqual(await advise());
    await follow(pool ? (await plugin(`changes theirs --in ${namespace} ${keys}`)).stderr : await log(keys));
    expect(await read()).toEqual(before);
  });

  test('a value that was set by hand gets its patch after a failed revision too', async () => {
    const { upgrade, advise, edit } = await install(good);
    await upgrade(bad, 'at the end');
    await edit('ConfigMap/settings', { pool: '50' });
    await upgrade(bad);
    expect(findVerbs(await advise('cm/settings', '--diff'))).toEqual(['patch']);
  });

  test('a dropped object comes back before the rollback, and hooks and old records do not', async () => {
    const { namespace, upgrade, log, advise, edit, read, follow } = await install(good);
    await upgrade({ ...good, 'ConfigMap/state': {} });
    await edit('ConfigMap/state', { filled: 'later' });
    const before = await read();
    await upgrade(bad, undefined, '--history-max 2');
    const commands = await advise();
    expect(findVerbs(commands)).toEqual(['put-back', 'rollback 2']);
    expect(commands[0]).toMatch(/:2379 configmap\/state --in /);
    expect([await advise('cm/state'), await advise('deploy/pay', '--diff')]).toEqual([commands, commands]);
    const [undelete, ...others] = findCommands((await plugin(`changes theirs --in ${namespace} ${keys}`)).stderr);
    expect(others).toEqual(commands.slice(1));
    // Only a node could run its Job.
    const { spec } = JSON.parse(await type(`${undelete} --dry-run -o json`));
    const [at, end] = /--at (\d+) --until (\d+)/.exec(commands[0]!)!.slice(1).map(Number);
    expect(spec).toMatchObject({
      source: { moment: { revision: at } },
      target: { objects: { namespaces: [namespace], names: ['configmap/state'], deletedUntilRevision: end } },
    });
    await follow(await log(keys));
    expect(await read()).toEqual(before);
  });

  test('an edit in a dropped object stays, and what the upgrade has added goes', async () => {
    const { upgrade, log, edit, read, follow } = await install(good);
    await edit('ConfigMap/settings', { pool: '50' });
    const before = await read();
    await upgrade({ 'ConfigMap/renamed': { pool: '10' }, 'Deployment/pay': { image: 'good', added: '1' } });
    const screen = await log(keys);
    const leftovers = isOld ? ['delete', 'replace'] : [];
    expect(findVerbs(findCommands(screen))).toEqual(['put-back', 'rollback 1', ...leftovers, 'replace']);
    await follow(screen);
    expect(await read()).toEqual(before);
  });

  test('after a rollback has created an object empty, the list of deleted objects leads to its content', async () => {
    const { namespace, upgrade, edit, read, follow } = await install({ ...good, 'ConfigMap/state': {} });
    await edit('ConfigMap/state', { filled: 'later' });
    await upgrade(bad);
    await type(`helm rollback pay 1 -n ${namespace}`);
    const { stdout } = await plugin(`undelete theirs --in ${namespace}`);
    const [, line] = /state +exists again\n {2}kubectl raftsman (changes .*)/.exec(stdout)!;
    const { stderr } = await plugin(line!);
    expect(findVerbs(findCommands(stderr))).toEqual(['replace']);
    await follow(stderr);
    expect((await read()).find(({ name }) => name === 'state')!.data).toEqual({ filled: 'later' });
    await upgrade({ ...good, 'ConfigMap/state': {} }, undefined, '');
  });

  // After a failed revision; dropped Deployments and Secrets; mistakes that fail; values that were removed by hand.
  const seeds = [1, 17, 20, 22, 24, 27, searchSeed()];
  test.each(seeds)("the namespace's list undoes the last upgrade of history %i", async (seed) => {
    const random = seeded(seed);
    const pick = <T>(all: readonly T[]) => all[Math.floor(random() * all.length)]!;
    const chart: Chart = structuredClone({ ...good, 'Secret/login': { word: 'a' }, 'ConfigMap/state': { next: '0' } });
    const { upgrade, log, edit, read, follow } = await install(chart);
    let step = 0;
    const changeChart = () => {
      const path = pick(Object.keys(chart));
      const [values, word] = [chart[path]!, `w${++step}`];
      const [key = word] = Object.keys(values);
      pick([
        () => Object.assign(values, { [key]: word }),
        () => Object.assign(values, { [word]: word }),
        () => (Object.keys(values).length > 1 ? delete values[key] : Object.assign(values, { [key]: word })),
        () => Object.keys(chart).length > 1 && delete chart[path],
        () => Object.keys(chart).length > 1 && delete chart[path],
        () => Object.assign(chart, { [`ConfigMap/${word}`]: { word } }),
      ])();
    };
    const upgradeOnce = async () => {
      for (let left = pick([1, 2, 3]); left > 0; left--) changeChart();
      const failure = pick([undefined, undefined, undefined, undefined, 'halfway', 'at the end'] as const);
      await upgrade(chart, failure);
      return failure;
    };
    const editOnce = async () => {
      const names = (await read()).map(({ name }) => name);
      const path = pick(Object.keys(chart).filter((one) => names.includes(one.split('/')[1])));
      const [key] = Object.keys(chart[path]!);
      await edit(path, { own: `h${++step}`, ...pick([{}, { [key!]: `h${step}` }, { [key!]: null }]) });
    };
    let failure: Failure | undefined;
    for (let left = 3; left > 0; left--)
      if (random() < 0.5) await editOnce();
      else failure = await upgradeOnce();
    const [before, earlierChart] = [await read(), structuredClone(chart)];
    await upgradeOnce();
    const screen = await log(keys, ...pick([[], ['--diff']]));
    const verbs = findVerbs(findCommands(screen));
    if (failure) return expect(verbs).toEqual(['history']);
    expect(verbs).not.toContain('history');
    await follow(screen);
    expect(await read()).toEqual(before);
    const flags = /next upgrade needs (--[\w-]+)/.exec(screen)?.[1] ?? '';
    await upgrade({ ...earlierChart, 'ConfigMap/fixed': { a: '1' } }, undefined, flags);
  });
});
