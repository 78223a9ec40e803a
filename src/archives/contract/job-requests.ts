/**
 * What each verb of `raftsman job` is asked to do. A Job gets its request as one argument of JSON, which Linux limits
 * to 128 KiB. Every reader of the Job sees it, so it has the paths of secrets, and never their values.
 */

import * as Type from 'typebox';
import { faultIn } from '../../api/check-schema.ts';
import { engineTypes } from '../../api/engine.ts';
import { products } from '../../api/external.ts';
import { keysTarget, objectsTarget } from '../../api/put-back.ts';
import { parseJson } from '../../base/parse-json.ts';
import { parseFolder } from '../changes/change-keys.ts';
import type { Moment } from '../format/moment.ts';
import { descent, factsSchema } from '../stores/archive-facts.ts';
import { originSchema } from '../stores/history-origins.ts';
import type { RecordNote } from '../stores/record-note.ts';
import { count, flag, list, name, passedOn, positive, shape, text, time } from './shapes.ts';

const memberEngine = Type.Enum([...engineTypes]);
const product = Type.Enum([...products]);
const anyEngine = Type.Enum([...engineTypes, ...products]);

/** The URLs of members for clients. */
const endpoints = list(name, { minItems: 1 });

/** How members are reached. */
const access = {
  /** Folders with tls.crt, tls.key and ca.crt. The first that has a certificate counts. */
  tlsDirs: list(name),
  /** Folders with the files of a user's Secrets. If several have the same file, the first one wins. */
  credentialsDirs: list(name),
  /** If this file exists, the Job signs in as root when members ask for a user. */
  rootPasswordFile: name,
  /** The name in the members' certificates. Default: the host in the URL. */
  serverName: name,
  /** For Vault: a role of its Kubernetes auth method, and the token of the ServiceAccount for that. */
  login: shape({ role: name, tokenFile: name }),
  /** The path of that auth method, or of AppRoles. */
  loginPath: name,
};
const members = shape({ endpoints }, access);
export type MemberAccess = Type.Static<typeof members>;

/** SHA-256, in hex, or as `sha-256=` and Base64. An archive with another one is refused. */
const checksum = name;

/** `NAMESPACE/CLUSTER/`. */
const prefix = name;

/** The pod deletes old objects below it, so it must be one that `changesPrefix` gives. */
const changesPrefix = Type.Refine(
  text,
  (value) => parseFolder(`${value}0/`) !== undefined,
  () => 'must be NAMESPACE.changes/CLUSTER/',
);

/** The archived changes that are added to an archive, and the revision that they lead to. */
const changes = shape({ folder: name, until: positive });

/** When revisions were reached, as `encodeTimes` packs it. */
const times = list(Type.Number());

/** What to note of the RaftSnapshot beside the archive. A Job does not fail for it. */
const record = passedOn<RecordNote>();

const moment = Type.Unsafe<Moment>(
  Type.Union([
    shape({ kind: Type.Literal('revision'), revision: positive }),
    shape({ kind: Type.Literal('time'), time: Type.Integer() }),
    shape({ kind: Type.Literal('beforeDeletion'), key: text }),
    shape({ kind: Type.Literal('last') }, { noOlder: Type.Literal(true) }),
  ]),
);

/** What the user has said of a cluster's histories, and what only the operator knows. Times are milliseconds. */
const hints = shape(
  {},
  {
    clusterId: name,
    restores: shape({ since: count, all: list(shape({ name, restored: count, replaced: count })) }),
    createdAt: count,
    running: shape({ id: name, createdAt: count }),
    /** Until this time, the history in this folder had no higher revision. */
    safe: shape({ folder: name, revision: count, time: count }),
  },
);
export type Hints = Type.Static<typeof hints>;

/** If the members lack a moment, these earlier lineages on a member's volume are searched, the newest first. */
const aside = shape({ lineages: list(positive, { minItems: 1 }), volume: name });

const { clusterName: _keysCluster, safetyStoreName: _store, ...keyFields } = keysTarget.properties;
const { clusterName: _objectsCluster, ...objectFields } = objectsTarget.properties;

const upkeep = {
  lockDays: positive,
  /** Objects from before this time are neither deleted nor merged. */
  keepsBefore: time,
};

const followedCluster = shape(
  {
    name,
    prefix: changesPrefix,
    engine: memberEngine,
    endpoints,
    everySeconds: Type.Number({ exclusiveMinimum: 0 }),
    keepDays: positive,
  },
  {
    ...access,
    ...upkeep,
    /** Folders that a restore is reading: nothing in them is deleted for its age. */
    heldFolders: list(name),
    /** `store`: the number of a further store, from 1. Its variables begin with `COPY1_`, and so on. */
    copies: list(shape({ store: positive }, { keepDays: positive, ...upkeep })),
  },
);
export type FollowedCluster = Type.Static<typeof followedCluster>;

