/** Calls about members: etcd's service `Cluster`, and the move of leadership. */

import { decimalId, hexId } from '../../etcd/ids.ts';
import { methods } from '../../etcd/methods.ts';
import { type Route, unary } from '../../etcd/routes.ts';
import { asMemberId, type MemberId } from '../raft/types.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';
import { headersOf } from './answer-headers.ts';
import { type CheckedParts, callChecks } from './call-guard.ts';
import type { Membership } from './membership.ts';

export interface ClusterServiceParts extends CheckedParts {
  readonly keyValues: Pick<KeyValues, 'revision'>;
  readonly driver: MemberDriver;
  readonly membership: Membership;
}

const memberId = (decimal: string): MemberId => asMemberId(hexId(decimal));

export function clusterRoutes(parts: ClusterServiceParts): readonly Route[] {
  const { keyValues, driver, membership } = parts;
  const { expectVoter, expectUser, expectRootNow } = callChecks(parts);
  const header = headersOf(driver);
  // A response about members names no revision in its header, because it does not concern the keys.
  const members = () => ({ header: header(0), members: membership.list() });

  return [
    unary(methods.memberList, async ({ linearizable }, caller) => {
      expectVoter();
      if (linearizable) await driver.linearize();
      expectUser(caller);
      return members();
    }),

    unary(methods.memberAdd, async ({ peerURLs, isLearner }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      const id = decimalId(await membership.add(peerURLs, isLearner));
      const response = members();
      return { ...response, member: response.members.find(({ ID }) => ID === id) };
    }),

    unary(methods.memberRemove, async ({ ID }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      await membership.remove(memberId(ID));
      return members();
    }),

    unary(methods.memberUpdate, async ({ ID, peerURLs }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      await membership.update(memberId(ID), peerURLs);
      return members();
    }),

    unary(methods.memberPromote, async ({ ID }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      await membership.promote(memberId(ID));
      return members();
    }),

    unary(methods.moveLeader, async ({ targetID }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      await membership.moveLeader(memberId(targetID));
      return { header: header(keyValues.revision) };
    }),
  ];
}
