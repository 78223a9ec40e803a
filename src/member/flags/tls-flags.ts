/**
 * The flags about certificates: etcd's names, once for clients and once, with `peer-` before them, for the other
 * members.
 */
import { join } from 'node:path';
import { socketFileIn } from '../../etcd/endpoint.ts';
import { ciphersOf } from './cipher-suites.ts';
import { listOf, oneOf, whole } from './flag-values.ts';
import { wrongFlag } from './node-error.ts';
import { hostAndPort, isSecure } from './urls.ts';

/** The settings for one kind of connection. At least one file is given. */
export interface TlsFiles {
  readonly use: 'client' | 'peer';
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  /** CAs of those that connect to this member and, for peers, of those to which it connects. */
  readonly trustedCaFile: string | undefined;
  /** Accept no connection without a certificate of a trusted CA. */
  readonly clientCertAuth: boolean;
  /** If there are any, the other side's certificate must have one of them as its common name. */
  readonly allowedCommonNames: readonly string[];
  /** If there are any, the other side's certificate must be for one of them. */
  readonly allowedHostnames: readonly string[];
  /** Default: TLS 1.2. */
  readonly minVersion?: TlsVersion | undefined;
  readonly maxVersion?: TlsVersion | undefined;
  /** By OpenSSL's names. */
  readonly ciphers?: string | undefined;
  /**
   * Make the files if they do not exist. No CA has signed them, so the other side's certificate is not verified either.
   */
  readonly selfSigned?: SelfSigned | undefined;
}

type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

export interface SelfSigned {
  /** Names and addresses for which the certificate is valid. */
  readonly hosts: readonly string[];
  readonly years: number;
}

const kinds = {
  client: {
    cert: 'cert-file',
    key: 'key-file',
    ca: 'trusted-ca-file',
    auth: 'client-cert-auth',
    auto: 'auto-tls',
    commonNames: 'client-cert-allowed-cn',
    hostnames: 'client-cert-allowed-hostname',
    listen: 'listen-client-urls',
  },
  peer: {
    cert: 'peer-cert-file',
    key: 'peer-key-file',
    ca: 'peer-trusted-ca-file',
    auth: 'peer-client-cert-auth',
    auto: 'peer-auto-tls',
    commonNames: 'peer-cert-allowed-cn',
    hostnames: 'peer-cert-allowed-hostname',
    listen: 'listen-peer-urls',
  },
} as const;

