/** An earlier state takes the place of a cluster's data, and is undone again: members of the embedded engine. */
import { afterAll, beforeAll, test } from '@jest/globals';
import {
  joinWithoutData,
  type Members,
  returnWithOldData,
  takeUpAndGiveBack,
  takeUpArchive,
} from '../engines/lineages.ts';
import { formedMembers } from './formed-members.ts';
import { TestCluster } from './members.ts';

let cluster: TestCluster;
let members: Members;

beforeAll(async () => {
  cluster = await TestCluster.create(3);
  members = await formedMembers(cluster);
});
afterAll(async () => {
  members?.engine.close();
  await cluster?.end();
});

test('members take up an earlier state of their own data, and give it back', () => takeUpAndGiveBack(members));

test('a member of an earlier lineage that returns gets no answer, and nobody hears it', () =>
  returnWithOldData(members, /this is a member of cluster/));

test('a member without data joins the lineage, and is of it from then on', () =>
  joinWithoutData(members, 'NODE_DATA_LOST'));

test('members that have data take up a state of an archive', () => takeUpArchive(members, 4));
