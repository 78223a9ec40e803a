/**
 * Lets a write survive a change of other users. All members refuse an entry whose user was identified before the last
 * change of users, so the member that received the write identifies its caller again, and makes a new entry.
 */
import { EtcdError } from '../../../etcd/errors.ts';
import type { Caller } from '../../../etcd/routes.ts';
import type { UserIdentity } from '../../state/users/user-identity.ts';
import type { Access } from '../user-access.ts';

/**
 * Only a further change of users causes a further proposal. A new RaftClient makes four changes, and several may come
 * in a row.
 */
const MAX_PROPOSALS = 50;

/** Proposes again only after that refusal: after any other error, such as a timeout, the entry may still be applied. */
export async function proposeAs<T>(
  access: Pick<Access, 'identify' | 'noteRefusal'>,
  caller: Caller,
  propose: (identity: UserIdentity | undefined) => Promise<T>,
): Promise<T> {
  let identity = access.identify(caller);
  for (let proposals = 1; ; proposals++) {
    try {
      return await propose(identity);
    } catch (error) {
      access.noteRefusal(error);
      const isOld = error instanceof EtcdError && error.code === 'ETCD_AUTH_OLD_REVISION';
      if (!isOld || proposals === MAX_PROPOSALS || caller.isGone) throw error;
      const refused = identity;
      identity = access.identify(caller);
      // A signed token names its revision itself, so its client has to sign in again.
      if (identity?.revision === refused?.revision) throw error;
    }
  }
}
