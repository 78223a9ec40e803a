/**
 * The write-ahead log of an etcd. The input is read as it is, and once more as the contents of valid records, since
 * random changes would never match a checksum.
 */
import { LogReader, othersIn } from '../../../../src/tools/jobs/prepare/etcd-log.ts';
import { encodeMessage, LogRecords, record } from '../../../../src/tools/jobs/prepare/log-records.ts';
import { logOf, metadata, self } from '../../../tools/jobs/prepare/log-samples.ts';
import { refusedBy, type Target } from '../target.ts';

const { files } = logOf([{ add: self }, { add: 2n }, { put: 5 }, { commit: 0 }, { cut: true }, { replace: 1 }]);
const kinds = Object.values(record);

/** Makes each line the content of a record. Its first byte is the record's kind. */
function records(input: Buffer): Buffer {
  const log = new LogRecords();
  log.add(record.checksum);
  log.add(record.metadata, metadata);
  for (let at = 0, count = 0; at < input.length && count < 50; count++) {
    const end = input.indexOf('\n', at + 1);
    log.add(kinds[input[at]! % kinds.length]!, input.subarray(at + 1, end < 0 ? undefined : end));
    at = end < 0 ? input.length : end + 1;
  }
  return log.bytes();
}

export const target: Target = {
  seeds: () => [
    ...files,
    Buffer.concat([
      Buffer.from('\x04'),
      encodeMessage([1, 0], [2, 0], [3, encodeMessage([1, self], [2, 2n])]),
      Buffer.from('\n\x02'),
      encodeMessage([1, 1], [2, 3n], [3, 1]),
    ]),
  ],
  take: async (input) => {
    for (const file of [input, records(input)])
      for (const isLast of [true, false])
        await refusedBy(['DamagedLog'], () => {
          const reader = new LogReader(0);
          reader.read('first', file, isLast);
          if (!isLast) reader.read('last', files[1]!, true);
          othersIn(reader.end('folder'), []);
        });
  },
};
