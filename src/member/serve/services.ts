/** All that a member serves to clients: the calls of the etcd protocol, and the work behind them. */

import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Route } from '../../etcd/routes.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import type { PeerTransport } from '../peers/peer-transport.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';
import { callChecks, Guard } from './call-guard.ts';
import { clusterRoutes } from './cluster-service.ts';
import { HealthService } from './health-service.ts';
import { keyRoutes } from './key-service.ts';
import { LeaseService } from './lease/lease-service.ts';
import { electionRoutes } from './locks/election-service.ts';
import { LocalClient } from './locks/local-client.ts';
import { lockRoutes } from './locks/lock-service.ts';
import { type MaintenanceServiceParts, maintenanceRoutes } from './maintenance-service.ts';
import type { Membership } from './membership.ts';
import type { Quota } from './quota.ts';
import { Auth, type AuthOptions } from './users/user-authentication.ts';
import { Watches } from './watch/watch-service.ts';

export interface ServiceParts
  extends Pick<MaintenanceServiceParts, 'measureVolume' | 'reportCertificates' | 'isDiskFull'> {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly membership: Membership;
  readonly quota: Quota;
  readonly transport: Pick<PeerTransport, 'openLeaseChannel'>;
  readonly auth: AuthOptions;
  readonly options: Pick<NodeOptions, 'heartbeatMs' | 'electionMs' | 'leaseCheckpoints' | 'limits' | 'watchProgressMs'>;
  readonly requestTimeoutMs: number;
  /** Default: the machine's clock. */
  readonly leaseClock?: Clock | undefined;
  readonly log: Log;
}

export class Services {
  readonly routes: readonly Route[];
  readonly leases: LeaseService;
  readonly watches: Watches;
  readonly #auth: Auth;
  readonly #guard: Guard;
  readonly #health: HealthService;

  constructor(parts: ServiceParts) {
    const { keyValues, driver, membership, auth, leaseClock: clock } = parts;
    const { heartbeatMs, electionMs, leaseCheckpoints: checkpoints, limits, watchProgressMs } = parts.options;
    this.#auth = new Auth(keyValues, driver, auth, parts.log);
    const { access } = this.#auth;
    this.#guard = new Guard({
      hasLeader: () => driver.leaderId() !== undefined,
      isLearner: () => membership.isLearner,
      electionMs,
    });
    this.#health = new HealthService(callChecks({ driver, membership, access }).expectVoter);
    this.leases = new LeaseService({ ...parts, access, heartbeatMs, electionMs, checkpoints, clock });
    this.watches = new Watches({ keyValues, driver, access, watchProgressMs, limits });
    const basic = [
      ...keyRoutes({ ...parts, access, limits }),
      ...clusterRoutes({ ...parts, access }),
      ...maintenanceRoutes({ ...parts, access }),
      ...this.leases.routes,
      ...this.watches.routes,
    ];
    const own = new LocalClient(basic);
    const routes = [...basic, ...lockRoutes(own), ...electionRoutes(own), ...this.#auth.routes, ...this.#health.routes];
    this.routes = this.#auth.knowing(routes).map((route) => this.#guard.of(route));
  }

  /** Entries were applied, or a snapshot was installed. */
  onApplied(): void {
    this.leases.onApplied();
    this.watches.onApplied();
  }

  /** The leader or its term has changed, or no leader is known any more. */
  onLeader(): void {
    this.leases.onLeader();
  }

  /** The member has caught up for the first time since its start. */
  onCaughtUp(): void {
    this.#auth.onCaughtUp();
  }

  /** Ends all that waits, so that the server can close. */
  stop(): void {
    this.#guard.stop();
    this.leases.stop();
    this.#auth.stop();
    this.#health.stop();
    this.watches.stop();
  }
}
