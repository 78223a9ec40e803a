/**
 * The versions that members last ran, as their disks note them, and with which version members may start on these
 * disks. A cluster that is created again has no status that could tell. A stored note may be out of date.
 *
 * With another patch release in spec, members start with the former one, and are then updated. With another minor
 * version or image, they do not start.
 */

import type { RaftCluster } from '../../../../api/cluster.ts';
import type { EngineProfile, VersionChange } from '../../../../engines/profile.ts';
import { orderedVersion } from '../../../../engines/versions.ts';
import type { PersistentVolumeClaim } from '../../../../kube/kinds.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { DATA_VERSION } from '../../../resources/labels.ts';
import type { MemberObserved } from '../members/cluster-members.ts';
import { imageOf } from './template-revision.ts';

type Rules = Pick<EngineProfile, 'defaultVersion' | 'isVersion' | 'versionChange'>;

/** What the disks of one cluster say. */
export interface Noted {
  readonly versions: readonly string[];
  /** An image may have another version than its name says. */
  readonly images: readonly string[];
}

const FROM = ' from ';

/** The annotation that a disk should have, such as `3.6.18 from IMAGE`. Undefined: it keeps `has`. */
export function buildVersionNote(
  { status }: RaftCluster,
  profile: Rules,
  members: readonly MemberObserved[],
  has: string | undefined,
): string | undefined {
  const answering = members.filter((member) => member.status !== undefined);
  const reported = [...new Set(answering.map((member) => member.status!.version))].sort();
  const versions = reported.length > 0 ? reported : (status?.version?.split(', ') ?? []);
  const [first] = versions;
  if (first === undefined || !hasRules(profile, first)) return undefined;
  const text = versions.join(', ');
  if (answering.length === 0) return has?.split(FROM)[0] === text ? undefined : text;
  const [image, other] = new Set(answering.map(({ pod }) => pod && imageOf(pod)));
  const note = image === undefined || other !== undefined || versions.length > 1 ? text : `${text}${FROM}${image}`;
  return note === has ? undefined : note;
}

export function readVersionNotes(profile: Rules, disks: readonly PersistentVolumeClaim[]): Noted {
  const notes = disks
    .flatMap(({ metadata }) => metadata.annotations?.[DATA_VERSION] ?? [])
    .map((note) => note.split(FROM));
  return {
    versions: [...new Set(notes.flatMap(([versions = '']) => versions.split(', ')))].filter(profile.isVersion).sort(),
    images: [...new Set(notes.flatMap(([, image]) => image ?? []))],
  };
}

/** With neither of the two, members start as spec says. */
export interface FirstVersion {
  /** Members start with this version. The update to that of spec then follows, with all that comes before one. */
  readonly former?: string;
  readonly refused?: Progress;
}

/** For a cluster that has data, and neither a StatefulSet nor pods. `image`: the one that spec asks for. */
export function planFirstVersion(
  { spec, status }: RaftCluster,
  profile: Rules,
  image: string,
  noted: Noted,
): FirstVersion {
  const reported = status?.version?.split(', ').filter(profile.isVersion) ?? [];
  const isSure = reported.length > 0;
  const ran = isSure ? reported : noted.versions;
  const [former] = ran;
  if (former === undefined || !hasRules(profile, former)) return {};
  const isOwnImage = spec.engine.image !== undefined;
  const target = orderedVersion(spec.engine, profile);
  // An image of the user's own may have another version than its tag says.
  const isUnknown = noted.images.length === 0 && (isSure || target === undefined);
  if (isOwnImage && (noted.images.includes(image) || isUnknown)) return {};
  const changes = target === undefined ? [] : ran.map((from) => profile.versionChange(from, target, ran));
  const has = (kind: VersionChange['kind']) => changes.some((change) => change.kind === kind);
  if (has('same') && !has('refused')) return {};
  const ownImage = noted.images.find((image) => isOwnImage || !image.endsWith(`:v${former}`));
  // By a note that is out of date, another minor version would start on data that it cannot read.
  const isSafe = isSure || changes.every(({ kind }) => kind === 'patch');
  if (isSafe && !isOwnImage && ownImage === undefined) return { former };
  const field = ownImage === undefined ? `version to ${former}` : `image to ${ownImage}`;
  const sentences = [
    `no member starts: the disks hold data of ${ran.join(', ')}, and ${explainWait(changes, target ?? image)}`,
    `Put spec.engine back as it was: set spec.engine.${field}. Change it again once the cluster is ready`,
  ];
  return { refused: { reason: 'VersionRefused', message: sentences.join('. ') } };
}

function explainWait(changes: readonly VersionChange[], to: string): string {
  const refusal = changes.find((change) => change.kind === 'refused');
  if (refusal) return refusal.reason;
  const isDowngrade = changes.some(({ kind }) => kind === 'downgrade');
  return `the change to ${to} needs ${isDowngrade ? 'members that run, and convert their data' : 'a snapshot of members that run'}`;
}

const hasRules = (profile: Rules, version: string): boolean =>
  profile.versionChange(version, version).kind !== 'unknown';
