/**
 * Starts a server of a product that takes an archive, to prove that it can be restored. The server listens on the
 * loopback address only, and ends with this process.
 *
 * A Vault that leads with real data acts on them: it revokes leases, and rotates the passwords of real databases. So
 * this one never leads once it is unsealed. It is told that there is a second server, which does not exist.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { rootCertificates } from 'node:tls';
import type { Product } from '../../api/external.ts';
import { Bolt } from '../../archives/format/etcd/bolt.ts';
import { readAt } from '../../archives/format/file.ts';
import { vaultEntry } from '../../archives/format/products/vault-state.ts';
import type { ArchiveSummary, Keyring, ProductEntry } from '../../archives/format/types.ts';
import { EngineError } from '../../base/engine-error.ts';
import { Connections, objectIn, type ProductRequest, type ReplyJson, textIn } from './connections.ts';
import { acceptsSettings, newerSettings } from './consul-settings.ts';
import { askAboutKeyring, type KeyringAnswer } from './nomad-keyring.ts';
import { inSpec, type ProductIdentity } from './product.ts';
import { archiveOfServers } from './sent-archive.ts';
import { Servers, serves } from './servers.ts';

export interface Trial {
  readonly product: Product;
  readonly program: string;
  /** An empty folder for all its files. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly archive: NonNullable<ProductRequest['archive']>;
  /** A server that the archive names. Vault seals itself if its data do not know it. */
  readonly serverId: string;
  /**
   * For Vault: its unseal keys, or the file with the `seal` block of its auto-unseal. For Nomad: the file with its
   * `keyring` blocks.
   */
  readonly unseal?: { readonly keys: readonly string[] } | { readonly sealFile: string } | undefined;
  /** For Nomad: the root keys in the archive. */
  readonly keyring?: Keyring | undefined;
  /**
   * Returns the function that gets each entry that the server has afterwards. It is called again if they are read
   * again.
   */
  reading(): (entry: ProductEntry) => void;
  readonly signal: AbortSignal;
}

/** The keys do not open the archive. */
class StillSealedError extends Error {
  override readonly name = 'StillSealedError';
  readonly code = 'VAULT_STAYS_SEALED';
}

/** The server lacks a setting, or its KMS. That says nothing about the archive. */
export class NotDecryptedError extends Error {
  override readonly name = 'NotDecryptedError';
  readonly code = 'SERVER_CANNOT_DECRYPT';
}

/** Of Nomad and Consul. */
export interface RestoreTestResult {
  /** What the server has sent afterwards. */
  readonly state?: ArchiveSummary;
  readonly answer?: KeyringAnswer | undefined;
}

const HERE = '127.0.0.1';
const START_MS = 120_000;
const APPLY_MS = 1_800_000;
const UNWRAP_MS = 30_000;
/** For each time limit of a listener. The Job has its own. */
const NO_LIMIT = '24h';
const LOOK_MS = 100;

export async function tryArchive(trial: Trial): Promise<RestoreTestResult> {
  const server = new ThrowAway(trial, await freePorts(3));
  try {
    if (trial.product !== 'Vault') return await tryPlain(trial, server);
    await tryVault(trial, server);
    return {};
  } finally {
    await server.stop();
  }
}

/** Nomad and Consul answer once they have applied the archive. Without ACLs, they then show all that they have. */
async function tryPlain(trial: Trial, server: ThrowAway): Promise<RestoreTestResult> {
  const { product, folder, archive, unseal, keyring, reading, signal } = trial;
  const [http, rpc, serf] = server.ports;
  const common = { data_dir: join(folder, 'data'), bind_addr: HERE, disable_update_check: true };
  const config =
    product === 'Nomad'
      ? {
          ...common,
          advertise: { http: HERE, rpc: HERE, serf: HERE },
          ports: { http, rpc, serf },
          server: { enabled: true, bootstrap_expect: 1, num_schedulers: 0 },
          consul: {
            address: `${HERE}:${http}`,
            auto_advertise: false,
            server_auto_join: false,
            client_auto_join: false,
          },
        }
      : {
          ...common,
          server: true,
          bootstrap_expect: 1,
          ports: { http, server: rpc, serf_lan: serf, serf_wan: -1, dns: -1, grpc: -1 },
          // Otherwise it would turn to the CA of the real service mesh.
          connect: { enabled: false },
          performance: { raft_multiplier: 1 },
        };
  const file = await server.file('server.json', config);
  const kms = unseal && 'sealFile' in unseal ? [unseal.sealFile] : [];
  const further = product === 'Nomad' ? kms : await writeNewerSettings(trial, server, file);
  const flag = product === 'Nomad' ? '-config' : '-config-file';
  await server.start(['agent', ...[file, ...further].flatMap((path) => [flag, path])]);
  const state = await server.as([], async (servers) => {
    await server.until('to lead', START_MS, async () => serves((await servers.states(signal))[0]?.state));
    await servers.restore(archive, false, signal);
    return archiveOfServers(servers, { signal, reading: () => ({ onEntry: reading() }) }, async (sent) => {
      for await (const _ of sent.chunks);
      return sent.summary();
    });
  });
  return { state, answer: keyring && !keyring.isInKeystore ? await awaitKeyring(server, keyring, signal) : undefined };
}

