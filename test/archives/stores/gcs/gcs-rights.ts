import { once } from 'node:events';
import { createServer, request } from 'node:http';

/** Google's names of the rights to objects, without `storage.objects.`. */
export type Right = 'list' | 'create' | 'get' | 'delete';

/** A proxy in front of the emulator, which knows no rights. It refuses what an account may not do, as Google does. */
export async function startGcsRights(
  port: number,
  allowed: readonly Right[],
): Promise<{ readonly endpoint: string; close(): void }> {
  const server = createServer((incoming, response) => {
    const { method, url = '', headers } = incoming;
    const right = rightFor(method, url.split('?')[0] ?? '');
    if (!allowed.includes(right)) {
      incoming.resume();
      const message = `backup@project.iam.gserviceaccount.com does not have storage.objects.${right} access to the Google Cloud Storage object.`;
      const error = { code: 403, message, errors: [{ message, domain: 'global', reason: 'forbidden' }] };
      response.writeHead(403, { 'content-type': 'application/json' }).end(JSON.stringify({ error }));
      return;
    }
    const onward = request({ host: '127.0.0.1', port, method, path: url, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    });
    incoming.pipe(onward);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as { port: number }).port}`,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}

/** One right covers the begin, the parts and the end of an upload. */
function rightFor(method: string | undefined, path: string): Right {
  if (path.startsWith('/upload/')) return 'create';
  if (method === 'DELETE') return 'delete';
  return path.endsWith('/o') ? 'list' : 'get';
}
