import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';

/**
 * Addresses of the clusters on this machine. Each has a /22 of 198.18.0.0/15, which RFC 2544 reserves for tests between
 * devices, so no real network uses it. Slot s has 198.18.0.0 + 4s·256: .0.0/24 for the link to the host, .1.0/24 for
 * services, .2.0/24 for pods, .3.0/24 for further nodes. Without IPv4, it has fd00:2544:s::/48, divided in the same
 * way, and no further nodes.
 */
export interface Addresses {
  readonly whole: string;
  readonly host: string;
  readonly node: string;
  readonly services: string;
  /** The address of the Service `default/kubernetes`, which is always the first one of the range. */
  readonly firstService: string;
  readonly dns: string;
  readonly pods: string;
  readonly link: string;
  /** The rest of an address of the link, as `ip address add` takes it. */
  readonly onLink: string;
}

/** False in a network namespace without IPv4, which tests create (test/operator/ipv6). */
export const hasIPv4 = (): boolean =>
  Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ family }) => family === 'IPv4'));

export const withPort = (address: string, port: number): string =>
  `${isIPv6(address) ? `[${address}]` : address}:${port}`;

export const SLOTS = 128;

export function addressesOf(slot: number, isIPv4 = hasIPv4()): Addresses {
  if (!Number.isInteger(slot) || slot < 0 || slot >= SLOTS)
    throw new RangeError(`slot ${slot} is not in 0..${SLOTS - 1}`);
  if (!isIPv4) return addressesOfSix(slot);
  const second = 18 + Math.floor(slot / 64);
  const third = (slot % 64) * 4;
  const at = (offset: number, last: number) => `198.${second}.${third + offset}.${last}`;
  return {
    whole: `${at(0, 0)}/22`,
    host: at(0, 1),
    node: at(0, 2),
    dns: at(0, 3),
    services: `${at(1, 0)}/24`,
    firstService: at(1, 1),
    pods: `${at(2, 0)}/24`,
    link: `rkube${slot}`,
    onLink: '/24',
  };
}

function addressesOfSix(slot: number): Addresses {
  const at = (part: number, last: string) => `fd00:2544:${slot.toString(16)}:${part}::${last}`;
  return {
    whole: `fd00:2544:${slot.toString(16)}::/48`,
    host: at(1, '1'),
    node: at(1, '2'),
    dns: at(1, '3'),
    services: `${at(2, '')}/112`,
    firstService: at(2, '1'),
    pods: `${at(3, '')}/64`,
    link: `rkube${slot}`,
    // No other machine has these addresses, so there is no need to check for duplicates.
    onLink: '/64 nodad',
  };
}

/** The addresses of a node beside the first one. */
export interface FurtherAddresses {
  /** The range of all further nodes of the cluster. */
  readonly all: string;
  /** The first node's end of the link between the two. */
  readonly gateway: string;
  readonly node: string;
  readonly pods: string;
}

/** The first node has number 1. */
export type NodeNumber = 2 | 3 | 4;

/**
 * The first quarter of the range has the links, each a /30. Every further node has one of the other quarters for its
 * pods.
 */
export function furtherAddressesOf(slot: number, number: NodeNumber): FurtherAddresses {
  const at = (last: number) => `198.${18 + Math.floor(slot / 64)}.${(slot % 64) * 4 + 3}.${last}`;
  return {
    all: `${at(0)}/24`,
    gateway: at(4 * number + 1),
    node: at(4 * number + 2),
    pods: `${at(64 * (number - 1))}/26`,
  };
}

/** The lowest slot that no running cluster has and no interface of the machine uses. */
export function freeSlot(taken: ReadonlySet<number>): number | undefined {
  for (let slot = 0; slot < SLOTS; slot += 1) if (!taken.has(slot)) return slot;
  return undefined;
}
