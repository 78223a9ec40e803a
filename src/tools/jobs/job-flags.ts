import { parseArgs } from 'node:util';
import { IsDateTime } from 'typebox/format';
import { engineTypes } from '../../api/engine.ts';
import { products } from '../../api/external.ts';
import { decodeTimes, type RevisionTimes } from '../../archives/format/revision-times.ts';
import type { Verb } from '../../archives/job-result.ts';
import { timeOf } from '../../archives/stores/parse-answers.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';
import { parseRestores } from '../../base/given-up.ts';
import { progressPort } from '../../engines/member-containers.ts';

export const usage = `usage: raftsman job VERB [flags]        what the operator runs in the pods of Jobs

  save     store a member's snapshot as an archive
             --key KEY                  the key of the new archive
             --endpoints URL[,URL...]   the URLs of the members for clients
             --tls-dir DIR              the folder with tls.crt, tls.key and ca.crt, for https URLs
             --credentials-dir DIR[,DIR...]   instead of --tls-dir: folders with any of ca.crt, tls.crt, tls.key, username and
                                        password, or token, role_id and secret_id. If several have the same file, the first one wins
             --root-password-file FILE  if FILE exists, sign in as root with its password when members ask for a user
             --login-role ROLE          log in to Vault with this role of its Kubernetes auth method
             --login-token FILE         the token of the ServiceAccount for that
             --login-path PATH          the path of that auth method, or of AppRoles (default kubernetes, approle)
             --server-name NAME         the name in the members' certificates (default: the host in the URL)
             --cluster NAME             the name of the cluster, which is stored in the archive
             --engine TYPE              the engine of the members: ${[...engineTypes, ...products].join(', ')} (default Embedded)
             --lock-days DAYS           lock the archive, so that it cannot be deleted or replaced for this many days
             --once                     if an archive with this key exists and is good, keep it
             --times LIST               when revisions were reached, which is stored in the archive: seconds, revision, and then
                                        what each further one adds to the one before
             --refuse-others PREFIX     fail if the store has an archive PREFIX????????.snap (eight hexadecimal digits) with
                                        another key: the snapshot was taken before
  copy     copy an archive from another store, and verify it on the way
             --from KEY                 the key in the other store
             --key KEY                  the key of the new archive
             --checksum SHA-256         fail if the checksum differs; in hex, or as sha-256= and Base64
             --size BYTES               fail if the size differs
             --lock-days DAYS           as for save
  verify   read a whole archive from the store
             --key KEY                  the key of the archive
             --checksum SHA-256         fail if the checksum differs; in hex, or as sha-256= and Base64. If it is right, the
                                        archive is not unpacked
             --engine TYPE              fail if the data are of another engine
             --note MODE                unpack the archive in any case, and record beside it that it was verified, and how
  find     verify the archive PREFIX????????.snap (eight hexadecimal digits). If there is none, the result has an empty key
             --prefix PREFIX
             --engine TYPE              fail if the data are of another engine (default: any engine)
             --newest                   find the newest good archive below PREFIX instead
             --not-after TIME           ignore archives that were taken later (RFC 3339)
             --proven                   ignore archives that were never verified before
             --restores LIST            when the cluster was created (milliseconds since 1970), then NAME:RESTORED:REPLACED with
                                        the revisions of each of its restores. Archives that these gave up are ignored
  moment   find a moment in the past of a cluster, and verify the data as they were then
             --prefix PREFIX            the prefix of the cluster's archives. The first one that contains the moment is verified
             --endpoints URL[,URL...]   instead of --prefix: the URLs of the members for clients, with the flags that save has for
                                        them. One of them sends a snapshot, which is not stored
             --engine TYPE              with --prefix: the engine that the data are for (default Embedded)
             --revision N               the moment: this revision
             --time TIME                the moment: the newest revision that was certainly reached by this time (RFC 3339)
             --before-deletion-of KEY   the moment: right before the newest deletion of this key. For an object of Kubernetes:
                                        before it became Terminating
             --last                     the moment: the newest revision
             --times LIST               when revisions were reached, as the archive stores it
             --aside N[,N...]           with --endpoints: if the members' history lacks the moment, look in the data of these earlier
                                        lineages, the newest first
             --volume DIR               the volume of a member that keeps them aside. It is only read
  fetch    write an archive to a file, and verify it on the way
             --key KEY                  the key of the archive
             --output FILE              the file to write
             --extract                  write only the data, in the engine's own format
             --unless-exists PATH       do nothing if PATH exists
             --if-older DIR             do nothing unless the member in DIR has data older than RAFTSMAN_LINEAGE
             --clear PATH               first delete PATH, which an earlier attempt has left
             --checksum, --engine       as for verify
  delete   delete an archive, and the facts beside it. It is no error if there is none
             --key KEY                  the key of the archive
  note     add facts to those beside an archive, such as that it was verified
             --key KEY                  the key of the archive
             --facts JSON               the facts, with version 1 and sizeBytes
  check    test whether the store exists and accepts the credentials, and whether a volume is writable
             --prefix PREFIX            the prefix of the keys to use and to count
             --earlier-than TIME        also list archives that were taken before this time (RFC 3339)
  compare  compare an archive of ${products.join(', ')} with the data that the servers have
             --key KEY                  the key of the archive
             --engine TYPE              the engine of the servers
             --endpoints URL[,URL...]   their URLs, with the flags that save has for them
             --checksum SHA-256         as for verify
             --before KEY               the archive of the data that they had before a restore: wait until these are gone
  send     have the servers restore an archive. It takes the flags of compare, except --before
             --force                    Vault takes it even if other keys have sealed it
  try      start a server on this machine, restore an archive into it, and compare its data
             --key KEY, --engine TYPE, --checksum SHA-256   as for compare
             --program FILE             the program of the server
             --unseal-dir DIR           unseal Vault with the file unseal-keys or seal.hcl in DIR
             --count JSON               count entries, such as [{"prefix":"shop/"},{"key":"version"}]
  prepare  prepare the disk of a member of Etcd. An empty disk is accepted only for a new cluster, or for a member that joins
             --data-dir DIR             the data folder of the member
             --adopt DIR                restored data to use, unless the member has data
             --remove FILE              delete FILE once the member has data
             --metrics HOST:PORT        the member's address for metrics: let members that join before it serve first, for 10 s
             --key KEY                  the archive to restore, if the disk is empty and the cluster is new
             --checksum                 as for verify
             --until REVISION           with --key: take the data back to this revision
             --token TOKEN              the --initial-cluster-token, for data that are made here

environment:
  RAFTSMAN_STORE             the spec of a RaftSnapshotStore, as JSON
  RAFTSMAN_STORE_MOUNT       the folder where the volume of the store is mounted (default /store)
  RAFTSMAN_STORE_CA          the folder with the ca.crt of an S3 store with a private CA (default /store-ca)
  RAFTSMAN_STORE_KEYS        the folder with the keys of encrypted archives (default /store-keys)
  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
  AZURE_STORAGE_ACCOUNT, and one of AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN, AZURE_STORAGE_CONNECTION_STRING
  GOOGLE_CREDENTIALS         the JSON key file of a service account, as text
  SOURCE_..., TARGET_...     any of these variables, for the two stores of copy. Each server gets only its own credentials
  RAFTSMAN_TERMINATION_LOG   the file for the result (default /dev/termination-log)
  RAFTSMAN_PROGRESS_PORT     the port of GET /progress (default ${progressPort})
  RAFTSMAN_INITIAL_CLUSTER_STATE  existing: fetch does nothing, and prepare requires data
  RAFTSMAN_JOINING, POD_NAME the members that may join with an empty disk, and the name of this one (prepare)
  RAFTSMAN_INITIAL_CLUSTER   the members of the cluster, in the format of etcd's --initial-cluster, for data that are made here (prepare)
  RAFTSMAN_LINEAGE           which history the member's data have to be of, and where they come from, as JSON (fetch, prepare)
  RAFTSMAN_KEEP_ASIDE        which data of earlier histories are kept, as JSON (prepare, fetch)
  RAFTSMAN_KEEP_ASIDE_UNTIL  without that: when data of earlier histories may be deleted, as RFC 3339 (prepare)

exit status: 0 succeeded, 1 failed, 2 wrong usage, 3 failed, and another attempt would fail too
`;

