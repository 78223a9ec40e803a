/** Runs `kubeadm init` and `kubeadm join` as users do, with encrypted Secrets. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { guestProxy } from '../node.ts';
import { imageSettings } from './control-plane-images.ts';
import {
  ENCRYPTION_FILE,
  ENCRYPTION_FOLDER,
  holdAddress,
  turnOnEncryptionAndAudit,
  VIRTUAL_ADDRESS,
} from './edits-by-hand.ts';
import type { KubeadmMachine } from './machine.ts';
import type { Site } from './site.ts';

const apiVersion = 'kubeadm.k8s.io/v1beta4';

/** An encryption configuration with a new key. */
export const newEncryption = (): string =>
  stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [
      {
        resources: ['secrets'],
        providers: [
          { aescbc: { keys: [{ name: 'key1', secret: randomBytes(32).toString('base64') }] } },
          { identity: {} },
        ],
      },
    ],
  });

function configurationOf(site: Site, isShared: boolean): string {
  const cluster = {
    apiVersion,
    kind: 'ClusterConfiguration',
    ...imageSettings,
    controlPlaneEndpoint: isShared ? site.endpoint : VIRTUAL_ADDRESS,
    networking: { serviceSubnet: site.addresses.services },
    ...(isShared && {
      apiServer: {
        extraArgs: [{ name: 'encryption-provider-config', value: ENCRYPTION_FILE }],
        extraVolumes: [{ name: 'enc', hostPath: ENCRYPTION_FOLDER, mountPath: ENCRYPTION_FOLDER, readOnly: true }],
      },
    }),
  };
  return [cluster, guestProxy].map((document) => stringify(document)).join('---\n');
}

const writeEncryption = (machine: KubeadmMachine, input: string): Promise<string> =>
  machine.run(`umask 077; mkdir -p ${ENCRYPTION_FOLDER}; cat > ${ENCRYPTION_FILE}`, { input });

/** There are no workers, so the control plane runs all pods. */
const finish = (machine: KubeadmMachine): Promise<string> =>
  machine.run(`install -D -m 600 /etc/kubernetes/admin.conf .kube/config
    kubectl taint node ${machine.name} node-role.kubernetes.io/control-plane-
    kubectl wait --for=condition=Ready node/${machine.name} --timeout=5m`);

/**
 * Makes a new Kubernetes on a machine. `isShared`: its address is the site's load balancer, and kubeadm knows of the
 * encryption, so that other machines can join. A machine that stays alone gets both by hand.
 */
async function initControlPlane(site: Site, machine: KubeadmMachine, isShared: boolean): Promise<void> {
  await site.progress.step(`kubeadm init on ${machine.name}`, async () => {
    await writeEncryption(machine, newEncryption());
    if (!isShared) await holdAddress(machine);
    await machine.run('cat > kubeadm.yaml; kubeadm init --config=kubeadm.yaml', {
      input: configurationOf(site, isShared),
    });
    await finish(machine);
    if (!isShared) await turnOnEncryptionAndAudit(machine);
  });
  const kubeconfig = await machine.run('cat /etc/kubernetes/admin.conf');
  writeFileSync(site.kubeconfig, kubeconfig.replace(VIRTUAL_ADDRESS, machine.address), { mode: 0o600 });
}

/** Adds a machine to the control plane that `first` belongs to. */
export async function joinControlPlane(site: Site, machine: KubeadmMachine, first: KubeadmMachine): Promise<void> {
  await site.progress.step(`kubeadm join on ${machine.name}`, async () => {
    await writeEncryption(machine, await first.run(`cat ${ENCRYPTION_FILE}`));
    const join = await first.run(`key=$(kubeadm init phase upload-certs --upload-certs | tail -n 1)
      kubeadm token create --print-join-command --certificate-key "$key"`);
    await machine.run(join);
    await finish(machine);
  });
}

/** Starts these machines, and makes one control plane of them. */
export async function startKubeadm(site: Site, machines: readonly KubeadmMachine[]): Promise<void> {
  const [first, ...others] = machines;
  for (const machine of machines) await machine.start();
  await initControlPlane(site, first!, others.length > 0);
  for (const machine of others) await joinControlPlane(site, machine, first!);
}
