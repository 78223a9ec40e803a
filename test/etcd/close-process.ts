/**
 * Runs as its own process for close.test.ts. Asks one endpoint for its status and closes its client. The process must
 * then end by itself.
 */
import { EtcdClient } from '../../src/etcd/client.ts';
import { EtcdError } from '../../src/etcd/errors.ts';

const client = new EtcdClient({ endpoints: [process.argv[2]!], deadlineMs: 300 });
const code = await client.status().then(
  () => 'answered',
  (error: unknown) => (error instanceof EtcdError ? error.code : String(error)),
);
client.close();
process.stdout.write(code);
