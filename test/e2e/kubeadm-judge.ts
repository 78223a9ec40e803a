/** Judges a restored control plane by what its Kubernetes does, and not by what the restore says. */
import { expect } from '@jest/globals';
import type { KubeadmMachine } from '../../hack/kubernetes/kubeadm/machine.ts';
import { until } from '../setup/until.ts';
import { type KubeadmCluster, type } from './kubeadm-cluster.ts';
import { image } from './setup.ts';

const SOURCE = '--store secrets.yaml --cluster etcd-backup/theirs';
const PASSWORD = 'only the right key shows this';

/** Each look starts a program. */
export const slowly = { everyMs: 1_000 };

export class Judge {
  readonly #cluster: KubeadmCluster;
  /** The machine on which the user types. */
  readonly #desk: KubeadmMachine;

  static async of(cluster: KubeadmCluster): Promise<Judge> {
    await cluster.kubectl.run(['create', 'secret', 'generic', 'password', `--from-literal=value=${PASSWORD}`]);
    return new Judge(cluster);
  }

  private constructor(cluster: KubeadmCluster) {
    this.#cluster = cluster;
    this.#desk = cluster.machines[0]!;
  }

  /** Has the scheduler place a pod on a machine. Resolves when the pod has printed the Secret. */
  async startPod(name: string, machine = this.#desk): Promise<void> {
    const { kubectl } = this.#cluster;
    const command = ['sh', '-c', 'cat /secret/value; echo; sleep 86400; exit', `pod-${name}`];
    const volumeMounts = [{ name: 'secret', mountPath: '/secret' }];
    const spec = {
      nodeSelector: { 'kubernetes.io/hostname': machine.name },
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'main', image, imagePullPolicy: 'Never', command, volumeMounts }],
      volumes: [{ name: 'secret', secret: { secretName: 'password' } }],
    };
    const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    const waiting = { ...slowly, seen: () => this.#describe() };
    await until(`the API to take the pod ${name}`, () => kubectl.apply(pod), waiting);
    await until(
      `the pod ${name} to print the Secret`,
      async () => (await kubectl.run(['logs', name])) === `${PASSWORD}\n`,
      waiting,
    );
    expect(await this.#runs(name, machine)).toBe(true);
  }

  async expectPodEnds(name: string, machine = this.#desk): Promise<void> {
    expect(await this.#cluster.kubectl.get('pod', name)).toBeUndefined();
    await until(`the process of the pod ${name} to end`, async () => !(await this.#runs(name, machine)), slowly);
  }

  /**
   * Creates a ConfigMap, and waits until the last moment in the bucket has it. So this also proves that backups
   * continue.
   */
  async backUp(name: string): Promise<void> {
    await this.#cluster.kubectl.run(['create', 'configmap', name, '--from-literal=is=saved']);
    const read = () => type(this.#desk, `raftsman archive get ${SOURCE} configmap/${name} --in default -o yaml`);
    const waiting = { everyMs: 3_000, seen: () => this.#describe() };
    await until(`${name} in the bucket`, async () => (await read()).includes('is: saved'), waiting);
  }

  /** The ConfigMaps of `backUp` that exist now. */
  async listSaved(): Promise<string[]> {
    const maps = await this.#cluster.kubectl.list('configmaps');
    return maps.flatMap(({ metadata, data }) => (data?.['is'] === 'saved' ? metadata.name : []));
  }

  /** A whole second that is after all that has happened, and before all that will. As a user types it. */
  async markTime(): Promise<string> {
    const time = Math.ceil(Date.now() / 1000) * 1000;
    await until('the next second', () => Date.now() > time + 1000);
    return new Date(time).toISOString().replace('T', ' ').replace('.000Z', ' UTC');
  }

  /** Prints how long it takes from the first command until a new pod runs. */
  async timeRestore(name: string, restore: () => Promise<unknown>): Promise<void> {
    const began = performance.now();
    const seconds = () => Math.round((performance.now() - began) / 1000);
    await restore();
    const commands = seconds();
    await this.startPod(name);
    this.#cluster.site.progress.note(`${name}: a new pod runs after ${seconds()} s. The commands took ${commands} s`);
  }

  async #runs(name: string, machine: KubeadmMachine): Promise<boolean> {
    return (await machine.run(`pgrep --count --full '^sh -c .* pod-${name}$' || true`)).trim() !== '0';
  }

  #describe(): Promise<string> {
    const kinds = 'nodes,pods,raftclusters,raftsnapshots,raftsnapshotpolicies';
    return type(
      this.#desk,
      `raftsman archive list --store secrets.yaml
      kubectl --kubeconfig=/etc/kubernetes/admin.conf get ${kinds} --all-namespaces --output=wide`,
    ).catch(String);
  }
}
