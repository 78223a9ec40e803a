import { expect, test } from '@jest/globals';
import type { Job } from '../../../../src/kube/kinds.ts';
import { NEXT_RESOURCES } from '../../../../src/operator/resources/labels.ts';
import { listNextResources } from '../../../../src/operator/resources/pods/pod-resources.ts';
import { makeNextTry } from '../../../../src/operator/resources/scheduling/next-try.ts';

const usual = { requests: { cpu: '100m', memory: '128Mi' } };
const memory = (amount: string) => ({ limits: { memory: amount } });
const BELOW_MINIMUM = 'minimum cpu usage per Container is 50m, but request is 10m';
const OVER_QUOTA = 'exceeded quota: team, requested: limits.memory=512Mi';

function jobWith(...next: object[]): Job {
  const labels = { app: 'raftsman', 'controller-uid': 'u', 'batch.kubernetes.io/controller-uid': 'u' };
  const container = { name: 'job', args: ['job', 'save'], resources: memory('512Mi') };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'j', uid: 'u', annotations: { [NEXT_RESOURCES]: JSON.stringify(next) } },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { initContainers: [{ ...container, name: 'server' }], containers: [container] },
      },
    },
  };
}

const own = { requests: { cpu: '10m', memory: '128Mi' }, limits: { memory: '512Mi' } };
const last = [{ ...own, ...usual }, usual, {}];

test.each([
  ['members as they are by default', {}, last],
  ['no members', undefined, last],
  ['members with resources', memory('1Gi'), [memory('1Gi'), ...last]],
  ['members too small for a process of Raftsman', memory('64Mi'), [memory('256Mi'), ...last]],
])('the next resources with %s', (_, members, expected) => {
  expect(listNextResources(own, undefined, members)).toEqual(expected);
});

test('each try has the limit that a user wrote, and no request above it', () => {
  const tries = listNextResources(own, memory('200Mi'), { requests: { memory: '1Gi' }, limits: { memory: '1Gi' } });
  expect(tries.map(({ requests, limits }) => [requests?.['memory'], limits?.['memory']])).toEqual([
    ['200Mi', '200Mi'],
    ['128Mi', '200Mi'],
    ['128Mi', '200Mi'],
    [undefined, '200Mi'],
  ]);
});

test('under a full quota, a Job skips the tries that are no smaller', () => {
  const next = makeNextTry(jobWith(memory('4Gi'), usual, memory('256Mi')), OVER_QUOTA) as Job;
  expect(next.spec.template?.spec?.containers[0]?.resources).toEqual(memory('256Mi'));
});

test.each([
  [BELOW_MINIMUM, memory('4Gi'), true],
  ['failed quota: team: must specify limits.ephemeral-storage for: job', usual, true],
  [OVER_QUOTA, memory('256Mi'), true],
  [OVER_QUOTA, memory('4Gi'), false],
  [OVER_QUOTA, usual, false],
  ['serviceaccount "backup" not found', usual, false],
  [undefined, usual, false],
])('after «%s», a Job tries %j: %s', (refusal, next, tries) => {
  expect(makeNextTry(jobWith(next), refusal) !== undefined).toBe(tries);
});

test('each try does the same work in a new Job, and the tries end', () => {
  const second = makeNextTry(jobWith(usual, {}), BELOW_MINIMUM) as Job;
  expect(second.metadata.uid).toBeUndefined();
  expect(second.spec).toEqual({
    template: {
      metadata: { labels: { app: 'raftsman' } },
      spec: {
        initContainers: [{ name: 'server', args: ['job', 'save'], resources: usual }],
        containers: [{ name: 'job', args: ['job', 'save'], resources: usual }],
      },
    },
  });
  const third = makeNextTry(second, BELOW_MINIMUM) as Job;
  expect(third.spec.template?.spec?.containers[0]?.resources).toEqual({});
  expect(makeNextTry(third, BELOW_MINIMUM)).toBeUndefined();
});
