/** The manifests of an archive server. */
import { raftRestore } from '../../api/kinds.ts';
import { SERVER_PORT } from '../../archives/contract/archive-server.ts';
import { type KubeObject, ownedBy } from '../../kube/objects.ts';
import type { Container, JobManifest, ManifestOf, NetworkPolicySpec, ServiceSpec } from '../../kube/shapes.ts';
import { jobManifest } from '../resources/jobs/job-manifest.ts';
import { ARCHIVE_SERVER, memberSelector, NOT_BACKED_UP, objectLabels, RESTORE } from '../resources/labels.ts';
import { mergeInherited, withInherited } from '../resources/pods/inheritance.ts';
import type { PodSettings } from '../resources/pods/restricted.ts';
import type { ArchiveServer } from './archive-server.ts';

const ACCESS_VOLUME = 'job-access';
const ACCESS_FOLDER = '/etc/raftsman/access';
/** A Job that has failed for good stays this long. The next one then looks whether the archive has come. */
const RETRY_SECONDS = 120;

export function makeServerJob(
  { name, owner, cluster, store, archive }: ArchiveServer,
  settings: PodSettings,
): JobManifest {
  const { spec, ...head } = jobManifest({
    name,
    namespace: cluster.metadata.namespace ?? 'default',
    owner: ownedBy(owner),
    cluster: cluster.metadata.name,
    component: 'restore',
    labels: { [ARCHIVE_SERVER]: name, ...(owner.kind === raftRestore.kind && { [RESTORE]: owner.metadata.name }) },
    request: {
      verb: 'serve',
      key: archive.key,
      changes: archive.changes === undefined ? undefined : { folder: archive.changes, until: archive.until! },
      accessDir: ACCESS_FOLDER,
    },
    // Only the members decrypt, so this pod gets no keys.
    store: { ...store.spec, encryption: undefined },
    storeName: store.metadata.name,
    worksFor: cluster.spec,
    adapt: (template) => ({
      ...template,
      volumes: [{ name: ACCESS_VOLUME, secret: { secretName: name } }, ...(template.volumes ?? [])],
      volumeMounts: [
        { name: ACCESS_VOLUME, mountPath: ACCESS_FOLDER, readOnly: true },
        ...(template.volumeMounts ?? []),
      ],
    }),
    settings,
  });
  const pod = spec.template.spec!;
  const template = { ...spec.template, spec: { ...pod, containers: pod.containers.map(withServerPort) } };
  return { ...head, spec: { ...spec, ttlSecondsAfterFinished: RETRY_SECONDS, template } };
}

const withServerPort = (container: Container): Container => ({
  ...container,
  ports: [...(container.ports ?? []), { name: 'archive', containerPort: SERVER_PORT }],
  readinessProbe: { tcpSocket: { port: SERVER_PORT }, periodSeconds: 1, failureThreshold: 10 },
});

export function makeServerMetadata({ name, owner, cluster, store }: ArchiveServer): KubeObject['metadata'] {
  const metadata = {
    name,
    namespace: cluster.metadata.namespace ?? 'default',
    labels: { ...objectLabels(cluster.metadata.name, 'restore'), [ARCHIVE_SERVER]: name, ...NOT_BACKED_UP },
    ownerReferences: [ownedBy(owner)],
  };
  return withInherited(metadata, mergeInherited(cluster.spec, store.spec));
}

export const makeServerService = (server: ArchiveServer): ManifestOf<ServiceSpec> => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: makeServerMetadata(server),
  spec: { selector: { [ARCHIVE_SERVER]: server.name }, ports: [{ name: 'tls', port: SERVER_PORT, protocol: 'TCP' }] },
});

/** Lets the members in, also where their namespace denies all traffic by default, and no other pod. */
export const makeServerPolicy = (server: ArchiveServer): ManifestOf<NetworkPolicySpec> => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: makeServerMetadata(server),
  spec: {
    podSelector: { matchLabels: { [ARCHIVE_SERVER]: server.name } },
    policyTypes: ['Ingress'],
    ingress: [
      {
        from: [{ podSelector: { matchLabels: memberSelector(server.cluster.metadata.name) } }],
        ports: [{ protocol: 'TCP', port: SERVER_PORT }],
      },
    ],
  },
});
