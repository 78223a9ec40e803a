import { expect, test } from '@jest/globals';
import { explainPutBackReason } from '../../../../src/api/put-back-reasons.ts';
import type { Log } from '../../../../src/base/log.ts';
import type { UndoAdvice } from '../../../../src/tools/archive/history/list-changes.ts';
import { adviseCommands } from '../../../../src/tools/archive/history/log-advice.ts';
import { adviseObjectUndo } from '../../../../src/tools/archive/history/put-back.ts';
import type { LogCommand } from '../../../../src/tools/archive/history-flags.ts';
import { formatDeletions } from '../../../../src/tools/plugin/restore/undo-objects.ts';
import { listWritten, logNames, parseLoggedNames } from '../../../../src/tools/put-back/name-list.ts';
import { type ObjectFacts, toNamed } from '../../../../src/tools/put-back/objects/object-facts.ts';
import { store } from './stored-facts.ts';

const builtIn = store('networkpolicies/shop/deny');
const custom = store('net.test/networkpolicies/shop/deny', { kind: 'NetworkPolicy' });

function passThroughLog(objects: readonly ObjectFacts[]) {
  const lines: string[] = [];
  const info: Log['info'] = (message, fields) => void lines.push(JSON.stringify({ message, ...fields }));
  logNames({ info } as Log, { 'comes back': objects.map(toNamed) });
  return parseLoggedNames(lines)['comes back']!;
}

function adviseAfter(what: UndoAdvice['what'], facts: ObjectFacts): string {
  const command = { source: { kind: 'file', path: 'a.db' } } as LogCommand;
  const object: UndoAdvice['object'] = { ...facts, prefix: '/registry/', etcdPrefix: undefined };
  return adviseCommands(command, undefined, { what, object } as UndoAdvice, 7).join('\n');
}

test.each([
  ['networkpolicy/deny', [builtIn]],
  ['networkpolicies.net.test/deny', [custom]],
  ['networkpolicy/deny', [builtIn, store('bus.test/namespaces/shop', { kind: 'Namespace' })]],
])('an undo deletes %s, whatever kinds of other groups are called', (word, objects) => {
  expect(formatDeletions(passThroughLog(objects))).toContain(
    `kubectl --context CONTEXT delete --ignore-not-found ${word} -n shop`,
  );
  expect(adviseObjectUndo(objects.map(toNamed))[1]).toContain(`kubectl delete ${word} `);
});

test('an object that was not written does not hide its namesake of another group', () => {
  const preview = { isAtomic: false, comesBack: [builtIn, custom].map(toNamed), leftOut: [], warnings: [] };
  const written = { count: 1, alreadyThere: 0, kept: [toNamed(builtIn)], lastRevision: 9 };
  expect(listWritten(preview, written)['comes back']).toEqual([toNamed(custom)]);
});

test('a changed object gets no put-back, which would leave it as it is', () => {
  expect(adviseAfter('changed', builtIn)).not.toMatch(/put-back|take all data back/);
  expect(explainPutBackReason('Exists')).toContain('add --diff');
});

test('archive log names a custom resource with its group', () => {
  expect(adviseAfter('deleted', custom)).toContain('put-back a.db networkpolicies.net.test/deny ');
});
