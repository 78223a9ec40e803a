/**
 * An error that stops the local Kubernetes. Its message has one line that says what to do, and `code` never changes.
 */
export type FailureCode =
  | 'NOT_LINUX'
  | 'NOT_ROOT'
  | 'MISSING_COMMAND'
  | 'GLIBC_TOO_OLD'
  | 'NO_GO'
  | 'GO_TOO_OLD'
  | 'NO_DISK'
  | 'NO_NAMESPACES'
  | 'NO_ADDRESSES'
  | 'BUILD_FAILED'
  | 'DOWNLOAD_FAILED'
  | 'COMMAND_FAILED'
  | 'PART_DIED'
  | 'BAD_ARGUMENT'
  | 'NO_CLUSTER'
  | 'API_FAILED';

export class Failure extends Error {
  readonly code: FailureCode;

  constructor(code: FailureCode, message: string) {
    super(message);
    this.name = 'Failure';
    this.code = code;
  }
}
