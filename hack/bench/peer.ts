/** The version of etcd that all benchmarks of a run compare with. */
import { etcdTools } from '../kubernetes/go-build.ts';
import { type EtcdProgram, type EtcdVersion, etcdVersions } from '../kubernetes/parts.ts';

/** The newest one. ratios.yaml is measured beside it. */
export const usualPeer: EtcdVersion = '3.7.5';

let chosen: EtcdVersion = usualPeer;

export function choosePeer(typed: string): void {
  const version = etcdVersions.find((known) => known === typed);
  if (version === undefined) throw new Error(`--etcd ${typed}: must be one of ${etcdVersions.join(', ')}`);
  chosen = version;
}

export const peerVersion = (): EtcdVersion => chosen;

/** The path of one of its programs. They are compiled first if they are not in the cache. */
export const peerTool = async (program: EtcdProgram): Promise<string> => (await etcdTools(chosen))[program];
