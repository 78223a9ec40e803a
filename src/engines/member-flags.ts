/** The flags and variables that tell members of both engines who and where they are. Both engines use etcd's names. */
import { keepAsideFrom, lineageFrom, tokenOf } from '../base/lineage.ts';
import type { Container } from '../kube/shapes.ts';
import { emptyBeginKey, keepAsideKey, keepAsideListKey } from './member-containers.ts';
import type { ClusterConfig, MemberInput, StoredConfig } from './profile.ts';

export const ports = { client: 2379, peer: 2380, metrics: 2381 } as const;

/** Flags for the member's name and addresses, and for its log. */
export function memberFlags(
  input: MemberInput,
  data: string,
  timing: MemberInput['spec']['engine']['embedded' | 'etcd'],
): string[] {
  const { spec, host, token, lineage } = input;
  const scheme = schemeOf(input);
  return [
    '--name=$(POD_NAME)',
    `--data-dir=${data}`,
    `--listen-client-urls=${scheme}://0.0.0.0:${ports.client}`,
    `--advertise-client-urls=${scheme}://${host}:${ports.client}`,
    `--listen-peer-urls=${scheme}://0.0.0.0:${ports.peer}`,
    `--initial-advertise-peer-urls=${scheme}://${host}:${ports.peer}`,
    `--listen-metrics-urls=http://0.0.0.0:${ports.metrics}`,
    `--initial-cluster-token=${tokenOf(token, lineage)}`,
    `--heartbeat-interval=${timing.heartbeatMilliseconds}`,
    `--election-timeout=${timing.electionMilliseconds}`,
    `--snapshot-count=${spec.log.snapshotThreshold}`,
  ];
}

export function tlsFlags({ tls }: MemberInput): string[] {
  if (tls === undefined) return [];
  const of = (prefix: '' | 'peer-', folder: string) => [
    `--${prefix}cert-file=${folder}/tls.crt`,
    `--${prefix}key-file=${folder}/tls.key`,
    `--${prefix}trusted-ca-file=${folder}/ca.crt`,
    `--${prefix}client-cert-auth=true`,
  ];
  return [...of('', tls.server), ...of('peer-', tls.peer)];
}

/** Which peers a member accepts, unless the spec's own flags say it. */
export function peerHostFlags({ spec, tls }: MemberInput): string[] {
  const isSaid = Object.keys(spec.engine.flags ?? {}).some((flag) => flag.startsWith('peer-cert-allowed-'));
  return isSaid || tls?.peerHost === undefined ? [] : [`--peer-cert-allowed-hostname=${tls.peerHost}`];
}

export function speaksPlainText({ args = [] }: Pick<Container, 'args'>): boolean {
  return args.some((arg) => arg.startsWith('--listen-client-urls=http:'));
}

export function writeConfig({
  formed,
  members,
  joining,
  secured,
  lineage,
  mayBeginEmpty,
  keepAside,
}: ClusterConfig): Readonly<Record<string, string>> {
  const scheme = secured ? 'https' : 'http';
  return {
    'initial-cluster-state': formed ? 'existing' : 'new',
    'initial-cluster': members.map(({ name, host }) => `${name}=${scheme}://${host}:${ports.peer}`).join(','),
    joining: joining.join(','),
    ...(lineage === undefined ? {} : { lineage: JSON.stringify(lineage) }),
    ...(lineage && mayBeginEmpty && { [emptyBeginKey]: String(lineage.number) }),
    ...(keepAside === undefined ? {} : { [keepAsideListKey]: JSON.stringify(keepAside) }),
  };
}

export function readConfig(data: Readonly<Record<string, string>>): StoredConfig {
  const members = data['initial-cluster'] || undefined;
  return {
    formed: data['initial-cluster-state'] === 'existing',
    members: members?.split(',').map((each) => each.split('=')[0] ?? ''),
    lineage: lineageFrom(data['lineage'] ?? ''),
    keepAsideUntil: data[keepAsideKey],
    keepAside: keepAsideFrom(data[keepAsideListKey] ?? ''),
  };
}

function schemeOf({ tls }: MemberInput): 'http' | 'https' {
  return tls === undefined ? 'http' : 'https';
}
