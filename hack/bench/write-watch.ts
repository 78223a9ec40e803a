/**
 * `node --import write-watch.ts`: records the changes that a process requests from an API server, without code for that
 * in the product. Each request becomes a line in RAFTSMAN_BENCH_WRITES/<pid>.writes, with its method and path. Renewals
 * of Leases are left out, since they happen all the time.
 */
import { subscribe } from 'node:diagnostics_channel';
import { appendFileSync } from 'node:fs';
import type { ClientRequest } from 'node:http';
import { join } from 'node:path';

const file = join(process.env['RAFTSMAN_BENCH_WRITES']!, `${process.pid}.writes`);

/**
 * The operator asks who it is when it starts. That question is a POST, but the API server stores nothing and wakes no
 * watcher.
 */
const whoAmI = 'POST /apis/authentication.k8s.io/v1/selfsubjectreviews';

subscribe('http.client.request.start', (message) => {
  const { method, path } = (message as { readonly request: ClientRequest }).request;
  const line = `${method} ${path}`;
  if (method !== 'GET' && !path.includes('/leases') && line !== whoAmI) appendFileSync(file, `${line}\n`);
});
