/** Versions of the form 3.6.18, as both engines of today write them. */

import type { SemVer } from 'semver';
// The whole package has a stub in the bundle, so that fastify does not load it into members.
import parse from 'semver/functions/parse.js';
import type { RaftClusterSpec } from '../api/cluster.ts';
import type { EngineProfile } from './profile.ts';

export type Version = SemVer;

/** The text may be or become an image's tag. That has no blanks or `+build`, but may have a suffix such as `-01`. */
export const parseVersion = (text: string): Version | undefined =>
  (/^v?\d+\.\d+\.\d+(-[\w.-]{1,32})?$/.test(text) && parse(text, { loose: true })) || undefined;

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

/** A sentence about a text that is no version. */
export function invalidVersion(text: string, example = '3.6.18'): string | undefined {
  return isVersion(text) ? undefined : `"${text}" is not a version: write it as ${example}`;
}
