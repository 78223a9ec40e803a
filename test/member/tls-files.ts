/**
 * Certificates in files, as Kubernetes mounts a Secret: each file is a symbolic link into a folder, and all of them are
 * replaced at once.
 */
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Authority, issue, type Pair } from '../../hack/kubernetes/certificates.ts';
import type { ClientTls } from '../../src/etcd/security.ts';

export interface Mounted {
  readonly pair: Pair;
  /** The CAs that holders of these files trust. */
  readonly authorities: readonly Authority[];
}

const hosts = ['127.0.0.1', 'localhost'];

/** A certificate for a member on this machine, for both directions. */
export const serving = (authority: Authority, commonName = 'member'): Pair => issue(authority, { commonName, hosts });

export function clientOf(authority: Authority, trusted: readonly Authority[] = [authority]): ClientTls {
  const { certificate, key } = issue(authority, { commonName: 'client' });
  return { ca: bundle(trusted), cert: Buffer.from(certificate), key: Buffer.from(key) };
}

export const bundle = (authorities: readonly Authority[]): Buffer =>
  Buffer.from(authorities.map(({ certificate }) => certificate).join(''));

export class MountedSecret {
  readonly folder: string;
  #version = 0;

  static async create(folder: string, content: Mounted): Promise<MountedSecret> {
    const secret = new MountedSecret(folder);
    await mkdir(folder, { recursive: true });
    await secret.swap(content);
    for (const name of ['tls.crt', 'tls.key', 'ca.crt']) await symlink(join('..data', name), join(folder, name));
    return secret;
  }

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Replaces all files at once. */
  async swap({ pair, authorities }: Mounted): Promise<void> {
    const version = `..${++this.#version}`;
    const folder = join(this.folder, version);
    await mkdir(folder);
    await writeFile(join(folder, 'tls.crt'), pair.certificate);
    await writeFile(join(folder, 'tls.key'), pair.key);
    await writeFile(join(folder, 'ca.crt'), bundle(authorities));
    await symlink(version, join(this.folder, '..next'));
    await rename(join(this.folder, '..next'), join(this.folder, '..data'));
  }

  /** The member's flags for these files. */
  flags(use: 'client' | 'peer'): string[] {
    const prefix = use === 'peer' ? 'peer-' : '';
    return [
      `--${prefix}cert-file=${join(this.folder, 'tls.crt')}`,
      `--${prefix}key-file=${join(this.folder, 'tls.key')}`,
      `--${prefix}trusted-ca-file=${join(this.folder, 'ca.crt')}`,
      `--${prefix}client-cert-auth`,
    ];
  }
}
