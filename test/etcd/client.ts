import { EtcdClient, type EtcdClientOptions } from '../../src/etcd/client.ts';

/** Other tests use the processors and the disk as well, and a cluster may need a new leader. */
export const answerWithinMs = 60_000;

/** The client of all tests. Only a test that expects no answer, or that is about deadlines, sets `deadlineMs`. */
export const patientClient = (options: EtcdClientOptions): EtcdClient =>
  new EtcdClient({ deadlineMs: answerWithinMs, ...options });
