/** Runs as a process of its own: writes or verifies one archive, and prints how long that took. */
import { statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { piecesOf, verifyArchiveFile } from '../../src/archives/format/file.ts';
import type { Compression } from '../../src/archives/format/types.ts';
import { writeArchive } from '../../src/archives/format/write.ts';
import { writeAll } from '../../src/base/durable-files.ts';
import { modifiedAt, sampleMeta } from '../../test/archives/format/samples.ts';

const [verb, from = '', to = '', compression = 'Gzip'] = process.argv.slice(2);

const before = process.cpuUsage();
const begun = performance.now();
if (verb === 'write') {
  const state = piecesOf(await open(from));
  const packing = { compression: compression as Compression };
  const file = await open(to, 'w');
  for await (const chunk of writeArchive(sampleMeta(statSync(from).size), state, { modifiedAt, ...packing }).chunks)
    await writeAll(file, chunk);
  await file.close();
} else await verifyArchiveFile(from);
const seconds = (performance.now() - begun) / 1000;
const { user, system } = process.cpuUsage(before);
console.log(JSON.stringify({ seconds, processor: (user + system) / 1e6, peak: process.resourceUsage().maxRSS / 1024 }));
