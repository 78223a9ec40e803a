/**
 * Whether members let the user from the Secrets take snapshots. Some report their status to any user, whatever the
 * password.
 */

import type { Explanation } from '../../../api/conditions.ts';
import type { EngineType } from '../../../api/engine.ts';
import { EngineError, NotAllowedError } from '../../../base/engine-error.ts';
import type { Access } from '../../../engines/connection-credentials.ts';
import type { KnownUser } from '../../../engines/engine.ts';
import { grantingRoot, whoIsRefused } from '../../../engines/missing-rights.ts';
import type { PollAnswer } from '../../runtime/polls.ts';

/**
 * `user`: absent if the members require none. `node`: the error if it is no etcd that answered, but a node of Raftsman.
 */
export interface KnownRights {
  readonly user?: KnownUser | undefined;
  readonly node?: string;
}

/** Only etcd knows this question. A node of Raftsman is recognized by its error. */
export async function whoAreWe(request: Promise<KnownUser | undefined>): Promise<KnownRights> {
  try {
    return { user: await request };
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'ENGINE_MISTAKEN') throw error;
    return { node: error.message };
  }
}

export type Rights =
  /** The members cannot be used at all. */
  | { readonly obstacle: Explanation }
  /** What the members do not let the operator do. */
  | { readonly lack: string }
  | 'enough';

const needed = 'root';
export const mayAll = ({ roles }: KnownUser): boolean => roles.includes(needed);

export function rightsIn({ value, error }: PollAnswer<KnownRights>, engine: EngineType, access?: Access): Rights {
  const wrong = (message: string): Rights => ({ obstacle: { reason: 'WrongEngine', message } });
  if (engine === 'Embedded')
    return value && value.node === undefined
      ? wrong('the members are etcd, not nodes of Raftsman: set spec.external.engine to Etcd, or leave it out')
      : 'enough';
  if (value?.node !== undefined) return wrong(value.node);
  const refusal = error === undefined ? undefined : whoIsRefused(error, 'take snapshots', access);
  if (refusal instanceof NotAllowedError)
    return { obstacle: { reason: 'AuthenticationRequired', message: refusal.message } };
  if (!value?.user || mayAll(value.user)) return 'enough';
  const { name, roles } = value.user;
  const has = roles.length === 0 ? 'no role' : `the ${roles.length === 1 ? 'role' : 'roles'} ${roles.join(', ')}`;
  return {
    lack: `user ${name} may not take snapshots: it has ${has}, and needs ${needed}. As root run: ${grantingRoot(name)}`,
  };
}
