/** `raftsman job put-back`: puts keys, or objects of Kubernetes, back into a running cluster. */
import { PutBackError } from '../../put-back/put-back-way.ts';
import type { RunVerb } from '../job.ts';

export const run: RunVerb = () =>
  Promise.reject(new PutBackError('PUT_BACK_SELECTION_INVALID', '--selection: this version puts nothing back'));
