/**
 * The lines that a restore prints, typed with several versions of the real kubeadm. Each test continues where the one
 * before it has ended.
 * @needs go root conda
 */
import { cpSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { describeJoin } from '../../../../src/tools/archive/kubeadm/other-nodes.ts';
import { printedAfter } from '../../../e2e/kubeadm-cluster.ts';
import { recipe } from '../../../e2e/pages.ts';
import { until } from '../../../setup/until.ts';
import { BareMachine, FIRST_ADDRESS, SECOND_ADDRESS } from './bare-machine.ts';

const MANIFESTS = '/etc/kubernetes/manifests';
const ETCD = '--endpoints https://127.0.0.1:2379 --tls-dir /etc/kubernetes/pki/etcd';
const KEEP_AUTHORITIES = 'tar -cf /run/kept.tar /etc/kubernetes/pki/{ca,sa,front-proxy-ca,etcd/ca}.*';
/** The only phases of `kubeadm init` that need a kubelet. */
const NEED_KUBELET = 'preflight,wait-control-plane';
const ISSUERS = ['https://z.example', 'https://kubernetes.default.svc.cluster.local'].map(
  (url) => `--service-account-issuer=${url}`,
);

/** Makes the first machine a control plane node, as kubeadm and a kubelet would. */
async function install(machine: BareMachine, configuration: string): Promise<void> {
  const phases = (...names: string[]) =>
    machine.run(names.map((name) => `kubeadm init phase ${name} --config old.yaml`).join('\n'));
  await machine.run('cat > old.yaml', configuration);
  await phases('certs all', 'kubeconfig all', 'etcd local', 'control-plane all');
  const superAdmin = 'kubectl --kubeconfig /etc/kubernetes/super-admin.conf';
  await until('kube-apiserver', () => machine.run(`${superAdmin} get --raw /readyz`), { everyMs: 500 });
  const node = {
    ...{ apiVersion: 'v1', kind: 'Node', metadata: { name: 'one', labels: { 'kubernetes.io/hostname': 'one' } } },
    status: { addresses: [{ type: 'InternalIP', address: FIRST_ADDRESS }] },
  };
  const mirrors = ['etcd', 'kube-apiserver'].map((name) => {
    const pod = machine.readManifest(name);
    pod.metadata.name = `${name}-one`;
    pod.metadata.annotations['kubernetes.io/config.mirror'] = '1f';
    pod.spec.nodeName = 'one';
    if (name === 'kube-apiserver') pod.spec.containers[0].command.splice(1, 0, ISSUERS[0]);
    return pod;
  });
  await machine.run(`${superAdmin} create -f -`, [node, ...mirrors].map((one) => JSON.stringify(one)).join('\n'));
  await phases('upload-config all');
  await machine.run('kubectl create configmap kube-root-ca.crt -n kube-system --from-file /etc/kubernetes/pki/ca.crt');
}

describe.each([
  { version: '1.30.3', api: 'v1beta3', addons: {} },
  { version: '1.32.3', api: 'v1beta4', addons: { dns: { disabled: true } } },
  { version: '1.33.4', api: 'v1beta4', addons: {} },
  { version: '1.34.0', api: 'v1beta4', addons: { proxy: { disabled: true } } },
  { version: '1.34.3', api: 'v1beta4', addons: {} },
])('kubeadm $version, with the addons $addons', ({ version, api, addons }) => {
  let first: BareMachine;
  let second: BareMachine | undefined;
  let said = '';

  const formatConfiguration = (advertiseAddress: string) =>
    [
      { kind: 'InitConfiguration', localAPIEndpoint: { advertiseAddress } },
      {
        ...{ kind: 'ClusterConfiguration', kubernetesVersion: `v${version}` },
        ...{ controlPlaneEndpoint: `${FIRST_ADDRESS}:6443`, ...addons },
        // In one network, each connection comes from the address that it goes to.
        etcd: { local: { peerCertSANs: [FIRST_ADDRESS, SECOND_ADDRESS] } },
      },
    ]
      .map((one) => stringify({ apiVersion: `kubeadm.k8s.io/${api}`, ...one }))
      .join('---\n');
  const readConfiguration = async () =>
    parse(await first.run('kubectl get cm -n kube-system kubeadm-config -o jsonpath={.data.ClusterConfiguration}'));

  beforeAll(async () => {
    first = await BareMachine.start(version);
    await install(first, formatConfiguration(FIRST_ADDRESS));
  });

  afterAll(async () => {
    await second?.stop();
    await first?.stop();
  });

  test('after a lost machine, kubeadm-config says of the addons what the backup said', async () => {
    const before = await readConfiguration();
    expect(before).toMatchObject(addons);
    await first.run(`raftsman archive save ${ETCD} backup.snap; ${KEEP_AUTHORITIES}; rm -r /etc/kubernetes`);
    await first.killPods();
    said = await first.run(`rm -r /var/lib/etcd; tar -xf kept.tar -C /
      raftsman archive restore-kubeadm backup.snap --yes`);
    const lines = printedAfter(said, 'Start the control plane').replace(
      /^kubeadm init --config .*/m,
      `$& --skip-phases=${NEED_KUBELET}`,
    );
    await first.run(lines);
    const { apiServer, ...after } = await readConfiguration();
    expect({ ...after, apiServer: before.apiServer }).toEqual(before);
    // v1beta3 keeps only the last value.
    expect(JSON.stringify(apiServer)).toContain('service-account-issuer');
  });

  test("the new kubelet gets the Node's address", async () => {
    expect(await first.run('cat /var/lib/kubelet/kubeadm-flags.env')).toContain(`--node-ip=${FIRST_ADDRESS}`);
  });

  test('a repeated flag that kubeadm does not keep in its order is work by hand', () => {
    const flags: string[] = first.readManifest('kube-apiserver').spec.containers[0].command;
    expect(flags.filter((flag) => ISSUERS.includes(flag))).not.toEqual(ISSUERS);
    expect(said).toContain(api === 'v1beta3' ? ISSUERS[0] : ISSUERS.join(' '));
  });

  test('the upgrade note enables the addons that 0.9.0 has disabled', async () => {
    const right = await readConfiguration();
    await first.run(`kubeadm init --config /var/lib/etcd/raftsman/kubeadm.yaml --skip-phases=addon,${NEED_KUBELET}`);
    const names = ['dns', 'proxy'];
    const listDisabled = (configuration: Record<string, { disabled?: boolean } | null>) =>
      names.filter((name) => configuration[name]?.disabled);
    expect(listDisabled(await readConfiguration())).toEqual(api === 'v1beta3' ? [] : names);
    const edits = names.filter((name) => !(name in addons)).map((name) => `-e '/^ *${name}:$/{n;/disabled/d}'`);
    await first.run(
      `KUBE_EDITOR="sed -i ${edits.join(' ').replaceAll('$', '\\$')}" ${recipe('enable-kubeadm-addons')}`,
    );
    expect(listDisabled(await readConfiguration())).toEqual(listDisabled(right));
  });

  const join = printedAfter(`${describeJoin([`https://${SECOND_ADDRESS}:2380`]).join('\n')}\n`, 'On ');

  test('a node whose etcd cannot join keeps its manifests parked, and the lines fail', async () => {
    second = await first.startSecond();
    await second.run(`mkdir -p ${MANIFESTS} ${MANIFESTS}-parked; touch ${MANIFESTS}-parked/kube-scheduler.yaml`);
    await expect(second.paste(join)).rejects.toThrow(/ended with 1: .*kubeadm has not written etcd.yaml/s);
    expect(await second.run(`ls ${MANIFESTS}`)).toBe('');
  });

  test('the other node joins etcd, and gets its manifests back', async () => {
    for (const file of ['/run/kept.tar', '/etc/kubernetes/admin.conf'])
      cpSync(first.pathOf(file), second!.pathOf(file));
    await second!.run(
      'tar -xf kept.tar -C /; cat > own.yaml; kubeadm init phase certs all --config own.yaml',
      formatConfiguration(SECOND_ADDRESS),
    );
    await second!.paste(join);
    expect(await second!.run(`ls ${MANIFESTS}`)).toBe('etcd.yaml\nkube-scheduler.yaml\n');
    // Only a voting member sends a snapshot.
    const own = ETCD.replace('127.0.0.1', SECOND_ADDRESS);
    const members = await second!.run(`raftsman archive save ${own} now.snap >&2; raftsman archive inspect now.snap`);
    expect(members.match(/[\d.]+(?=:2380)/g)?.sort()).toEqual([FIRST_ADDRESS, SECOND_ADDRESS]);
  });
});
