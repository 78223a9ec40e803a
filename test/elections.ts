/**
 * How long members in tests wait for their leader. A busy machine can stop a process for a second or two. With the usual timeout that
 * would end a leadership, in the middle of a test that is about something else.
 */
export interface Elections {
  readonly heartbeatMilliseconds: number;
  readonly electionMilliseconds: number;
}

/** The default of all tests. */
export const calmElections: Elections = { heartbeatMilliseconds: 50, electionMilliseconds: 5_000 };

/** For tests of elections and of short leases. They must hold whichever member leads at any moment. */
export const quickElections: Elections = { heartbeatMilliseconds: 50, electionMilliseconds: 500 };

/** The flags for a member of either engine. */
export const electionFlags = ({ heartbeatMilliseconds, electionMilliseconds }: Elections): string[] => [
  `--heartbeat-interval=${heartbeatMilliseconds}`,
  `--election-timeout=${electionMilliseconds}`,
];
