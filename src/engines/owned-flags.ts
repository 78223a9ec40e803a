/** Flags that `spec.engine.flags` may not have, by etcd's names: the operator sets them itself, or they lose data. */
import type { EngineType } from '../api/cluster.ts';

/** The field to use instead, if there is one. TYPE stands for the engine's own settings. */
const owned = textsOf({
  name: '',
  'data-dir': '',
  'wal-dir': '',
  'listen-client-urls': '',
  'listen-client-http-urls': '',
  'advertise-client-urls': '',
  'listen-peer-urls': '',
  'initial-advertise-peer-urls': '',
  'listen-metrics-urls': '',
  'initial-cluster': '',
  'initial-cluster-state': '',
  'initial-cluster-token': '',
  'heartbeat-interval': 'spec.engine.TYPE.heartbeatMilliseconds',
  'election-timeout': 'spec.engine.TYPE.electionMilliseconds',
  'quota-backend-bytes': 'spec.engine.quotaBytes',
  'snapshot-count': 'spec.log.snapshotThreshold',
  'snapshot-catchup-entries': 'spec.log.trailingLogs',
  'experimental-snapshot-catchup-entries': 'spec.log.trailingLogs',
  'cert-file': 'spec.tls',
  'key-file': 'spec.tls',
  'trusted-ca-file': 'spec.tls',
  'client-cert-auth': 'spec.tls',
  'client-cert-file': 'spec.tls',
  'client-key-file': 'spec.tls',
  'auto-tls': 'spec.tls',
  'peer-cert-file': 'spec.tls',
  'peer-key-file': 'spec.tls',
  'peer-trusted-ca-file': 'spec.tls',
  'peer-client-cert-auth': 'spec.tls',
  'peer-client-cert-file': 'spec.tls',
  'peer-client-key-file': 'spec.tls',
  'peer-auto-tls': 'spec.tls',
  'peer-skip-client-san-verification': 'spec.tls',
  'experimental-peer-skip-client-san-verification': 'spec.tls',
  'max-learners': '',
  logger: '',
  'log-outputs': '',
  'log-format': '',
  'config-file': '',
  version: 'spec.engine.version',
  help: '',
  h: '',
});

const dangerous = textsOf({
  'force-new-cluster': 'it would make each member a cluster of its own',
  'unsafe-no-fsync': 'acknowledged writes would be lost with the power',
  'strict-reconfig-check': 'it guards the quorum when members come and go',
});

/** One sentence for each flag that is refused. */
export function flagProblems(names: readonly string[], type: EngineType): string[] {
  return names.flatMap((name) => {
    const problem = problemOf(name, type);
    return problem === undefined ? [] : `spec.engine.flags: ${problem}`;
  });
}

function problemOf(name: string, type: EngineType): string | undefined {
  if (!/^[a-z][a-z0-9-]{0,127}$/.test(name))
    return `"${name}" is not the name of a flag: write it without dashes before it, such as max-request-bytes`;
  const danger = dangerous.get(name);
  if (danger !== undefined) return `${name} is refused: ${danger}`;
  if (/^(discovery|proxy)/.test(name)) return `${name} is refused: by it the operator tells members who they are`;
  const instead = owned.get(name)?.replace('TYPE', type.toLowerCase());
  if (instead === undefined) return undefined;
  return `${name} is set by the operator: ${instead === '' ? 'leave it out' : `use ${instead}`}`;
}

function textsOf(texts: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(texts));
}
