/**
 * An earlier state takes the place of a cluster's data, and is undone again: etcds, in the containers of their pods.
 */
import { afterAll, beforeAll, test } from '@jest/globals';
import { joinWithoutData, type Members, returnWithOldData, takeUpAndGiveBack, takeUpArchive } from '../lineages.ts';
import { formedEtcds } from './etcd-members.ts';
import { Pods } from './pods.ts';

let pods: Pods;
let members: Members;
beforeAll(async () => {
  pods = await Pods.of();
  members = await formedEtcds(pods);
});
afterAll(() => pods?.close());

test('members take up an earlier state of their own data, and give it back', () => takeUpAndGiveBack(members));

test('a member of an earlier lineage that returns gets no answer, and nobody hears it', () =>
  returnWithOldData(members, /cluster ID mismatch/));

test('a member without data joins the lineage, and is of it from then on', () =>
  joinWithoutData(members, 'ETCD_DATA_LOST'));

test('members that have data take up a state of an archive', () => takeUpArchive(members, 4));
