/**
 * A cluster of one member without a disk, which serves over real gRPC. Proposals are applied in order in the next turn
 * of the event loop.
 */

import type { Clock } from '../../src/base/clock.ts';
import { createLog } from '../../src/base/log.ts';
import { type EtcdError, etcdError } from '../../src/etcd/errors.ts';
import { type EtcdServer, serveEtcd } from '../../src/etcd/server.ts';
import { defaultLimits } from '../../src/etcd/validate.ts';
import { defaultQuotaBytes } from '../../src/member/flags/node-options.ts';
import { configurationOf } from '../../src/member/raft/configuration.ts';
import { asIndex, asMemberId } from '../../src/member/raft/types.ts';
import type { MemberDriver } from '../../src/member/run/member-driver.ts';
import { Membership } from '../../src/member/serve/membership.ts';
import { Quota } from '../../src/member/serve/quota.ts';
import { Services } from '../../src/member/serve/services.ts';
import type { AuthOptions } from '../../src/member/serve/users/user-authentication.ts';
import { KeyValues, type KeyValuesOptions } from '../../src/member/state/kv.ts';

export interface Single {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly services: Services;
  readonly server: EtcdServer;
  readonly url: string;
  /** While set, proposals and reads fail with it. */
  refuse: EtcdError | undefined;
  close(): Promise<void>;
}

export interface SingleOptions extends KeyValuesOptions {
  readonly quotaBytes?: number;
  readonly auth?: Partial<AuthOptions>;
  readonly leaseClock?: Clock;
  readonly watchProgressMs?: number;
}

export async function startSingle(options?: SingleOptions): Promise<Single> {
  const id = asMemberId('8e9e05c52164694d');
  const keyValues = new KeyValues({
    ...options,
    genesis: [{ id, name: 'm0', peerUrls: ['http://127.0.0.1:2380'] }],
  });
  let queued: Uint8Array[] = [];
  const drain = (): void => {
    const batch = queued;
    queued = [];
    for (const data of batch) keyValues.apply(keyValues.appliedIndex + 1, 3, data);
    services.onApplied();
  };
  const driver: MemberDriver = {
    clusterId: 'cdf818194e3a8c32',
    memberId: id,
    term: () => 3,
    commitIndex: () => keyValues.appliedIndex,
    leaderId: () => (single.refuse ? undefined : id),
    propose: (data, lost) => {
      if (single.refuse) {
        lost(single.refuse);
        return;
      }
      if (queued.push(data) === 1) setImmediate(drain);
    },
    linearize: () => (single.refuse ? Promise.reject(single.refuse) : Promise.resolve()),
    change: (_, lost) => lost(etcdError('ETCD_CHANGE_PENDING')),
    transferLeadership: () => Promise.resolve('notVoter'),
    takeSnapshot: () => Promise.resolve(),
    connected: () => [],
    configuration: () => configurationOf([id]),
    status: () => ({
      configurationIndex: asIndex(0),
      committedConfiguration: configurationOf([id]),
      committedConfigurationIndex: asIndex(0),
      lastIndex: asIndex(keyValues.appliedIndex),
      progress: [],
    }),
  };
  const log = createLog({ write: () => {} });
  const membership = new Membership({
    driver,
    keyValues,
    log,
    token: 'etcd-cluster',
    maxLearners: 1,
    timeoutMs: 1,
    retryMs: 1,
  });
  const quota = new Quota({
    heapBytes: Number.POSITIVE_INFINITY,
    bytes: options?.quotaBytes ?? defaultQuotaBytes,
    keyValues,
    driver,
    isStuck: () => false,
    log,
  });
  // The lowest cost that bcrypt allows, since tests sign in often.
  const auth: AuthOptions = {
    bcryptCost: 4,
    token: { kind: 'simple' },
    tokenTtl: 300,
    byCertificate: false,
    ...options?.auth,
  };
  const services = new Services({
    keyValues,
    driver,
    membership,
    quota,
    log,
    auth,
    transport: { openLeaseChannel: () => Promise.reject(new Error('there is no other member')) },
    options: {
      heartbeatMs: 100,
      electionMs: 1000,
      leaseCheckpoints: false,
      limits: { ...defaultLimits, streams: 1000 },
      watchProgressMs: options?.watchProgressMs ?? 600_000,
    },
    requestTimeoutMs: 7000,
    leaseClock: options?.leaseClock,
  });
  const server = await serveEtcd({ routes: services.routes, listen: ['http://127.0.0.1:0'] });
  const single: Single = {
    keyValues,
    driver,
    services,
    server,
    url: server.urls[0]!,
    refuse: undefined,
    close: () => {
      services.stop();
      return server.close();
    },
  };
  return single;
}
