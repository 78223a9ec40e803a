/**
 * Creates what `helm install` of several etcd charts creates: Services, Secrets and a StatefulSet, with the names and
 * settings of each chart.
 */
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { etcdImageName } from '../../../hack/kubernetes/etcd-image.ts';
import type { Kubectl } from '../kubectl.ts';
import { type Theirs, trusting } from './local.ts';

const image = etcdImageName('3.5.37');

interface Chart {
  readonly name: string;
  /** The headless Service, which gives each pod a name. */
  readonly serviceName: string;
  readonly container: object;
  readonly dataPath: string;
  readonly volumes?: readonly object[];
  /** Replaces fields of the StatefulSet's spec. */
  readonly spec?: object;
}

/**
 * Installs one member, as with `replicaCount=1`, unless `spec` says otherwise. Resolves to the address of the first.
 */
async function install(kubectl: Kubectl, chart: Chart): Promise<string> {
  const { name, serviceName, container, dataPath, volumes = [], spec } = chart;
  const labels = { 'app.kubernetes.io/instance': name, 'app.kubernetes.io/name': 'etcd' };
  const ports = [2379, 2380].map((port) => ({ name: `port-${port}`, port }));
  const service = (of: string, more: object) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: of, labels },
    spec: { selector: labels, ports, ...more },
  });
  const env = [
    { name: 'MY_POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    ...((container as { env?: object[] }).env ?? []),
  ];
  const main = {
    image,
    ...container,
    env,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    readinessProbe: { tcpSocket: { port: 2379 }, periodSeconds: 1 },
  };
  const mounts = [
    { name: 'data', mountPath: dataPath },
    ...((container as { volumeMounts?: object[] }).volumeMounts ?? []),
  ];
  const items = [
    service(serviceName, { clusterIP: 'None', publishNotReadyAddresses: true }),
    ...(serviceName === name ? [] : [service(name, {})]),
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name, labels },
      spec: {
        replicas: 1,
        serviceName,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            securityContext: {
              runAsNonRoot: true,
              runAsUser: 1001,
              fsGroup: 1001,
              seccompProfile: { type: 'RuntimeDefault' },
            },
            containers: [{ name: 'etcd', ...main, volumeMounts: mounts }],
            volumes,
          },
        },
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          },
        ],
        ...spec,
      },
    },
  ];
  await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await kubectl.run(['rollout', 'status', `statefulset/${name}`, '--timeout=120s']);
  return (await kubectl.run(['get', 'pod', `${name}-0`, '--output=jsonpath={.status.podIP}'])).trim();
}

function bitnamiChart(kubectl: Kubectl, more: Readonly<Record<string, string>> = {}): Chart {
  const name = 'my-etcd';
  const member = `$(MY_POD_NAME).${name}-headless.${kubectl.namespace}.svc.cluster.local`;
  const service = `http://${name}.${kubectl.namespace}.svc.cluster.local:2379`;
  const settings = {
    ETCD_NAME: '$(MY_POD_NAME)',
    ETCD_DATA_DIR: '/bitnami/etcd/data',
    ETCD_ADVERTISE_CLIENT_URLS: `http://${member}:2379,${service}`,
    ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${member}:2380`,
    ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380',
    ...more,
  };
  const env = Object.entries(settings).map(([variable, value]) => ({ name: variable, value }));
  return { name, serviceName: `${name}-headless`, container: { env }, dataPath: '/bitnami/etcd' };
}

/** Installs Bitnami's chart as Milvus' does: three members, and no users. `settings`: more variables for etcd. */
export async function installBitnamiCluster(
  kubectl: Kubectl,
  settings: Readonly<Record<string, string>>,
): Promise<Theirs> {
  const peers = [0, 1, 2].map(
    (at) => `my-etcd-${at}=http://my-etcd-${at}.my-etcd-headless.${kubectl.namespace}.svc.cluster.local:2380`,
  );
  const initial = { ETCD_INITIAL_CLUSTER: peers.join(), ETCD_INITIAL_CLUSTER_STATE: 'new' };
  const address = await install(kubectl, {
    ...bitnamiChart(kubectl, { ...initial, ...settings }),
    spec: { replicas: 3, podManagementPolicy: 'Parallel', updateStrategy: { type: 'RollingUpdate' } },
  });
  return { target: { url: `http://${address}:2379` } };
}

