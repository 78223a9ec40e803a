/** Turns the errors of Google Cloud Storage into messages that say what to do. */

import type { GcsSpec } from '../../../api/store-gcs.ts';
import { cureWords } from '../../../base/cure-words.ts';
import { type HttpAnswer, isPassing } from '../http-exchange.ts';
import { jsonOf } from '../parse-answers.ts';
import type { StoreError, StoreErrorCode } from '../store.ts';
import { type Attempt, operationError } from '../store-operation.ts';
import { isBusy, parseRetryAfter } from '../store-transfer.ts';

interface GcsErrorAnswer {
  readonly status: number;
  readonly message: string;
  readonly reason: string;
}

/** Undefined if the answer is not Google's, but that of a login page or another service. */
function parseErrorAnswer(answer: HttpAnswer, { verb }: Attempt<GcsSpec>): GcsErrorAnswer | undefined {
  const { status, body, headers } = answer;
  const { error } = jsonOf(answer.body);
  if (typeof error === 'object' && error !== null) {
    const { message = '', errors } = error as { message?: string; errors?: readonly { reason?: string }[] };
    return { status, message, reason: errors?.[0]?.reason ?? '' };
  }
  const message = body.toString('utf8').trim();
  // Google refuses a download with a line of text, which it labels as HTML. It never answers a list like that, and the
  // "not found" of another web server must not count as a bucket that has lost its archives.
  const refusesObject = status >= 400 && verb !== 'reach' && verb !== 'list' && isBareText(message);
  if (!refusesObject && !headers['content-type']?.startsWith('text/plain')) return undefined;
  return { status, message, reason: '' };
}

/** Neither markup nor JSON. */
const isBareText = (text: string): boolean => /^[^<{[]/.test(text);

export function translateGcs(answer: HttpAnswer, attempt: Attempt<GcsSpec>): StoreError | undefined {
  const refusal = parseErrorAnswer(answer, attempt);
  if (refusal === undefined && !isPassing(answer.status)) return undefined;
  const { status, message = '', reason = '' } = refusal ?? { status: answer.status };
  const code = codeOf(status, reason, message, attempt.key);
  const serverMessage = [reason || `status ${status}`, message].filter((part) => part !== '').join(': ');
  const why = code === 'STORE_ACCESS_DENIED' ? explainDenial(status, reason, message) : undefined;
  const lacksRight = code === 'STORE_ACCESS_DENIED' && why === undefined;
  const retryAfterMs = isBusy(status) ? parseRetryAfter(answer.headers['retry-after']) : undefined;
  return operationError(
    code,
    attempt,
    { advice: why ?? adviceOn(code, attempt), serverMessage },
    { lacksRight, retryAfterMs },
  );
}

function codeOf(status: number, reason: string, message: string, key: string): StoreErrorCode {
  if (status === 404)
    return key === '' || /bucket does not exist/i.test(message) ? 'STORE_BUCKET_MISSING' : 'STORE_KEY_MISSING';
  if (status === 401 || status === 403) return 'STORE_ACCESS_DENIED';
  if (reason === 'userProjectMissing' || reason === 'invalidGrant') return 'STORE_ACCESS_DENIED';
  return isPassing(status) ? 'STORE_UNREACHABLE' : 'STORE_FAILED';
}

/** Undefined if the credentials are valid but lack a right. */
function explainDenial(status: number, reason: string, message: string): string | undefined {
  if (reason === 'retentionPolicyNotMet' || /retention (policy|period)|hold/i.test(message))
    return 'a retention policy or a hold of the bucket protects the object: try again when that is over';
  if (reason === 'accountDisabled' || /billing/i.test(message))
    return 'the project has no active billing account: link one to it';
  if (/VPC Service Controls|organization.?s policy/i.test(message))
    return 'a perimeter of VPC Service Controls blocks this request: allow the project or network';
  if (status === 401 || reason === 'authError' || reason === 'required')
    return `the service does not accept these credentials${cureWords().checkIdentity}`;
  return undefined;
}

function adviceOn(code: StoreErrorCode, { spec: { bucket }, locks }: Attempt<GcsSpec>): string {
  switch (code) {
    case 'STORE_BUCKET_MISSING':
      return `create the bucket "${bucket}", or name another one in spec.gcs.bucket`;
    case 'STORE_KEY_MISSING':
      return 'there is no such object: check the key';
    case 'STORE_UNREACHABLE':
      return 'the service cannot answer now: try again later';
    case 'STORE_ACCESS_DENIED':
      return locks
        ? `the credentials do not allow this: lockDays asks for the role Storage Object Admin on the bucket "${bucket}", or for one with storage.objects.setRetention`
        : `the credentials do not allow this: give the account the role Storage Object User on the bucket "${bucket}"`;
    default:
      return '';
  }
}
