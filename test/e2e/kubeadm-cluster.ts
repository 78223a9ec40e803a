/**
 * A real kubeadm cluster whose etcd is backed up as the manual says, and whose user has kept what "Kubernetes itself is
 * down" lists.
 */

import { strictEqual } from 'node:assert';
import { join } from 'node:path';
import { startKubeadm } from '../../hack/kubernetes/kubeadm/control-plane.ts';
import type { KubeadmMachine, MachineNumber } from '../../hack/kubernetes/kubeadm/machine.ts';
import type { Site } from '../../hack/kubernetes/kubeadm/site.ts';
import { takeSupplies } from '../../hack/kubernetes/kubeadm/supplies.ts';
import { ownArchitecture } from '../../hack/kubernetes/parts.ts';
import { s3 } from '../../hack/kubernetes/s3.ts';
import { buildStandalone } from '../../hack/release/standalone.ts';
import { newFolder } from '../setup/folder.ts';
import { patienceMs } from '../setup/until.ts';
import { untilArchived } from './archiving.ts';
import { install } from './install.ts';
import { Kubectl } from './kubectl.ts';
import { example } from './namespace.ts';
import { commandsOf, pageOf, recipe } from './pages.ts';
import { image } from './setup.ts';

const page = pageOf('docs/recover/control-plane.md');

export const [rehearsal] = commandsOf(pageOf('docs/external/kubeadm.md'), '5. Rehearse') as [string];

/** The first block of commands below a heading of the page. */
export const blockOf = (heading: string): string => commandsOf(page, heading)[0]!;

/** The page's rollback, with the reader's own time. */
export const goBackTo = (time: string): string => blockOf('Going back in time').replace(/--at '.*'/, `--at '${time}'`);

/** The indented lines that follow these words on a screen. */
export function printedAfter(screen: string, words: string): string {
  const [block] = /(?<=\n)( +(?! |On ).*\n)+/.exec(screen.slice(screen.indexOf(words))) ?? [];
  if (block === undefined || !screen.includes(words)) throw new Error(`no command follows "${words}" in:\n${screen}`);
  return block.replace(/^ +/gm, '');
}

/** Resolves to all that commands print which have to fail. */
export const typeRefused = (machine: KubeadmMachine, commands: string): Promise<string> =>
  type(machine, commands).then(
    (said) => Promise.reject(new Error(`it was not refused:\n${said}`)),
    (error: Error) => error.message,
  );

/**
 * Presses Ctrl-C once a restore has parked the manifests. The kubelet is stopped until then, so the restore cannot get
 * further.
 */
export const typeCancelled = (machine: KubeadmMachine, restore: string): Promise<string> =>
  type(
    machine,
    `systemctl stop kubelet
    ${restore.trim()} > said 2>&1 &
    until grep -q 'systemctl start kubelet' said; do kill -0 $!; sleep 0.2; done
    kill -INT $!; wait $! || true
    systemctl start kubelet; cat said`,
  );

/** Types commands as root. Resolves to all that they print, and throws with all of it if they fail. */
export async function type(machine: KubeadmMachine, commands: string): Promise<string> {
  let said = '';
  const onOutput = (text: string) => (said += text);
  await machine.run(commands, { onOutput }).catch((cause) => {
    throw new Error(`${machine.name}# ${commands}\n${said}`, { cause });
  });
  return said;
}

/** What a reader replaces in the example of a store. */
export const describeBucket = (site: Site) => ({
  'https://s3.example.com': site.bucketUrl,
  YOUR_KEY_ID: s3.accessKeyId,
  YOUR_SECRET_KEY: s3.secretAccessKey,
});

export class KubeadmCluster {
  readonly site: Site;
  readonly machines: readonly KubeadmMachine[];
  /** In the namespace `default`. */
  readonly kubectl: Kubectl;
  readonly #imageArchive: string;
  /** What the user keeps outside of the cluster. */
  readonly #safe = newFolder();

  static async start(
    site: Site,
    numbers: readonly MachineNumber[],
    imageArchive: string,
    beforeOperator?: (machine: KubeadmMachine) => Promise<void>,
  ): Promise<KubeadmCluster> {
    const { programs } = await takeSupplies(site.progress);
    const { kubeconfig } = site;
    const kubectl = new Kubectl({ kubectl: await programs.path('kubectl'), kubeconfig, namespace: 'default' });
    const cluster = new KubeadmCluster(site, numbers, kubectl, imageArchive);
    await buildStandalone([`linux-${ownArchitecture}`], join(cluster.#safe, 'root'));
    await startKubeadm(site, cluster.machines);
    for (const machine of cluster.machines) await machine.loadImage(imageArchive);
    const [first, ...others] = cluster.machines;
    await cluster.#bringRaftsman(first!);
    await beforeOperator?.(first!);
    await install({ helm: await programs.path('helm'), kubeconfig, kubectl, image }, patienceMs);
    await cluster.#backUp();
    await cluster.#keepFiles();
    for (const machine of others) await cluster.#bringRaftsman(machine);
    return cluster;
  }

  private constructor(site: Site, numbers: readonly MachineNumber[], kubectl: Kubectl, imageArchive: string) {
    this.site = site;
    this.machines = numbers.map((number) => site.machine(number));
    this.kubectl = kubectl;
    this.#imageArchive = imageArchive;
  }

  /** Loses a machine, and starts an empty one. It has the user's copy of `/etc/kubernetes` in `/root/kubernetes`. */
  async replace(machine: KubeadmMachine): Promise<void> {
    await machine.lose();
    await machine.start();
    // It stands in for the registry.
    await machine.loadImage(this.#imageArchive);
    await this.#bringRaftsman(machine);
    await machine.run('tar -xf kubernetes.tar');
  }

  async #backUp(): Promise<void> {
    const first = this.machines[0]!;
    const files = {
      'store-s3-encrypted.yaml': example('store-s3-encrypted.yaml', describeBucket(this.site)),
      'policy-external.yaml': example('policy-external.yaml'),
    };
    for (const [name, input] of Object.entries(files))
      await first.run(`mkdir -p examples; cat > examples/${name}`, { input });
    // Root has no kubeconfig of its own, and kubeadm's stays as it is.
    const readKubeconfig = () => first.run('cat /etc/kubernetes/admin.conf');
    const kubeconfig = await readKubeconfig();
    await type(first, `export HOME=/tmp\n${recipe('describe-kubeadm')}${recipe('back-up-kubeadm')}`);
    strictEqual(await readKubeconfig(), kubeconfig);
    const kubectl = this.kubectl.in('etcd-backup');
    await untilArchived(kubectl, 'theirs-nightly');
  }

  async #keepFiles(): Promise<void> {
    const [first] = this.machines;
    await type(first!, recipe('keep-kubeadm-files'));
    for (const file of ['secrets.yaml', 'kubernetes.tar'])
      await first!.copyOut(`/root/${file}`, join(this.#safe, 'root', file));
  }

  async #bringRaftsman(machine: KubeadmMachine): Promise<void> {
    await machine.copyIn(join(this.#safe, 'root'), '/root');
    await type(machine, recipe('unpack-standalone').replaceAll('amd64', ownArchitecture));
  }
}
