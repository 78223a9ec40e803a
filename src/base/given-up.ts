/**
 * Which archives of a cluster hold a state that a restore has given up: one with writes that the restore took out.
 * Revisions only grow, also across restores (lineage.ts), so the revision of an archive tells its place in the
 * cluster's past.
 */

/** The restores that have replaced the data of a cluster. */
export interface Restores {
  /** When the RaftCluster was created, in milliseconds. Older archives are of another cluster with its name. */
  readonly since: number;
  /** The oldest first. */
  readonly all: readonly Restore[];
}

interface Restore {
  readonly name: string;
  /** The revision that it brought back. */
  readonly restored: number;
  /** The last revision of the data that it replaced. */
  readonly replaced: number;
}

interface Archive {
  readonly revision?: number | undefined;
  /** When its snapshot was taken, as RFC 3339. */
  readonly createdAt?: string | undefined;
  /** What was noted of it earlier. */
  readonly givenUpBy?: string | undefined;
}

/** The name of the restore that gave up the state in an archive. If `restores` cannot tell, the earlier note counts. */
export function givenUpBy(restores: Restores | undefined, archive: Archive): string | undefined {
  const { revision, createdAt = '', givenUpBy: noted } = archive;
  if (restores === undefined || revision === undefined || !(Date.parse(createdAt) >= restores.since)) return noted;
  // A cluster remembers only its last restores.
  if (noted !== undefined && !restores.all.some(({ name }) => name === noted)) return noted;
  // Follows the present data back: they descend from the revisions up to this one.
  let upTo = Number.POSITIVE_INFINITY;
  for (const { name, restored, replaced } of restores.all.toReversed()) {
    // A later restore went back before this one, or undid it.
    if (replaced >= upTo) continue;
    if (revision > replaced) return undefined;
    // The cluster had never reached that revision, so the data came from another cluster.
    upTo = restored > replaced ? 0 : restored;
    if (revision > upTo) return name;
  }
  return undefined;
}

interface Cluster {
  readonly metadata: { readonly creationTimestamp: string };
  readonly status?: {
    readonly pastRestores?: readonly {
      readonly name: string;
      readonly revision?: number;
      readonly from: { readonly revision: number };
    }[];
  };
}

/** Undefined if the RaftCluster is gone, or remembers no restore. */
export function restoresOf(cluster: Cluster | undefined): Restores | undefined {
  if (!cluster?.status?.pastRestores?.length) return undefined;
  return {
    since: Date.parse(cluster.metadata.creationTimestamp),
    all: cluster.status.pastRestores.map(({ name, revision, from }) => ({
      name,
      restored: revision ?? from.revision,
      replaced: from.revision,
    })),
  };
}

/** As the origin of a history stores them. */
export const formatRestores = ({ since, all }: Restores): string =>
  [since, ...all.map(({ name, restored, replaced }) => `${name}:${restored}:${replaced}`)].join(',');

/** Undefined if the text has another form. */
export function parseRestores(text: string): Restores | undefined {
  if (!/^\d{1,16}(,[^,:]+:\d{1,16}:\d{1,16})+$/.test(text)) return undefined;
  const [since, ...each] = text.split(',');
  const all = each.map((entry) => {
    const [name = '', restored, replaced] = entry.split(':');
    return { name, restored: Number(restored), replaced: Number(replaced) };
  });
  return { since: Number(since), all };
}
