/**
 * Pods that a tool has copied to another namespace: the real program runs with the arguments and variables of each
 * manifest.
 */

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { findMisplaced, madeForVariable, runsInVariable } from '../../../../src/base/namespace-guard.ts';
import { dataFolder } from '../../../../src/engines/member-containers.ts';
import type { Container, PodSpec } from '../../../../src/kube/shapes.ts';
import {
  memberTemplate,
  type TemplateInput,
  withLineageOf,
} from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { isGuardVariable } from '../../../../src/operator/resources/pods/guarded-container.ts';
import { newFolder } from '../../../setup/folder.ts';
import { compiled, mainFile } from '../../../setup/program.ts';
import { parseOutcome } from '../../../tools/jobs/job-arguments.ts';
import { requests } from '../jobs/requests.ts';
import { clusterOf, namespace, ownerOf, settings, storeOf } from '../objects.ts';

const store = storeOf('s', true, { volume: { claimName: 'archives' } }).spec;
const bootstrap = { store, key: 'a.snap' };

const templateOf = (spec: object, more: Partial<TemplateInput> = {}) =>
  memberTemplate({ cluster: clusterOf('demo', spec), settings, token: 'token', ...more });

const follower = (podTemplate = {}) =>
  jobManifest({
    name: 'follower',
    namespace,
    owner: ownerOf('RaftSnapshotStore', 's'),
    cluster: 'demo',
    component: 'changes',
    labels: {},
    request: requests.follow,
    store,
    worksFor: { podTemplate },
    settings,
  }).spec.template.spec!;

/** The container that runs first. No other starts until it has succeeded. */
const firstOf = ({ initContainers = [], containers }: PodSpec): Container => [...initContainers, ...containers][0]!;

/** The variables that the kubelet of this namespace gives the container, without those from ConfigMaps and Secrets. */
function variablesOf({ env = [] }: Container, runsIn: string): Record<string, string> {
  const fields: Record<string, string> = { 'metadata.name': 'demo-0', 'metadata.namespace': runsIn };
  return Object.fromEntries(
    env.map(({ name, value, valueFrom }) => [name, value ?? fields[valueFrom?.fieldRef?.fieldPath ?? ''] ?? '']),
  );
}

const etcd = { engine: { type: 'Etcd' } };
const pods: readonly (readonly [string, PodSpec])[] = [
  ['an embedded member', templateOf({}).spec],
  ['an embedded member that fetches an archive', templateOf({}, { bootstrap }).spec],
  ['a member of etcd', templateOf(etcd).spec],
  ['a member of etcd that begins with an archive', templateOf(etcd, { bootstrap }).spec],
  ['a Job', follower()],
];

describe.each(pods)('%s', (_, pod) => {
  test('ends in another namespace, leaves its disk empty, and says why in its last line', () => {
    const container = firstOf(pod);
    const [disk, message] = [newFolder(), join(newFolder(), 'message')];
    const args = container.args!.map((arg) => arg.replace(dataFolder, disk).replace('0.0.0.0', '127.0.0.1'));
    const env = { ...compiled, ...variablesOf(container, 'staging'), RAFTSMAN_TERMINATION_LOG: message };
    const { status, stderr } = spawnSync(process.execPath, [mainFile, ...args], {
      env,
      encoding: 'utf8',
      timeout: 50_000,
    });
    expect(stderr.trimEnd().split('\n').at(-1)).toMatch(
      /POD_IN_OTHER_NAMESPACE: this pod was made for namespace "default", but runs in "staging"\..*Delete the duplicate/,
    );
    expect(status).toBeGreaterThan(0);
    expect(readdirSync(disk)).toEqual([]);
    if (container.terminationMessagePolicy === 'File')
      expect(parseOutcome(args[1], readFileSync(message, 'utf8'))).toMatchObject({
        error: { code: 'POD_IN_OTHER_NAMESPACE', permanent: true },
      });
  });

  test('has the guard in every container of our image, and may run in its own namespace', () => {
    const ours = [...(pod.initContainers ?? []), ...pod.containers].filter(({ image }) => image === settings.image);
    for (const container of ours) {
      expect(findMisplaced(variablesOf(container, namespace))).toBeUndefined();
      expect(findMisplaced(variablesOf(container, 'staging'))).toBeDefined();
    }
  });
});

test('variables of a podTemplate neither turn the guard off nor stop a pod in its own namespace', () => {
  const podTemplate = { env: [madeForVariable, runsInVariable].map((name) => ({ name, value: `other-${name}` })) };
  for (const pod of [
    templateOf({ podTemplate }).spec,
    templateOf({ ...etcd, podTemplate }).spec,
    follower(podTemplate),
  ]) {
    expect(firstOf(pod).env!.filter(isGuardVariable)).toHaveLength(2);
    expect(findMisplaced(variablesOf(firstOf(pod), namespace))).toBeUndefined();
    expect(findMisplaced(variablesOf(firstOf(pod), 'staging'))).toBeDefined();
  }
});

test('a restore into members whose older template is held back gives the guard to all their containers', () => {
  const { metadata, spec } = templateOf({});
  const containers = spec.containers.map((one) => ({ ...one, env: one.env!.filter((each) => !isGuardVariable(each)) }));
  const wanted = templateOf({}, { bootstrap, lineage: { number: 2 } as TemplateInput['lineage'] });
  const pod = withLineageOf(wanted, { metadata, spec: { ...spec, containers } }).spec!;
  for (const container of [...pod.initContainers!, ...pod.containers])
    expect(findMisplaced(variablesOf(container, 'staging'))).toBeDefined();
});

test.each([
  ['a standalone member', {}],
  ['a pod that does not know where it runs', { [madeForVariable]: 'prod' }],
  [
    'a pod of the same namespace in another Kubernetes cluster',
    { [madeForVariable]: 'prod', [runsInVariable]: 'prod' },
  ],
])('%s may run', (_, env) => expect(findMisplaced(env)).toBeUndefined());
