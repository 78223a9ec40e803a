import { nothingWasRefused } from './operator.ts';
import { findNode } from './setup.ts';

export default async function teardown(): Promise<void> {
  try {
    // A node that does not start has failed every file already.
    const isUp = await findNode().then(
      () => true,
      () => false,
    );
    // The last file has cleaned up after `ready.ts` read the log.
    if (isUp) await nothingWasRefused();
  } finally {
    await (globalThis as { raftsmanStop?: () => Promise<void> }).raftsmanStop?.();
  }
}
