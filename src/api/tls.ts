/** `spec.tls`: how members, clients and the operator authenticate each other. */
import * as Type from 'typebox';
import { choice, flag, immutable, integer, listOf, nameOf, rules } from './schema.ts';

const days = (description: string, options: { minimum: number; maximum: number; default: number }) =>
  integer(`${description}, in days.`, options);

/** The default in mode Managed. */
export const CERTIFICATE_DAYS = 90;

const managed = Type.Object(
  {
    caDays: days("The lifetime of the cluster's certificate authorities (CAs)", {
      minimum: 1,
      maximum: 36_500,
      default: 3650,
    }),
    caOverlapDays: integer(
      'The time that clients have to read ca.crt again when the CA is replaced, in days. Old and new CA are both trusted for this long before the new one signs certificates, and for this long again before the old one is removed. 0: only until all members have the new CA.',
      { minimum: 0, maximum: 3650, default: 30 },
    ),
    caGeneration: integer('A counter: increase it to replace the CA now, without an outage.', {
      minimum: 1,
      maximum: 1_000_000,
      default: 1,
    }),
    certificateDays: integer(
      'The lifetime of certificates, in days. While it is 90, the certificate of a RaftClient lasts as long as its CA.',
      { minimum: 1, maximum: 3650, default: CERTIFICATE_DAYS },
    ),
    renewBeforeDays: days('The time before its end at which a certificate is renewed', {
      minimum: 0,
      maximum: 3650,
      default: 30,
    }),
    seedSecret: Type.Optional(
      nameOf(
        'A Secret of yours with the keys of the Secret <cluster>-ca. At its first start, the cluster waits for it and takes its CAs. The operator never writes it. Default: the operator saves the CAs in <cluster>-ca-seed, if the disks are retained or spec.autoRestore is set.',
      ),
    ),
  },
  {
    description: 'Settings for mode Managed, in which the operator runs the CAs.',
    default: {},
    ...rules(
      {
        rule: 'self.renewBeforeDays < self.certificateDays',
        message: 'spec.tls.managed.renewBeforeDays must be less than spec.tls.managed.certificateDays',
        fieldPath: '.renewBeforeDays',
      },
      {
        rule: 'self.caDays >= 2 * (self.certificateDays + 2 * self.caOverlapDays)',
        message:
          'spec.tls.managed.caDays must be at least 2 * certificateDays + 4 * caOverlapDays: a CA is replaced in the second half of its lifetime',
        fieldPath: '.caDays',
      },
    ),
  },
);

const certManager = Type.Object(
  {
    issuerRef: Type.Object(
      {
        name: nameOf('The name of the issuer.'),
        kind: Type.String({
          description: 'The kind of the issuer, such as Issuer or ClusterIssuer.',
          minLength: 1,
          maxLength: 63,
          default: 'Issuer',
        }),
        group: Type.String({
          description: 'The API group of the issuer.',
          minLength: 1,
          maxLength: 253,
          default: 'cert-manager.io',
        }),
      },
      {
        description:
          'The issuer that signs all certificates. It must also provide the certificate of its CA as ca.crt.',
      },
    ),
    certificateDays: days('The lifetime of certificates', { minimum: 1, maximum: 3650, default: 90 }),
    renewBeforeDays: days('The time before its end at which cert-manager renews a certificate', {
      minimum: 1,
      maximum: 3650,
      default: 30,
    }),
    keyAlgorithm: Type.Optional(
      choice(
        ['ECDSA', 'RSA'],
        "The kind of the certificates' keys: ECDSA on P-256, or RSA with 2048 bits, which a default role of Vault requires. A change renews the certificates. Default: ECDSA.",
      ),
    ),
  },
  {
    description: 'Settings for mode CertManager. Required in that mode.',
    ...rules({
      rule: 'self.renewBeforeDays < self.certificateDays',
      message: 'spec.tls.certManager.renewBeforeDays must be less than spec.tls.certManager.certificateDays',
      fieldPath: '.renewBeforeDays',
    }),
  },
);

const secrets = Type.Object(
  {
    server: nameOf(
      'The Secret that members use towards clients. Its certificate must be valid for the names of all members.',
    ),
    peer: nameOf(
      'The Secret that members use among themselves. Its CA should sign certificates for these members only, because any certificate from it can be used to pose as a member.',
    ),
    client: nameOf('The Secret that clients use.'),
    operator: Type.Optional(nameOf('The Secret that the operator and its Jobs use. Default: the one in client.')),
  },
  {
    description:
      'Settings for mode Secrets: the names of Secrets with tls.crt, tls.key and ca.crt, which you create and renew. Required in that mode.',
  },
);

