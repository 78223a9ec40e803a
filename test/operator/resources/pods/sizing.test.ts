import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { memberTemplate } from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { doubleHeap, type Load, sizeMember } from '../../../../src/operator/resources/pods/sizing.ts';
import { clusterOf, settings } from '../objects.ts';

const MIB = 2 ** 20;
const read = (path: string) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');

test("the manual's table is the rule", () => {
  const cellsOf = (type: string) => {
    const { spec } = clusterOf('c', { engine: { type }, log: { snapshotThreshold: 1, trailingLogs: 1 } });
    const size = (part: 'memory' | 'disk', load: Load) =>
      sizeMember(spec, { dataBytes: 0, versions: 0, valueBytes: 0, ...load })[part].bytes;
    const per = (part: 'memory' | 'disk', what: keyof Load) => size(part, { [what]: 1 }) - size(part, {});
    const log = (part: 'memory' | 'disk') => (per(part, 'valueBytes') ? ` + ${per(part, 'valueBytes')} × log` : '');
    return {
      memory: `${size('memory', { dataBytes: 1e9 }) / MIB} MiB + ${per('memory', 'versions')} bytes × versions${log('memory')}`,
      disk: `${size('disk', {}) / MIB} MiB + ${per('disk', 'dataBytes')} × data${log('disk')}`,
    };
  };
  const [embedded, etcd] = [cellsOf('Embedded'), cellsOf('Etcd')];
  expect(read('docs/start/production.md')).toContain(
    `| memory limit | ${embedded.memory} | ${etcd.memory} |\n| disk | ${embedded.disk} | ${etcd.disk} |`,
  );
});

test.each(['Embedded', 'Etcd'])('the file for production fits its quota with %s, and not one of 8 GiB', (type) => {
  const { spec } = parseAllDocuments(read('examples/production.yaml'))[0]!.toJS();
  const fits = (engine: object) =>
    Object.values(
      sizeMember(clusterOf('c', { ...spec, engine: { ...engine, [type.toLowerCase()]: spec.engine.embedded } }).spec),
    ).map(({ fits }) => fits);
  expect(fits({ type })).toEqual([true, true]);
  expect(fits({ type, quotaBytes: 8192 * MIB })).toEqual([false, false]);
});

/** The specs of clusters with members in these manifests, also of those that a restore creates. */
const listSpecs = (text: string): object[] =>
  parseAllDocuments(text)
    .map((document) => document.toJS())
    .map(({ kind, spec }) => (kind === 'RaftCluster' ? spec : spec?.target?.newCluster?.spec))
    .filter((spec) => spec?.storage);

test("the clusters of the chart's notes and of all examples can hold their quota, which is what `check` asks", () => {
  const files = readdirSync(new URL('../../../../examples', import.meta.url)).filter((file) => file.endsWith('.yaml'));
  const manifests = [
    ['NOTES.txt', /<<EOF\n(.*?)^EOF/ms.exec(read('charts/raftsman/templates/NOTES.txt'))![1]!],
    ...files.map((file) => [file, read(`examples/${file}`)]),
  ];
  const specs = manifests.flatMap(([file, text]) => listSpecs(text!).map((spec) => ({ file, spec })));
  const short = specs.filter(({ spec }) =>
    Object.values(sizeMember(clusterOf('c', spec).spec)).some(({ fits }) => !fits),
  );
  expect(specs.map(({ file }) => file)).toEqual(expect.arrayContaining(['NOTES.txt', 'cluster.yaml', 'restore.yaml']));
  expect(short.map(({ file }) => file)).toEqual([]);
});

test.each([
  ['Etcd', 32, {}, [500, 500]],
  ['Etcd', 2048, {}, [4096, 4096]],
  ['Etcd', 8192, {}, [5000, 5000]],
  ['Etcd', 32, { trailingLogs: 7 }, [8192, 7]],
  ['Etcd', 32, { snapshotThreshold: 7 }, [7, 10_240]],
  ['Embedded', 32, {}, [8192, 10_240]],
])('%s with a quota of %i MiB and the log %j keeps %j entries', (type, quota, log, [count, trailing]) => {
  const cluster = clusterOf('c', { engine: { type, quotaBytes: quota * MIB }, log });
  const { args = [] } = memberTemplate({ cluster, settings, token: 't' }).spec.containers[0]!;
  expect(args.filter((arg) => arg.startsWith('--snapshot-c'))).toEqual([
    `--snapshot-count=${count}`,
    `--snapshot-catchup-entries=${trailing}`,
  ]);
});

test.each([
  ['256Mi', undefined, '1024Mi'],
  ['2Gi', '--trace-gc', '4096Mi'],
  ['1G', undefined, '1908Mi'],
  ['4Gi', '--max-old-space-size-percentage=50', '8192Mi'],
  ['4Gi', undefined, undefined],
  ['1Gi', '--max-old-space-size=64', undefined],
  [undefined, undefined, undefined],
])('with a limit of %s and the options %s, the heap is doubled by a limit of %s', (memory, value, expected) => {
  const env = value === undefined ? [] : [{ name: 'NODE_OPTIONS', value }];
  const podTemplate = { env, resources: { limits: memory ? { memory } : {} } };
  expect(doubleHeap(clusterOf('c', { podTemplate }).spec)).toBe(expected);
});
