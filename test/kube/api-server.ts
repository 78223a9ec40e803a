import { randomBytes } from 'node:crypto';
import { connect } from '../../src/kube/api-connection.ts';
import { createClient } from '../../src/kube/client.ts';
import type { KubeClient, KubeConnection } from '../../src/kube/contract.ts';
import { namespaces } from '../../src/kube/kinds.ts';

export interface ApiServer {
  readonly kubeconfig: string;
  readonly connection: KubeConnection;
  readonly client: KubeClient;
  /** The shared one has Raftsman's CRDs already. */
  readonly isShared: boolean;
  /** Creates a namespace with a name of its own, so that runs at the same time do not disturb each other. */
  namespace(name: string): Promise<string>;
  stop(): Promise<void>;
}

export interface Wanted {
  /** True: an API server of its own, for a test that changes objects outside its namespace. */
  readonly alone?: boolean;
}

/** A real API server: the one of `RAFTSMAN_TEST_KUBECONFIG`, which all test files of a run share, or a new one. */
export async function apiServer(name: string, { alone = false }: Wanted = {}): Promise<ApiServer> {
  const shared = process.env['RAFTSMAN_TEST_KUBECONFIG'];
  const plane =
    shared === undefined || alone ? await start(name) : { kubeconfig: shared, stop: async (): Promise<void> => {} };
  const connection = await connect({ kubeconfig: plane.kubeconfig });
  const client = createClient(connection);
  const run = randomBytes(3).toString('hex');
  return {
    kubeconfig: plane.kubeconfig,
    connection,
    client,
    isShared: plane.kubeconfig === shared,
    async namespace(wanted) {
      const full = `${wanted}-${run}`;
      await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: full } });
      return full;
    },
    async stop() {
      // Namespaces stay until the API server ends. Deleting one costs more than a hundred requests, again and again
      // while a finalizer is left.
      client.close();
      await plane.stop();
    },
  };
}

async function start(name: string): Promise<{ kubeconfig: string; stop(): Promise<void> }> {
  const { startControlPlane } = await import('../../hack/kubernetes/control-plane.ts');
  return await startControlPlane(name);
}
