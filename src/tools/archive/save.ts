import { isProduct } from '../../api/external.ts';
import { writeAside } from '../../archives/format/file.ts';
import type { ArchiveSummary, ArchiveWriting } from '../../archives/format/types.ts';
import { writeAll } from '../../base/durable-files.ts';
import { archiveOfAny } from '../../engines/snapshot-archive.ts';
import type { SaveCommand } from './archive-flags.ts';
import { askMembers } from './ask-members.ts';
import { nameOf, openTarget, refuseFolder, refuseTaken, storeKeyOf } from './target.ts';
import type { Terminal } from './terminal.ts';

export async function save(command: SaveCommand, io: Terminal, signal: AbortSignal): Promise<ArchiveSummary> {
  const { place, force } = command;
  const { store, packing } = await openTarget(command, io);
  try {
    await refuseFolder(place);
    if (!force) await refuseTaken(place, store, 'choose another name, or --force to replace it', signal);
    const noteOf = (next: string) => (error: Error) => io.stderr(`raftsman archive save: ${error.message}; ${next}\n`);
    const keep = async (archive: ArchiveWriting & { readonly stateBytes?: number }) => {
      if (store === undefined) {
        const fill = async (file: Parameters<typeof writeAll>[0]) => {
          for await (const chunk of archive.chunks) await writeAll(file, chunk);
        };
        await writeAside(nameOf(place), fill, { overwrite: force });
      } else {
        await store.put(storeKeyOf(place), archive.chunks, { signal, sizeHint: archive.stateBytes });
      }
      return archive.summary();
    };
    const { engine: type } = command;
    if (isProduct(type)) {
      const { saveOfProduct } = await import('./product-save.ts');
      return await saveOfProduct(
        type,
        command,
        io.env,
        { key: packing.key, signal, onNext: noteOf('trying again') },
        keep,
      );
    }
    const options = {
      ...packing,
      cluster: command.cluster,
      now: new Date(),
      signal,
      onNext: noteOf('asking the next member'),
    };
    return await askMembers(command, io.env, (engine, endpoints) => archiveOfAny(engine, endpoints, options, keep));
  } finally {
    store?.close();
  }
}
