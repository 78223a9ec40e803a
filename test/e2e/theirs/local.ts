/** This worker's node, for etcds that the operator does not run, on the node or beside it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type Addresses, addressesOf } from '../../../hack/kubernetes/addresses.ts';
import type { Authority, Pair, Subject } from '../../../hack/kubernetes/certificates.ts';
import { issue } from '../../../hack/kubernetes/certificates.ts';
import { readRecord } from '../../../hack/kubernetes/record.ts';
import type { Target } from '../target.ts';

/** An existing etcd, before the reader follows a page. */
export interface Theirs {
  /** Where a test writes and reads, as the etcd's clients do. */
  readonly target: Target;
  readonly places?: Readonly<Record<string, string>>;
  /** Files that the reader already has. */
  readonly files?: readonly string[];
  stop?(): Promise<void>;
}

export function localNode(kubeconfig: string): { readonly folder: string; readonly addresses: Addresses } {
  const folder = dirname(kubeconfig);
  const { slot, isIPv4 } = readRecord(basename(folder)) ?? {};
  if (slot === undefined) throw new Error(`${kubeconfig} is not of a local Kubernetes`);
  return { folder, addresses: addressesOf(slot, isIPv4) };
}

export const trusting = (authority: Authority, { certificate, key }: Pair): Required<Pick<Target, 'tls'>> => ({
  tls: { ca: Buffer.from(authority.certificate), cert: Buffer.from(certificate), key: Buffer.from(key) },
});

/** Writes NAME.crt and NAME.key. */
export function writePair(folder: string, name: string, authority: Authority, subject: Subject): Pair {
  const pair = issue(authority, subject);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name}.crt`), pair.certificate);
  writeFileSync(join(folder, `${name}.key`), pair.key, { mode: 0o600 });
  return pair;
}
