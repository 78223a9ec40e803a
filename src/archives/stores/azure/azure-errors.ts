/** Turns the errors of Azure Blob Storage into messages that say what to do. */

import type { AzureSpec } from '../../../api/store-azure.ts';
import { cureWords } from '../../../base/cure-words.ts';
import { type HttpAnswer, isPassing } from '../http-exchange.ts';
import type { StoreError, StoreErrorCode } from '../store.ts';
import { type Attempt, operationError } from '../store-operation.ts';
import { isBusy, parseRetryAfter } from '../store-transfer.ts';

type Advice = (spec: AzureSpec, locks?: boolean) => string;

const nameless = () => `the server wants credentials${cureWords().nameAzureSecret}`;
const role: Advice = (_, locks) =>
  locks
    ? 'the credentials do not allow this: lockDays asks for the role Storage Blob Data Owner on the container, or for the permissions racwdl and i of a SAS token'
    : 'the credentials do not allow this: give the identity the role Storage Blob Data Contributor on the container, or the SAS token the permissions racwdl';

/** Each says what is wrong, and after a colon what to do. */
export const known: Readonly<Record<string, readonly [StoreErrorCode, Advice]>> = {
  ContainerNotFound: [
    'STORE_BUCKET_MISSING',
    ({ container }) => `create the container "${container}", or name another one in spec.azure.container`,
  ],
  ContainerBeingDeleted: [
    'STORE_BUCKET_MISSING',
    ({ container }) => `the container "${container}" is being deleted: create it again when it is gone`,
  ],
  ContainerDisabled: [
    'STORE_ACCESS_DENIED',
    () => 'the container is disabled: ask the administrators of the storage account',
  ],
  BlobNotFound: ['STORE_KEY_MISSING', () => 'there is no such blob: check the key'],
  AuthenticationFailed: [
    'STORE_ACCESS_DENIED',
    () =>
      'the server refuses these credentials: check the key or SAS token in the Secret, whether it has expired or was renewed, and the clock of this machine',
  ],
  NoAuthenticationInformation: ['STORE_ACCESS_DENIED', nameless],
  InvalidAuthenticationInfo: [
    'STORE_ACCESS_DENIED',
    () => `the server does not accept these credentials${cureWords().checkIdentity}`,
  ],
  AuthorizationFailure: [
    'STORE_ACCESS_DENIED',
    () =>
      'the storage account rejects this request: check its "Networking" settings, and the permissions and expiry of the credentials',
  ],
  AuthorizationSourceIPMismatch: [
    'STORE_ACCESS_DENIED',
    () => 'the SAS token is not for the address that this request comes from: make one that allows it',
  ],
  AuthorizationProtocolMismatch: [
    'STORE_ACCESS_DENIED',
    () => 'the SAS token is for https alone: check spec.azure.endpoint',
  ],
  AuthorizationPermissionMismatch: ['STORE_ACCESS_DENIED', role],
  InsufficientAccountPermissions: ['STORE_ACCESS_DENIED', role],
  AuthorizationResourceTypeMismatch: [
    'STORE_ACCESS_DENIED',
    () => 'the SAS token is not for this kind of resource: allow Container and Object',
  ],
  AuthorizationServiceMismatch: ['STORE_ACCESS_DENIED', () => 'the SAS token is not for the Blob service: allow it'],
  KeyBasedAuthenticationNotPermitted: [
    'STORE_ACCESS_DENIED',
    () =>
      'the account accepts neither its key nor SAS tokens made with it: use a workload identity, or allow "storage account key access"',
  ],
  PublicAccessNotPermitted: ['STORE_ACCESS_DENIED', nameless],
  AccountIsDisabled: [
    'STORE_ACCESS_DENIED',
    () => 'the storage account is disabled: ask the administrators of the subscription',
  ],
  BlobImmutableDueToPolicy: [
    'STORE_ACCESS_DENIED',
    () => 'an immutability policy of the container protects the blob: try again when its time is over',
  ],
  BlobImmutableDueToLegalHold: ['STORE_ACCESS_DENIED', () => 'a legal hold protects the blob: clear it first'],
  SnapshotsPresent: ['STORE_ACCESS_DENIED', () => 'the blob has snapshots of Azure: delete them first'],
  LeaseIdMissing: [
    'STORE_ACCESS_DENIED',
    () => 'another client has a lease on the blob or its container: break the lease first',
  ],
  BlobArchived: ['STORE_KEY_COLD', () => 'the blob is in the archive tier: rehydrate it, then try again'],
  BlobBeingRehydrated: ['STORE_KEY_COLD', () => 'the blob is being moved out of the archive tier: try again later'],
  InvalidBlockList: ['STORE_FAILED', () => 'another upload to the same name interfered: try again'],
};

/** Codes for valid credentials that lack a right. */
const lacking: ReadonlySet<string> = new Set([
  'AuthorizationPermissionMismatch',
  'InsufficientAccountPermissions',
  'AuthorizationResourceTypeMismatch',
]);

/** Azure's code for the error. An answer to HEAD has it in the header only. Undefined if the answer is not Azure's. */
export function azureCode({ headers, body }: HttpAnswer): string | undefined {
  const codes = headers['x-ms-error-code'] ?? elementOf('Code', body.toString('utf8'));
  return Array.isArray(codes) ? codes[0] : codes;
}

export function translateAzure(answer: HttpAnswer, attempt: Attempt<AzureSpec>): StoreError {
  const { status, body } = answer;
  const name = azureCode(answer) ?? '';
  const [code, advice] = known[name] ?? explainByStatus(codeOf(status, attempt.key));
  const text = body.toString('utf8');
  // The rest of the message is numbers and times for Microsoft's support.
  const message = elementOf('Message', text)?.split('\n')[0];
  const parts = [name || `status ${status}`, message, elementOf('AuthenticationErrorDetail', text)?.slice(0, 300)];
  const serverMessage = parts.filter((part) => part).join(': ');
  const retryAfterMs = isBusy(status) ? parseRetryAfter(answer.headers['retry-after']) : undefined;
  return operationError(
    code,
    attempt,
    { advice: advice(attempt.spec, attempt.locks), serverMessage },
    { lacksRight: lacking.has(name), retryAfterMs },
  );
}

function explainByStatus(code: StoreErrorCode): readonly [StoreErrorCode, Advice] {
  return [code, () => (code === 'STORE_UNREACHABLE' ? 'the service cannot answer now: try again later' : '')];
}

function codeOf(status: number, key: string): StoreErrorCode {
  if (status === 401 || status === 403) return 'STORE_ACCESS_DENIED';
  if (status === 404) return key === '' ? 'STORE_BUCKET_MISSING' : 'STORE_KEY_MISSING';
  if (status === 507) return 'STORE_FULL';
  return isPassing(status) ? 'STORE_UNREACHABLE' : 'STORE_FAILED';
}

/** The text of the first element of that name, in XML as Azure writes it: flat, without CDATA. */
function elementOf(name: string, xml: string): string | undefined {
  const found = new RegExp(`<${name}(?: [^>]*)?>([^<]*)</${name}>`).exec(xml)?.[1];
  return found?.replace(/&(#x?[0-9a-fA-F]+|[a-z]+);/g, (entity, word: string) => {
    if (word.startsWith('#'))
      return String.fromCodePoint(Number(word.startsWith('#x') ? `0${word.slice(1)}` : word.slice(1)));
    return { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }[word] ?? entity;
  });
}
