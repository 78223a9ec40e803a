/**
 * Issues certificates (RFC 5280): ECDSA on P-256, signed with SHA-256. The only file of the product that knows ASN.1.
 * Certificates from elsewhere are read with node:crypto (parsed-certificates.ts).
 */
import { createHash, createPrivateKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  id_kp_clientAuth,
  id_kp_serverAuth,
  KeyIdentifier,
  KeyUsage,
  KeyUsageFlags,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509';

/** A certificate and its private key, both PEM. */
export interface Pair {
  readonly certificate: string;
  readonly key: string;
}

export type Usage = 'server' | 'client';

export interface Leaf {
  /** At most 64 characters. Undefined: the certificate names no user. */
  readonly commonName: string | undefined;
  /** DNS names, wildcards among them, and IP addresses. */
  readonly hosts: readonly string[];
  readonly usages: readonly Usage[];
}

/** In milliseconds since 1970. X.509 counts whole seconds. */
export interface Lifetime {
  readonly notBefore: number;
  readonly notAfter: number;
}

const commonNameId = '2.5.4.3';
const organizationId = '2.5.4.10';
const ecdsaWithSha256 = '1.2.840.10045.4.3.2';
const usageIds = { server: id_kp_serverAuth, client: id_kp_clientAuth } as const;

/**
 * A certificate authority that signs leaves only. Two with the same name have different keys, and chains are built by
 * these.
 */
export function newAuthority(commonName: string, lifetime: Lifetime): Pair {
  const { privateKey, publicKey } = newKey();
  const certificate = certify(
    { commonName, publicKey, lifetime },
    { name: nameOf(commonName), privateKey, publicKey },
    [
      extension(id_ce_basicConstraints, new BasicConstraints({ cA: true, pathLenConstraint: 0 }), true),
      extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign), true),
    ],
  );
  return { certificate, key: pemOf(privateKey) };
}

export function issueLeaf(authority: Pair, { commonName, hosts, usages }: Leaf, lifetime: Lifetime): Pair {
  const { privateKey, publicKey } = newKey();
  const ca = new X509Certificate(authority.certificate);
  const issuer = {
    name: AsnConvert.parse(ca.raw, Certificate).tbsCertificate.subject,
    privateKey: createPrivateKey(authority.key),
    publicKey: ca.publicKey,
  };
  const certificate = certify({ commonName, publicKey, lifetime }, issuer, [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: false }), true),
    ...listLeafExtensions(hosts, usages),
  ]);
  return { certificate, key: pemOf(privateKey) };
}

export function listLeafExtensions(hosts: readonly string[], usages: readonly Usage[]): Extension[] {
  const names = hosts.map((host) => new GeneralName(isIP(host) ? { iPAddress: host } : { dNSName: host }));
  return [
    extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.digitalSignature), true),
    extension(id_ce_extKeyUsage, new ExtendedKeyUsage(usages.map((usage) => usageIds[usage]))),
    ...(names.length === 0 ? [] : [extension(id_ce_subjectAltName, new SubjectAlternativeName(names))]),
  ];
}

interface Issuer {
  readonly name: Name;
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
}

interface Subject {
  readonly commonName: string | undefined;
  readonly publicKey: KeyObject;
  readonly lifetime: Lifetime;
}

function certify(
  { commonName, publicKey, lifetime }: Subject,
  issuer: Issuer,
  extensions: readonly Extension[],
): string {
  return signCertificate({ name: nameOf(commonName), publicKey, lifetime }, issuer, [
    ...extensions,
    extension(id_ce_subjectKeyIdentifier, new SubjectKeyIdentifier(digest(publicKey))),
    extension(
      id_ce_authorityKeyIdentifier,
      new AuthorityKeyIdentifier({ keyIdentifier: new KeyIdentifier(digest(issuer.publicKey)) }),
    ),
  ]);
}

/** A certificate in PEM, with exactly these extensions. */
export function signCertificate(
  { name, publicKey, lifetime }: Omit<Subject, 'commonName'> & { readonly name: Name },
  issuer: Omit<Issuer, 'publicKey'>,
  extensions: readonly Extension[],
): string {
  const algorithm = new AlgorithmIdentifier({ algorithm: ecdsaWithSha256 });
  const body = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialOf(publicKey),
    signature: algorithm,
    issuer: issuer.name,
    validity: new Validity({ notBefore: new Date(lifetime.notBefore), notAfter: new Date(lifetime.notAfter) }),
    subject: name,
    subjectPublicKeyInfo: AsnConvert.parse(spki(publicKey), SubjectPublicKeyInfo),
    extensions: new Extensions([...extensions]),
  });
  const signature = sign('sha256', new Uint8Array(AsnConvert.serialize(body)), {
    key: issuer.privateKey,
    dsaEncoding: 'der',
  });
  const whole = new Certificate({
    tbsCertificate: body,
    signatureAlgorithm: algorithm,
    signatureValue: exactly(signature),
  });
  return new X509Certificate(new Uint8Array(AsnConvert.serialize(whole))).toString();
}

export function newKey(): { privateKey: KeyObject; publicKey: KeyObject } {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

export function pemOf(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

function spki(key: KeyObject): Uint8Array {
  return key.export({ type: 'spki', format: 'der' });
}

/** A certificate without alternative names must not have an empty subject (RFC 5280, 4.1.2.6). */
function nameOf(commonName: string | undefined): Name {
  return buildName(commonName, commonName === undefined ? ['raftsman'] : []);
}

export function buildName(commonName: string | undefined, organizations: readonly string[] = []): Name {
  const part = (type: string, utf8String: string) =>
    new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value: new AttributeValue({ utf8String }) })]);
  const user = commonName === undefined ? [] : [part(commonNameId, commonName)];
  return new Name([...organizations.map((organization) => part(organizationId, organization)), ...user]);
}

export function extension(extnID: string, value: unknown, critical = false): Extension {
  return new Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

/**
 * The first 128 bits of the key's digest, made positive: unique as the key is, and never longer than RFC 5280 allows
 * (20 octets).
 */
function serialOf(key: KeyObject): ArrayBuffer {
  const serial = new Uint8Array(digest(key)).slice(0, 16);
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  return exactly(serial);
}

function digest(key: KeyObject): ArrayBuffer {
  return exactly(createHash('sha256').update(spki(key)).digest().subarray(0, 20));
}

/** The ASN.1 library takes whole buffers. */
function exactly(bytes: Uint8Array): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}
