/** Calls the URL in a Secret. That URL is a credential, so no message has any part of it, nor the text of an error. */

import http from 'node:http';
import https from 'node:https';
import type { Observation } from '../../api/conditions.ts';
import { HEARTBEAT_LABEL } from '../../api/policy.ts';
import type { Environment } from '../../archives/stores/store.ts';
import { bareText } from '../../base/bare-text.ts';
import { proxyFrom } from '../../base/proxy.ts';
import { decodeText } from '../../base/saved-text.ts';
import type { Secret } from '../../kube/kinds.ts';

export type HeartbeatResult = Pick<Observation, 'status' | 'reason' | 'message'>;

interface SendOptions {
  readonly signal: AbortSignal;
  readonly environment?: Environment;
  readonly timeoutMs?: number;
}

export const notSent = (reason: string, message: string): HeartbeatResult => ({ status: 'False', reason, message });

export async function sendHeartbeat({ metadata, data = {} }: Secret, options: SendOptions): Promise<HeartbeatResult> {
  const { name, namespace, labels } = metadata;
  const refuse = (why: string) =>
    notSent('HeartbeatSecretInvalid', `spec.heartbeat.secretName: Secret "${name}" ${why}`);
  if (labels?.[HEARTBEAT_LABEL] !== 'true')
    return refuse(
      `lacks a label: kubectl label secret ${name} --namespace ${namespace} --overwrite ${HEARTBEAT_LABEL}=true`,
    );
  if (data['url'] === undefined) return refuse('has no key url: store the URL under that key');
  const text = bareText(decodeText(Buffer.from(data['url'], 'base64'))) ?? '';
  const url = /^https?:\/\/\S+$/i.test(text) ? URL.parse(text) : null;
  if (url === null)
    return refuse('has no URL under its key url: store one line of UTF-8 that begins with https:// or http://');
  const failure = await request(url, options).then(explainAnswer, explainError);
  return failure === undefined
    ? {
        status: 'True',
        reason: 'HeartbeatSent',
        message: `the operator calls the URL in Secret "${name}" every five minutes`,
      }
    : notSent('HeartbeatFailed', `the URL in Secret "${name}" ${failure}`);
}

interface Answer {
  readonly status: number;
  /** The beginning of the body. */
  readonly text: string;
}

const MAX_BODY_BYTES = 64 * 1024;
const MAX_BODY_MS = 1_000;

/** The call has arrived even if its answer never ends. */
async function readAnswer(response: http.IncomingMessage): Promise<Answer> {
  using _limit = setTimeout(() => response.destroy(), MAX_BODY_MS);
  let text = '';
  try {
    for await (const chunk of response.setEncoding('latin1')) {
      text += chunk;
      if (text.length >= MAX_BODY_BYTES) break;
    }
  } catch {
    // The text so far counts.
  }
  return { status: response.statusCode ?? 0, text };
}

async function request(
  url: URL,
  { signal, environment = process.env, timeoutMs = 10_000 }: SendOptions,
): Promise<Answer> {
  const { Agent, get } = url.protocol === 'https:' ? https : http;
  const agent = new Agent({ proxyEnv: proxyFrom(undefined, environment, url.href), timeout: timeoutMs });
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const call = get(url, { agent, signal, headers: { 'user-agent': 'raftsman' } }, (response) =>
    resolve(readAnswer(response)),
  );
  call.on('error', reject);
  const limit = setTimeout(() => reject({ code: 'ETIMEDOUT' }), timeoutMs);
  return promise.finally(() => {
    clearTimeout(limit);
    call.destroy();
    agent.destroy();
  });
}

const loginPage = /<input[^<>]*type=["']?password|<title>[^<]*\b(sign|log) ?[io]n\b/i;

/** A check that never gets a call never alarms. So a success from another than the check must not count. */
function explainSuccess(text: string): string | undefined {
  // As the hosted Healthchecks answers.
  if (text.trim() === 'OK (not found)') return 'names a check that its service does not know: copy the URL again';
  return loginPage.test(text) ? 'answers with a login page: let this URL pass without a login' : undefined;
}

function explainAnswer({ status, text }: Answer): string | undefined {
  if (status < 300) return explainSuccess(text);
  return status < 400
    ? `answers with a redirect (status ${status}), which the operator does not follow: store the final URL`
    : `answers with status ${status}: check the URL, and that its service accepts GET`;
}

function explainError({ code = 'no answer' }: { readonly code?: string }): string {
  return /CERT|UNABLE_TO_VERIFY/.test(code)
    ? `has a certificate that the operator does not accept (${code}): check its name and dates, or give the operator its CA by NODE_EXTRA_CA_CERTS`
    : `cannot be reached (${code}): check the URL, and the operator's proxy settings and NetworkPolicy`;
}
