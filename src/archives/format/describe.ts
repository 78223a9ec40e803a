import { exactJson } from './json.ts';
import type { ArchiveSummary } from './types.ts';

/** Describes an archive as JSON for people and scripts. Numbers above 2^53 keep all their digits. */
export function describeArchive({ meta, sizeBytes, checksum, foreign, contents }: ArchiveSummary): string {
  return JSON.stringify(
    {
      id: meta.id,
      version: meta.version,
      index: exactJson(meta.index),
      term: exactJson(meta.term),
      configurationIndex: exactJson(meta.configurationIndex),
      servers: meta.configuration.servers,
      stateBytes: meta.size,
      sizeBytes,
      checksum,
      ...foreign,
      ...meta.raftsman,
      ...(contents && { contents }),
    },
    null,
    2,
  );
}
