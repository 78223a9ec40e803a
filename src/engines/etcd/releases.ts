/** What is known of etcd's releases. All code that depends on a version looks it up here. */
import type { VersionChange } from '../profile.ts';
import { invalidVersion, parseVersion, type Version } from '../versions.ts';

/** One minor version. */
interface Minor {
  /** Its newest release, as of December 2026. */
  readonly newest: string;
  /** The first release of the previous minor version from which all members can be updated to this one. */
  readonly after: string;
}

const minors: readonly Minor[] = [
  { newest: '3.5.37', after: '3.4.0' },
  /**
   * 3.5.26 is the first release whose member list 3.6 can take over. Every member here was a learner once, and members
   * are removed. Where 3.6 reads the list, a promotion may be missing up to 3.5.19, and a removal up to 3.5.25: voters
   * come back as learners, and removed members come back at all (etcd issues 19557 and 20793; etcd's blog of
   * 2025-12-21, "Avoiding Zombie Cluster Members"). Since 3.5.26 etcd repairs the list when it starts.
   */
  { newest: '3.6.18', after: '3.5.26' },
  // By etcd's upgrade guide for 3.7.
  { newest: '3.7.5', after: '3.6.11' },
];

/**
 * The oldest release that members may run. It also has every flag and page that the operator uses. By CHANGELOG-3.5:
 * etcdutl's --bump-revision since 3.5.10 (PR 16165), /livez and /readyz since 3.5.11 (PR 17039). By its source alone:
 * --experimental-snapshot-catchup-entries since 3.5.14 (PR 17808).
 */
const oldest = minors[1]!.after;

/** What members run when the spec names no version. */
export const defaultVersion = '3.6.18';

/** What is wrong with releases, by etcd's changelogs and advisories. */
interface KnownFault {
  readonly what: string;
  /** The first release with the fault. Absent: all before the fixed ones have it. */
  readonly first?: string;
  /** For each minor version with the fault, the first release that fixes it. Older minor versions are never fixed. */
  readonly mended: readonly [string, ...string[]];
  /**
   * stops: a member may never start again, so that no member is updated to such a release. damages: it may damage data.
   * users: it matters only where users are on.
   */
  readonly kind: 'stops' | 'damages' | 'users';
}

const faults: readonly KnownFault[] = [
  {
    // PR 20387. Every member but the first ones was a learner once.
    what: 'a member may not start again after a learner was promoted',
    first: '3.6.0',
    mended: ['3.6.4'],
    kind: 'stops',
  },
  {
    // Since 3.7.4 the reader of the log knows these entries again (storage/wal/version.go and etcdserver/apply).
    what: 'a member ends where its log still holds entries that etcd 3.5 wrote',
    first: '3.7.0-alpha.0',
    mended: ['3.7.4'],
    kind: 'stops',
  },
  {
    // PR 20650.
    what: 'a member that is defragmented while the leader sends it a snapshot may damage its data',
    mended: ['3.4.38', '3.5.23', '3.6.5'],
    kind: 'damages',
  },
  {
    // By the sources (fsyncDBDir): the rename of the new database was not synced.
    what: 'a power cut soon after a defragmentation may bring back the earlier database',
    mended: ['3.5.37', '3.6.18', '3.7.5'],
    kind: 'damages',
  },
  {
    // CVE-2026-33413 and CVE-2026-33343.
    what: 'where users are on, some calls and nested transactions get past their permissions',
    mended: ['3.4.42', '3.5.28', '3.6.9'],
    kind: 'users',
  },
  {
    // GHSA-xg4h-6gfc-h4m8.
    what: 'where users are on, one who may read a single key can watch all keys after it',
    mended: ['3.5.33', '3.6.14', '3.7.1'],
    kind: 'users',
  },
  {
    // By the sources (mkGteRange): an empty range_end in a request counted as one key for permissions, and as an open
    // range for the read.
    what: 'where users are on, one who may read a single key can read all keys after it',
    mended: ['3.5.37', '3.6.18', '3.7.5'],
    kind: 'users',
  },
];

/** What is known to be wrong with a release, and which to take instead. */
interface Fault {
  readonly what: string;
  readonly take: string;
}

/** `users`: whether users are on, so that their permissions matter. */
export function faultOf(version: Version, users: boolean): Fault | undefined {
  return among(version, ({ kind }) => users || kind !== 'users');
}

/** Why no member should be updated to this release. */
function stopOf(version: Version): Fault | undefined {
  return among(version, ({ kind }) => kind === 'stops');
}

function among(version: Version, counts: (fault: KnownFault) => boolean): Fault | undefined {
  const found = faults.filter((fault) => counts(fault) && isIn(version, fault));
  if (found.length === 0) return undefined;
  const take = newestOf(version) ?? newestOf(parseVersion(oldest)!)!;
  return { what: found.map(({ what }) => what).join(', and '), take };
}

function isIn(version: Version, { first, mended }: KnownFault): boolean {
  if (first !== undefined && isBefore(version, first)) return false;
  const own = mended.find((release) => compareMinors(parseVersion(release)!, version) === 0);
  return isBefore(version, own ?? mended[0]);
}