const label = '[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?';
const dnsName = `^([*][.])?(${label}[.])*${label}[.]?$`;
/** A DNS name ends in a word. Otherwise the text is an address, or half of one. */
const endsInWord = '(^|[.])[0-9-]*[A-Za-z_][A-Za-z0-9_-]*[.]?$';
const byte = '(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const four = '[0-9A-Fa-f]{1,4}';
/** `::` replaces one or more groups, so that at most seven others are left around it. */
const shortened = [1, 2, 3, 4, 5, 6].map((before) => `(${four}:){${before}}(:${four}){1,${7 - before}}`).join('|');
const ipv6 = `(${four}:){7}${four}|(${four}:){1,7}:|:(:${four}){1,7}|${shortened}|::`;
const address = `^(${byte}([.]${byte}){3}|[[]?(${ipv6})[]]?)$`;

const extraNames = listOf(
  Type.String({
    description: 'A DNS name, which may begin with "*.", or an IP address.',
    minLength: 1,
    maxLength: 255,
    ...rules({
      rule: `self.matches('${address}') || (self.matches('${dnsName}') && self.matches('${endsInWord}'))`,
      message:
        'spec.tls.extraNames must be DNS names, such as db.example.com or "*.db.example.com", or IP addresses: without https://, port or path',
    }),
  }),
  {
    description:
      'Extra names for the members\' certificates, such as that of a load balancer: DNS names, which may begin with "*.", and IP addresses. In the modes Managed and CertManager, certificates are renewed with these names, without a restart. In mode Secrets, the condition CertificatesReady lists names that your certificate lacks. Certificates that the operator orders always cover localhost, MEMBER.NAME-peers.NAMESPACE.svc, and all names of the Service NAME-client.',
    maxItems: 64,
  },
);

export const tlsSpec = Type.Object(
  {
    mode: choice(
      ['Managed', 'CertManager', 'Secrets', 'Disabled'],
      'Who issues the certificates. Managed: the operator, with CAs for this cluster only. CertManager: cert-manager. Secrets: you, in Secrets that you create and renew. Disabled: there are none. Traffic is plain text, and any client that can connect to a member can read and write all data. Immutable.',
      {
        default: 'Managed',
        ...rules(immutable('spec.tls.mode', 'restore a snapshot into a new cluster with the other mode')),
      },
    ),
    extraNames: Type.Optional(extraNames),
    clientWithoutName: Type.Optional(
      flag(
        "Whether the clients' certificate is issued without a common name, so that it names no user and every client signs in with a password. With users on, etcd refuses JSON requests, such as Patroni's, from a certificate that has one. For the modes Managed and CertManager. Default: false.",
      ),
    ),
    managed,
    certManager: Type.Optional(certManager),
    secrets: Type.Optional(secrets),
  },
  {
    description:
      'Encryption and authentication between clients, members, the operator and its Jobs, with TLS 1.2 or newer. In the modes Managed and CertManager, members use the Secret NAME-server-tls towards clients and NAME-peer-tls among themselves, and the operator uses NAME-operator-tls. The flags peer-cert-allowed-cn and peer-cert-allowed-hostname change which peers a member accepts.',
    default: {},
    ...rules(
      {
        rule: "has(self.certManager) == (self.mode == 'CertManager')",
        message: 'spec.tls.certManager is required with spec.tls.mode CertManager, and not allowed with any other mode',
        fieldPath: '.certManager',
      },
      {
        rule: "has(self.secrets) == (self.mode == 'Secrets')",
        message: 'spec.tls.secrets is required with spec.tls.mode Secrets, and not allowed with any other mode',
        fieldPath: '.secrets',
      },
      {
        rule: "!has(self.extraNames) || self.mode != 'Disabled'",
        message: 'spec.tls.extraNames is not allowed with spec.tls.mode Disabled, which has no certificates',
        fieldPath: '.extraNames',
      },
      {
        rule: "!has(self.clientWithoutName) || self.mode in ['Managed', 'CertManager']",
        message:
          'spec.tls.clientWithoutName is allowed only with spec.tls.mode Managed or CertManager, in which the operator orders the certificates',
        fieldPath: '.clientWithoutName',
      },
    ),
  },
);

export type TlsSpec = Type.Static<typeof tlsSpec>;
