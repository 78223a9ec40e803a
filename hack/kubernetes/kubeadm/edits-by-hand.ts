/** What users add to a control plane without telling kubeadm, as the guides of Kubernetes and of kube-vip say. */
import { parse, stringify } from 'yaml';
import { until } from '../../../test/setup/until.ts';
import { imageSettings } from './control-plane-images.ts';
import type { KubeadmMachine } from './machine.ts';
import type { Site } from './site.ts';

export const ENCRYPTION_FOLDER = '/etc/kubernetes/enc';
export const ENCRYPTION_FILE = `${ENCRYPTION_FOLDER}/enc.yaml`;
export const AUDIT_LOG = '/var/log/kubernetes/audit.log';
/** Only the machine itself has it, and only once its static pod has run. */
export const VIRTUAL_ADDRESS = '192.0.2.100';

const AUDIT_POLICY = '/etc/kubernetes/audit-policy.yaml';
const API_SERVER = '/etc/kubernetes/manifests/kube-apiserver.yaml';

const write = (machine: KubeadmMachine, file: string, content: object) =>
  machine.run(`cat > /root/edited; mv /root/edited ${file}`, { input: stringify(content) });

/** A static pod that holds the cluster's address. The image of kube-proxy has busybox. */
export async function holdAddress(machine: KubeadmMachine): Promise<void> {
  const container = {
    name: 'address',
    image: `${imageSettings.imageRepository}/kube-proxy:${imageSettings.kubernetesVersion}`,
    imagePullPolicy: 'Never',
    command: ['/busybox', 'sh', '-c', `/busybox ip address add ${VIRTUAL_ADDRESS}/32 dev lo; /busybox sleep 999999`],
    securityContext: { capabilities: { add: ['NET_ADMIN'] } },
  };
  await write(machine, '/etc/kubernetes/manifests/virtual-address.yaml', {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'virtual-address', namespace: 'kube-system' } },
    spec: { hostNetwork: true, containers: [container] },
  });
}

/** Edits the manifest of kube-apiserver. Resolves when its mirror pod shows that. */
export async function turnOnEncryptionAndAudit(machine: KubeadmMachine): Promise<void> {
  const rules = [{ level: 'Metadata', verbs: ['create'], resources: [{ group: '', resources: ['pods'] }] }];
  await write(machine, AUDIT_POLICY, { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules });
  const pod = parse(await machine.run(`cat ${API_SERVER}`));
  const [container] = pod.spec.containers;
  container.command.push(
    `--encryption-provider-config=${ENCRYPTION_FILE}`,
    `--audit-policy-file=${AUDIT_POLICY}`,
    `--audit-log-path=${AUDIT_LOG}`,
  );
  for (const [name, path, type] of [
    ['enc', ENCRYPTION_FOLDER, 'DirectoryOrCreate'],
    ['audit', AUDIT_POLICY, 'File'],
    ['audit-log', '/var/log/kubernetes', 'DirectoryOrCreate'],
  ]) {
    container.volumeMounts.push({ name, mountPath: path, readOnly: name !== 'audit-log' });
    pod.spec.volumes.push({ name, hostPath: { path, type } });
  }
  await write(machine, API_SERVER, pod);
  const read = () =>
    machine.run(
      `test -e ${AUDIT_LOG}; kubectl get pod --namespace=kube-system kube-apiserver-${machine.name} --output=yaml`,
    );
  await until('the edited kube-apiserver', async () => (await read()).includes(AUDIT_POLICY), { everyMs: 1_000 });
}

/**
 * As at a hoster: the cluster keeps its private addresses, and the default route leaves by another interface. That one
 * leads nowhere.
 */
export async function addPublicNetwork({ addresses }: Site, machine: KubeadmMachine): Promise<void> {
  await machine.run(`ip link add public type veth peer name nowhere
    ip link set nowhere up; ip link set public up
    ip address add 203.0.113.${machine.address.split('.')[3]}/24 dev public
    ip route add ${addresses.whole} via $(ip route show default | cut -d' ' -f3)
    ip route replace default via 203.0.113.254 dev public`);
}