/**
 * Installs Bitnami's chart, with root's password in a Secret. `turnUsersOn` turns users on, as its image does when it
 * starts.
 */
export async function installBitnami(
  kubectl: Kubectl,
): Promise<Theirs & { password: string; turnUsersOn(): Promise<void> }> {
  const name = 'my-etcd';
  const password = 'a word of Bitnami’s';
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    stringData: { 'etcd-root-password': password },
  };
  await kubectl.apply(JSON.stringify(secret));
  const address = await install(kubectl, bitnamiChart(kubectl));
  const turnUsersOn = async () => {
    for (const words of [
      ['user', 'add', `root:${password}`],
      ['auth', 'enable'],
    ])
      await kubectl.run(['exec', `${name}-0`, '--', 'etcdctl', ...words]);
  };
  return { target: { url: `http://${address}:2379` }, password, turnUsersOn };
}

/** Installs Kamaji's chart. Clients are users by the names in their certificates, and one of them is root. */
export async function installKamaji(kubectl: Kubectl): Promise<Theirs> {
  const name = 'kamaji-etcd';
  const host = `${name}-0.${name}.${kubectl.namespace}.svc.cluster.local`;
  const authority = newAuthority('Clastix CA');
  const member = issue(authority, { commonName: 'etcd', hosts: [host, '127.0.0.1'] });
  const root = issue(authority, { commonName: 'root', organizations: ['system:masters'] });
  const secret = (of: string, stringData: object) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: of },
    stringData,
  });
  const pems = ['server', 'peer'].flatMap((use) => [
    [`${use}.pem`, member.certificate],
    [`${use}-key.pem`, member.key],
  ]);
  const authorityFiles = { 'ca.crt': authority.certificate, 'ca.key': authority.key };
  const items = [
    secret(`${name}-certs`, { ...authorityFiles, ...Object.fromEntries(pems) }),
    secret(`${name}-root-client-certs`, { 'tls.crt': root.certificate, 'tls.key': root.key }),
  ];
  await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const pki = '/etc/etcd/pki';
  const address = await install(kubectl, {
    name,
    serviceName: name,
    container: {
      command: [
        'etcd',
        '--data-dir=/var/run/etcd',
        '--name=$(MY_POD_NAME)',
        '--initial-cluster-state=new',
        `--initial-cluster=${name}-0=https://${host}:2380`,
        `--initial-advertise-peer-urls=https://${host}:2380`,
        `--advertise-client-urls=https://${host}:2379`,
        '--initial-cluster-token=kamaji',
        '--listen-client-urls=https://0.0.0.0:2379',
        '--listen-metrics-urls=http://0.0.0.0:2381',
        '--listen-peer-urls=https://0.0.0.0:2380',
        '--client-cert-auth=true',
        '--peer-client-cert-auth=true',
        `--trusted-ca-file=${pki}/ca.crt`,
        `--cert-file=${pki}/server.pem`,
        `--key-file=${pki}/server-key.pem`,
        `--peer-trusted-ca-file=${pki}/ca.crt`,
        `--peer-cert-file=${pki}/peer.pem`,
        `--peer-key-file=${pki}/peer-key.pem`,
        '--auto-compaction-mode=periodic',
        '--auto-compaction-retention=5m',
        '--snapshot-count=10000',
        '--quota-backend-bytes=8589934592',
      ],
      volumeMounts: [{ name: 'certs', mountPath: pki }],
    },
    dataPath: '/var/run/etcd',
    volumes: [{ name: 'certs', secret: { secretName: `${name}-certs` } }],
  });
  const certificates = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/server.pem`, `--key=${pki}/server-key.pem`];
  for (const words of ['user add --no-password=true root', 'role add root', 'user grant-role root root', 'auth enable'])
    await kubectl.run([
      'exec',
      `${name}-0`,
      '--',
      'etcdctl',
      '--endpoints=https://127.0.0.1:2379',
      ...certificates,
      ...words.split(' '),
    ]);
  const { tls } = trusting(authority, root);
  return { target: { url: `https://${address}:2379`, tls: { ...tls, serverName: host } } };
}
