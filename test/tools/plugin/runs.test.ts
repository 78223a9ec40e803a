import { expect, test } from '@jest/globals';
import { describeQuestion } from '../../../src/tools/plugin/runs.ts';

const facts = 'this replaces all data of Vault "vault": it loses 3 entries. Tokens stop working.';
const patch = `kubectl patch raftrestore r --namespace shop --type merge -p '{"spec":{"acknowledge":"replace-abc"}}'`;

test.each(['yes', 'vault', 'Yes. Do it'])('the question is shown whole after the wrong value "%s"', (acknowledge) => {
  const message = `${facts} To go on: spec.acknowledge is "${acknowledge}", which is not this value. ${patch}`;
  const conditions = [{ type: 'Complete', status: 'False', reason: 'NeedsAcknowledgement', message }];
  const run = {
    kind: 'RaftRestore',
    metadata: { name: 'r', namespace: 'shop' },
    spec: { source: { snapshotName: 's' }, target: { cluster: { name: 'vault' } }, acknowledge },
    status: { sending: { step: 'Asking', acknowledge: 'replace-abc' }, conditions },
  };
  expect(describeQuestion(run as never)).toBe(facts);
});
