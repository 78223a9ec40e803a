import { describe, expect, test } from '@jest/globals';
import { ownedBy } from '../../../../src/kube/objects.ts';
import { memberTemplate } from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { jobResources } from '../../../../src/operator/resources/pods/pod-resources.ts';
import { requests } from '../jobs/requests.ts';
import { clusterOf, ownerOf, settings, storeOf } from '../objects.ts';

describe('the resources of a Job', () => {
  test.each([
    ['nothing', undefined, { cpu: '10m', memory: '128Mi' }, { cpu: '500m', memory: '512Mi' }],
    [
      'limits below the default requests',
      { limits: { cpu: '5m', memory: '100Mi' } },
      { cpu: '5m', memory: '100Mi' },
      { cpu: '5m', memory: '100Mi' },
    ],
    [
      'requests above the default limits',
      { requests: { memory: '1Gi', 'ephemeral-storage': '5Gi' } },
      { cpu: '10m', memory: '1Gi', 'ephemeral-storage': '5Gi' },
      { cpu: '500m', memory: '1Gi' },
    ],
  ])('for %s have requests and limits, and no request above its limit', (_, given, requests, limits) => {
    expect(jobResources(given)).toEqual({ requests, limits });
  });

  test.each([
    ['have no CPU limit', { requests: { cpu: '2' }, limits: { memory: '4Gi' } }, '10m', undefined],
    ['have more', { limits: { cpu: '4' } }, '10m', '500m'],
    ['have less', { limits: { cpu: '200m' } }, '10m', '200m'],
    ['have hardly any resources', { limits: { cpu: '5m' } }, '5m', '5m'],
  ])('for members that %s', (_, members, request, limit) => {
    const cpu = limit === undefined ? {} : { cpu: limit };
    expect(jobResources({}, members)).toEqual({
      requests: { cpu: request, memory: '128Mi' },
      limits: { ...cpu, memory: '512Mi' },
    });
    // The resources of its store take precedence over the members'.
    expect(jobResources({ limits: { cpu: '3' } }, members).limits).toEqual({ cpu: '3', memory: '512Mi' });
  });

  test('follow the members’ resources from the chart and the cluster together', () => {
    const cpuLimit = (pods: object, podTemplate: object) => {
      const job = jobManifest({
        name: 'n-save',
        namespace: 'default',
        owner: ownerOf('RaftSnapshot', 'n'),
        cluster: 'c',
        component: 'snapshot',
        labels: {},
        request: requests.save,
        worksFor: { podTemplate },
        store: storeOf().spec,
        settings: { ...settings, pods },
      });
      const { template } = job['spec'] as {
        template: { spec: { containers: readonly { resources: { limits: object } }[] } };
      };
      return template.spec.containers[0]!.resources.limits;
    };
    expect(cpuLimit({}, {})).toEqual({ memory: '512Mi' });
    expect(cpuLimit({}, { resources: { limits: { cpu: '300m' } } })).toEqual({ cpu: '300m', memory: '512Mi' });
    expect(cpuLimit({ resources: { limits: { cpu: '1' } } }, {})).toEqual({ cpu: '1', memory: '512Mi' });
  });
});

describe('the init containers of a member', () => {
  const archive = { store: storeOf().spec, key: 'default/c/n.snap' };
  const template = (resources: object | undefined, more: object = {}) => {
    const cluster = clusterOf('demo', { engine: { type: 'Etcd' }, ...(resources && { podTemplate: { resources } }) });
    const rest = { owner: ownedBy(cluster), settings, token: 't', formed: false, size: 3 };
    return memberTemplate({ cluster, ...rest, ...more });
  };
  const inits = (of: ReturnType<typeof template>) =>
    (of.spec as { initContainers?: { name: string; resources: object }[] }).initContainers ?? [];

  test('have the member’s resources, so that a quota on limits accepts them', () => {
    const resources = { requests: { cpu: '1', memory: '2Gi' }, limits: { cpu: '2', memory: '4Gi' } };
    const all = inits(template(resources, { bootstrap: archive }));
    expect(all.map(({ name }) => name)).toEqual(['prepare']);
    for (const one of all) expect(one.resources).toEqual(resources);
  });

  test('have enough memory to start beside a very small member, and need no more of a quota on processors than it', () => {
    const [prepare] = inits(template({ limits: { cpu: '100m', memory: '64Mi' } }));
    expect(prepare!.resources).toEqual({ limits: { cpu: '100m', memory: '256Mi' } });
  });

  test('request what the member does when the spec gives members no resources', () => {
    for (const { resources } of inits(template(undefined)))
      expect(resources).toEqual({ requests: { cpu: '100m', memory: '128Mi' } });
  });
});
