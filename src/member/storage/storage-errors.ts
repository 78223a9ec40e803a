export type StorageErrorCode =
  /** Damage in what was once durable: the member must not start on it. */
  | 'WAL_CORRUPT'
  /** The disk does not give back what was written. */
  | 'WAL_UNREADABLE'
  /** A write or sync failed; what is on disk is unknown from here on. */
  | 'WAL_FAILED'
  | 'WAL_CLOSED'
  | 'WAL_EXISTS'
  | 'WAL_MISSING'
  | 'RECORD_TOO_LARGE'
  /** Values that were moved to a file to save memory cannot be read back. The member must start again from its log. */
  | 'VALUES_UNREADABLE'
  | 'SNAPSHOT_CORRUPT'
  | 'SNAPSHOT_MISSING'
  | 'SNAPSHOT_VERSION'
  | 'SNAPSHOT_EXISTS'
  | 'SNAPSHOT_UNUSABLE'
  | 'DATA_DIR_LOCKED'
  | 'DATA_DIR_UNUSABLE'
  /** The data are of a later lineage than the cluster is said to have. */
  | 'LINEAGE_AHEAD'
  /** The cluster is being recovered, and not with this member's data. */
  | 'RECOVERY_WAITS'
  /** What a member says of its data while its cluster is being recovered: see `formatLastWords`. */
  | 'LOG_ENDS'
  | 'LOG_DAMAGED';

export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly code: StorageErrorCode;

  constructor(code: StorageErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
  }
}

/** Whether the system refused or failed an operation, as with EIO or EMFILE. That says nothing about the data. */
export function isSystemFailure(error: unknown): boolean {
  const { code = '', cause } = (error ?? {}) as NodeJS.ErrnoException;
  // These three are answers: the file is not there.
  if (/^E[A-Z]+$/.test(code)) return !['ENOENT', 'ENOTDIR', 'EISDIR'].includes(code);
  return cause !== undefined && isSystemFailure(cause);
}

/** Damage in a log file. `offset` is in bytes from the file's start. */
export class WalCorruptError extends StorageError {
  readonly file: string;
  readonly offset: number;
  readonly what: string;

  constructor(file: string, offset: number, what: string) {
    super(
      'WAL_CORRUPT',
      `${file} is damaged at offset ${offset}: ${what}. What was once durable cannot be read back, so this member does not start`,
    );
    this.file = file;
    this.offset = offset;
    this.what = what;
  }
}
