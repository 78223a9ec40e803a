/** Are a node's certificates those of the backup's cluster, and still valid? */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { ownKubeconfigs } from './kubeadm-defaults.ts';
import { readIfThere } from './static-pods.ts';
import { refuseUnless, type Verdict } from './verdict.ts';

export interface CertificateFiles {
  readonly kubernetesFolder: string;
  readonly pkiFolder: string;
  /** kubeadm has yet to run here. It makes every file that it does not find. */
  readonly isNewMachine: boolean;
}

/** What `kubeadm init` cannot make again without harm, beside `ca.crt`. */
const irreplaceable = {
  'ca.key': 'kubeadm cannot sign certificates, unless your CA is external',
  'sa.key': 'the tokens of all pods become invalid, so restart those that use the API',
  'etcd/ca.key': "Raftsman's Secret for etcd is refused, so create it again",
  'front-proxy-ca.key': 'extension API servers, such as metrics-server, need a restart',
};
/** The kubelet renews its own certificate. */
const kubeconfigs = ownKubeconfigs.filter((name) => name !== 'kubelet.conf');

function parseCertificates(text: string | undefined): X509Certificate[] {
  return (text?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).flatMap((pem) => {
    try {
      return [new X509Certificate(pem)];
    } catch {
      return [];
    }
  });
}

/** `authorities`: the backup's, as PEM. A CA that was renewed with its key is the same. */
export async function checkAuthority(
  pkiFolder: string,
  authorities: string | undefined,
  isAllowed: boolean,
): Promise<Verdict> {
  const label = 'CA';
  const file = join(pkiFolder, 'ca.crt');
  const refuse = (fault: string) =>
    refuseUnless(
      isAllowed,
      '--allow-other-ca',
      label,
      `${fault}. The cluster's nodes and pods would not trust this control plane. Put the cluster's saved pki there`,
    );
  const text = await readIfThere(file);
  const own = parseCertificates(text);
  if (own.length === 0) return refuse(`${file} ${text === undefined ? 'does not exist' : 'holds no certificate'}`);
  const key = await readIfThere(join(pkiFolder, 'ca.key'));
  if (key !== undefined && !own.some((certificate) => isKeyOf(certificate, key)))
    return refuse(`the ca.key beside ${file} is not its key`);
  const known = parseCertificates(authorities);
  if (known.length === 0)
    return { label, result: 'Warning', message: `the backup's CA cannot be read, so ${file} was not compared with it` };
  return own.some((certificate) => known.some(({ publicKey }) => publicKey.equals(certificate.publicKey)))
    ? { label, result: 'Good', message: `${file} is the backup's` }
    : refuse(`${file} is not the backup's CA`);
}

function isKeyOf(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

export async function checkCertificates(files: CertificateFiles, now: number): Promise<Verdict[]> {
  const { pkiFolder, isNewMachine } = files;
  const label = 'certificates';
  const all = await readCertificates(files);
  const expired = all.filter(({ certificate }) => certificate.validToDate.getTime() < now);
  const [authorities, others] = [true, false].map((isCa) =>
    expired.filter(({ certificate }) => certificate.ca === isCa).map(({ name }) => name),
  ) as [string[], string[]];
  const cure = isNewMachine
    ? `Before kubeadm init, keep only ca.*, sa.*, front-proxy-ca.* and etcd/ca.* in ${pkiFolder}, and no *.conf beside it`
    : 'On the node, run: kubeadm certs renew all';
  const missing =
    all.length === 0 ? [] : Object.entries(irreplaceable).filter(([name]) => !existsSync(join(pkiFolder, name)));
  const warnings = [
    ...(others.length > 0 ? [`expired: ${others.join(', ')}. The control plane does not work with them. ${cure}`] : []),
    ...(authorities.length > 0
      ? [`expired: ${authorities.join(', ')}. kubeadm renews no CA: sign it again with its key`]
      : []),
    ...missing.map(([name, harm]) => `${join(pkiFolder, name)} is missing. Without it, ${harm}`),
  ];
  if (warnings.length > 0 || all.length === 0)
    return warnings.map((message) => ({ label, result: 'Warning', message }));
  const first = Math.min(...all.map(({ certificate }) => certificate.validToDate.getTime()));
  return [{ label, result: 'Good', message: `valid until ${new Date(first).toISOString().slice(0, 10)}` }];
}

/** The first certificate of each file. */
async function readCertificates({ kubernetesFolder, pkiFolder }: CertificateFiles) {
  const found: { name: string; certificate: X509Certificate }[] = [];
  const add = (file: string, pem: string | undefined) => {
    const [certificate] = parseCertificates(pem);
    if (certificate) found.push({ name: relative(kubernetesFolder, file), certificate });
  };
  for (const folder of [pkiFolder, join(pkiFolder, 'etcd')].filter((path) => existsSync(path)))
    for (const name of (await readdir(folder)).filter((file) => file.endsWith('.crt')).sort())
      add(join(folder, name), await readIfThere(join(folder, name)));
  for (const file of kubeconfigs.map((name) => join(kubernetesFolder, name))) {
    const data = /client-certificate-data: *(\S+)/.exec((await readIfThere(file)) ?? '')?.[1];
    add(file, Buffer.from(data ?? '', 'base64').toString());
  }
  return found;
}
