/** `raftsman job serve`: gives the archive and the changes of one restore to its members, until it is stopped. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { accessFiles, SERVER_PORT } from '../../../archives/contract/archive-server.ts';
import { type RunVerb, UsageError, withStore } from '../job.ts';
import { answerAsS3 } from '../serve/answer-as-s3.ts';

export const run: RunVerb<'serve'> = (job) =>
  withStore(job, async ({ store, key, signal }) => {
    const {
      request: { accessDir, changes, host },
      log,
    } = job;
    const read = (file: string) => readFile(join(accessDir, file), 'utf8');
    const token = (await read(accessFiles.token)).trim();
    if (token === '') throw new UsageError(`the file ${accessFiles.token} in ${accessDir} is empty`);
    // The open port makes the pod ready, and the operator may then shut clients out. So the archive has to be readable
    // first.
    for await (const _ of (await store.get(key, { signal })).chunks) break;
    const tls = { cert: await read(accessFiles.certificate), key: await read(accessFiles.key) };
    const server = createServer(tls, (request, response) =>
      answerAsS3({ store, key, changes, token, log }, request, response),
    );
    try {
      await once(server.listen(SERVER_PORT, host), 'listening', { signal });
      log.info('serves the restore', { key, ...changes });
      // The signal ends this wait with an error. A Job whose pod has succeeded would get no new pod after a drain.
      const [error] = await once(server, 'error', { signal });
      throw error;
    } finally {
      server.close();
      server.closeAllConnections();
    }
  });
