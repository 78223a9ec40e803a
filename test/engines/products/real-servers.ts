/**
 * Real servers of Vault, Nomad and Consul as processes, on the loopback address. Nomad runs no client, so it looks for
 * no cloud.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { productPrograms } from '../../../hack/kubernetes/products.ts';
import type { Product } from '../../../src/api/external.ts';
import { dialects } from '../../../src/engines/products/servers.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';

/** The API of a server, as its administrator uses it. */
export class Admin {
  readonly product: Product;
  url: string;
  token = '';
  /** Of Vault. */
  keys: readonly string[] = [];

  constructor(product: Product, url: string) {
    this.product = product;
    this.url = url;
  }

  // biome-ignore lint/suspicious/noExplicitAny: each path has its own answer
  async ask(method: string, path: string, body?: object | string, token = this.token): Promise<any> {
    const answer = await fetch(`${this.url}/v1/${path}`, {
      method,
      headers: { [dialects[this.product].tokenHeader]: token, connection: 'close' },
      body: typeof body === 'object' ? JSON.stringify(body) : body,
    });
    const text = await answer.text();
    if (answer.status === 404) return undefined;
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
    return text === '' ? {} : JSON.parse(text);
  }

  /** Makes a new cluster of a new server, with a token that may do everything. */
  async begin(init: object = { secret_shares: 3, secret_threshold: 2 }): Promise<void> {
    if (this.product !== 'Vault') {
      const bootstrap = () => this.ask(this.product === 'Nomad' ? 'POST' : 'PUT', 'acl/bootstrap', undefined, '');
      this.token = (await until(`a leader of ${this.product}`, bootstrap)).SecretID;
      return;
    }
    await until('Vault to answer', () => this.ask('GET', 'sys/seal-status'));
    const { keys, root_token } = await this.ask('PUT', 'sys/init', init);
    [this.keys, this.token] = [keys ?? [], root_token];
    await this.unseal();
    await until('Vault to lead', () => this.ask('POST', 'sys/mounts/shop', { type: 'kv' }));
  }

  async unseal(keys = this.keys): Promise<void> {
    for (const key of keys.slice(0, 2)) await this.ask('PUT', 'sys/unseal', { key });
  }

  async put(name: string, value: string): Promise<void> {
    if (this.product === 'Vault') await this.ask('POST', `shop/${name}`, { value });
    else if (this.product === 'Consul') await this.ask('PUT', `kv/shop/${name}`, value);
    else await until('the keyring', () => this.ask('PUT', `var/shop/${name}`, { Items: { value } }));
  }

  async delete(name: string): Promise<void> {
    await this.ask('DELETE', `${{ Vault: '', Consul: 'kv/', Nomad: 'var/' }[this.product]}shop/${name}`);
  }

  /** All that `put` has stored, as clients read it. */
  async all(): Promise<Record<string, string>> {
    const found: Record<string, string> = {};
    if (this.product === 'Vault')
      for (const name of (await this.ask('GET', 'shop/?list=true'))?.data.keys ?? [])
        found[name] = (await this.ask('GET', `shop/${name}`)).data.value;
    else if (this.product === 'Consul')
      for (const { Key, Value } of (await this.ask('GET', 'kv/shop?recurse')) ?? [])
        found[Key.slice('shop/'.length)] = Buffer.from(Value, 'base64').toString();
    else
      for (const { Path } of await this.ask('GET', 'vars'))
        found[Path.slice('shop/'.length)] = (await this.ask('GET', `var/${Path}`)).Items.value;
    return found;
  }

  /** A new token with one policy of these rules. */
  async tokenWith(rules: string, more: object = {}): Promise<string> {
    const name = `policy-${this.#policies++}`;
    if (this.product === 'Vault') {
      await this.ask('PUT', `sys/policies/acl/${name}`, { policy: rules });
      return (await this.ask('POST', 'auth/token/create', { policies: [name], ...more })).auth.client_token;
    }
    if (this.product === 'Nomad') {
      await this.ask('POST', `acl/policy/${name}`, { Name: name, Rules: rules });
      return (await this.ask('POST', 'acl/token', { Type: 'client', Policies: [name] })).SecretID;
    }
    await this.ask('PUT', 'acl/policy', { Name: name, Rules: rules });
    return (await this.ask('PUT', 'acl/token', { Policies: [{ Name: name }] })).SecretID;
  }

