/**
 * How long members in tests wait for their leader. A busy machine can stop a process for a second or two. With the
 * usual timeout that would end a leadership, in the middle of a test that is about something else.
 */
export interface Elections {
  readonly heartbeatMilliseconds: number;
  readonly electionMilliseconds: number;
}

/** The default of all tests. */
export const calmElections: Elections = { heartbeatMilliseconds: 100, electionMilliseconds: 5_000 };

/** For tests that wait for an election or for a lease to end. The shortest lease is 1.5 election timeouts, here 3 s. */
export const quickElections: Elections = { heartbeatMilliseconds: 100, electionMilliseconds: 2_000 };

/**
 * For an etcd that stays the only member. No other member can depose it, and it serves only after its election timeout.
 */
export const loneElections: Elections = { heartbeatMilliseconds: 50, electionMilliseconds: 250 };

/** The flags for a member of either engine. */
export const electionFlags = ({ heartbeatMilliseconds, electionMilliseconds }: Elections): string[] => [
  `--heartbeat-interval=${heartbeatMilliseconds}`,
  `--election-timeout=${electionMilliseconds}`,
];
