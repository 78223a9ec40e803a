/** The record that lets a restore admit clients without authentication. */
import { expect, test } from '@jest/globals';
import { notSeenYet } from '../../../../src/operator/resources/clients/users-state.ts';
import { formedStatus, viewsOf } from '../../resources/objects.ts';
import { actionsOf, type Look, running } from './scene.ts';

const waiting = { status: 'False', reason: 'RootSecretRequired', message: '' } as const;
const refusing = { status: 'False', reason: 'AuthenticationRequired', message: '' } as const;
const enabled = { status: 'True', reason: 'Enabled', message: '' } as const;
const operation = { type: 'Restore', holder: 'RaftRestore/oops', since: '2026-11-22T02:14:00Z' } as const;
const alarms = [{ type: 'Shut', memberId: '1' }] as const;
const shut = new Map([...viewsOf('c')].map(([name, view]) => [name, { ...view, status: { ...view.status!, alarms } }]));

test.each<[string, string, Look & { operation?: typeof operation }]>([
  ['is set', 'the cluster serves while users wait', { users: waiting }],
  ['ends', 'users are on', { users: enabled }],
  ['ends', 'users are turned on during a restore', { users: enabled, operation }],
  ['ends', 'members that serve refuse the operator', { users: refusing }],
  ['stays as it is', 'the operator has just started', {}],
  ['stays as it is', 'the operator has not seen the restored users', { users: notSeenYet }],
  ['stays as it is', 'users wait during a restore', { users: waiting, operation }],
  ['stays as it is', 'restored members refuse the operator', { users: refusing, operation }],
  ['stays as it is', 'clients are still out after a failed restore', { users: waiting, views: shut }],
  ['stays as it is', 'no member runs', { users: waiting, views: new Map(), pods: [] }],
])('it %s if %s', (outcome, _, { operation, ...seen }) => {
  for (const before of [true, undefined]) {
    const actions = actionsOf(running({ status: { ...formedStatus, operation, servedWithoutUsers: before }, ...seen }));
    const { status } = actions.find((action) => action.kind === 'status')!;
    expect(status.servedWithoutUsers).toBe({ 'is set': true, ends: undefined, 'stays as it is': before }[outcome]);
  }
});
