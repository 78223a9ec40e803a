/** Versions of the form 3.6.18, as both engines of today write them. */
import type { RaftClusterSpec } from '../api/cluster.ts';
import type { EngineProfile } from './profile.ts';

export interface Version {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  /** What follows a dash. */
  readonly pre: string;
}

export function parseVersion(text: string): Version | undefined {
  const match = /^v?(\d{1,6})\.(\d{1,6})\.(\d{1,6})(?:-([0-9A-Za-z.-]{1,32}))?$/.exec(text);
  if (!match) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]), pre: match[4] ?? '' };
}

/**
 * The version that members will run by their spec. Where that names only an image, it is the image's tag; undefined
 * when the tag is no version.
 */
export function orderedVersion(
  { version, image }: Pick<RaftClusterSpec['engine'], 'version' | 'image'>,
  { defaultVersion, isVersion }: Pick<EngineProfile, 'defaultVersion' | 'isVersion'>,
): string | undefined {
  if (version !== undefined) return version;
  if (image === undefined) return defaultVersion;
  const tag = /:([^:@/]+)(@|$)/.exec(image)?.[1] ?? '';
  return isVersion(tag) ? tag : undefined;
}

export const isVersion = (text: string): boolean => parseVersion(text) !== undefined;

export const versionText = ({ major, minor, patch, pre }: Version): string =>
  `${major}.${minor}.${patch}${pre === '' ? '' : `-${pre}`}`;

/** A sentence about a text that is no version. */
export function invalidVersion(text: string, example = '3.6.18'): string | undefined {
  return isVersion(text) ? undefined : `"${text}" is not a version: write it as ${example}`;
}

/** Negative when `a` is older. A version with a dash is older than that without. */
export function compareVersions(a: Version, b: Version): number {
  const byNumber = a.major - b.major || a.minor - b.minor || a.patch - b.patch;
  if (byNumber !== 0 || a.pre === b.pre) return byNumber;
  if (a.pre === '' || b.pre === '') return a.pre === '' ? 1 : -1;
  return a.pre < b.pre ? -1 : 1;
}
