/**
 * A member's certificates of one kind. They are read from their files, and again when the files change. So certificates
 * are renewed in place (Kubernetes swaps a symbolic link), without a restart. New connections have the new
 * certificates; existing ones stay. If the new files cannot be used, the old certificates stay in force.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { makeFolder } from '../../base/durable-files.ts';
import type { Log } from '../../base/log.ts';
import { NodeError } from '../flags/node-error.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import type { SelfSigned, TlsFiles } from '../flags/tls-flags.ts';
import { leadsTo } from './certificate-chain.ts';

const lookEveryMs = 1000;
/** How long before its end a certificate that was not renewed causes a warning. */
const warnBeforeMs = 24 * 3600_000;

/**
 * Node's own groups for the key exchange, in another order. Between two slashes, a member takes the group for which the
 * client has sent a key. Node would make a client without ML-KEM begin again with P-384, which takes five times the
 * processor time. To its peers, a member sends keys for the groups with a star.
 */
export const keyExchanges = '*X25519MLKEM768/SecP384r1MLKEM1024/*X25519:P-256:P-384:P-521';

/** What the files held when they were last read. */
interface Loaded {
  readonly context: SecureContext;
  /** The certificate in the chain that expires first. */
  readonly leaf: X509Certificate | undefined;
  /** The authority that expires last. */
  readonly authority: X509Certificate | undefined;
  readonly authorities: readonly X509Certificate[];
}

export interface Expiry {
  readonly use: TlsFiles['use'];
  readonly certificate: 'leaf' | 'authority';
  /** Seconds since 1970. */
  readonly at: number;
}

export class ReloadingCertificates {
  readonly #files: TlsFiles;
  readonly #log: Log;
  #loaded: Loaded;
  /** The state of the files from which `#loaded` was read; undefined: look again. */
  #seen: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #complaint = '';
  #warned: Loaded | undefined;
  #onRemoval = (): void => {};

  /** Rejects with NODE_CERTIFICATE_UNUSABLE, which names the flag and the file. */
  static async open(files: TlsFiles, log: Log): Promise<ReloadingCertificates> {
    const seen = await signatureOf(files);
    const certificates = new ReloadingCertificates(files, log, await load(files), seen);
    certificates.#tell('certificates read');
    certificates.#lookLater();
    return certificates;
  }

  private constructor(files: TlsFiles, log: Log, loaded: Loaded, seen: string) {
    this.#files = files;
    this.#log = log;
    this.#loaded = loaded;
    this.#seen = seen;
  }

  /** With the newest certificates, for both directions. */
  get context(): SecureContext {
    return this.#loaded.context;
  }

  /** The certificates of both sides are self-signed, so neither side verifies the other. */
  get areSelfSigned(): boolean {
    return this.#files.selfSigned !== undefined;
  }

  /** Clients, or members, that connect need a certificate of a trusted authority. */
  get areRequired(): boolean {
    return this.#files.clientCertAuth;
  }

  get expiries(): readonly Expiry[] {
    const { leaf, authority } = this.#loaded;
    const { use } = this.#files;
    const all = [
      ['leaf', leaf],
      ['authority', authority],
    ] as const;
    return all.flatMap(([certificate, found]) => (found ? [{ use, certificate, at: endOf(found) / 1000 }] : []));
  }

  /** Why the other side is not allowed although its certificate is valid; undefined if it is allowed. */
  objection(socket: TLSSocket): string | undefined {
    const { allowedCommonNames: names, allowedHostnames: hosts } = this.#files;
    if (names.length === 0 && hosts.length === 0) return undefined;
    const { CN = [] } = socket.getPeerCertificate().subject ?? {};
    const certificate = socket.getPeerX509Certificate();
    if (names.length > 0 && ![CN].flat().some((name) => names.includes(name)))
      return `the common name of its certificate is ${JSON.stringify(CN)}, which is not allowed`;
    if (hosts.length > 0 && !hosts.some((host) => certificate?.checkHost(host, { subject: 'never' })))
      return `its certificate is for ${certificate?.subjectAltName ?? 'no host'}, which is not allowed`;
    return undefined;
  }

