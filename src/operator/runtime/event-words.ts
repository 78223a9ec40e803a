/** Events for people, on the object that they concern. */
import { upTo } from '../../api/conditions.ts';
import type { EventInput } from '../../kube/contract.ts';
import { ApiError } from '../../kube/errors.ts';

/** Leaves room in a condition (4096) for the source of the words, and for advice. */
const MAX_WORDS = 2_000;

/**
 * Shortens the words of a server, a webhook or a process before they go into a status, so that the operator's advice
 * always fits as well.
 */
export function inShort(words: string): string {
  return upTo(MAX_WORDS, words);
}

/** Kubernetes' messages that name the object. The reader then need not know which request the API server refused. */
const NAMED = /^\S+ "[^"]+" is (invalid|forbidden)\b/;

/** What an error says, for a status. */
export function messageOf(error: unknown): string {
  const serverMessage = error instanceof ApiError ? error.body?.message : undefined;
  if (serverMessage !== undefined && NAMED.test(serverMessage)) return inShort(serverMessage);
  return inShort(error instanceof Error ? error.message : String(error));
}

export function note(reason: string, action: string, text: string): EventInput {
  return { type: 'Normal', reason, action, note: text };
}

/** Says what is wrong and what to do about it. */
export function warning(reason: string, action: string, text: string): EventInput {
  return { type: 'Warning', reason, action, note: text };
}
