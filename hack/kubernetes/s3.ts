import { mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import { type Addresses, withPort } from './addresses.ts';
import type { Api, Manifest } from './api.ts';
import { NODE_NAME } from './credentials.ts';
import { partFolder, toolPath } from './go-settings.ts';
import { cachedImage, writeImage } from './images.ts';
import { readyPackages, versions } from './parts.ts';
import { cacheRoot, inside } from './places.ts';
import type { Programs } from './programs.ts';

/** The S3 server of a whole node: `http://s3.s3.svc:7070`, path style, region us-east-1. */
export const s3 = {
  namespace: 's3',
  service: 's3',
  port: 7070,
  bucket: 'raftsman',
  /** The Secret in namespace `s3`. Its keys are AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. */
  secret: 's3-credentials',
  accessKeyId: 'raftsman',
  secretAccessKey: 'raftsman-local-kubernetes',
} as const;

/** The server's program and its settings. */
interface S3Server {
  readonly image: string;
  /** The program on the host. `madeOf`: the folder whose name changes with everything that the program depends on. */
  readonly program: string;
  readonly madeOf: string;
  readonly args: readonly string[];
  /** The variables for the access key ID and the secret. */
  readonly user: readonly [id: string, secret: string];
  /** The path that answers 200 when the server serves. */
  readonly health: string;
}

/** The S3 server that belongs to these programs. `disk`: the folder of `prepareObjectStore`, as the server sees it. */
export function s3Server({ ready }: Programs, disk = '/s3'): S3Server {
  if (ready === undefined)
    return {
      image: `local.raftsman.dev/versitygw:${versions.versitygw}`,
      program: toolPath('versitygw'),
      madeOf: partFolder('versitygw'),
      args: [`-listen=:${s3.port}`, `-data=${disk}/data`, `-metadata=${disk}/metadata`],
      user: ['ROOT_ACCESS_KEY', 'ROOT_SECRET_KEY'],
      health: '/health',
    };
  return {
    image: `local.raftsman.dev/minio:${readyPackages['minio-server'].version}`,
    program: join(ready, 'minio'),
    madeOf: ready,
    args: ['server', `${disk}/data`, `--address=:${s3.port}`, '--quiet'],
    user: ['MINIO_ROOT_USER', 'MINIO_ROOT_PASSWORD'],
    health: '/minio/health/ready',
  };
}

/** The server's image, in the cache. */
export function s3Archive({ image, program, madeOf }: S3Server): Promise<string> {
  const key = madeOf.split('-').at(-1);
  const archive = join(cacheRoot(), 'images', `${basename(program)}-${image.split(':').at(-1)}-${key}.tar`);
  return cachedImage(archive, () =>
    writeImage(
      archive,
      image,
      [
        { path: '/s3server', from: program },
        { path: '/tmp', folder: true, mode: 0o1777 },
      ],
      { Entrypoint: ['/s3server'] },
    ),
  );
}

/** The server's disk is a folder of the cluster, and each folder in it is a bucket. */
export function prepareObjectStore(folder: string): void {
  mkdirSync(join(folder, 's3', 'data', s3.bucket), { recursive: true });
  mkdirSync(join(folder, 's3', 'metadata'), { recursive: true });
}

/**
 * The address of the Service. It has the same place in every cluster's range, so that the host knows it without the
 * cluster's DNS.
 */
export const s3Address = (addresses: Addresses): string => addresses.firstService.replace(/1$/, '7');

export const objectStore = (addresses: Addresses, { image, args, user, health }: S3Server): Manifest[] => {
  const labels = { 'app.kubernetes.io/name': 's3' };
  const metadata = { name: s3.service, namespace: s3.namespace, labels };
  const fromSecret = (variable: string, key: string) => ({
    name: variable,
    valueFrom: { secretKeyRef: { name: s3.secret, key } },
  });
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: s3.namespace } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { ...metadata, name: s3.secret },
      stringData: { AWS_ACCESS_KEY_ID: s3.accessKeyId, AWS_SECRET_ACCESS_KEY: s3.secretAccessKey },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: s3Address(addresses), selector: labels, ports: [{ name: 's3', port: s3.port }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        replicas: 1,
        strategy: { type: 'Recreate' },
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            // Its files and its image are on the first node.
            nodeSelector: { 'kubernetes.io/hostname': NODE_NAME },
            containers: [
              {
                name: 's3',
                image,
                imagePullPolicy: 'Never',
                args,
                env: [fromSecret(user[0], 'AWS_ACCESS_KEY_ID'), fromSecret(user[1], 'AWS_SECRET_ACCESS_KEY')],
                ports: [{ name: 's3', containerPort: s3.port }],
                readinessProbe: { httpGet: { path: health, port: s3.port }, periodSeconds: 1 },
                volumeMounts: [{ name: 's3', mountPath: '/s3' }],
              },
            ],
            volumes: [{ name: 's3', hostPath: { path: `${inside.state}/s3` } }],
          },
        },
      },
    },
  ];
};

/** Resolves when the host gets an answer at the Service's address. Then pods, routes and service rules all work. */
export const objectStoreReady = (
  api: Api,
  addresses: Addresses,
  { health }: S3Server,
  check: () => void,
): Promise<true> =>
  until(
    'the S3 server to be ready',
    async () => {
      const answer = await api.request('GET', `/apis/apps/v1/namespaces/${s3.namespace}/deployments/${s3.service}`);
      const deployment = JSON.parse(answer.body) as { status?: { readyReplicas?: number } };
      if ((deployment.status?.readyReplicas ?? 0) < 1) return false;
      const url = `http://${withPort(s3Address(addresses), s3.port)}${health}`;
      return fetch(url, { signal: AbortSignal.timeout(1000) }).then(
        (response) => response.ok,
        () => false,
      );
    },
    { withinMs: 90_000, everyMs: 50, check },
  );
