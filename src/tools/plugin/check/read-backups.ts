/** Asks stores from this machine what the Jobs of `spec.autoRestore` would ask them. */
import type { FoundBackups } from '../../../archives/contract/found-backups.ts';
import { askForBackups } from '../../../archives/moments/find-backups.ts';
import { openWithSecrets } from '../history/store-history.ts';
import type { Session } from '../session.ts';

const TIMEOUT_MS = 15_000;

/** Leaves out the stores that this machine or this user cannot list, which says nothing about the operator's Jobs. */
export async function readBackups(
  session: Session,
  cluster: string,
  stores: readonly { readonly name: string }[],
): Promise<ReadonlyMap<string, FoundBackups>> {
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const answers = new Map<string, FoundBackups>();
  await Promise.allSettled(
    stores.map(async ({ name }) => {
      const { store, keys } = await openWithSecrets(session, name);
      const found = await askForBackups(store, `${session.namespace}/${cluster}/`, { keys, signal }).finally(() =>
        store.close(),
      );
      // A bucket's policy may admit only the network of the pods.
      if (found.kind !== 'Denied') answers.set(name, found);
    }),
  );
  session.signal.throwIfAborted();
  return answers;
}
