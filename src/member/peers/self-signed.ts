/**
 * Certificates that a member makes for itself (`--auto-tls`): they encrypt, and prove nothing. Loaded only when one is
 * made.
 */
import { createHash, generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_extKeyUsage,
  id_ce_subjectAltName,
  id_kp_clientAuth,
  id_kp_serverAuth,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509';
import type { SelfSigned } from '../flags/tls-flags.ts';

const ecdsaWithSha256 = '1.2.840.10045.4.3.2';
const organization = '2.5.4.10';
const yearMs = 365 * 24 * 3_600_000;

/** Certificate and key, both PEM. */
export function selfSigned({ hosts, years }: SelfSigned, now: number): { certificate: string; key: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const algorithm = new AlgorithmIdentifier({ algorithm: ecdsaWithSha256 });
  const value = new AttributeValue({ utf8String: 'raftsman' });
  const name = new Name([new RelativeDistinguishedName([new AttributeTypeAndValue({ type: organization, value })])]);
  const names = hosts.map((host) => new GeneralName(isIP(host) ? { iPAddress: host } : { dNSName: host }));
  // Positive, and as unique as the key.
  const serial = new Uint8Array(createHash('sha256').update(spki).digest().subarray(0, 16));
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  const body = new TBSCertificate({
    version: Version.v3,
    serialNumber: serial.buffer,
    signature: algorithm,
    issuer: name,
    subject: name,
    validity: new Validity({ notBefore: new Date(now), notAfter: new Date(now + years * yearMs) }),
    subjectPublicKeyInfo: AsnConvert.parse(spki, SubjectPublicKeyInfo),
    extensions: new Extensions([
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_serverAuth, id_kp_clientAuth])),
      extension(id_ce_subjectAltName, new SubjectAlternativeName(names)),
    ]),
  });
  const signature = sign('sha256', new Uint8Array(AsnConvert.serialize(body)), { key: privateKey, dsaEncoding: 'der' });
  const whole = new Certificate({
    tbsCertificate: body,
    signatureAlgorithm: algorithm,
    signatureValue: new Uint8Array(signature).buffer,
  });
  return {
    certificate: new X509Certificate(new Uint8Array(AsnConvert.serialize(whole))).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

const extension = (extnID: string, value: unknown): Extension =>
  new Extension({ extnID, critical: false, extnValue: new OctetString(AsnConvert.serialize(value)) });