/** Returns the files of those that this Consul knows. */
async function writeNewerSettings({ program, signal }: Trial, server: ThrowAway, base: string): Promise<string[]> {
  const files: string[] = [];
  for (const [name, settings] of Object.entries(newerSettings)) {
    const file = await server.file(`${name}.json`, settings);
    if (await acceptsSettings(program, [base, ...files, file], signal)) files.push(file);
  }
  return files;
}

/** Nomad unwraps its keys after it has answered. */
async function awaitKeyring(server: ThrowAway, keyring: Keyring, signal: AbortSignal): Promise<KeyringAnswer> {
  for (const end = performance.now() + UNWRAP_MS; ; await sleep(LOOK_MS, undefined, { signal })) {
    const answer = await askAboutKeyring(new Connections(), server.url, keyring, signal);
    if (answer !== 'Unusable') return answer;
    if (performance.now() > end)
      throw new NotDecryptedError(
        `Nomad cannot unwrap the keys of the archive, so it can read no variable. Check the keyring block in the key seal.hcl of the Secret of spec.external.verification.unsealSecretName, and that the Job may use that KMS. Its log says: ${server.keyringError ?? server.lastLines}`,
      );
  }
}

async function tryVault(trial: Trial, server: ThrowAway): Promise<void> {
  const { folder, archive, serverId, unseal, reading, signal } = trial;
  const [api, cluster, absent] = server.ports.map((port) => `${HERE}:${port}`);
  const data = join(folder, 'data');
  await mkdir(data);
  const config = await server.file('server.json', {
    storage: { raft: { path: data, node_id: serverId, performance_multiplier: 1 } },
    listener: {
      tcp: {
        address: api,
        cluster_address: cluster,
        tls_disable: true,
        max_request_size: -1,
        max_request_duration: NO_LIMIT,
        http_read_timeout: NO_LIMIT,
        http_read_header_timeout: NO_LIMIT,
        http_write_timeout: NO_LIMIT,
      },
    },
    api_addr: `http://${api}`,
    cluster_addr: `https://${cluster}`,
    disable_mlock: true,
    // Otherwise a standby of OpenBao starts its secrets engines, to serve reads. Vault ignores this.
    disable_standby_reads: true,
  });
  const isSealed = async () => (await server.ask('GET', 'sys/seal-status'))['sealed'];
  const start = async (...more: string[]) => {
    await server.start(['server', '-config', config, ...more]);
    await server.until('to answer', START_MS, async () => (await isSealed()) !== undefined);
  };
  await start();
  // Its own keys are new ones. So it seals itself as soon as it has the data of the archive.
  const { keys, root_token: root } = await server.ask('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  await server.ask('PUT', 'sys/unseal', { key: Array.isArray(keys) ? keys[0] : undefined });
  await server.as([{ token: textIn(root, 1024) ?? '' }], async (servers) => {
    await server.until('to lead', START_MS, async () => (await servers.states(signal))[0]?.state?.role === 'Leader');
    await servers.restore(archive, true, signal);
  });
  await server.until('to apply the archive', APPLY_MS, async () => (await isSealed()) === true);
  await server.stop();
  await readStorage(join(data, 'vault.db'), reading());
  if (unseal === undefined) return;

  await server.file('data/raft/peers.json', [
    { id: serverId, address: cluster, non_voter: false },
    { id: `not-${serverId}`, address: absent, non_voter: false },
  ]);
  if ('sealFile' in unseal) {
    await start('-config', unseal.sealFile);
    return server.until('to unseal itself', START_MS, async () => (await isSealed()) === false);
  }
  await start();
  let answer: ReplyJson = {};
  for (const key of unseal.keys) {
    answer = await server.ask('PUT', 'sys/unseal', { key });
    if (answer['sealed'] !== true) break;
  }
  if (answer['sealed'] === false) return;
  const why =
    textIn(answer['refusal'], 300) ?? `it takes ${answer['t']} different keys, and has got ${answer['progress']}`;
  throw new StillSealedError(`the unseal keys do not open it (${why})`);
}

/** A sealed Vault shows nothing. Its file has the same keys and values as an archive. */
async function readStorage(path: string, onEntry: (entry: ProductEntry) => void): Promise<void> {
  await using file = await open(path);
  const bolt = await Bolt.open((position, length) => readAt(file, position, length));
  for await (const { key, value } of (await bolt.bucket('data'))?.all() ?? [])
    onEntry(vaultEntry(Buffer.from(key), value));
}

class ThrowAway {
  readonly ports: readonly number[];
  readonly #trial: Trial;
  readonly url: string;
  #child: ChildProcess | undefined;
  #ended: Promise<unknown> = Promise.resolve();
  #lastWords = '';
  /** Of Nomad. Other errors follow it many times a second. */
  keyringError: string | undefined;

  constructor(trial: Trial, ports: readonly number[]) {
    this.ports = ports;
    this.#trial = trial;
    this.url = `http://${HERE}:${ports[0]}`;
  }

  get lastLines(): string {
    return this.#lastWords.trim().split('\n').slice(-3).join(' ').slice(-600);
  }

  async file(name: string, content: object | string): Promise<string> {
    const path = join(this.#trial.folder, name);
    await writeFile(path, typeof content === 'string' ? content : JSON.stringify(content));
    return path;
  }

  async start(args: readonly string[]): Promise<void> {
    const { program, folder, env } = this.#trial;
    const own = {
      TMPDIR: folder,
      // The image has no file of public CAs, which an auto-unseal needs.
      SSL_CERT_FILE: await this.file('ca.pem', rootCertificates.join('\n')),
      // Vault 2.0.1 hangs for good if it begins a restore just when its autopilot looks at the servers.
      VAULT_RAFT_AUTOPILOT_DISABLE: 'true',
      BAO_RAFT_AUTOPILOT_DISABLE: 'true',
    };
    const child = spawn(program, args, { env: { ...own, ...env, HOME: folder }, stdio: ['ignore', 'pipe', 'pipe'] });
    const hear = (output: unknown) => {
      this.#lastWords = `${this.#lastWords}${output}`.slice(-2000);
      this.keyringError ??= /\[ERROR\] nomad\.keyring: (.{1,500})/s.exec(`${output}`)?.[1]?.replace(/\s+/g, ' ').trim();
    };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', hear);
    this.#child = child;
    this.#ended = once(child, 'close')
      .catch(hear)
      .finally(() => {
        this.#child = undefined;
      });
  }

  /** Its data are thrown away, or were written before it said so. */
  async stop(): Promise<void> {
    this.#child?.kill('SIGKILL');
    await this.#ended;
  }

  async as<T>(identities: readonly ProductIdentity[], use: (servers: Servers) => Promise<T>): Promise<T> {
    const servers = new Servers({ product: this.#trial.product, urls: [this.url], identities, places: inSpec });
    return use(servers).finally(() => servers.close());
  }

  /** The answer as JSON. `refusal`: the server's message instead of one. */
  async ask(method: 'GET' | 'PUT', path: string, json?: object): Promise<ReplyJson> {
    const outgoing = { method, json, silentMs: APPLY_MS, signal: this.#trial.signal };
    const reply = await new Connections().ask(new URL(`/v1/${path}`, this.url), outgoing);
    return reply.status === 200 ? objectIn(reply.json) : { refusal: reply.words };
  }

  async until(what: string, withinMs: number, holds: () => Promise<boolean>): Promise<void> {
    const { product, signal } = this.#trial;
    for (const end = performance.now() + withinMs; !(await holds().catch(() => false));) {
      if (this.#child === undefined || performance.now() > end) {
        const how = this.#child === undefined ? 'has ended' : `takes over ${withinMs / 1000} s`;
        throw new EngineError(
          'ENGINE_UNAVAILABLE',
          `the ${product} that was started ${how} while it is ${what}: ${this.lastLines}`,
        );
      }
      await sleep(LOOK_MS, undefined, { signal });
    }
  }
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, HERE));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
