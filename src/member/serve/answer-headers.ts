import type { ResponseHeader } from '../../etcd/gen/rpc.ts';
import { decimalId } from '../../etcd/ids.ts';
import type { MemberDriver } from '../run/member-driver.ts';

/** Makes the header of this member's answers. The ids never change, so they are converted only once. */
export function headersOf(
  driver: Pick<MemberDriver, 'clusterId' | 'memberId' | 'term'>,
): (revision: number) => ResponseHeader {
  const clusterId = decimalId(driver.clusterId);
  const memberId = decimalId(driver.memberId);
  return (revision) => ({ clusterId, memberId, revision, raftTerm: driver.term() });
}
