import { parseArgs } from 'node:util';
import { IsDateTime } from 'typebox/format';
import { parseFork } from '../../api/fork.ts';
import { type Flag, jobFlags, jobVerbs, moments, type Verb } from '../../archives/contract/job-verbs.ts';
import { timeOf } from '../../archives/stores/parse-answers.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';
import { parseRestores } from '../../base/given-up.ts';
import { decodeTimes, type RevisionTimes } from '../../base/revision-times.ts';

export type JobFlags = { readonly [F in Flag]?: (typeof jobFlags)[F]['type'] extends 'boolean' ? boolean : string };

const options = { ...jobFlags, help: { type: 'boolean', short: 'h' } } as const;

const times = ['not-after', 'earlier-than', 'time', 'created-at'] as const;

const known = `use ${Object.keys(jobVerbs).join(', ')} or prepare`;

export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'JOB_USAGE';
}

/** Undefined if the user asks for help. */
export function parseJob(argv: readonly string[]): { verb: Verb; given: JobFlags } | undefined {
  const { values, positionals } = parseStrictly(argv);
  if (values.help === true) return undefined;
  const [verb, ...more] = positionals;
  if (verb === undefined) throw new UsageError(`no verb given: ${known}`);
  if (!Object.hasOwn(jobVerbs, verb)) throw new UsageError(`unknown verb "${verb}": ${known}`);
  if (more.length > 0) throw new UsageError(`unexpected argument "${more[0]}"`);
  const { required, optional, exactlyOneOf = [] } = jobVerbs[verb as Verb];
  const { help: _, ...given } = values;
  for (const name of required) {
    if (!given[name]) throw new UsageError(`${verb} needs --${name}`);
  }
  for (const name of Object.keys(given) as Flag[]) {
    if (!required.includes(name) && !optional.includes(name)) throw new UsageError(`${verb} does not take --${name}`);
  }
  for (const name of times) {
    const text = given[name];
    if (text !== undefined && !(IsDateTime(text) && timeOf(text)))
      throw new UsageError(`--${name} must be a time such as 2026-12-21T18:00:00Z, not "${text}"`);
  }
  for (const names of exactlyOneOf) {
    if (names.filter((name) => given[name] !== undefined).length !== 1)
      throw new UsageError(`${verb} needs exactly one of ${names.map((name) => `--${name}`).join(', ')}`);
  }
  checkValues(given);
  if (verb === 'put-back') checkPutBack(given);
  if (verb === 'note') checkNeeds(given, { key: 'facts', facts: 'key', origin: 'prefix', prefix: 'origin' });
  if (verb === 'check') checkNeeds(given, { trial: 'prefix' });
  if (verb === 'fetch' || verb === 'serve') checkNeeds(given, { changes: 'until', until: 'changes' });
  return { verb: verb as Verb, given };
}

export function parseCompactAbove({ 'compact-above': text = '0' }: JobFlags): number {
  if (!/^\d{1,16}$/.test(text)) throw new UsageError(`--compact-above must be a number of bytes, not "${text}"`);
  return Number(text);
}

function checkValues(given: JobFlags): void {
  parseCompactAbove(given);
  const { aside, volume, endpoints } = given;
  if ((aside ?? volume) !== undefined && !(aside && volume && endpoints))
    throw new UsageError('--aside and --volume need each other, and --endpoints');
  if (aside !== undefined && !/^[1-9]\d{0,8}(,[1-9]\d{0,8})*$/.test(aside))
    throw new UsageError(`--aside must be numbers of lineages such as 3,1, not "${aside}"`);
  for (const name of ['revision', 'base', 'undo', 'until'] as const) {
    const text = given[name];
    if (text !== undefined && !/^[1-9]\d{0,15}$/.test(text))
      throw new UsageError(`--${name} must be a revision, not "${text}"`);
  }
  if (given.restores !== undefined && parseRestores(given.restores) === undefined)
    throw new UsageError(`--restores must be a list such as 1797876000000,oops:700:900, not "${given.restores}"`);
  if (given.safe !== undefined && !/^[^,]+,\d{1,16},\d{1,15}$/.test(given.safe))
    throw new UsageError(`--safe must be FOLDER,REVISION,MILLISECONDS, not "${given.safe}"`);
  if (given.fork !== undefined && !parseFork(given.fork))
    throw new UsageError(`--fork must be ID,REVISION,TIME, not "${given.fork}"`);
  if (given.running !== undefined && !/^[^,]+,\d{1,15}$/.test(given.running))
    throw new UsageError(`--running must be ID,MILLISECONDS, not "${given.running}"`);
  if (given.oldest !== undefined && !/^\d{1,9}$/.test(given.oldest))
    throw new UsageError(`--oldest must be a number, not "${given.oldest}"`);
  const days = given['lock-days'];
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new UsageError(`--lock-days must be a number of days, not "${days}"`);
}

function checkPutBack(given: JobFlags): void {
  const has = (name: Flag) => given[name] !== undefined;
  if ((['key', 'prefix', 'aside'] as const).filter(has).length > 1)
    throw new UsageError('put-back takes only one of --key, --prefix, --aside');
  const named = moments.filter(has).length;
  if (named > 1 || (named === 0 && !has('key')))
    throw new UsageError(`put-back needs exactly one of ${moments.map((name) => `--${name}`).join(', ')}`);
  checkNeeds(given, { checksum: 'key', changes: 'key', acknowledge: 'base', base: 'acknowledge', before: 'undo' });
  checkNeeds(given, { changes: 'revision' });
}

function checkNeeds(given: JobFlags, needs: { readonly [F in Flag]?: Flag }): void {
  for (const [name, needed] of Object.entries(needs))
    if (given[name as Flag] !== undefined && given[needed] === undefined)
      throw new UsageError(`--${name} needs --${needed}`);
}

/** Without samples that cannot be read: an archive is as good without them. */
export const parseTimes = ({ times: text }: JobFlags): RevisionTimes =>
  decodeTimes(text === undefined ? [] : text.split(',').map(Number));

export const parseAside = ({ aside }: JobFlags): readonly number[] => aside?.split(',').map(Number) ?? [];

function parseStrictly(argv: readonly string[]) {
  try {
    return parseArgs({ args: [...argv], options, allowPositionals: true, strict: true });
  } catch (error) {
    throw new UsageError(flagFault(error, (name) => nearest(name, Object.keys(options))));
  }
}