const requests = {
  save: shape(
    { key: name, endpoints },
    {
      ...access,
      engine: anyEngine,
      /** Its name, which is stored in the archive. */
      cluster: name,
      lockDays: positive,
      /** If a good archive has this key already, it stays. */
      once: flag,
      /** The snapshot was taken before if the store has another archive with this prefix. */
      refuseOthers: name,
      times,
      record,
      descent,
    },
  ),
  copy: shape({ from: name, key: name }, { checksum, sizeBytes: count, lockDays: positive, record }),
  verify: shape(
    { key: name },
    {
      checksum,
      /** The engine that must be able to restore it. Default: any. */
      engine: anyEngine,
      /** Unpacks the archive even if its checksum is right, and notes beside it that it was verified in this mode. */
      note: name,
      /** Also builds its state from the snapshot before it and the archived changes, and compares the two. */
      rebuild: flag,
      /** Also tells the highest revision that the store knows of this cluster. */
      highestOf: prefix,
    },
  ),
  find: shape(
    /** What the key begins with. Without `newest`, only the end of its RaftSnapshot's UID follows. */
    { prefix: name },
    {
      engine: anyEngine,
      /** `proven`: only an archive that was verified before. */
      newest: shape({}, { notAfter: time, proven: flag, hints }),
      highestOf: prefix,
    },
  ),
  survey: shape({ prefix }),
  moment: shape(
    { moment },
    {
      engine: memberEngine,
      // In a store:
      prefix,
      hints,
      /** Data up to this many bytes keep their old revisions, if these are few. */
      compactAbove: count,
      highestOf: prefix,
      // Or in the snapshot that a member sends, which is not stored:
      endpoints,
      ...access,
      times,
      aside,
    },
  ),
  'put-back': shape(
    { endpoints, selection: shape({}, { keys: Type.Object(keyFields), objects: Type.Object(objectFields) }) },
    {
      ...access,
      engine: memberEngine,
      /** The source. Without it and `prefix`, the source is the members' old revisions. */
      archive: shape({ key: name }, { checksum, changes }),
      prefix,
      hints,
      /** Default: the newest revision of the source. */
      moment,
      times,
      aside,
      /** For the deletions of a period: the source is read until this revision. */
      readUntil: positive,
      /** Writes the plan that has this hash, and was made at this live revision. Without it, the Job only plans. */
      acknowledge: shape({ plan: name, base: positive }),
      /** Undoes the put-back with this base. The safety snapshot is in the target store. */
      undo: shape({ base: positive }, { safetyKey: name }),
    },
  ),
  /** Members give it as flags: see `tools/jobs/fetch-flags.ts`. */
  fetch: shape(
    { key: name, output: name },
    {
      checksum,
      engine: anyEngine,
      extract: flag,
      changes,
      compactAbove: count,
      unlessExists: name,
      ifOlder: name,
      clear: name,
    },
  ),
  /** `accessDir` has the files that `accessFiles` names. `host`: the only address to listen at. */
  serve: shape({ key: name, accessDir: name }, { changes, host: name }),
  /** `alsoKept`: even if its facts say that a user keeps it. */
  delete: shape({ key: name }, { alsoKept: flag }),
  note: Type.Union([shape({ key: name, facts: factsSchema }), shape({ prefix, origin: originSchema })]),
  check: shape(
    {},
    {
      /** `NAMESPACE/`. */
      prefix: name,
      /** Also lists archives that were taken before. `oldest`: only this many, for which a result had no room. */
      earlier: shape({ than: time }, { oldest: count }),
      /** The archives that the store should have, from `packKeys` and `packSizes`. */
      archives: text,
      sizes: text,
      /** Those that are being written or deleted, from `packBusy`. */
      busy: text,
      /** When the RaftSnapshotStore was created. Also sums up the archives that `archives` lacks. */
      createdAt: time,
      /** Also lists those of them that the RaftSnapshotStore with this UID has got since that time. */
      recent: shape({ store: name, since: time }),
      /** Also tries how the server behaves, with three objects that are named after this ID. */
      trial: name,
      /** Also tells which archives no encryption key opens. `tried`: from `packChoice`, those to leave out. */
      tryKeys: shape({ version: text }, { tried: text }),
    },
  ),
  compare: shape(
    { key: name, engine: product, endpoints },
    {
      checksum,
      ...access,
      /** The archive of the data that the servers had before a restore. The Job waits until these are gone. */
      before: name,
    },
  ),
  /** `force`: Vault takes it even if other keys have sealed it. */
  send: shape({ key: name, engine: product, endpoints }, { checksum, ...access, force: flag }),
  try: shape(
    { key: name, engine: product, program: name },
    {
      checksum,
      /** The folder with the file unseal-keys or seal.hcl. */
      unsealDir: name,
      /** Entries to count. */
      count: list(shape({}, { key: text, prefix: text })),
    },
  ),
  /** `spool`: the folder where changes wait while the store is away. */
  follow: shape({ clusters: list(followedCluster, { minItems: 1 }), spool: name }),
};

export type Verb = keyof typeof requests;
export type RequestOf<Chosen extends Verb> = Type.Static<(typeof requests)[Chosen]>;
export type JobRequest<Chosen extends Verb = Verb> = {
  [Each in Chosen]: { readonly verb: Each } & RequestOf<Each>;
}[Chosen];

export const isVerb = (word = ''): word is Verb => Object.hasOwn(requests, word);

/** The arguments behind `raftsman job`. */
export const formatRequest = ({ verb, ...fields }: JobRequest): [Verb, string] => [verb, JSON.stringify(fields)];

/** Returns a text if the arguments are no request: it names the field at fault. */
export function parseRequest([verb, json, ...more]: readonly string[]): JobRequest | string {
  if (!isVerb(verb)) return `the verb must be one of ${Object.keys(requests).join(', ')}, prepare and read`;
  const fields = parseJson(json);
  if (fields === undefined || more.length > 0) return `${verb} takes one argument, which is its request as JSON`;
  return faultIn(requests[verb], fields, verb) ?? ({ ...(fields as object), verb } as JobRequest);
}
