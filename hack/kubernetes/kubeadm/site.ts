/**
 * A place for up to three machines with a real kubeadm. What must outlive them runs in the cluster's first sandbox:
 * their router, a bucket, and a load balancer for their API servers. The host reaches all of them, and they reach
 * nothing beyond the host.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../test/setup/until.ts';
import { type Addresses, addressesOf, hasIPv4 } from '../addresses.ts';
import { startSiteSandbox, stopCluster } from '../cluster.ts';
import { unpackDebian } from '../debian.ts';
import { Failure } from '../failure.ts';
import { ip } from '../further-machines.ts';
import { answers, environmentOf } from '../node.ts';
import { cachedInside, clusterFolder, inside } from '../places.ts';
import type { Progress } from '../progress.ts';
import { readRecord } from '../record.ts';
import { prepareObjectStore, s3, s3Server } from '../s3.ts';
import { isAlive, startPart } from '../sandbox.ts';
import { type Ground, KubeadmMachine, type MachineNumber, machineNumbers } from './machine.ts';
import { takeSupplies } from './supplies.ts';

type Options = Omit<Ground, 'record'>;

const API_PORT = 6443;

export class Site {
  readonly addresses: Addresses;
  /** The S3 server, with the bucket and the keys of `s3`. */
  readonly bucketUrl: string;
  /** The load balancer, for kubeadm's `controlPlaneEndpoint`. */
  readonly endpoint: string;
  /** `kubeadm init` leaves an administrator's kubeconfig for the host here. */
  readonly kubeconfig: string;
  readonly progress: Progress;
  readonly #ground: Ground;
  readonly #folder: string;

  /** Starts a site without machines. */
  static async start(name: string, options: Options): Promise<Site> {
    if (!hasIPv4()) throw new Failure('NO_ADDRESSES', 'machines for kubeadm need IPv4, and this machine has none');
    return startSiteSandbox(name, options, async () => {
      const site = Site.find(name, options);
      await ip(site.#ground.record.sandbox, 'route delete default');
      await Promise.all([site.#startBucket(), site.#startBalancer()]);
      return site;
    });
  }

  /** The running site of this name. */
  static find(name: string, options: Options): Site {
    const record = readRecord(name);
    if (record?.slot === undefined || record.depth !== 'kubeadm' || !isAlive(record.sandbox))
      throw new Failure('NO_CLUSTER', `no kubeadm called ${name} is up: start one with \`kubeadm up --name ${name}\``);
    return new Site({ ...options, record: { ...record, slot: record.slot } });
  }

  private constructor(ground: Ground) {
    this.#ground = ground;
    this.#folder = clusterFolder(ground.record.name);
    this.progress = ground.progress;
    this.addresses = addressesOf(ground.record.slot);
    this.bucketUrl = `http://${this.addresses.node}:${s3.port}`;
    this.endpoint = `${this.addresses.node}:${API_PORT}`;
    this.kubeconfig = join(this.#folder, 'kubeconfig');
  }

  /** One of its machines, whether that runs or not. */
  machine(number: MachineNumber): KubeadmMachine {
    return new KubeadmMachine(this.#ground, number);
  }

  /** Removes the machines, the bucket and all else. */
  remove(): Promise<void> {
    return stopCluster(this.#ground.record.name);
  }

  async #startBucket(): Promise<void> {
    const { programs } = await takeSupplies(this.progress);
    const { program, args, user, health } = s3Server(programs, `${inside.state}/s3`);
    prepareObjectStore(this.#folder);
    const env = { [user[0]]: s3.accessKeyId, [user[1]]: s3.secretAccessKey, HOME: inside.state };
    const { check } = startPart(this.#ground.record.sandbox, this.#folder, 's3', [cachedInside(program), ...args], env);
    await until('the S3 server to be ready', () => answers(`${this.bucketUrl}${health}`), { withinMs: 90_000, check });
  }

  async #startBalancer(): Promise<void> {
    const debian = cachedInside(await unpackDebian('balancer', this.progress));
    const machines = machineNumbers.map((number) => this.machine(number));
    writeFileSync(join(this.#folder, 'config/haproxy.cfg'), balancerConfig(this.endpoint, machines));
    const argv = [`${debian}/usr/sbin/haproxy`, '-f', `${inside.state}/config/haproxy.cfg`];
    startPart(this.#ground.record.sandbox, this.#folder, 'haproxy', argv, environmentOf(debian));
  }
}

const balancerConfig = (endpoint: string, machines: readonly KubeadmMachine[]): string => `global
  maxconn 400
listen kubernetes
  bind ${endpoint}
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  option redispatch 1
${machines.map(({ name, address }) => `  server ${name} ${address}:${API_PORT} check inter 1s\n`).join('')}`;