const flags = {
  key: { type: 'string' },
  from: { type: 'string' },
  prefix: { type: 'string' },
  endpoints: { type: 'string' },
  'tls-dir': { type: 'string' },
  'credentials-dir': { type: 'string' },
  'root-password-file': { type: 'string' },
  'server-name': { type: 'string' },
  cluster: { type: 'string' },
  engine: { type: 'string' },
  once: { type: 'boolean' },
  'refuse-others': { type: 'string' },
  output: { type: 'string' },
  checksum: { type: 'string' },
  size: { type: 'string' },
  'lock-days': { type: 'string' },
  'unless-exists': { type: 'string' },
  'if-older': { type: 'string' },
  extract: { type: 'boolean' },
  clear: { type: 'string' },
  facts: { type: 'string' },
  newest: { type: 'boolean' },
  'not-after': { type: 'string' },
  proven: { type: 'boolean' },
  restores: { type: 'string' },
  'earlier-than': { type: 'string' },
  note: { type: 'string' },
  revision: { type: 'string' },
  time: { type: 'string' },
  'before-deletion-of': { type: 'string' },
  last: { type: 'boolean' },
  times: { type: 'string' },
  aside: { type: 'string' },
  volume: { type: 'string' },
  'login-role': { type: 'string' },
  'login-token': { type: 'string' },
  'login-path': { type: 'string' },
  before: { type: 'string' },
  force: { type: 'boolean' },
  program: { type: 'string' },
  'unseal-dir': { type: 'string' },
  count: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const;

type Flag = Exclude<keyof typeof flags, 'help'>;
type Switch = 'extract' | 'once' | 'newest' | 'proven' | 'last' | 'force';
export type Flags = { readonly [F in Exclude<Flag, Switch>]?: string } & { readonly [F in Switch]?: boolean };

/** How members are reached. */
const access = ['tls-dir', 'credentials-dir', 'root-password-file', 'server-name'] as const;
const login = ['login-role', 'login-token', 'login-path'] as const;
const moments = ['revision', 'time', 'before-deletion-of', 'last'] as const;

const verbs: Readonly<Record<Verb, { readonly required: readonly Flag[]; readonly optional: readonly Flag[] }>> = {
  save: {
    required: ['key', 'endpoints'],
    optional: ['cluster', 'engine', ...access, ...login, 'lock-days', 'once', 'refuse-others', 'times'],
  },
  copy: { required: ['from', 'key'], optional: ['checksum', 'size', 'lock-days'] },
  verify: { required: ['key'], optional: ['checksum', 'engine', 'note'] },
  find: { required: ['prefix'], optional: ['engine', 'newest', 'not-after', 'proven', 'restores'] },
  moment: {
    required: [],
    optional: ['prefix', 'endpoints', 'engine', ...access, ...moments, 'times', 'aside', 'volume'],
  },
  fetch: {
    required: ['key', 'output'],
    optional: ['checksum', 'engine', 'unless-exists', 'if-older', 'extract', 'clear'],
  },
  delete: { required: ['key'], optional: [] },
  note: { required: ['key', 'facts'], optional: [] },
  check: { required: [], optional: ['prefix', 'earlier-than'] },
  compare: { required: ['key', 'engine', 'endpoints'], optional: ['checksum', ...access, ...login, 'before'] },
  send: { required: ['key', 'engine', 'endpoints'], optional: ['checksum', ...access, ...login, 'force'] },
  try: { required: ['key', 'engine', 'program'], optional: ['checksum', 'unseal-dir', 'count'] },
};

const times = ['not-after', 'earlier-than', 'time'] as const;

const known = 'use save, copy, verify, find, moment, fetch, delete, note, check, compare, send, try or prepare';

class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'JOB_USAGE';
}