  #policies = 0;
}

export class RealServer extends Admin {
  /** For clients, for other servers, and for gossip. */
  readonly ports: readonly number[];
  readonly #spawn: () => ChildProcess;
  readonly #folder: string;
  #child: ChildProcess;

  private constructor(product: Product, ports: readonly number[], start: () => ChildProcess, folder: string) {
    super(product, `http://127.0.0.1:${ports[0]}`);
    this.ports = ports;
    this.#spawn = start;
    this.#child = start();
    this.#folder = folder;
  }

  /**
   * `more`: further settings. `listeners` in it are further listeners of Vault. `autopilot`: the settings of Vault's
   * autopilot.
   */
  static async start(
    product: Product,
    { listeners, ...more }: { readonly listeners?: readonly object[]; readonly [setting: string]: unknown } = {},
    autopilot?: object,
  ): Promise<RealServer> {
    const program = join(await productPrograms(), product.toLowerCase());
    const folder = newFolder();
    mkdirSync(join(folder, 'data'));
    const ports = await freePorts(3);
    const config = join(folder, 'server.json');
    const usual: { listener?: object } = configOf(product, join(folder, 'data'), '127.0.0.1', ports, autopilot);
    writeFileSync(
      config,
      JSON.stringify({ ...usual, ...(listeners && { listener: [usual.listener, ...listeners] }), ...more }),
    );
    const start = () => spawn(program, [...argumentsOf[product], config], { stdio: 'ignore', env: { HOME: folder } });
    return new RealServer(product, ports, start, folder);
  }

  static async begun(product: Product, autopilot?: object): Promise<RealServer> {
    const server = await RealServer.start(product, {}, autopilot);
    await server.begin().catch((error: unknown) => server.stop().then(() => Promise.reject(error)));
    return server;
  }

  get data(): string {
    return join(this.#folder, 'data');
  }

  /** Makes this new Vault a standby of that one. */
  async follow(active: RealServer): Promise<void> {
    await until('the join', () => this.ask('POST', 'sys/storage/raft/join', { leader_api_addr: active.url }));
    await this.unseal(active.keys);
    await until('the standby', async () => (await this.ask('GET', 'sys/leader')).leader_address === active.url);
  }

  /** Its data stay. */
  async crash(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null && this.#child.kill('SIGKILL'))
      await once(this.#child, 'exit');
  }

  startAgain(): void {
    this.#child = this.#spawn();
  }

  async stop(): Promise<void> {
    await this.crash();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

export const argumentsOf: Readonly<Record<Product, readonly string[]>> = {
  Vault: ['server', '-config'],
  Nomad: ['agent', '-config'],
  Consul: ['agent', '-config-file'],
};

/**
 * Vault 2.0.1 hangs for good if it begins a restore just when its autopilot looks at the servers. This one looks only
 * when it starts.
 */
const idleAutopilot = { autopilot_update_interval: '1h', autopilot_reconcile_interval: '1h' };

/** One server with ACLs. `host`: where clients reach it. */
export function configOf(
  product: Product,
  data: string,
  host: string,
  [http, rpc, serf]: readonly number[],
  autopilot: object = idleAutopilot,
): object {
  const here = '127.0.0.1';
  const common = { data_dir: data, bind_addr: here, disable_update_check: true };
  if (product === 'Vault')
    return {
      storage: { raft: { path: data, performance_multiplier: 1, ...autopilot } },
      listener: { tcp: { address: `${host}:${http}`, cluster_address: `${host}:${rpc}`, tls_disable: true } },
      api_addr: `http://${here}:${http}`,
      cluster_addr: `https://${here}:${rpc}`,
      disable_mlock: true,
    };
  if (product === 'Nomad')
    return {
      ...common,
      addresses: { http: host },
      advertise: { http: here, rpc: here, serf: here },
      ports: { http, rpc, serf },
      server: { enabled: true, bootstrap_expect: 1 },
      acl: { enabled: true },
      consul: { address: `${here}:${http}`, auto_advertise: false, server_auto_join: false, client_auto_join: false },
    };
  return {
    ...common,
    client_addr: host,
    server: true,
    bootstrap_expect: 1,
    ports: { http, server: rpc, serf_lan: serf, serf_wan: -1, dns: -1 },
    acl: { enabled: true, default_policy: 'deny' },
    performance: { raft_multiplier: 1 },
  };
}