/** The newest known release of the same minor version. Undefined for an unknown minor version. */
export function newestOf(version: MinorVersion): string | undefined {
  return minors.find(({ newest }) => compareMinors(parseVersion(newest)!, version) === 0)?.newest;
}

/**
 * The first release from which members can be updated to this minor version. Undefined for an unknown one: any release
 * may be.
 */
function firstBefore(version: Version): string | undefined {
  return minors.find(({ newest }) => compareMinors(parseVersion(newest)!, version) === 0)?.after;
}

export const isBefore = (version: Version, text: string): boolean => version.compare(text) < 0;

type MinorVersion = Pick<Version, 'major' | 'minor'>;

/** Negative when the minor version of `a` is older. */
function compareMinors(a: MinorVersion, b: MinorVersion): number {
  return a.major - b.major || a.minor - b.minor;
}

export const minorOf = ({ major, minor }: Version): string => `${major}.${minor}`;

/** The release that people are told to use of this minor version: the newest known one. */
function releaseOf(major: number, minor: number): string {
  return newestOf({ major, minor }) ?? `${major}.${minor}`;
}

/** The version for a cluster that is restored from an archive of members of this version. Undefined: the default. */
export function restoredVersion(archived: string): string | undefined {
  const version = parseVersion(archived);
  if (version === undefined || compareMinors(version, parseVersion(oldest)!) < 0) return undefined;
  const known = newestOf(version);
  // A release newer than all known ones exists, since members have run it.
  const target = known === undefined || !isBefore(version, known) ? archived.replace(/^v/, '') : known;
  return target === defaultVersion ? undefined : target;
}

/**
 * Why members of version `target` cannot use data of members of version `archived`. By etcd's source (storage/schema),
 * each version since 3.6 can convert the data of all older versions, but of no newer one. 3.5 does not check this, and
 * the version after it does. An update must not skip a minor version: members of both versions run together, and the
 * new one reads the old one's log. Neither is so after a restore, which may skip one.
 */
export function cannotRestore(archived: string, target: string): string | undefined {
  const from = parseVersion(archived);
  const to = parseVersion(target);
  if (from === undefined || to === undefined) return undefined;
  const first = parseVersion('3.6.0')!;
  const asks = compareMinors(to, first) < 0 ? first : to;
  if (compareMinors(asks, from) >= 0) return undefined;
  const why =
    asks === to
      ? `etcd ${target} does not read data of ${minorOf(from)}`
      : `etcd ${target} could never be updated with its data, which ${minorOf(asks)} does not read`;
  const readable = restoredVersion(archived) ?? defaultVersion;
  return `the archive is of etcd ${archived}, and ${why}: set engine.version to ${readable}, or restore an archive of etcd ${minorOf(to)}`;
}

/**
 * Since this version, members can convert their data to the format of the previous minor version: `etcdctl downgrade`.
 */
const firstThatGoesBack = '3.6.0';

/**
 * Whether members can change from one version to another, by etcd's own rules. `running`: the versions that members run
 * now.
 */
export function versionChange(from: string, to: string, running: readonly string[] = [from]): VersionChange {
  const refuse = (reason: string): VersionChange => ({ kind: 'refused', reason });
  const wrong = invalidVersion(to);
  if (wrong !== undefined) return refuse(wrong);
  const target = parseVersion(to)!;
  if (isBefore(target, oldest)) return refuse(`etcd ${to} is too old to be updated later: use ${oldest} or newer`);
  const source = parseVersion(from);
  if (source === undefined) return refuse(`the members say that they run "${from}", which is not a version`);
  const versions = running.flatMap((text) => parseVersion(text) ?? []);
  // A cluster speaks the version of its oldest member until all have left it, and until then the others can go back.
  const first = versions.reduce((a, b) => (a.compare(b) <= 0 ? a : b), source);
  if (target.major !== first.major)
    return refuse(`etcd ${minorOf(first)} cannot become ${to}: there is no way from one major version to another`);
  if (target.minor < first.minor - 1)
    return refuse(
      `etcd goes back one minor version at a time: go to ${releaseOf(first.major, first.minor - 1)} before ${to}`,
    );
  const goesBack = target.minor < first.minor;
  if (goesBack && isBefore(first, firstThatGoesBack))
    return refuse(`etcd ${minorOf(first)} cannot go back to ${to}, which does not read its data`);
  if (target.minor > first.minor + 1)
    return refuse(
      `etcd goes up one minor version at a time: update to ${releaseOf(first.major, first.minor + 1)} before ${to}`,
    );
  const least = firstBefore(target);
  if (compareMinors(target, first) > 0 && least !== undefined && isBefore(first, least))
    return refuse(
      `etcd ${minorOf(target)} takes over from ${least} or later, and a member runs ${first.version}: update to ${newestOf(first) ?? least} before ${to}`,
    );
  const fault = stopOf(target);
  // A version that some members run already was chosen before its fault was known here.
  const isNew = [source, ...versions].every((version) => version.compare(target) !== 0);
  if (fault !== undefined && isNew) return refuse(`etcd ${to} has a fault: ${fault.what}. Take ${fault.take} instead`);
  if (goesBack) return { kind: 'downgrade', to: minorOf(target) };
  if (source.compare(target) === 0) return { kind: 'same' };
  return { kind: source.minor === target.minor ? 'patch' : 'minor' };
}