/** Undefined if the user asks for help. */
export function parseJob(argv: readonly string[]): { verb: Verb; given: Flags } | undefined {
  const { values, positionals } = parseStrictly(argv);
  if (values.help === true) return undefined;
  const [verb, ...more] = positionals;
  if (verb === undefined) throw new UsageError(`no verb given: ${known}`);
  if (!Object.hasOwn(verbs, verb)) throw new UsageError(`unknown verb "${verb}": ${known}`);
  if (more.length > 0) throw new UsageError(`unexpected argument "${more[0]}"`);
  const { required, optional } = verbs[verb as Verb];
  const { help: _, ...given } = values;
  for (const name of required) {
    if (!given[name]) throw new UsageError(`${verb} needs --${name}`);
  }
  for (const name of Object.keys(given) as Flag[]) {
    if (!required.includes(name) && !optional.includes(name)) throw new UsageError(`${verb} does not take --${name}`);
  }
  for (const name of times) {
    const said = given[name];
    if (said !== undefined && !(IsDateTime(said) && timeOf(said)))
      throw new UsageError(`--${name} must be a time such as 2026-12-21T18:00:00Z, not "${said}"`);
  }
  if (verb === 'moment') checkMoment(given);
  if (given.restores !== undefined && parseRestores(given.restores) === undefined)
    throw new UsageError(`--restores must be a list such as 1797876000000,oops:700:900, not "${given.restores}"`);
  const days = given['lock-days'];
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new UsageError(`--lock-days must be a number of days, not "${days}"`);
  return { verb: verb as Verb, given };
}

function checkMoment(given: Flags): void {
  const choose = (names: readonly Flag[]) => {
    if (names.filter((name) => given[name] !== undefined).length !== 1)
      throw new UsageError(`moment needs exactly one of ${names.map((name) => `--${name}`).join(', ')}`);
  };
  choose(['prefix', 'endpoints']);
  choose(moments);
  const { revision, aside, volume, endpoints } = given;
  if ((aside ?? volume) !== undefined && !(aside && volume && endpoints))
    throw new UsageError('--aside and --volume need each other, and --endpoints');
  if (aside !== undefined && !/^[1-9]\d{0,8}(,[1-9]\d{0,8})*$/.test(aside))
    throw new UsageError(`--aside must be numbers of lineages such as 3,1, not "${aside}"`);
  if (revision !== undefined && !/^[1-9]\d{0,15}$/.test(revision))
    throw new UsageError(`--revision must be a revision, not "${revision}"`);
}

/** Without samples that cannot be read: an archive is as good without them. */
export const timesFrom = ({ times: said }: Flags): RevisionTimes =>
  decodeTimes(said === undefined ? [] : said.split(',').map(Number));

export const asideFrom = ({ aside }: Flags): readonly number[] => aside?.split(',').map(Number) ?? [];

function parseStrictly(argv: readonly string[]) {
  try {
    return parseArgs({ args: [...argv], options: flags, allowPositionals: true, strict: true });
  } catch (error) {
    throw new UsageError(flagFault(error, (name) => nearest(name, Object.keys(flags))));
  }
}
