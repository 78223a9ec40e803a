import { nothingWasRefused } from './operator.ts';
import { findNode, running } from './setup.ts';

export default async function teardown(): Promise<void> {
  try {
    for (const worker of running.raftsmanNodes?.listWorkers() ?? []) {
      // A node that does not start has failed its files already.
      const isUp = await findNode(worker).then(
        () => true,
        () => false,
      );
      // The last file has cleaned up after `ready.ts` read the log.
      if (isUp) await nothingWasRefused();
    }
  } finally {
    await running.raftsmanNodes?.stop();
  }
}
