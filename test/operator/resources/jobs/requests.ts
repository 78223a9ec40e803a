import type { JobRequest, Verb } from '../../../../src/archives/contract/job-requests.ts';
import { readRequest, readVerb } from '../../../../src/operator/resources/jobs/job-state.ts';

const [key, prefix, endpoints] = ['a.snap', 'default/c/', ['https://c:2379']];
const followed = { name: 'c', prefix: 'default.changes/c/', endpoints, everySeconds: 10, keepDays: 7 };

/** A request of each verb. */
export const requests: { readonly [Each in Verb]: JobRequest<Each> } = {
  save: { verb: 'save', key, endpoints },
  copy: { verb: 'copy', from: key, key },
  verify: { verb: 'verify', key },
  find: { verb: 'find', prefix, newest: {} },
  survey: { verb: 'survey', prefix },
  moment: { verb: 'moment', moment: { kind: 'revision', revision: 7 } },
  'put-back': { verb: 'put-back', endpoints, archive: { key }, selection: { keys: { prefix: '/shop/' } } },
  fetch: { verb: 'fetch', key, output: '/data/a' },
  serve: { verb: 'serve', key, accessDir: '/access' },
  delete: { verb: 'delete', key },
  note: { verb: 'note', key, facts: { version: 1, sizeBytes: 1 } },
  check: { verb: 'check' },
  compare: { verb: 'compare', key, engine: 'Vault', endpoints },
  send: { verb: 'send', key, engine: 'Vault', endpoints },
  try: { verb: 'try', key, engine: 'Vault', program: '/tmp/server' },
  follow: { verb: 'follow', clusters: [{ ...followed, engine: 'Embedded' }], spool: '/spool' },
};

/** The request of the first Job in a manifest, an action, or a plan. */
export function findRequest(within: unknown): JobRequest | undefined {
  if (typeof within !== 'object' || within === null) return undefined;
  if ('kind' in within && within.kind === 'Job') return readRequest(within as never, readVerb(within as never)!);
  return Object.values(within).map(findRequest).find(Boolean);
}
