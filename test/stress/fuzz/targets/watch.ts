/**
 * The answers of a watch, as the follower of changes reads them. Any error ends that watch, so only a wrong result is a
 * finding.
 */
import { WholeRevisions } from '../../../../src/engines/whole-revisions.ts';
import { Event_EventType, KeyValue } from '../../../../src/etcd/gen/kv.ts';
import { WatchResponse } from '../../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import { decodeWatchResponse } from '../../../../src/etcd/watch-call.ts';
import { refusedBy, type Target } from '../target.ts';

const events = [2, 3, 3, 5].map((modRevision, at) => ({
  type: at % 2 === 0 ? Event_EventType.PUT : Event_EventType.DELETE,
  kv: withDefaults(KeyValue, { key: Buffer.from('key'), value: Buffer.from('value'), modRevision, lease: `${at}` }),
  prevKv: undefined,
}));
const header = { clusterId: '7', memberId: '8', revision: 9, raftTerm: 2 };

export const target: Target = {
  seeds: () =>
    [{ events }, { events, fragment: true }, { canceled: true, compactRevision: 4, cancelReason: 'why' }].map(
      (fields) => Buffer.from(WatchResponse.encode(withDefaults(WatchResponse, { header, ...fields })).finish()),
    ),
  take: async (input) => {
    let lists: ReturnType<WholeRevisions['add']> = [];
    await refusedBy(['Error', 'RangeError', 'EngineError'], () => {
      const answer = decodeWatchResponse(input);
      lists = new WholeRevisions(1).add(answer.events, answer.fragment);
    });
    for (const list of lists)
      for (const [at, { revision, sub }] of list.entries()) {
        const before = list[at - 1] ?? { revision: revision - 1, sub: Number.NaN };
        const follows =
          sub === 0 ? revision === before.revision + 1 : revision === before.revision && sub === before.sub + 1;
        if (!follows && Number.isSafeInteger(revision))
          throw new Error(`change ${sub} of ${revision} is out of its place`);
      }
  },
};
