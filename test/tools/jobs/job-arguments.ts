/** How tests ask `raftsman job` for something, and read what it has left. */
import { formatRequest, isVerb, type JobRequest } from '../../../src/archives/contract/job-requests.ts';
import {
  type JobFailure,
  type JobResult,
  parseFailure,
  parseResult,
} from '../../../src/archives/contract/job-result.ts';

/** A request, or the words of a verb that runs in the pods of members. */
export type Asked = readonly [JobRequest] | readonly ['fetch' | 'prepare', ...string[]];
export type JobOutcome = JobResult | JobFailure;

export function toArguments(...asked: Asked): string[] {
  const [request] = asked;
  if (typeof request === 'string') return [...asked] as string[];
  if (request.verb !== 'fetch') return formatRequest(request);
  const { verb, ...flags } = request;
  const given = Object.entries(flags).filter(([, value]) => value !== undefined);
  return [verb, ...given.map(([name, value]) => (value === true ? `--${name}` : `--${name}=${value}`))];
}

/** `verb`: the first of the Job's arguments. */
export function parseOutcome(verb: string | undefined, message: string | undefined): JobOutcome | undefined {
  const error = parseFailure(message);
  return error ? { error } : isVerb(verb) ? parseResult(verb, message) : undefined;
}

export const atRevision = (revision: number) => ({ kind: 'revision', revision }) as const;
export const atTime = (time: string) => ({ kind: 'time', time: Date.parse(time) }) as const;
export const beforeDeletion = (key: string) => ({ kind: 'beforeDeletion', key }) as const;
export const lastMoment = { kind: 'last' } as const;
