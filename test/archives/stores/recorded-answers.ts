/**
 * How the real services answer. Each row has the status, the error code and the shape from its source. The texts are
 * our own. If a source shows no headers or no whole body, the row has those of the service's other rows, or those of
 * S3.
 *
 * A source is a `recording` of the answer, a `report` of it in a client's log or a user's words, `documentation`, or
 * `server source`. Rows are absent where we know no source: an empty list of Ceph, B2 and R2, an expired token of Ceph
 * and B2, and a missing bucket of B2.
 */

export type Service = 'S3' | 'Ceph' | 'B2' | 'R2' | 'Garage' | 'Alibaba' | 'Tencent' | 'Google' | 'Azure';

export type Situation =
  | 'missing object'
  | 'missing download'
  | 'missing bucket'
  | 'denied'
  | 'throttled'
  | 'failed condition'
  | 'unknown condition'
  | 'expired token'
  | 'full bucket'
  | 'bucket in the path'
  | 'empty list';

export interface Recorded {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const TEXT = 'Words of the server.';

const s3Xml = (status: number, xml: string, headers = {}): Recorded => ({
  status,
  headers: { 'content-type': 'application/xml', 'x-amz-request-id': '1', ...headers },
  body: `<?xml version="1.0" encoding="UTF-8"?>\n${xml}`,
});
const s3 = (status: number, code: string, headers = {}) =>
  s3Xml(status, `<Error><Code>${code}</Code><Message>${TEXT}</Message><RequestId>1</RequestId></Error>`, headers);
/** Ceph's message is often empty. */
const ceph = (status: number, code: string) =>
  s3Xml(status, `<Error><Code>${code}</Code><Message></Message><BucketName>snaps</BucketName></Error>`);
const r2 = (status: number, code: string) =>
  s3Xml(status, `<Error>\n  <Code>${code}</Code>\n  <Message>${TEXT}</Message>\n</Error>`);

const googleJson = (status: number, value: object): Recorded => ({
  status,
  headers: { 'content-type': 'application/json; charset=UTF-8', server: 'UploadServer' },
  body: JSON.stringify(value),
});
const google = (code: number, reason: string, domain = 'global', message = TEXT) =>
  googleJson(code, { error: { code, message, errors: [{ message, domain, reason }] } });
/** One line of text, with the label of a web page. */
export const googleText = (status: number): Recorded => ({
  status,
  headers: { 'content-type': 'text/html; charset=UTF-8', server: 'UploadServer' },
  body: TEXT,
});

/** Azure's XML begins with a byte order mark. */
const azureXml = (status: number, xml: string, headers = {}): Recorded => ({
  status,
  headers: { 'content-type': 'application/xml', 'x-ms-request-id': '1', ...headers },
  body: `\uFEFF<?xml version="1.0" encoding="utf-8"?>${xml}`,
});
const azure = (status: number, code: string, more = '') =>
  azureXml(status, `<Error><Code>${code}</Code><Message>${TEXT}\nRequestId:1</Message>${more}</Error>`, {
    'x-ms-error-code': code,
  });
const tooOld = '<AuthenticationErrorDetail>The token is too old.</AuthenticationErrorDetail>';

export const emptyLists = {
  s3: s3Xml(
    200,
    '<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Name>snaps</Name><Prefix>ns/</Prefix><KeyCount>0</KeyCount><IsTruncated>false</IsTruncated></ListBucketResult>',
  ),
  gcs: googleJson(200, { kind: 'storage#objects' }),
  azure: azureXml(
    200,
    '<EnumerationResults ServiceEndpoint="https://a.example/" ContainerName="snaps"><Prefix>ns/</Prefix><Blobs /><NextMarker /></EnumerationResults>',
  ),
};

const replay = (driver: string, name: string) =>
  `recording: github.com/google/go-cloud at 29ba3487e, blob/${driver}blob/testdata/TestConformance/${name}.replay`;
const missingRead = 'TestAs/verify_As_returns_false_when_passed_nil';
const cephSource = 'server source: github.com/ceph/ceph, src/rgw/rgw_common.cc';
const r2Manual = 'documentation: developers.cloudflare.com/r2/api/error-codes';

// biome-ignore format: one row a line
export const recordedAnswers: readonly (readonly [Service, Situation, Recorded, source: string])[] = [
  ['S3', 'missing object', s3(404, 'NoSuchKey'), replay('s3', missingRead)],
  ['S3', 'missing bucket', s3(404, 'NoSuchBucket'), 'report: github.com/aws-samples/aws-nodejs-sample/issues/3'],
  ['S3', 'denied', s3(403, 'AccessDenied'), 'recording: github.com/enupal/backup/issues/51'],
  ['S3', 'throttled', s3(503, 'SlowDown', { connection: 'close' }), 'report: github.com/pingcap/tiflash/issues/10538'],
  ['S3', 'failed condition', s3(412, 'PreconditionFailed'), replay('s3', 'TestIfNotExist')],
  ['S3', 'expired token', s3(400, 'ExpiredToken', { connection: 'close' }), 'recording: github.com/romange/helio/issues/15'],
  ['S3', 'empty list', emptyLists.s3, replay('s3', 'TestList/no_objects')],

  // Only the message distinguishes it from a missing right.
  ['Garage', 'full bucket', s3Xml(403, '<Error><Code>AccessDenied</Code><Message>Forbidden: Bucket size quota is reached</Message></Error>'), 'report: github.com/ionfury/homelab/issues/1573'],
  ['Alibaba', 'bucket in the path', s3(403, 'SecondLevelDomainForbidden'), 'report: github.com/treeverse/lakeFS/issues/3613'],
  ['Tencent', 'bucket in the path', s3(403, 'PathStyleDomainForbidden'), 'report: github.com/zimly/zimly-backup/issues/39'],

  ['Ceph', 'missing object', ceph(404, 'NoSuchKey'), cephSource],
  // If the right to list has a condition on the prefix.
  ['Ceph', 'missing object', ceph(403, 'AccessDenied'), 'report: github.com/ceph/ceph/pull/68577'],
  ['Ceph', 'missing bucket', ceph(404, 'NoSuchBucket'), cephSource],
  ['Ceph', 'denied', ceph(403, 'AccessDenied'), cephSource],
  ['Ceph', 'throttled', ceph(503, 'SlowDown'), cephSource],
  ['Ceph', 'failed condition', ceph(412, 'PreconditionFailed'), cephSource],

  ['B2', 'missing object', s3(404, 'NoSuchKey'), 'report: github.com/kopia/kopia/issues/5329'],
  // If the key lacks the capability listBuckets.
  ['B2', 'missing object', s3(403, 'AccessDenied'), 'report: github.com/kopia/kopia/issues/5329'],
  ['B2', 'denied', s3(403, 'AccessDenied'), 'report: github.com/rclone/rclone/issues/4689'],
  ['B2', 'throttled', s3(503, 'SlowDown', { 'retry-after': '1' }), 'documentation: backblaze.com/docs/cloud-storage-rate-limits'],
  ['B2', 'unknown condition', s3(501, 'NotImplemented'), 'report, without the status: github.com/sathinduga/obsidian-s3-sync-and-backup/pull/84'],

  ['R2', 'missing object', r2(404, 'NoSuchKey'), r2Manual],
  ['R2', 'missing bucket', r2(404, 'NoSuchBucket'), r2Manual],
  ['R2', 'denied', r2(403, 'AccessDenied'), r2Manual],
  ['R2', 'throttled', r2(429, 'TooManyRequests'), r2Manual],
  ['R2', 'failed condition', r2(412, 'PreconditionFailed'), r2Manual],
  ['R2', 'expired token', r2(401, 'Unauthorized'), r2Manual],

  ['Google', 'missing object', google(404, 'notFound'), replay('gcs', 'TestAttributes')],
  ['Google', 'missing download', googleText(404), 'recording: github.com/firebase/firebase-tools/pull/3647'],
  ['Google', 'missing bucket', google(404, 'notFound', 'global', 'That bucket does not exist.'), 'recording: github.com/GoogleCloudPlatform/gcsfuse/issues/733'],
  ['Google', 'denied', google(403, 'forbidden'), replay('gcs', 'TestNonexistentBucket')],
  ['Google', 'throttled', google(429, 'rateLimitExceeded', 'usageLimits'), 'report: github.com/trinodb/trino/issues/19943'],
  ['Google', 'failed condition', google(412, 'conditionNotMet'), replay('gcs', 'TestIfNotExist')],
  ['Google', 'expired token', google(401, 'authError'), 'recording, of a token that is not valid: github.com/ShareX/ShareX/issues/3460'],
  ['Google', 'empty list', emptyLists.gcs, replay('gcs', 'TestList/no_objects')],

  ['Azure', 'missing object', azure(404, 'BlobNotFound'), replay('azure', missingRead)],
  ['Azure', 'missing bucket', azure(404, 'ContainerNotFound'), 'documentation, as quoted in github.com/Azure/Azurite/issues/88'],
  ['Azure', 'denied', azure(403, 'AuthorizationPermissionMismatch'), replay('azure', 'TestSignedURL')],
  ['Azure', 'throttled', azure(503, 'ServerBusy'), 'reports: github.com/microsoft/vscode-azurestorage/issues/502 (code), github.com/Azure/azure-powershell/issues/19690 (status)'],
  ['Azure', 'failed condition', azure(409, 'BlobAlreadyExists'), replay('azure', 'TestIfNotExist')],
  ['Azure', 'expired token', azure(401, 'InvalidAuthenticationInfo', tooOld), 'recording: github.com/Azure/azure-sdk-for-net/issues/42859'],
  ['Azure', 'expired token', azure(403, 'AuthenticationFailed', tooOld), 'recording: github.com/Azure/azure-sdk-for-java/issues/8667'],
  ['Azure', 'empty list', emptyLists.azure, replay('azure', 'TestList/no_objects')],
];
