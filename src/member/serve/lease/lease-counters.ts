/** What /metrics tells about leases. */
export class LeaseCounters {
  /** Counted by every member. */
  granted = 0;
  revoked = 0;
  /** Counted by the member that leads. */
  renewed = 0;
  expired = 0;
  /**
   * How many of the granted leases live for at most 1, 2, 4 … seconds. The last number is of those that live longer.
   */
  readonly ttls: number[] = Array.from({ length: 25 }, () => 0);
  ttlSum = 0;

  onGranted(ttl: number): void {
    this.granted++;
    this.ttlSum += ttl;
    const bucket = Math.min(Math.ceil(Math.log2(Math.max(1, ttl))), this.ttls.length - 1);
    this.ttls[bucket] = this.ttls[bucket]! + 1;
  }
}
