/** The bound of node/day.timed.clusters.test.ts in simulated time, where no machine is busy. */
import { expect, test } from '@jest/globals';
import { bytes, type Member } from './member.ts';
import { leading } from './partition.ts';
import { Simulation } from './simulation.ts';

const electionTicks = 10;
/** The longest possible timeout, a round of pre-votes, and a round of votes. */
const oneElection = 2 * electionTicks + 2;

test('writes pause for no longer than one election while a leader hands over, and while members fail and leave', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const simulation = new Simulation({ members: 5, seed, settings: { electionTicks } });
    const { invariants } = simulation;
    simulation.pass(10 * electionTicks);
    let id = 0;
    const leader = (): Member => leading(simulation).find(({ down }) => !down)!;
    const follower = (): Member => simulation.members.find((one) => one !== leader() && !one.down)!;
    const remove = (member: Member): void => {
      invariants.proposed(++id, `c${id}`);
      leader().step({
        type: 'change',
        id,
        change: { type: 'single', member: member.id, suffrage: 'none' },
        context: `c${id}`,
      });
      simulation.pass(1);
      simulation.crash(member);
    };
    const deeds = {
      'a handover': () => leader().step({ type: 'transferLeadership', to: follower().id }),
      'the removal of the leader': () => remove(leader()),
      'the removal of a follower': () => remove(follower()),
      'the crash of a follower': () => simulation.crash(follower()),
    };
    for (const [deed, act] of Object.entries(deeds)) {
      act();
      simulation.pass(1);
      let ticks = 1;
      for (
        const before = invariants.acknowledged.size;
        invariants.acknowledged.size === before && ticks < 100;
        ticks++
      ) {
        invariants.proposed(++id, `v${id}`);
        leader()?.step({ type: 'propose', id, data: bytes(`v${id}`) });
        simulation.pass(1);
      }
      expect({ seed, deed, isInTime: ticks <= oneElection }).toEqual({ seed, deed, isInTime: true });
    }
  }
});
