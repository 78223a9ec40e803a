/**
 * Settings that have no effect beside the others of their object. The CRDs have always accepted them, so they are
 * reported and not refused.
 */
import { type AnyCluster, clusterSpec, isExternal, productOf } from './cluster.ts';
import type { RaftCompactionPolicy } from './compaction.ts';
import { engineTypes } from './engine.ts';
import { isObject } from './is-object.ts';
import { type FleetPolicy, policySpec, type RaftSnapshotPolicy } from './policy.ts';
import { fillDefaults } from './schema.ts';

export interface IgnoredSetting {
  /** Such as `spec.engine.etcd.users.enabled`. */
  readonly field: string;
  /** The cause, and what to do. */
  readonly why: string;
}

const read = (object: unknown, path: string): unknown => path.split('.').reduce((at, name) => Object(at)[name], object);

/** The paths of the values that are none of the `usual` ones. */
function listUnusual(path: string, value: unknown, ...usual: readonly unknown[]): string[] {
  if (isObject(value))
    return Object.entries(value).flatMap(([name, inner]) =>
      listUnusual(`${path}.${name}`, inner, ...usual.map((usualValue) => Object(usualValue)[name])),
    );
  return value === undefined || usual.includes(value) ? [] : [path];
}

/** When it holds, the paths below spec, why, and a value that does no harm beside the default. */
type Rule = readonly [holds: boolean, paths: string, why: string, harmless?: unknown];

const applyRules = (spec: object, defaults: unknown, rules: readonly Rule[]): IgnoredSetting[] =>
  rules.flatMap(([holds, paths, why, harmless]) =>
    (holds ? paths.split(' ') : [])
      .flatMap((path) => listUnusual(`spec.${path}`, read(spec, path), read(defaults, path), harmless))
      .map((field) => ({ field, why })),
  );

const clusterDefaults = fillDefaults(clusterSpec, {});
const policyDefaults = fillDefaults(policySpec, { verification: {} });

export function findIgnoredInCluster(cluster: AnyCluster): IgnoredSetting[] {
  if (isExternal(cluster)) {
    const { engine, endpoints } = cluster.spec.external;
    const isPlain = endpoints.every((url) => url.startsWith('http://'));
    const why = 'the operator does not run these members. Remove it, and configure the members themselves';
    return applyRules(cluster.spec, clusterDefaults, [
      [true, 'engine', why, { type: engine }],
      [true, 'tls networkPolicy', why, { mode: 'Disabled', enabled: false }],
      [true, 'log maintenanceWindow podTemplate.metadata podTemplate.topologySpreadConstraints', why],
      [engine === 'Consul', 'external.verification.unsealSecretName', 'Consul has no seal. Remove it'],
      [
        isPlain,
        'external.serverName',
        'the endpoints begin with http://, so they have no TLS. Use https://, or remove it',
      ],
    ]);
  }
  const { engine, tls, networkPolicy } = cluster.spec;
  const own = `engine.${engine.type.toLowerCase()}`;
  return applyRules(cluster.spec, clusterDefaults, [
    ...engineTypes.map(
      (type): Rule => [
        type !== engine.type,
        `engine.${type.toLowerCase()}`,
        `spec.engine.type is ${engine.type}. Move it to spec.${own}`,
        read(cluster.spec, own),
      ],
    ),
    [
      !networkPolicy.enabled,
      'networkPolicy.clients',
      'spec.networkPolicy.enabled is false, so all clients can connect. Set that to true, or remove the list',
    ],
    [tls.mode !== 'Managed', 'tls.managed', `spec.tls.mode is ${tls.mode}. Remove it`],
    [engine.type === 'Etcd', 'log.snapshotPeriodSeconds', 'etcd checks after every entry. Remove it', 0],
  ]);
}

export function findIgnoredInPolicy(
  policy: RaftSnapshotPolicy | FleetPolicy | RaftCompactionPolicy,
  cluster: AnyCluster,
): IgnoredSetting[] {
  if (policy.kind !== 'RaftSnapshotPolicy') return [];
  const product = productOf(cluster);
  const isRestored = policy.spec.verification?.mode === 'Restore';
  return applyRules(policy.spec, policyDefaults, [
    [
      !isRestored,
      'verification.storage verification.timeoutMinutes',
      'spec.verification.mode is Checksum, which restores nothing. Set it to Restore',
    ],
    [
      isRestored && product !== undefined,
      'verification.storage',
      `a restore test of ${product} has no volume. Remove it`,
    ],
  ]);
}
