/** `raftsman job put-back`: puts keys, or objects of Kubernetes, back into a running cluster. */
export { runPutBack as run } from '../put-back/put-back-job.ts';
