/**
 * The situations that need dead machines and minutes of time. Prints as JSON the sight of each, and HEALTH after the
 * cure that its events give.
 */
// The operator imports this when it first needs it. Loading takes real time, which must not pass in a story.
import '../../../../src/operator/tls/x509.ts';
import { parse } from 'yaml';
import { raftCluster, raftRecovery, raftRestore } from '../../../../src/api/kinds.ts';
import { persistentVolumeClaims, pods } from '../../../../src/kube/kinds.ts';
import { claimOf } from '../../../stress/world/kubernetes/stateful-sets.ts';
import { Scene } from '../../../stress/world/scene.ts';
import { MINUTE, SECOND } from '../../../stress/world/time.ts';
import type { World } from '../../../stress/world/world.ts';
import { type Sight, shownKinds } from './sight.ts';

const switchOff = (world: World, member: string) => world.setState(world.sets.machineOf(member)!, 'Off');

function loseDisk({ api }: World, member: string): void {
  api.delete(persistentVolumeClaims, claimOf(member));
  api.delete(pods, member);
}

function holdPod({ api }: World, member: string): void {
  api.patch(pods, member, { metadata: { finalizers: ['example.com/held'] } });
  api.delete(pods, member);
}

function slowDown({ api, sets }: World, member: string): void {
  sets.machineOf(member)!.lateMs = 9 * MINUTE;
  api.delete(pods, member);
}

/** The size of the cluster, what happens, and to which members. */
const accidents = {
  'dead-node': [3, switchOff, 'c-1'],
  'lost-majority': [3, switchOff, 'c-1', 'c-2'],
  'all-disks-lost': [3, loseDisk, 'c-0', 'c-1', 'c-2'],
  'two-disks-lost': [3, loseDisk, 'c-1', 'c-2'],
  'two-dead-nodes-of-five': [5, switchOff, 'c-1', 'c-3'],
  'only-disk-lost': [1, loseDisk, 'c-0'],
  'only-node-dead': [1, switchOff, 'c-0'],
  'slow-node': [3, slowDown, 'c-1'],
  'held-pod': [3, holdPod, 'c-1'],
} as const;

export type Accident = keyof typeof accidents;

/** Kubernetes gives up the pods of a silent node after six minutes. */
async function lookAfter(name: Accident) {
  const [size, strike, ...members] = accidents[name];
  const plain = { hasTls: false, hasSmallQuota: false, hasWindow: false };
  const scene = new Scene(1, { ...plain, engine: 'Embedded', size, hasChanges: true });
  const { world } = scene;
  const { api, apiLink, time } = world;
  scene.createCluster();
  scene.editCluster({ spec: { storage: { size: '13Gi' } } });
  world.startOperator();
  await time.run(10 * MINUTE);
  apiLink.events.length = 0;
  for (const member of members) strike(world, member);
  await time.run(8 * MINUTE);
  const sight: Sight = {
    now: time.now(),
    objects: shownKinds.flatMap((kind) => api.all(kind)),
    events: [...apiLink.events],
  };
  // After a recovery, the dead nodes get advice of their own. The world has room for only one cluster.
  for (let round = 0; round < 2 && name !== 'only-node-dead' && name !== 'slow-node'; round++) {
    const warnings = apiLink.events
      .splice(0)
      .filter(({ type, regarding }) => type === 'Warning' && regarding?.kind === raftCluster.kind);
    const ofNodes = warnings.filter(({ reason }) => reason === 'NodeSilent');
    for (const { note = '' } of ofNodes.length > 0 ? ofNodes : warnings.slice(-1)) followAdvice(scene, note);
    await time.run(6 * MINUTE);
  }
  world.killOperator();
  const { health, readyReplicas } = world.cluster()!.status!;
  return { sight, after: { state: health?.state, readyReplicas, failures: world.story.failures } };
}

/**
 * With kubectl alone. The world has no Node objects, so this does to the pods of a dead node what Kubernetes does once
 * it is out of service.
 */
function followAdvice(scene: Scene, advice: string): void {
  const { api, time } = scene.world;
  const [, node] = /kubectl taint node ([\w-]+) node.kubernetes.io\/out-of-service=/.exec(advice) ?? [];
  for (const { metadata } of api.all(pods).filter(({ spec }) => node !== undefined && spec.nodeName === node))
    api.delete(pods, metadata.name, { gracePeriodSeconds: 0 });
  const [, member] = /kubectl delete \S+ --wait=false pvc\/\S+ pod\/(\S+)/.exec(advice) ?? [];
  if (member) loseDisk(scene.world, member);
  const [, annotation, value] = /kubectl annotate raftcluster .* (\S+)=(\S+)$/.exec(advice) ?? [];
  if (annotation) scene.editCluster({ metadata: { annotations: { [annotation]: value } } });
  const [, kind, spec] = /a (Raft\w+) with spec: (\{.*\})$/.exec(advice) ?? [];
  const type = [raftRestore, raftRecovery].find((one) => one.kind === kind) as typeof raftRecovery | undefined;
  if (type === undefined) return;
  scene.createRecord(type, parse(spec!));
  api.on(type, ({ object: { metadata, status: { acknowledge } = {} } }) => {
    if (acknowledge) time.after(SECOND, () => api.patch(type, metadata.name, { spec: { acknowledge } }));
  });
}

performance.now = () => 0;
const sights: Record<string, object> = {};
for (const name of Object.keys(accidents) as Accident[]) sights[name] = await lookAfter(name);
process.stdout.write(JSON.stringify(sights));
