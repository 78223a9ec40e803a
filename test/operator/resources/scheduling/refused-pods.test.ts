import { describe, expect, test } from '@jest/globals';
import { embeddedProfile } from '../../../../src/engines/embedded/embedded-profile.ts';
import type { Event } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { observeMembers } from '../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { readJob } from '../../../../src/operator/resources/jobs/job-state.ts';
import { awaitsContainers } from '../../../../src/operator/resources/pods/pods.ts';
import { failedMounts, refusedPods, withoutPods } from '../../../../src/operator/resources/scheduling/refused-pods.ts';
import { clusterOf, failedJob, jobOf, jobPod, memberPod, meta, now, ownerOf } from '../objects.ts';

let made = 0;
/** An event as Kubernetes' own controllers write it. */
const event = (reason: string, note: string, minute: number): Live<Event> => ({
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  metadata: meta(`e${++made}`),
  eventTime: null,
  deprecatedLastTimestamp: `2026-11-22T02:${String(minute).padStart(2, '0')}:00Z`,
  reason,
  note,
});
const quota =
  'exceeded quota: limits, requested: limits.memory=1Gi, used: limits.memory=8Gi, limited: limits.memory=8Gi';
const create = (pod: string) => `create Pod ${pod} in StatefulSet c`;

describe('why Kubernetes does not create a pod', () => {
  test('is in the events of its StatefulSet, and the last event for each pod counts', () => {
    const said = [
      event('SuccessfulCreate', `${create('c-1')} successful`, 9),
      event('FailedCreate', `${create('c-0')} failed error: pods "c-0" is forbidden: ${quota}`, 2),
      event('SuccessfulCreate', `${create('c-0')} successful`, 1),
      event('FailedCreate', `${create('c-1')} failed error: no PriorityClass with name high was found`, 9),
      event('FailedCreate', `create Claim data-c-2 for Pod c-2 in StatefulSet c failed error: no room`, 3),
      event('SuccessfulDelete', `delete Pod c-0 in StatefulSet c successful`, 5),
    ];
    expect(refusedPods('uid', said)).toEqual({
      'c-0': `Kubernetes does not create its pod: ${quota}`,
      'c-2': 'Kubernetes does not create its disk: no room',
    });
  });

  test('is reported for the missing member', () => {
    const refused = refusedPods('uid', [event('FailedCreate', `${create('c-1')} failed error: ${quota}`, 1)]);
    const cluster = clusterOf('c');
    const { crash } = embeddedProfile;
    const views = new Map();
    const members = observeMembers({ cluster, size: 3, pods: [], refusedPods: refused, views, formed: false, crash });
    expect(members.map(({ message }) => message)).toEqual([
      'it has no pod',
      `Kubernetes does not create its pod: ${quota}`,
      'it has no pod',
    ]);
  });

  const job = jobOf('n-save', ownerOf('RaftSnapshot', 'n'));
  const words = (pod: string) => `Error creating: pods "${pod}" is forbidden: ${quota}`;

  test('is reported for a Job in the same way at every try, while it starts and when it fails', () => {
    const first = refusedPods(job.metadata.uid, [event('FailedCreate', words('n-save-abcde'), 1)]);
    expect(refusedPods(job.metadata.uid, [event('FailedCreate', words('n-save-fghij'), 2)])).toEqual(first);
    const obstacle = `Kubernetes does not create its pod: ${quota}`;
    expect(readJob(job, [], now, first)).toEqual({ kind: 'starting', obstacle });
    const failed = jobOf('n-save', ownerOf('RaftSnapshot', 'n'), failedJob());
    expect(readJob(failed, [], now, first)).toMatchObject({ kind: 'failed', message: expect.stringContaining(quota) });
  });

  test('is read only while a pod is missing', () => {
    expect(withoutPods([job], [])).toEqual([job]);
    expect(withoutPods([job], [jobPod(job, { phase: 'Pending' })])).toEqual([]);
  });
});

describe('why a pod cannot mount a volume', () => {
  const pod = memberPod('c', 0, { ready: false, waiting: { reason: 'ContainerCreating' } });
  const missing = event('FailedMount', 'configmap "ca" not found', 1);
  const taken = event('FailedAttachVolume', 'Multi-Attach error for volume "pvc-1"', 1);
  const timeout = event('FailedMount', 'Unable to attach or mount volumes: timed out waiting for the condition', 3);
  const attached = event('SuccessfulAttachVolume', 'succeeded', 2);

  test.each<[string, Live<Event>[], Live<Event> | undefined]>([
    ['is in its events', [event('Scheduled', 'assigned', 0), missing], missing],
    ['may be that the volume is not attached', [taken], taken],
    ['is the last cause', [event('FailedMount', 'an earlier cause', 0), missing], missing],
    ['is the cause, and not the later timeout', [timeout, taken], taken],
    ['is the timeout if nothing else is known', [timeout], timeout],
    ['is over once the volume is attached', [taken, attached], undefined],
    ['is not over because another volume is attached', [missing, attached], missing],
    ['is over once an image is pulled', [event('Pulling', 'image', 1), missing], undefined],
  ])('%s', (_, said, quoted) => {
    expect(Object.values(failedMounts(pod, said))).toEqual(
      quoted ? [`pod "c-0" cannot mount a volume: ${quoted.note}`] : [],
    );
  });

  test('is read only while no container has been created, and nothing else explains that', () => {
    const unpulled = memberPod('c', 0, { waiting: { reason: 'ErrImagePull' } });
    const unscheduled = { ...pod, status: { phase: 'Pending' } } as typeof pod;
    expect([pod, unpulled, unscheduled, memberPod('c', 0)].map(awaitsContainers)).toEqual([true, false, false, false]);
  });
});
