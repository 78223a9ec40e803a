/**
 * What the members of Tally run. This engine exists only in tests and resembles etcd in nothing: it has ports, flags,
 * messages and versions of its own. So a test fails if the operator takes something for granted that only holds for
 * etcd.
 */
import {
  basics,
  extraFlags,
  fetching,
  fromConfig,
  memberContainer,
  podName,
  serving,
} from '../../../src/engines/member-containers.ts';
import type { EngineProfile, MemberInput, MemberParts, VersionChange } from '../../../src/engines/profile.ts';

const ports = { client: 7001, peer: 7002, metrics: 7003 } as const;
const defaultVersion = 'r12';
const archiveFile = '/var/lib/raftsman/votes.tar.gz';

/** Releases are numbers, so r12 comes after r11. */
const releaseOf = (version: string) => Number(/^r([1-9]\d*)$/.exec(version)?.[1]);

export const tallyProfile: EngineProfile = {
  ports,
  defaultVersion,
  isVersion: (text) => releaseOf(text) > 0,
  repository: 'registry.example/tally',
  image: ({ image, version = defaultVersion }, { repositories }) =>
    image ??
    `${Object.entries(repositories ?? {}).find(([type]) => type === 'Tally')?.[1] ?? tallyProfile.repository}:${version}`,
  problems: ({ version = defaultVersion }) =>
    tallyProfile.isVersion(version) ? [] : [`spec.engine.version: "${version}" is no release: write it as r12`],
  warnings: () => [],
  faultIn: () => undefined,
  versionChange(from, to): VersionChange {
    const [old, next] = [releaseOf(from), releaseOf(to)];
    if (old === next) return { kind: 'same' };
    if (next === old + 1) return { kind: 'minor' };
    return {
      kind: 'refused',
      reason: `Tally takes one release after the other: ${from} becomes r${old + 1}, and no ${to}`,
    };
  },
  restoredVersion: () => undefined,
  cannotRestore: () => undefined,
  member,
  speaksPlainText: ({ args }) => (args as readonly string[]).includes('-plain'),
  writeConfig: ({ formed, members, joining }) => ({
    phase: formed ? 'voting' : 'founding',
    voters: members.map(({ host }) => `${host}:${ports.peer}`).join(' '),
    newcomers: joining.join(' '),
  }),
  readConfig: ({ phase, voters }) => ({
    formed: phase === 'voting',
    members: voters?.split(' ').map((address) => address.split('.')[0]!),
  }),
  reloadsTrust: true,
  appliesLogFirst: false,
  maxLearners: () => 1,
  quotaBounds: 'sizeBytes',
  needs: { bytesPerVersion: 0, copiesOnDisk: 1 },
  bytesToRenew: (sizeBytes) => sizeBytes,
  restoredRevision: (archive) => archive,
  raisedHash: (records) => records,
  crash: (message = '') => ({ text: message, verdict: message.includes('ballots are gone') ? 'lost' : undefined }),
};

function member(input: MemberInput): MemberParts {
  const { spec, settings, host, token, config, tls, archive } = input;
  return {
    container: {
      name: memberContainer,
      image: tallyProfile.image(spec.engine, settings),
      args: [
        `-at=${host}:${ports.peer}`,
        `-election=${token}`,
        ...(tls === undefined ? ['-plain'] : [`-papers=${tls.server}`]),
        ...extraFlags(spec.engine.flags),
      ],
      env: [podName, fromConfig('TALLY_PHASE', config, 'phase'), fromConfig('TALLY_VOTERS', config, 'voters')],
      ...serving(input, ports, { periodSeconds: 1 }, 60),
    },
    late: { args: [] },
    initContainers: [{ name: 'urn', image: settings.image, args: ['-newcomers=$(NEWCOMERS)'], ...basics(input) }],
    restore: archive && {
      args: [`-recount=${archiveFile}`],
      initContainers: fetching(input, [`--output=${archiveFile}`]),
      volumes: archive.volumes,
    },
  };
}
