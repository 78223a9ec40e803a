/** The entries in an object of changes, and its key. The archive around the entries has targets of its own. */
import { EntryReader, EntryWriter, encodeLeasesAndTimes } from '../../../../src/archives/changes/change-entries.ts';
import { formatChangeKey, parseChangeKey } from '../../../../src/archives/changes/change-keys.ts';
import { sampleBatch } from '../../../archives/changes/samples.ts';
import { pieces, refusedBy, type Target } from '../target.ts';

const { changes, leases, times, ...head } = sampleBatch;

export const target: Target = {
  seeds: () => [
    Buffer.concat([new EntryWriter(head.first - 1).encode(changes), encodeLeasesAndTimes(leases, times)]),
    Buffer.from(formatChangeKey({ ...head, folder: 'prod.changes/demo/c1-2/', random: '0badcafe' })),
  ],
  words: ['.changes/', '-from-', '.log'],
  take: async (input) => {
    const name = parseChangeKey(input.toString());
    if (name !== undefined && name.first > name.last + 1) throw new Error('a key ends before it begins');
    await refusedBy(['ArchiveError'], async () => {
      const [reader, writer] = [new EntryReader(head.first - 1), new EntryWriter(head.first - 1)];
      const read = [];
      for await (const piece of pieces(input)) read.push(...reader.read(piece));
      reader.end();
      for (const { time } of reader.times) new Date(time).toISOString();
      try {
        writer.encode(read);
      } catch (cause) {
        throw new Error('changes were read that do not follow each other', { cause });
      }
    });
  },
};