export const tlsFlags = {
  'cert-file': {
    value: 'FILE',
    default: '',
    help: 'certificate of this member for clients, with its intermediate certificates, in PEM format',
  },
  'key-file': { value: 'FILE', default: '', help: 'private key for --cert-file, in PEM format, not encrypted' },
  'client-cert-auth': { value: 'true|false', default: 'false', help: 'require a certificate from clients' },
  'trusted-ca-file': {
    value: 'FILE',
    default: '',
    help: 'CAs of the clients’ certificates, in PEM format. If given, clients need a certificate, as with etcd',
  },
  'client-cert-allowed-cn': {
    value: 'NAMES',
    default: '',
    help: 'accept only clients whose certificate has one of these common names',
  },
  'client-cert-allowed-hostname': {
    value: 'NAMES',
    default: '',
    help: 'accept only clients whose certificate is for one of these host names',
  },
  'peer-cert-file': {
    value: 'FILE',
    default: '',
    help: 'certificate of this member for the other members, in PEM format. It is used as a server and as a client certificate',
  },
  'peer-key-file': {
    value: 'FILE',
    default: '',
    help: 'private key for --peer-cert-file, in PEM format, not encrypted',
  },
  'peer-client-cert-auth': {
    value: 'true|false',
    default: 'false',
    help: 'require a certificate from members that connect',
  },
  'peer-trusted-ca-file': {
    value: 'FILE',
    default: '',
    help: 'CAs of the other members’ certificates, in PEM format. If given, members that connect need a certificate',
  },
  'peer-cert-allowed-cn': {
    value: 'NAMES',
    default: '',
    help: 'accept only members whose certificate has one of these common names. Use this if the CA also signs other certificates',
  },
  'peer-cert-allowed-hostname': {
    value: 'NAMES',
    default: '',
    help: 'accept only members whose certificate is for one of these host names',
  },
  'auto-tls': {
    value: 'true|false',
    default: 'false',
    help: 'create a self-signed certificate for clients if none is given. Clients cannot verify it',
  },
  'peer-auto-tls': {
    value: 'true|false',
    default: 'false',
    help: 'create a self-signed certificate for the other members if none is given. Traffic is encrypted, but anyone can pose as a member',
  },
  'self-signed-cert-validity': { value: 'YEARS', default: '1', help: 'lifetime of self-signed certificates, in years' },
  'tls-min-version': { value: 'TLS1.2|TLS1.3', default: 'TLS1.2', help: 'oldest accepted version of TLS' },
  'tls-max-version': { value: 'TLS1.2|TLS1.3', default: '', help: 'newest accepted version of TLS' },
  'cipher-suites': {
    value: 'NAMES',
    default: '',
    help: 'accepted cipher suites for TLS 1.2, by their names in Go, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  },
} as const;

type TlsFlag = keyof typeof tlsFlags;

export interface TlsQuestion {
  readonly use: TlsFiles['use'];
  readonly read: (name: TlsFlag) => string;
  readonly isOn: (name: TlsFlag) => boolean;
  readonly listenUrls: readonly string[];
  /** Certificates that a member makes for itself are stored in there. */
  readonly dataDir: string;
}

/** Undefined if no flag is about certificates. Throws a NodeError if the flags contradict each other or the URLs. */
export function tlsFilesOf({ use, read, isOn, listenUrls: all, dataDir }: TlsQuestion): TlsFiles | undefined {
  // As with etcd, a socket that is a file needs no TLS: only processes on this machine can open it.
  const listenUrls = all.filter((url) => socketFileIn(url) === undefined);
  const names = kinds[use];
  const file = (name: TlsFlag): string | undefined => (read(name) === '' ? undefined : read(name));
  const isAuto = isOn(names.auto) && file(names.cert) === undefined && file(names.key) === undefined;
  const made = (name: string): string | undefined => (isAuto ? join(dataDir, 'fixtures', use, name) : undefined);
  const files: TlsFiles = {
    use,
    certFile: file(names.cert) ?? made('cert.pem'),
    keyFile: file(names.key) ?? made('key.pem'),
    trustedCaFile: file(names.ca),
    clientCertAuth: isOn(names.auth) || file(names.ca) !== undefined,
    allowedCommonNames: listOf(read(names.commonNames)),
    allowedHostnames: listOf(read(names.hostnames)),
    minVersion: read('tls-min-version') === 'TLS1.2' ? undefined : versionOf('tls-min-version', read),
    maxVersion: versionOf('tls-max-version', read),
    ciphers: ciphersOf(listOf(read('cipher-suites'))),
    selfSigned: isAuto
      ? {
          hosts: [...new Set(listenUrls.map((url) => hostAndPort(url).host))],
          years: whole('self-signed-cert-validity', read('self-signed-cert-validity'), 1, 100),
        }
      : undefined,
  };
  const { certFile, keyFile, trustedCaFile } = files;
  const secure = listenUrls.find(isSecure);
  const plain = listenUrls.find((url) => !isSecure(url));
  if (certFile !== undefined && keyFile === undefined) throw wrongFlag(names.key, `required with --${names.cert}`);
  if (keyFile !== undefined && certFile === undefined) throw wrongFlag(names.cert, `required with --${names.key}`);
  if (secure !== undefined && certFile === undefined)
    throw wrongFlag(names.cert, `required, and so is --${names.key}, because --${names.listen} has ${secure}`);
  if (isOn(names.auth) && trustedCaFile === undefined)
    throw wrongFlag(names.ca, `required with --${names.auth}: name the CAs of accepted certificates`);
  if (use === 'peer' && isAuto && trustedCaFile !== undefined)
    throw wrongFlag(
      names.ca,
      `cannot be combined with --${names.auto}, whose certificates have no CA: leave out one of the two`,
    );
  const given = ([names.auth, names.ca, names.cert, names.auto] as const).find(
    (name) => !['', 'false'].includes(tlsFlags[name].value === 'true|false' ? String(isOn(name)) : read(name)),
  );
  // If TLS is asked for, a member does not listen without it.
  if (plain !== undefined && given !== undefined && (secure === undefined || files.clientCertAuth))
    throw wrongFlag(names.listen, `${plain} does not use TLS, but --${given} is given: use https:// instead`);
  const [allowed] = [...files.allowedCommonNames, ...files.allowedHostnames];
  if (allowed !== undefined && !files.clientCertAuth)
    throw wrongFlag(names.ca, `required to accept only certificates for ${allowed}`);
  return given === undefined ? undefined : files;
}

function versionOf(name: 'tls-min-version' | 'tls-max-version', read: TlsQuestion['read']): TlsVersion | undefined {
  const text = read(name);
  return text === '' ? undefined : (`TLSv${oneOf(name, text, ['TLS1.2', 'TLS1.3']).slice(3)}` as TlsVersion);
}
