/** Findings of members whose data differ. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findDifference, listOddMembers } from '../../resources/members/odd-members.ts';
import { namedAs, nameMembers, pluginCommand } from '../cluster-state.ts';
import { nameDiverged, replaceAll } from '../outage-cures.ts';
import { defineTrouble, NEEDS_YOU } from './entry.ts';

export const diverged = defineTrouble({
  id: 'Diverged',
  weight: { ...NEEDS_YOU, check: 'agreement' },
  manual:
    'A member has stopped, since [it has writes that the others lack](../recover/lost-majority.md#volumes-from-different-times).',
  /** The cure holds only while a majority serves. */
  find(cluster: AnyCluster) {
    const members = nameMembers(cluster, (member) => member.diverged);
    if (members.length === 0) return undefined;
    const [subject, object] = members.length === 1 ? ['The member has', 'it'] : ['These members have', 'them'];
    return {
      title: nameDiverged(members),
      message: `${subject} stopped, as after volumes return from different times. Those last writes do not come back. Give ${object} the data of the others`,
      needsWords: true,
      ...replaceAll(cluster, members),
    };
  },
});

export const dataDiffer = defineTrouble({
  id: 'DataDiffer',
  weight: { ...NEEDS_YOU, check: 'agreement' },
  manual:
    '[Members have different data](../recover/lost-majority.md#members-whose-data-differ). An outvoted member gives up the lead, and sends no more backups. Changes that were archived from it stay, and the next verification tests them. The last verdict counts, so overwriting the wrong value ends this finding.',
  find(cluster: AnyCluster) {
    const { message } = findDifference(cluster) ?? {};
    if (message === undefined) return undefined;
    const named = namedAs(cluster);
    const odd = listOddMembers(cluster);
    if (odd[0] !== undefined) {
      const title = `The data of ${odd.join(' and ')} differ`;
      return { title, message, command: pluginCommand('replace', named, odd[0]) };
    }
    const { agreedTime } = cluster.status?.comparison ?? {};
    return {
      title: 'Data differ, and no majority agrees',
      message: `${message}. Replace no member. Restore ${agreedTime ? `the last snapshot up to ${agreedTime}, when all agreed, or else one whose data you have checked` : 'a snapshot whose data you have checked'}`,
      command: pluginCommand('snapshots', named),
    };
  },
});
