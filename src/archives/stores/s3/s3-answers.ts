/**
 * The error codes of S3 and of servers that speak its protocol, as far as a store can get them. First those of S3's own
 * list, then those of other servers. Data alone.
 */
import type { StoreErrorCode } from '../store.ts';

export interface Meaning {
  readonly code: StoreErrorCode;
  /**
   * What the user should do. `{server}`, `{bucket}`, `{region}`, `{right}` and `{lock}` stand for those of the request.
   * Other names in braces are in `cure-words.ts`.
   */
  readonly advice: string;
  /** Waiting does not help. */
  readonly lasting?: boolean;
  /** There was a connection, and it broke. */
  readonly isBroken?: boolean;
}

const of = (code: StoreErrorCode, advice: string): Meaning => ({ code, advice });

const keyUnknown = of('STORE_ACCESS_DENIED', '{server} does not know the access key id{checkKeyId}');
const secretWrong = of(
  'STORE_ACCESS_DENIED',
  'the secret access key does not belong to the access key id{checkBothKeys}',
);
const unsigned = of(
  'STORE_ACCESS_DENIED',
  '{server} finds no credentials in the request: {nameKeysAnd}check that no proxy takes them out',
);
const expired = of('STORE_ACCESS_DENIED', 'the credentials have expired{renewKeys}');
const tokenWrong = of(
  'STORE_ACCESS_DENIED',
  'the session token is not valid: check {sessionToken}, or leave it out for a key without one',
);
/** The credentials are valid but lack a right. */
export const denied = of(
  'STORE_ACCESS_DENIED',
  '{server} refuses these credentials for the bucket "{bucket}": they need the right {right}',
);
/** The credentials have the right, but the bucket's policy refuses the request. */
export const policy = of(
  'STORE_ACCESS_DENIED',
  'the policy of the bucket "{bucket}" refuses the upload: if it demands encryption, set spec.s3.encryption as it says',
);
const closed = of('STORE_ACCESS_DENIED', '{server} has closed the account or the bucket: ask its administrators');
const clocks = of(
  'STORE_ACCESS_DENIED',
  'the clocks of this machine and of {server} differ by more than it allows: set the one that is wrong, by NTP',
);
const wrongRegion = of(
  'STORE_REDIRECTED',
  'the bucket "{bucket}" is not in region {region}: set spec.s3.region, and spec.s3.endpoint if it names a region',
);
const noBucket = of(
  'STORE_BUCKET_MISSING',
  'create the bucket "{bucket}" at {server}, or name another one in spec.s3.bucket',
);
const badName = of(
  'STORE_BUCKET_MISSING',
  '{server} does not accept "{bucket}" as the name of a bucket: check spec.s3.bucket',
);
const takenForBucket = of(
  'STORE_FAILED',
  '{server} takes the key of the archive for a bucket: set spec.s3.forcePathStyle to true',
);
const pathRefused = of(
  'STORE_FAILED',
  '{server} wants the bucket in the host name: set spec.s3.forcePathStyle to false',
);
const noKey = of('STORE_KEY_MISSING', 'there is no such object');
const badKey = of('STORE_KEY_INVALID', '{server} cannot hold this key: make spec.s3.prefix shorter or simpler');
const archived = of(
  'STORE_KEY_COLD',
  'the bucket keeps it in an archive such as Glacier; restore the object there, then try again',
);
export const busy = of('STORE_UNREACHABLE', '{server} is overloaded, also after several tries: try again later');
const down = of('STORE_UNREACHABLE', '{server} cannot answer now: try again later');
const disturbed = of(
  'STORE_UNREACHABLE',
  'the data did not reach {server} complete: try again, and check the network and the proxies between',
);
export const full = of(
  'STORE_FULL',
  '{server} has no room left for the bucket "{bucket}": raise its limit or, if it keeps no versions, delete something there',
);
const tooLarge = of('STORE_FAILED', 'the archive is larger than {server} allows: raise its limit');
const lost = of(
  'STORE_FAILED',
  'the unfinished upload was removed at {server}: check that no lifecycle rule aborts uploads within hours, and try again',
);
const kmsKey = of(
  'STORE_FAILED',
  'the KMS key cannot be used: check spec.s3.encryption.kmsKeyId or the encryption of the bucket, and that the key is enabled and in the region of the bucket',
);
const unsupported = of(
  'STORE_FAILED',
  '{server} rejects the request: compare its answer with spec.s3.endpoint and spec.s3.encryption',
);
const unencrypted = of('STORE_FAILED', '{server} refuses spec.s3.encryption: check its algorithm and key');
export const locked = of(
  'STORE_ACCESS_DENIED',
  'a lock of the bucket "{bucket}" protects the archive{lock}: it can be deleted or replaced when that ends',
);
const insecure = of('STORE_FAILED', '{server} speaks https: let spec.s3.endpoint begin with https://');
const wrongPart = of('STORE_FAILED', '{server} has other parts of the upload than were sent: try again');

