import { restoredRevision } from '../../archives/format/restored-revision.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { fetchedArchive } from '../../base/lineage.ts';
import { version } from '../../base/version.ts';
import { lastLine } from '../last-log-line.ts';
import {
  dataFolder,
  extraFlags,
  fetching,
  firstRulesEnv,
  fromConfig,
  hashedLineageEnv,
  keepAsideEnv,
  memberContainer,
  podName,
  rootPasswordEnv,
  serving,
} from '../member-containers.ts';
import {
  memberFlags,
  peerHostFlags,
  ports,
  readConfig,
  speaksPlainText,
  tlsFlags,
  writeConfig,
} from '../member-flags.ts';
import { flagProblems } from '../owned-flags.ts';
import type { Crash, EngineProfile, MemberInput, MemberParts } from '../profile.ts';
import { blameMount } from '../read-only-crash.ts';
import { invalidVersion, isVersion } from '../versions.ts';

const archiveFile = `${dataFolder}/${fetchedArchive}`;
/** The flags of `raftsman node` that a spec may set: no other field sets them, and they need no files. */
const freeFlags = [
  'cipher-suites',
  'lease-reads',
  'log-format',
  'log-level',
  'max-request-bytes',
  'max-txn-ops',
  'peer-cert-allowed-cn',
  'peer-cert-allowed-hostname',
  'tls-max-version',
  'tls-min-version',
];

export const embeddedProfile: EngineProfile = {
  ports,
  defaultVersion: version,
  isVersion,
  reloadsTrust: true,
  appliesLogFirst: false,
  image: (engine, settings) => engine.image ?? settings.image,
  problems({ flags = {}, version: wanted }) {
    const wrong = wanted === undefined ? undefined : invalidVersion(wanted, version);
    const names = Object.keys(flags).filter((name) => !freeFlags.includes(name));
    const refused = flagProblems(names, 'Embedded');
    const unknown = names.map((name) => {
      const near = nearest(name, freeFlags);
      const instead = near === undefined ? `they take ${freeFlags.join(', ')}` : `did you mean ${near}?`;
      return `spec.engine.flags: ${name} is no flag that members of type Embedded take: ${instead}`;
    });
    return [
      ...(refused.length > 0 ? refused : unknown),
      ...(wrong === undefined ? [] : [`spec.engine.version: ${wrong}`]),
    ];
  },
  warnings({ image, version: wanted }) {
    if (wanted === undefined) return [];
    const [runs, instead] =
      image === undefined
        ? [`the operator's own release, ${version}`, 'upgrade the operator']
        : ['what spec.engine.image holds', 'change the image'];
    return [
      `spec.engine.version: ${wanted} has no effect on members of type Embedded, which run ${runs}: leave it out, and ${instead} to update them`,
    ];
  },
  faultIn: () => undefined,
  /** Members tell which version of etcd's API they speak, but not their own release: only their image tells that. */
  versionChange(_from, to) {
    const problem = invalidVersion(to);
    return problem === undefined ? { kind: 'unknown' } : { kind: 'refused', reason: problem };
  },
  // Members run the operator's own release, which reads the archives of all releases before it.
  restoredVersion: () => undefined,
  cannotRestore: () => undefined,
  member,
  speaksPlainText,
  writeConfig,
  readConfig,
  quotaBounds: 'sizeInUseBytes',
  bytesToRenew,
  // A version takes 300 bytes of heap, twice while a snapshot replaces the state. V8's heap gets half of the limit.
  needs: { bytesPerVersion: 1200, copiesOnDisk: 4 },
  restoredRevision,
  raisedHash: (records) => records,
  maxLearners: () => 2,
  crash,
};

/** The first file of a new log, and what a member keeps free for its log (`logReserveBytes`). */
const logBytes = 3 << 20;
const reserveBytes = 81 << 20;

/**
 * The new data are one snapshot. A member takes writes only while it has room for another one, and for its reserve.
 * Before that, the archive is on the volume too, and so is the database in it, if it is one of etcd.
 */
function bytesToRenew(sizeBytes: number, fromArchive: boolean): number {
  return logBytes + Math.max(2 * sizeBytes + reserveBytes, fromArchive ? 3 * sizeBytes : 0);
}

function member(input: MemberInput): MemberParts {
  const { settings, config } = input;
  const { engine, log } = input.spec;
  return {
    container: {
      name: memberContainer,
      image: embeddedProfile.image(engine, settings),
      args: [
        'node',
        ...memberFlags(input, dataFolder, engine.embedded),
        `--snapshot-catchup-entries=${log.trailingLogs}`,
        `--snapshot-period=${log.snapshotPeriodSeconds}s`,
        '--max-learners=2',
        ...(engine.quotaBytes === undefined ? [] : [`--quota-backend-bytes=${engine.quotaBytes}`]),
        ...tlsFlags(input),
        ...extraFlags(engine.flags),
      ],
      env: [
        podName,
        fromConfig('RAFTSMAN_INITIAL_CLUSTER', config, 'initial-cluster'),
        fromConfig('RAFTSMAN_INITIAL_CLUSTER_STATE', config, 'initial-cluster-state'),
        // The log is written on these threads. Node's usual 4 are enough, but a changed template would replace every
        // member.
        { name: 'UV_THREADPOOL_SIZE', value: '8' },
        ...hashedLineageEnv(input),
      ],
      ...serving(input, ports, { periodSeconds: 1, failureThreshold: 3 }, 60),
    },
    late: { args: peerHostFlags(input), env: keepAsideEnv(input) },
    initContainers: [],
    restore: input.archive && {
      args: [
        `--restore-archive=${archiveFile}`,
        ...(input.archive.until === undefined ? [] : [`--restore-until=${input.archive.until}`]),
      ],
      env: [
        { name: 'RAFTSMAN_RESTORE_ARCHIVE_ONCE', value: 'true' },
        { name: 'RAFTSMAN_RESTORE_ARCHIVE_VERIFIED', value: 'true' },
        ...rootPasswordEnv(input.archive),
        ...firstRulesEnv(input.archive),
      ],
      // A pod that starts again with its data needs no archive, and must not wait for a store that cannot be reached.
      initContainers: fetching(input, [
        `--output=${archiveFile}`,
        input.lineage ? `--if-older=${dataFolder}` : `--unless-exists=${dataFolder}/member`,
      ]),
      volumes: input.archive.volumes,
    },
  };
}

const verdicts: Readonly<Record<string, Crash['verdict']>> = {
  NODE_DATA_LOST: 'lost',
  NODE_REMOVED: 'removed',
  NODE_DATA_UNUSABLE: 'corrupt',
  WAL_CORRUPT: 'corrupt',
  WAL_MISSING: 'corrupt',
  NODE_NO_ANSWER: 'empty',
};

/** Members end with one line, `raftsman node: CODE: message`. */
function crash(message: string | undefined): Crash {
  const { text, isWhole } = lastLine(message);
  const code = isWhole ? /^raftsman node: ([A-Z_]+): /.exec(text)?.[1] : undefined;
  const verdict = code === undefined ? undefined : verdicts[code];
  const isDiverged = code === 'NODE_DATA_DIVERGED';
  return blameMount({ text: text.trim().slice(0, 500), verdict, ...(isDiverged && { isDiverged }) });
}
