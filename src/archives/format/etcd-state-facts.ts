/** What an etcd state holds besides its keys. It decides whether clients can use a cluster that is restored from it. */
export interface EtcdStateFacts {
  readonly users?: StateUsers;
  /** Active alarms of the old cluster's members. Absent if unknown, like all fields here. */
  readonly alarms?: readonly StateAlarm[];
  /** Set since etcd 3.6, such as `3.6.0`. No older etcd starts with this state. */
  readonly storageVersion?: string;
  /** Bytes that hold data, as the member reported. Defragmentation frees the rest. */
  readonly dbSizeInUse?: number;
  /** What `StateHistory.recordsHash` gives at the archive's revision. An archive may lack it. */
  readonly recordsHash?: number;
  /** The embedded member that has sent the state, in hex. An archive may lack it. */
  readonly memberId?: string;
  /** How many keys have a lease. Absent if none has, or if they were not counted. */
  readonly leasedKeys?: number;
  /** The state has every change since this revision, as `RevisionSpan.oldest` says. */
  readonly compactedRevision?: number | undefined;
}

export interface StateUsers {
  /** Whether clients must log in as a user. */
  readonly enabled: boolean;
  /** Names of users with the role root. Only the first ones if there are many. */
  readonly root: readonly string[];
}

export interface StateAlarm {
  readonly type: 'NoSpace' | 'Corrupt';
  /** Hexadecimal. */
  readonly memberId: string;
}

/** The users and alarms in the state. Leaves out what does not have the right form. */
export function parseStateFacts({
  users,
  alarms,
}: Partial<Record<string, unknown>>): Pick<EtcdStateFacts, 'users' | 'alarms'> {
  return {
    ...(isUsers(users) ? { users: { enabled: users.enabled, root: users.root } } : {}),
    ...(Array.isArray(alarms) && alarms.every(isAlarm)
      ? { alarms: alarms.map(({ type, memberId }) => ({ type, memberId })) }
      : {}),
  };
}

function isUsers(value: unknown): value is StateUsers {
  const { enabled, root } = (value ?? {}) as Partial<Record<keyof StateUsers, unknown>>;
  return typeof enabled === 'boolean' && Array.isArray(root) && root.every((name) => typeof name === 'string');
}

function isAlarm(value: unknown): value is StateAlarm {
  const { type, memberId } = (value ?? {}) as Partial<Record<keyof StateAlarm, unknown>>;
  return (type === 'NoSpace' || type === 'Corrupt') && typeof memberId === 'string';
}
