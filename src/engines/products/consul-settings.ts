/**
 * Settings that only newer versions of Consul have. It refuses to start with one that it does not know, so it is asked
 * first.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { EngineError } from '../../base/engine-error.ts';

export const newerSettings: Readonly<Record<string, object>> = {
  // On by default: the server would dial the peers that the archive names, with the real cluster's secrets.
  peering: { peering: { enabled: false } },
  grpc: { ports: { grpc_tls: -1 } },
  // The defaults end the transfer of a large archive.
  timeouts: { http_config: { read_timeout: '24h', write_timeout: '24h' } },
};

/** Whether `consul validate` accepts these files together. Throws if it gives no verdict. */
export async function acceptsSettings(
  program: string,
  files: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await promisify(execFile)(program, ['validate', ...files], { env: {}, signal });
    return true;
  } catch (error) {
    if ((error as { code?: unknown }).code === 1) return false;
    const why = (error as Error).message.slice(0, 600);
    throw new EngineError('ENGINE_UNAVAILABLE', `Consul cannot check its settings: ${why}`, { cause: error });
  }
}
