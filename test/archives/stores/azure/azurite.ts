import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { openContainer } from '../../../../src/archives/stores/azure/azure-client.ts';
import { azureAccess } from '../../../../src/archives/stores/azure/azure-credentials.ts';
import { Exchange, type StoreRequest } from '../../../../src/archives/stores/http-exchange.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePort } from '../../../setup/ports.ts';
import { azuriteProgram } from './azurite-build.ts';

/** The emulator of Azure Blob Storage on a free port of 127.0.0.1. It keeps all data in memory. */
export interface Azurite {
  readonly port: number;
  /** The URL includes the account, as with any emulator. */
  readonly endpoint: string;
  readonly container: string;
  /** The content of the store's Secret. */
  readonly credentials: { readonly AZURE_STORAGE_KEY: string };
  close(): Promise<void>;
}

const account = 'archives';

export async function startAzurite(): Promise<Azurite> {
  const program = await azuriteProgram();
  const folder = newFolder();
  const port = await freePort();
  const key = Buffer.from('the key of an account in tests').toString('base64');
  const child = spawn(
    process.execPath,
    [program, '--inMemoryPersistence', '--disableTelemetry', '--blobHost=127.0.0.1', `--blobPort=${port}`],
    { cwd: folder, env: { ...process.env, AZURITE_ACCOUNTS: `${account}:${key}` }, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  let said = '';
  const up = new Promise<void>((resolve, reject) => {
    for (const output of [child.stdout, child.stderr])
      output.on('data', (text: Buffer) => {
        said += text.toString();
        if (said.includes('successfully listens')) resolve();
      });
    child.once('exit', (status) => reject(new Error(`azurite ended with status ${status}: ${said}`)));
  });
  const close = async () => {
    if (child.exitCode === null && child.signalCode === null) {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
    await rm(folder, { recursive: true, force: true });
  };
  const endpoint = `http://127.0.0.1:${port}/${account}`;
  const container = 'archives';
  const credentials = { AZURE_STORAGE_KEY: key };
  try {
    await up;
    await createContainer({ endpoint, container }, credentials);
  } catch (error) {
    await close();
    throw error;
  }
  return { port, endpoint, container, credentials, close };
}

async function createContainer(spec: { endpoint: string; container: string }, env: Azurite['credentials']) {
  const access = azureAccess(spec, env);
  const exchange = new Exchange({ name: 'azurite', field: 'endpoint' });
  const send = (request: StoreRequest) => exchange.send(() => request);
  await openContainer(access, spec.container, { 'x-ms-version': '2019-07-07' }, send)
    .create()
    .finally(() => exchange.close());
}