export const meanings: Readonly<Record<string, Meaning>> = {
  // Credentials.
  AccessDenied: denied,
  InvalidAccessKeyId: keyUnknown,
  SignatureDoesNotMatch: secretWrong,
  InvalidSignature: secretWrong,
  InvalidSecurity: secretWrong,
  MissingAuthenticationToken: unsigned,
  MissingSecurityHeader: unsigned,
  ExpiredToken: expired,
  InvalidToken: tokenWrong,
  TokenRefreshRequired: expired,
  RequestTimeTooSkewed: clocks,
  RequestExpired: clocks,
  AccountProblem: closed,
  AllAccessDisabled: closed,
  InvalidPayer: closed,
  NotSignedUp: closed,
  UnauthorizedAccessError: closed,
  UnexpectedIPError: of(
    'STORE_ACCESS_DENIED',
    '{server} accepts no requests from this address: ask its administrators',
  ),
  UnsupportedSignature: of(
    'STORE_FAILED',
    '{server} does not know signatures of version 4: it is too old for this store',
  ),

  // The place of the bucket.
  NoSuchBucket: noBucket,
  NoSuchAccessPoint: noBucket,
  InvalidBucketName: badName,
  InvalidAccessPoint: badName,
  InvalidAccessPointAliasError: badName,
  AuthorizationHeaderMalformed: wrongRegion,
  IllegalLocationConstraintException: wrongRegion,
  IncorrectEndpoint: wrongRegion,
  EndpointNotFound: wrongRegion,
  InvalidLocationConstraint: wrongRegion,
  InvalidRegion: wrongRegion,
  InvalidHostHeader: of(
    'STORE_FAILED',
    '{server} does not know the host of the request: set spec.s3.forcePathStyle to true, and check spec.s3.endpoint',
  ),
  BucketAlreadyExists: takenForBucket,
  BucketAlreadyOwnedByYou: takenForBucket,
  TooManyBuckets: takenForBucket,
  InvalidBucketState: of(
    'STORE_FAILED',
    'the settings of the bucket "{bucket}" do not allow this: check its versioning and lock',
  ),

  // The archive.
  NoSuchKey: noKey,
  NoSuchVersion: noKey,
  InvalidObjectState: archived,
  RestoreAlreadyInProgress: archived,
  KeyTooLongError: badKey,
  InvalidURI: badKey,
  MethodNotAllowed: of(
    'STORE_FAILED',
    '{server} does not allow this: the archive may be deleted in a bucket with versions, or spec.s3.endpoint is that of a website or a console',
  ),
  InvalidRange: of('STORE_FAILED', 'the archive is shorter than what was asked for'),

  // The upload.
  EntityTooLarge: tooLarge,
  EntityTooSmall: wrongPart,
  InvalidPart: wrongPart,
  InvalidPartOrder: wrongPart,
  NoSuchUpload: lost,
  BadDigest: disturbed,
  InvalidDigest: disturbed,
  IncompleteBody: disturbed,
  MissingContentLength: disturbed,
  RequestTimeout: disturbed,
  InvalidStorageClass: unsupported,
  InvalidArgument: unsupported,
  InvalidRequest: unsupported,
  NotImplemented: unsupported,
  UnsupportedArgument: unsupported,
  UnexpectedContent: unsupported,

  // Its encryption.
  InvalidEncryptionAlgorithmError: unencrypted,
  'KMS.DisabledException': kmsKey,
  'KMS.InvalidKeyUsageException': kmsKey,
  'KMS.KMSInvalidStateException': kmsKey,
  'KMS.NotFoundException': kmsKey,

  // The state of the server.
  SlowDown: busy,
  '503 SlowDown': busy,
  Busy: busy,
  OperationAborted: busy,
  ConditionalRequestConflict: busy,
  ServiceUnavailable: down,
  InternalError: down,

  // MinIO.
  InvalidTokenId: tokenWrong,
  XMinioStorageFull: full,
  XMinioAdminBucketQuotaExceeded: full,
  XMinioInsecureClientRequest: insecure,
  XMinioServerNotInitialized: down,
  XMinioBackendDown: down,
  XMinioServerTimedOut: busy,
  XMinioInvalidObjectName: badKey,
  XMinioObjectExistsAsDirectory: badKey,
  XMinioParentIsObject: badKey,

  // Ceph.
  QuotaExceeded: full,
  UserSuspended: closed,
  LimitExceeded: full,
  XAmzContentSHA256Mismatch: disturbed,

  // Cloudflare R2.
  Unauthorized: keyUnknown,
  NotEntitled: closed,
  ExpiredRequest: clocks,
  InvalidObjectName: badKey,
  ObjectLockedByBucketPolicy: locked,
  TooManyRequests: busy,
  ClientDisconnect: disturbed,

  // Google Cloud Storage.
  CloudKmsBadKey: kmsKey,
  CloudKmsDisabledKey: kmsKey,
  CloudKmsDecryptionKeyNotFound: kmsKey,
  CloudKmsEncryptionKeyNotFound: kmsKey,
  CloudKmsKeyLocationNotAllowed: kmsKey,

  // Alibaba OSS, and Tencent COS.
  SecondLevelDomainForbidden: pathRefused,
  PathStyleDomainForbidden: pathRefused,

  // versitygw.
  XAdminUserNotFound: keyUnknown,
  InsufficientStorage: full,

  // Errors of the SDK itself.
  CredentialsProviderError: of('STORE_ACCESS_DENIED', 'there are no credentials{giveS3Identity}'),
  TimeoutError: of(
    'STORE_UNREACHABLE',
    '{server} does not answer; check spec.s3.endpoint, the network and whether a proxy is needed (spec.s3.proxy)',
  ),
};
