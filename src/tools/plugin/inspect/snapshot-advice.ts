/** What `snapshots` says below its table about snapshots that need a person. */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { keyBeside, keyOf } from '../../../kube/objects.ts';
import { kubectlCommand, namedAs } from '../../../operator/health/cluster-state.ts';
import { isSound, judgeArchive } from '../../../operator/resources/backups/restorable.ts';
import { CLUSTER, COPIED_BY, POLICY, readFormerPolicy } from '../../../operator/resources/labels.ts';
import { counted } from '../../../operator/resources/words/units.ts';

export interface Advice {
  readonly message: string;
  readonly commands: readonly string[];
}

/** `snapshots`: those of one cluster. */
export function adviseOnSnapshots(
  snapshots: readonly RaftSnapshot[],
  policies: readonly RaftSnapshotPolicy[],
): Advice[] {
  return [...adviseOnMissing(snapshots), ...adviseOnOrphans(snapshots, policies)];
}

function adviseOnMissing(snapshots: readonly RaftSnapshot[]): Advice[] {
  const missing = snapshots.filter((snapshot) => judgeArchive(snapshot) === 'Missing');
  return [...new Set(missing.map(({ spec }) => spec.storeName))].map((store) => {
    const own = missing.filter(({ spec }) => spec.storeName === store);
    const name = own.map(({ metadata }) => metadata.name).join(' ');
    return {
      message: `Store ${store} lacks ${counted(own.length, 'archive')} of ${own[0]!.spec.clusterName}. Check its place and its lifecycle rules. An archive that you put back counts again. To accept the loss instead:`,
      commands: [kubectlCommand('delete', 'RaftSnapshot', { ...namedAs(own[0]!), name })],
    };
  });
}

function adviseOnOrphans(snapshots: readonly RaftSnapshot[], policies: readonly RaftSnapshotPolicy[]): Advice[] {
  const existing = new Set(policies.map((policy) => keyOf(policy)));
  // `keptFor` shows a policy that the user may not list.
  const unkept = snapshots.filter((snapshot) => isSound(snapshot) && snapshot.status?.keptFor === undefined);
  // Copies can outlive all their originals. They have no `keptFor`, so they count only if policies are visible.
  const marks = policies.length === 0 ? [POLICY] : [POLICY, COPIED_BY];
  const formers = marks.flatMap((label) => unkept.flatMap(({ metadata }) => metadata.labels?.[label] ?? []));
  return [...new Set(formers)].flatMap((former) => {
    const own = marks
      .map((label) => unkept.filter(({ metadata }) => metadata.labels?.[label] === former))
      .find((some) => some.length > 0)!;
    const first = own[0]!;
    if (existing.has(keyBeside(first, former))) return [];
    const { clusterName, storeName, copyOf } = first.spec;
    const heir = policies.find(
      ({ metadata, spec }) =>
        metadata.namespace === first.metadata.namespace &&
        spec.clusterName === clusterName &&
        (copyOf === undefined ? [spec] : (spec.copies ?? [])).some((place) => place.storeName === storeName),
    )?.metadata.name;
    const labels = [POLICY, COPIED_BY].filter((label) =>
      snapshots.some(({ metadata }) => metadata.labels?.[label] === former),
    );
    const repointed = readFormerPolicy(former);
    const cause = repointed
      ? `Policy ${repointed} was changed from ${clusterName} to another cluster`
      : `Policy ${former} no longer exists`;
    // A policy may have had several clusters.
    const ofCluster = repointed ? `,${CLUSTER}=${clusterName}` : '';
    return {
      message: `${cause}, so no retention deletes its ${counted(own.length, 'snapshot')}. To let ${heir ? `policy ${heir}` : 'another policy'} keep and delete them by its rules:`,
      commands: labels.map(
        (label) =>
          `kubectl label raftsnapshots -n ${first.metadata.namespace} -l ${label}=${former}${ofCluster} ${label}=${heir ?? 'POLICY'} --overwrite`,
      ),
    };
  });
}