  /** Calls this when the files were read again, and lack an authority that they had before. */
  watchRemovals(onRemoval: () => void): void {
    this.#onRemoval = onRemoval;
  }

  /**
   * Whether the other side's certificate is from an authority that is trusted now. Without a file of authorities, none
   * can be removed.
   */
  trusts(socket: TLSSocket): boolean {
    return this.#files.trustedCaFile === undefined || leadsTo(socket, this.#loaded.authorities);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #lookLater(): void {
    this.#timer = setTimeout(() => void this.#look(), lookEveryMs).unref();
  }

  async #look(): Promise<void> {
    try {
      // Taken before the files are read, so that a change meanwhile is seen the next time.
      const seen = await signatureOf(this.#files);
      if (seen !== this.#seen) {
        const before = this.#loaded.authorities;
        this.#loaded = await load(this.#files);
        this.#seen = seen;
        this.#complaint = '';
        this.#tell('certificates read again');
        const { authorities } = this.#loaded;
        if (before.some((old) => !authorities.some(({ raw }) => raw.equals(old.raw)))) this.#onRemoval();
      }
    } catch (error) {
      this.#seen = undefined;
      this.#complain(error as Error);
    }
    this.#warnOfEnd();
    if (this.#timer) this.#lookLater();
  }

  #tell(message: string): void {
    const { leaf, authority } = this.#loaded;
    this.#log.info(message, {
      use: this.#files.use,
      subject: leaf?.subject,
      serial: leaf?.serialNumber,
      expires: leaf && new Date(endOf(leaf)).toISOString(),
      authority: authority?.subject,
      authorityExpires: authority && new Date(endOf(authority)).toISOString(),
    });
  }

  #complain(error: Error): void {
    if (error.message === this.#complaint) return;
    this.#complaint = error.message;
    this.#log.warn('the new certificates cannot be used; the old ones stay in force', {
      use: this.#files.use,
      error,
    });
  }

  #warnOfEnd(): void {
    const { leaf } = this.#loaded;
    if (!leaf || this.#warned === this.#loaded || endOf(leaf) - Date.now() > warnBeforeMs) return;
    this.#warned = this.#loaded;
    this.#log.warn('a certificate ends soon or has ended: renew it in its file', {
      use: this.#files.use,
      file: this.#files.certFile,
      expires: new Date(endOf(leaf)).toISOString(),
    });
  }
}

export interface MemberCertificates {
  readonly client: ReloadingCertificates | undefined;
  readonly peer: ReloadingCertificates | undefined;
}

/** Rejects as `ReloadingCertificates.open` does. */
export async function openCertificates(
  { clientTls, peerTls }: Pick<NodeOptions, 'clientTls' | 'peerTls'>,
  log: Log,
): Promise<MemberCertificates> {
  const open = async (files: TlsFiles | undefined): Promise<ReloadingCertificates | undefined> => {
    if (files?.selfSigned) await makeOwn(files, files.selfSigned, log);
    return files && ReloadingCertificates.open(files, log);
  };
  const client = await open(clientTls);
  const peer = await open(peerTls);
  return { client, peer };
}

/** Makes a self-signed certificate, unless there is one that is still valid: clients that know it go on with it. */
async function makeOwn({ use, certFile, keyFile }: TlsFiles, own: SelfSigned, log: Log): Promise<void> {
  const certificatePath = certFile!;
  const keyPath = keyFile!;
  let there: string | undefined;
  try {
    there = await readFile(certificatePath, 'utf8');
  } catch (error) {
    // The file may be good. Loading it comes next, and reports an error that lasts.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return;
  }
  if (there !== undefined && endOf(new X509Certificate(there)) > Date.now()) return;
  const { selfSigned } = await import('./self-signed.ts');
  const { certificate, key } = selfSigned(own, Date.now());
  await makeFolder(dirname(resolve(keyPath)));
  await writeFile(keyPath, key, { mode: 0o600 });
  await writeFile(certificatePath, certificate);
  log.warn('created a self-signed certificate: those that connect cannot verify this member by it', { use, certFile });
}

