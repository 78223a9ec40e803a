/** What a member tells about its health. */

export interface HealthSource {
  /** Names of the active alarms. */
  alarms(): readonly string[];
  hasLeader(): boolean;
  /** If it is missing, the member is a voter. */
  isLearner?(): boolean;
  /** Rejects if a quorum does not answer. */
  linearize(): Promise<void>;
  /** Why clients should not be sent to this member; undefined if they should. */
  notReady(): string | undefined;
  /** Why this process should be restarted; undefined if it should not. */
  notAlive(): string | undefined;
}
