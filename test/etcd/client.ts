import { EtcdClient, type EtcdClientOptions } from '../../src/etcd/client.ts';

/**
 * For tests in which the answer matters and not the time. Other tests use the processors and the disk as well, and the cluster may need a
 * new leader.
 */
export function patientClient(options: EtcdClientOptions): EtcdClient {
  return new EtcdClient({ deadlineMs: 20_000, ...options });
}

/** The same for etcdctl. It gives a user's sign-in only the time for dialing, which is 2 s by default. */
export const patientFlags = ['--command-timeout=30s', '--dial-timeout=30s'];
