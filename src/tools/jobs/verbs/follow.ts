/** `raftsman job follow`: archives the changes of clusters as they happen. */
import type { RunVerb } from '../job.ts';

export const run: RunVerb = () => Promise.reject(new Error('this build cannot follow changes'));
