/** `fetch` runs in the pods of members. It takes flags, since a stored hash covers the arguments of those pods. */
import { parseArgs } from 'node:util';
import { type JobRequest, parseRequest } from '../../archives/contract/job-requests.ts';

const text = { type: 'string' } as const;
const options = {
  key: text,
  output: text,
  checksum: text,
  engine: text,
  extract: { type: 'boolean' },
  changes: text,
  until: text,
  'compact-above': text,
  'unless-exists': text,
  'if-older': text,
  clear: text,
} as const;

/** Returns a text if the flags are wrong. */
export function parseFetch(args: string[]): JobRequest | string {
  try {
    const { changes: folder, until, ...flags } = parseArgs({ args, options }).values;
    const { 'compact-above': above = 0, 'unless-exists': unlessExists, 'if-older': ifOlder, ...same } = flags;
    const changes = (folder ?? until) && { folder, until: Number(until) };
    const request = { ...same, changes, compactAbove: Number(above), unlessExists, ifOlder };
    return parseRequest(['fetch', JSON.stringify(request)]);
  } catch (error) {
    return (error as Error).message;
  }
}
