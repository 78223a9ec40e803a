import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { applicationBytes, applicationOf } from '../products/application.ts';
import { ArchiveError, type ArchiveSummary } from '../types.ts';
import { isGzip } from '../unpack.ts';
import { readArchive } from '../verify.ts';
import { withConfiguration } from './file-store.ts';
import { type ForeignSource, inSource, type SourceOptions } from './source.ts';

/**
 * Opens what `snapshot save` of Vault, Consul and Nomad writes. It is an archive already (NS-01), but does not say
 * whose state it holds.
 */
export async function openSnap(path: string, options: SourceOptions = {}): Promise<ForeignSource> {
  return inSource(path, async () => {
    const hash = createHash('sha256');
    let head: Uint8Array = new Uint8Array(0);
    let summary: ArchiveSummary | undefined;
    const reading = readArchive(createReadStream(path), options);
    while (summary === undefined) {
      const next = await reading.next();
      if (next.done === true) {
        summary = next.value;
      } else {
        if (head.length < applicationBytes) head = Buffer.concat([head, next.value]).subarray(0, applicationBytes);
        hash.update(next.value);
      }
    }
    const { meta, contents, hasSealedSums } = summary;
    const { raftsman, ...rest } = meta;
    if (raftsman !== undefined && options.repacks !== true && (await isPlain(path))) {
      throw new ArchiveError(
        'ARCHIVE_SOURCE_INVALID',
        `it is an archive of Raftsman already (${raftsman.engine}): copy it as it is, or pack it in another way by --compression or --key-id`,
      );
    }
    return {
      path,
      meta: withConfiguration(rest),
      engine: applicationOf(head),
      ...(raftsman === undefined ? {} : { kept: raftsman }),
      convertedFrom: `snapshot archive, version ${meta.version}`,
      stateHash: hash.digest('hex'),
      notes: [],
      ...(contents?.product === 'Vault' &&
        hasSealedSums && { sealed: { read: () => createReadStream(path), keys: options.keys } }),
      state: () => readArchive(createReadStream(path), options),
    };
  });
}

/** Whether it is plain gzip, which every reader of archives understands. */
async function isPlain(path: string): Promise<boolean> {
  for await (const chunk of createReadStream(path, { end: 1 })) return isGzip(chunk as Uint8Array);
  return false;
}
