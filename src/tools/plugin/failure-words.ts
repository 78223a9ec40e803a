/** Says in one sentence why a command has failed. */
import { ArchiveError } from '../../archives/format/types.ts';
import { ApiError, ConfigurationError, TransportError } from '../../kube/errors.ts';
import { UsageError } from './flags/flag.ts';
import { Failure, type Session } from './session.ts';

/** Throws what is a fault of the program, so that its stack is seen. */
export function describeFailure(error: unknown, session: Session | undefined): string {
  if (error instanceof UsageError) return `${error.message} (--help says more)`;
  if (error instanceof Failure || error instanceof ConfigurationError || error instanceof ArchiveError)
    return error.message;
  if (error instanceof ApiError && error.status === 401)
    return 'Kubernetes does not accept your credentials: log in again';
  if (error instanceof ApiError) return `Kubernetes refuses: ${error.body?.message || error.message}`;
  if (error instanceof TransportError)
    return `Kubernetes at ${session?.server.origin} does not answer (${error.message}). Check the context: kubectl config get-contexts`;
  // The code that it shares with `raftsman archive` refuses with plain errors.
  const { name, syscall, message } = error as NodeJS.ErrnoException;
  if (name === 'Error' || syscall !== undefined) return message;
  throw error;
}
