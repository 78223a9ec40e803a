/** A real server that can be started again with its data, and with other settings. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { productPrograms } from '../../../../hack/kubernetes/products.ts';
import type { Product } from '../../../../src/api/external.ts';
import { Admin, argumentsOf, configOf } from '../../../engines/products/real-servers.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePorts } from '../../../setup/ports.ts';

export class RestartedServer extends Admin {
  readonly #folder = newFolder();
  readonly #ports: readonly number[];
  #child: ChildProcess | undefined;
  /** What it has printed since its last start. */
  log = '';

  private constructor(product: Product, ports: readonly number[]) {
    super(product, `http://127.0.0.1:${ports[0]}`);
    this.#ports = ports;
    mkdirSync(join(this.#folder, 'data'));
  }

  /** `more`: further settings, in HCL. */
  static async start(product: Product, more = ''): Promise<RestartedServer> {
    const server = new RestartedServer(product, await freePorts(3));
    await server.restart(more);
    return server;
  }

  get hasEnded(): boolean {
    return this.#child === undefined;
  }

  async restart(more = ''): Promise<void> {
    await this.stop();
    const [config, further] = [join(this.#folder, 'server.json'), join(this.#folder, 'further.hcl')];
    writeFileSync(config, JSON.stringify(configOf(this.product, join(this.#folder, 'data'), '127.0.0.1', this.#ports)));
    writeFileSync(further, more);
    const [command = '', flag = ''] = argumentsOf[this.product];
    const program = join(await productPrograms(), this.product.toLowerCase());
    const child = spawn(program, [command, flag, config, flag, further], { env: { HOME: this.#folder } });
    this.log = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        this.log += chunk;
      });
    this.#child = child.once('close', () => {
      this.#child = undefined;
    });
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'close');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