const endOf = (certificate: X509Certificate): number => certificate.validToDate.getTime();

const paths = ({ certFile, keyFile, trustedCaFile }: TlsFiles): string[] =>
  [certFile, keyFile, trustedCaFile].filter((path) => path !== undefined);

async function signatureOf(files: TlsFiles): Promise<string> {
  const all = await Promise.all(
    paths(files).map(async (path) => {
      const { ino, size, mtimeNs } = await stat(path, { bigint: true }).catch(() => ({ ino: 0, size: 0, mtimeNs: 0 }));
      return `${ino}-${size}-${mtimeNs}`;
    }),
  );
  return all.join();
}

async function load(files: TlsFiles): Promise<Loaded> {
  const { use, certFile, keyFile, trustedCaFile } = files;
  const unusable = (flag: string, what: string, cause?: unknown): NodeError =>
    new NodeError('NODE_CERTIFICATE_UNUSABLE', `--${use === 'peer' ? 'peer-' : ''}${flag}: ${what}`, 1, cause);
  // A member without TLS starts faster without it.
  const { decodeText } = await import('../../base/saved-text.ts');
  const read = async (flag: string, path: string): Promise<string> => {
    try {
      return decodeText(await readFile(path));
    } catch (error) {
      // Node.js names the path only if it cannot be opened, and not if it is a folder.
      const { message, path: named } = error as NodeJS.ErrnoException;
      throw unusable(
        flag,
        `${message}${named ? '' : ` '${path}'`}: check the path, and that the file may be read`,
        error,
      );
    }
  };
  const certificatesIn = async (flag: string, path: string): Promise<{ text: string; all: X509Certificate[] }> => {
    const text = await read(flag, path);
    const parts = text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
    if (parts.length === 0) throw unusable(flag, `${path} holds no certificate in PEM form`);
    try {
      return { text: parts.join('\n'), all: parts.map((part) => new X509Certificate(part)) };
    } catch (error) {
      throw unusable(flag, `${path} holds a certificate that cannot be read: ${(error as Error).message}`, error);
    }
  };
  const chain = certFile === undefined ? undefined : await certificatesIn('cert-file', certFile);
  const authorities = trustedCaFile === undefined ? undefined : await certificatesIn('trusted-ca-file', trustedCaFile);
  let key: string | undefined;
  if (chain && keyFile !== undefined) {
    key = await read('key-file', keyFile);
    let parsed: KeyObject;
    try {
      parsed = createPrivateKey(key);
    } catch (error) {
      throw unusable('key-file', `${keyFile} holds no unencrypted key in PEM form`, error);
    }
    if (!chain.all[0]!.checkPrivateKey(parsed))
      throw unusable(
        'key-file',
        `${keyFile} is not the key of the certificate in ${certFile}: give a certificate and its own key`,
      );
  }
  try {
    const context = createSecureContext({
      cert: chain?.text,
      key,
      ca: authorities?.text,
      minVersion: files.minVersion ?? 'TLSv1.2',
      maxVersion: files.maxVersion,
      ciphers: files.ciphers,
      ecdhCurve: keyExchanges,
      // As in Go, an intermediate authority may be trusted without its root.
      allowPartialTrustChain: true,
      // Sessions cannot be resumed in another process, nor under earlier certificates.
      sessionIdContext: `raftsman-${use}`,
    });
    const byEnd = (certificate: X509Certificate, other: X509Certificate): number => endOf(certificate) - endOf(other);
    const trusted = authorities?.all.toSorted(byEnd) ?? [];
    return { context, leaf: chain?.all.toSorted(byEnd)[0], authority: trusted.at(-1), authorities: trusted };
  } catch (error) {
    throw unusable('cert-file', `${certFile ?? trustedCaFile} cannot be used: ${(error as Error).message}`, error);
  }
}
