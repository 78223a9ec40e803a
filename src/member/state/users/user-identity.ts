/** A user as of one revision of the users. What was decided for an older revision must be decided again. */
export interface UserIdentity {
  readonly user: string;
  readonly revision: number;
}
