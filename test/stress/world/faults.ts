/** What goes wrong, at any moment. */
import { raftRestore } from '../../../src/api/kinds.ts';
import { persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import type { Chance } from '../soak/random.ts';
import { type Deed, harmlessDeeds, pickDuration, recover } from './deeds.ts';
import type { Machine } from './kubernetes/machine.ts';
import { claimOf } from './kubernetes/stateful-sets.ts';
import type { Scene } from './scene.ts';
import { MINUTE, SECOND } from './time.ts';
import { CLUSTER, dataOn } from './world.ts';

type MemberFault = (scene: Scene, chance: Chance, machine: Machine, member: string) => void;

const namesOf = ({ setting }: Scene): string[] => Array.from({ length: setting.size }, (_, at) => `${CLUSTER}-${at}`);

function strike(scene: Scene, chance: Chance, member: string, fault: MemberFault): void {
  const machine = scene.world.sets.machineOf(member);
  scene.world.story.say(`>   ${member} on ${machine?.name}`);
  if (machine) fault(scene, chance, machine, member);
}

const ofOneMember =
  (fault: MemberFault): Deed =>
  (scene, chance) =>
    strike(scene, chance, chance.pick(namesOf(scene)), fault);

/** No operator can help if the last copy of the data is lost. */
function isCopyElsewhere(scene: Scene, lost: Machine): boolean {
  const { sets, api } = scene.world;
  return (
    !scene.isRecreating &&
    namesOf(scene).some((name) => {
      const machine = sets.machineOf(name);
      if (!machine || machine === lost || machine.isGone) return false;
      if (api.get(persistentVolumeClaims, claimOf(name)).metadata.deletionTimestamp !== undefined) return false;
      return dataOn(machine).some(
        ({ clusterId, self }) => clusterId === scene.acknowledged.clusterId && self?.isLearner === false,
      );
    })
  );
}

const setState =
  (state: Machine['state']): MemberFault =>
  (scene, chance, machine) => {
    if (machine.state !== 'Up') return;
    scene.world.setState(machine, state);
    scene.endAfter(pickDuration(chance), `${state} of ${machine.name}`, () => scene.world.setState(machine, 'Up'));
  };

const loseDisk: MemberFault = (scene, _, machine, member) => {
  if (!isCopyElsewhere(scene, machine)) return;
  scene.world.api.delete(persistentVolumeClaims, claimOf(member));
  scene.world.api.delete(pods, member);
};

function limitPodsTo(scene: Scene, count: number, ms: number): void {
  const { sets } = scene.world;
  sets.maxPods = count;
  scene.endAfter(ms, 'limitPods', () => {
    sets.maxPods = Number.POSITIVE_INFINITY;
    sets.wake();
  });
}

export const faults = {
  killOperator(scene, chance) {
    scene.world.killOperator();
    scene.endAfter(chance.pick([5 * SECOND, 40 * SECOND, 12 * MINUTE]), 'killOperator', () =>
      scene.world.startOperator(),
    );
  },
  deletePod: ofOneMember(({ world }, _, __, member) => world.api.delete(pods, member)),
  switchOff: ofOneMember(setState('Off')),
  cutOff: ofOneMember(setState('Cut')),
  loseDisk: ofOneMember(loseDisk),
  loseMachine: ofOneMember((scene, _, machine) => {
    if (!isCopyElsewhere(scene, machine)) return;
    scene.world.setState(machine, 'Off');
    machine.isGone = true;
  }),
  loseMajority(scene, chance) {
    const names = namesOf(scene);
    if (names.length === 1) return;
    const [first, fault] = [chance.below(names.length), chance.pick([loseDisk, setState('Off'), setState('Cut')])];
    for (let at = 0; at <= names.length / 2; at++) strike(scene, chance, names[(first + at) % names.length]!, fault);
    recover(scene);
  },
  cutPeers: ofOneMember((scene, chance, machine) => {
    const set = (isWithoutPeers: boolean): void => {
      machine.isWithoutPeers = isWithoutPeers;
      scene.world.members.agree();
    };
    set(true);
    scene.endAfter(pickDuration(chance), `cutPeers of ${machine.name}`, () => set(false));
  }),
  cutOperator(scene, chance) {
    scene.world.memberLink.isCut = true;
    scene.endAfter(pickDuration(chance), 'cutOperator', () => scene.world.memberLink.heal());
  },
  slowStart: ofOneMember((scene, chance, machine) => {
    machine.slowMs = chance.pick([20 * SECOND, 90 * SECOND]);
    scene.endAfter(3 * MINUTE, `slowStart of ${machine.name}`, () => {
      machine.slowMs = 0;
    });
  }),
  killBetweenFiles: ofOneMember((_, chance, machine) => {
    machine.killsAfter = chance.below(12);
  }),
  fillVolume: ofOneMember((scene, chance, { volume, name }) => {
    // With more, a member of either engine goes on, and one of etcd has no room for another folder. With less,
    // `Embedded` has none either.
    volume.foreignBytes += Math.max(0, volume.freeBytes - chance.pick([2_000_000, 110_000_000]));
    scene.endAfter(pickDuration(chance), `fillVolume of ${name}`, () => {
      volume.foreignBytes = 0;
    });
  }),
  /** `etcdctl alarm disarm` */
  disarm({ world: { members }, acknowledged }) {
    acknowledged.isDisarming = true;
    for (const leader of members.leaders())
      members.commit(leader, (state) => ({ ...state, isShut: false, withoutSpace: [], withoutRoom: [] }));
    acknowledged.isDisarming = false;
  },
  limitPods: (scene, chance) => limitPodsTo(scene, scene.setting.size - 1, pickDuration(chance)),
  loseRequests(scene, chance) {
    const links = [scene.world.apiLink, scene.world.memberLink];
    for (const link of links) link.lossRate = 0.2;
    scene.endAfter(pickDuration(chance), 'loseRequests', () => {
      for (const link of links) link.heal();
    });
  },
  delayWatches(scene, chance) {
    scene.world.apiLink.lagMs = 8 * SECOND;
    scene.endAfter(pickDuration(chance), 'delayWatches', () => scene.world.apiLink.heal());
  },
  loseStore(scene, chance) {
    const { bucket } = scene.world;
    bucket.isAway = true;
    scene.endAfter(pickDuration(chance), 'loseStore', () => {
      bucket.isAway = false;
    });
  },
} satisfies Record<string, Deed>;

/**
 * A user cancels a restore, and ends the alarm just after the operator has decided to go back. Chance alone does not
 * hit this moment.
 */
export const losePatience: Deed = (scene, chance) => {
  const { api, time, story } = scene.world;
  chance.pick([harmlessDeeds.moment, harmlessDeeds.archive])(scene, chance);
  const { uid, name = '' } = api.all(raftRestore).at(-1)?.metadata ?? {};
  api.on(raftRestore, ({ object, before }) => {
    const { step } = object.status?.replacement ?? {};
    if (object.metadata.uid !== uid || step === before?.status?.replacement?.step) return;
    time.after(0, () => {
      if (step === 'Comparing' && api.find(raftRestore, name)) api.delete(raftRestore, name);
      if (step !== 'Returning') return;
      story.say('> disarm');
      faults.disarm(scene);
      scene.clients.write(100, false);
      if (chance.next() < 0.3) limitPodsTo(scene, 0, pickDuration(chance));
    });
  });
};
