/** Asks stores from this machine what the Jobs of `spec.autoRestore` would ask them. */

import type { FoundBackups } from '../../../archives/contract/found-backups.ts';
import { askForBackups } from '../../../archives/moments/find-backups.ts';
import { openWithSecrets } from '../history/store-history.ts';
import type { Session } from '../session.ts';
import type { CheckFacts } from './finding.ts';

const TIMEOUT_MS = 15_000;

/** That this machine or this user cannot list a store says nothing about the operator's Jobs. */
export async function readBackups(
  session: Session,
  cluster: string,
  stores: readonly { readonly name: string }[],
): Promise<Pick<CheckFacts, 'backups' | 'whyUnread'>> {
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const backups = new Map<string, FoundBackups>();
  const whyUnread = new Map<string, string>();
  const read = async ({ name }: { readonly name: string }) => {
    try {
      const { store, keys } = await openWithSecrets(session, name);
      const found = await askForBackups(store, `${session.namespace}/${cluster}/`, { keys, signal }).finally(() =>
        store.close(),
      );
      // A bucket's policy may admit only the network of the pods.
      if (found.kind === 'Denied') whyUnread.set(name, found.why);
      else backups.set(name, found);
    } catch (error) {
      whyUnread.set(
        name,
        signal.aborted ? `the list took over ${TIMEOUT_MS / 1000} seconds` : (error as Error).message,
      );
    }
  };
  await Promise.all(stores.map(read));
  session.signal.throwIfAborted();
  return { backups, whyUnread };
}
