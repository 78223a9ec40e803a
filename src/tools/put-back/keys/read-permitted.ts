import { EngineError } from '../../../base/engine-error.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';

/** Finds nothing in a forbidden range. A user may have rights only for the selected keys. */
export async function* readPermitted(
  live: LiveKeys,
  ...what: Parameters<LiveKeys['read']>
): ReturnType<LiveKeys['read']> {
  try {
    yield* live.read(...what);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'ENGINE_FORBIDDEN') throw error;
  }
}
