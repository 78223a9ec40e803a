/** More fixed seeds, also with deeds that the usual runs draw rarely or never. */
import { describe, expect, test } from '@jest/globals';
import { expectNoFailures, runList, runSeeds } from './process.ts';

describe('the operator in a simulated Kubernetes', () => {
  test.each([11, 41, 71])('keeps its promises among users and faults: 30 seeds from %i on', async (first) => {
    expectNoFailures(await runSeeds(first, 30));
  });

  test('gives members new disks among other deeds and faults', async () => {
    const reports = await runSeeds(1, 20, '--also', 'changeStorage,replaceMember');
    expectNoFailures(reports);
    expect(reports.filter(({ reached }) => reached.includes('RaftCluster NewDisk')).length).toBeGreaterThan(10);
  });

  test('gives a cluster that is applied again its backup, once, among other deeds and faults', async () => {
    const reports = await runSeeds(1, 10, '--also', 'applyAgain');
    expectNoFailures(reports);
    expect(reports.filter(({ reached }) => reached.includes('RaftCluster AutoRestored')).length).toBeGreaterThan(5);
  });

  test('makes room after bursts, beside the flag, policies that only defragment, and silent stores', async () => {
    const reports = await runList(
      [2, 5, 9, 11, 14, 32, 46],
      '--only',
      'burst,burst,addKeys,compactAsClient,silenceStore',
    );
    expectNoFailures(reports);
    const states = ['RaftCluster Full', 'RaftCompaction WaitingForBackup', 'RaftCompaction SavedFirst'];
    expect(reports.flatMap(({ reached }) => reached)).toEqual(expect.arrayContaining(states));
  });

  test('gives up no restore for a slow kubelet', async () => {
    const reports = await runSeeds(1, 8, '--only', 'slowKubelet');
    expectNoFailures(reports);
    for (const { reached } of reports) expect(reached).toContain('RaftRestore Succeeded');
  });

  test('asks before a restore that has waited long for its store replaces what clients have written', async () => {
    const reports = await runSeeds(1, 4, '--only', 'leaveRestore');
    expectNoFailures(reports);
    for (const { reached } of reports) expect(reached).toContain('RaftRestore NeedsAcknowledgement');
  });

  test('gives each RaftClient exactly its rights, through restores, undos and recoveries', async () => {
    const deeds = 'createClient,changeClient,deleteClient,deleteClientSecret,allowClients,archive,undo,loseMajority';
    const reports = await runSeeds(1, 10, '--only', deeds);
    expectNoFailures(reports);
    const states = ['RaftClient NotAllowed', 'RaftRestore Succeeded', 'RaftRecovery Complete'];
    expect(reports.flatMap(({ reached }) => reached)).toEqual(expect.arrayContaining(states));
  });

  test("restarts etcd's members after a RaftClient is deleted", async () => {
    const reports = await runSeeds(1, 4, '--only', 'deleteClient', '--engine', 'Etcd');
    expectNoFailures(reports);
    expect(reports.flatMap(({ reached }) => reached)).toContain('RaftCluster WatchesEnded');
  });

  test('manages a cluster again whose objects come back without owners and status, with its data and its clients', async () => {
    const reports = await runSeeds(1, 10, '--only', 'comeBack,archive,undo,loseMajority,createClient,editChanges');
    expectNoFailures(reports);
    expect(reports.filter(({ reached }) => reached.includes('RaftCluster CameBack')).length).toBeGreaterThan(5);
  });
});
