/** `spec.s3` of a RaftSnapshotStore. */
import * as Type from 'typebox';
import { choice, exactlyOne, flag, listOf, nameOf, rules } from './schema.ts';
import { secretKey } from './store-fields.ts';

const trusted = (kind: string) =>
  Type.Object(
    {
      name: nameOf(`The name of the ${kind}, in this namespace.`),
      key: secretKey(`The key in the ${kind} that has the certificates.`, 'ca.crt'),
    },
    { description: `A ${kind} with CA certificates in PEM format.` },
  );

const ca = exactlyOne(
  'spec.s3.ca',
  { configMap: trusted('ConfigMap'), secret: trusted('Secret') },
  {
    description:
      "The private CA of the server's certificate: exactly one of configMap and secret. It is trusted in addition to public CAs. Default: only public CAs.",
  },
);

const proxy = Type.Object(
  {
    url: Type.String({
      description:
        'The URL of the proxy, such as http://proxy.example.org:3128. All who may read the store see it, so set HTTPS_PROXY from a Secret if it needs a password.',
      minLength: 8,
      maxLength: 1024,
      ...rules({
        rule: "self.matches(r'^https?://[^\\s/?#]+/?$')",
        message:
          'spec.s3.proxy.url must be a URL that begins with http:// or https://, without a path, such as http://proxy.example.org:3128',
      }),
    }),
    noProxy: Type.Optional(
      listOf(
        Type.String({
          description: 'A host, a domain with all hosts in it, an address or an address range such as 10.0.0.0/8.',
          minLength: 1,
          maxLength: 253,
        }),
        {
          description:
            'Servers to connect to directly, without the proxy: hosts, domains with all hosts in them, addresses, and address ranges such as 10.0.0.0/8.',
          maxItems: 64,
          set: true,
        },
      ),
    ),
  },
  {
    description:
      'A proxy on the way to the server. Default: the environment variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY of the operator and of the pods.',
  },
);

const encryption = Type.Object(
  {
    algorithm: choice(
      ['AES256', 'aws:kms', 'aws:kms:dsse'],
      "How the server encrypts archives. AES256: with the server's own keys. aws:kms: with a key in AWS KMS. aws:kms:dsse: twice, with a key in AWS KMS.",
    ),
    kmsKeyId: Type.Optional(
      Type.String({
        description: "The ID, ARN or alias of the KMS key. Default: the account's key for S3.",
        minLength: 1,
        maxLength: 2048,
      }),
    ),
    bucketKey: Type.Optional(
      flag("Whether to use an S3 Bucket Key, which needs fewer requests to KMS. Default: the bucket's own setting."),
    ),
  },
  {
    description:
      "Server-side encryption, which each upload requests. Set it only if the bucket's policy requires that. The parts of a large archive lack the header, so use StringNotEqualsIfExists in that policy, and turn on the bucket's default encryption. SSE-C is not supported. Default: the bucket's own settings.",
    ...rules(
      {
        rule: "self.algorithm != 'AES256' || !has(self.kmsKeyId)",
        message: 'spec.s3.encryption.kmsKeyId needs algorithm aws:kms or aws:kms:dsse',
        fieldPath: '.kmsKeyId',
      },
      {
        rule: "self.algorithm == 'aws:kms' || !has(self.bucketKey)",
        message: 'spec.s3.encryption.bucketKey needs algorithm aws:kms',
        fieldPath: '.bucketKey',
      },
    ),
  },
);

export const s3 = Type.Object(
  {
    bucket: Type.String({
      description: 'The name of the bucket. It must exist.',
      minLength: 1,
      maxLength: 255,
      ...rules(
        {
          rule: "!self.matches(r'^[A-Za-z][A-Za-z0-9+.-]*://|^arn:')",
          message:
            'spec.s3.bucket must be only the name of the bucket: put the URL of the server into spec.s3.endpoint, and a path in the bucket into spec.s3.prefix',
        },
        {
          rule: "!self.matches(r'/')",
          message: 'spec.s3.bucket must be only the name of the bucket: put a path in the bucket into spec.s3.prefix',
        },
        {
          rule: "self.matches(r'^[A-Za-z0-9._:/-]+$')",
          message: 'spec.s3.bucket must be the name of a bucket: letters, digits, dots, hyphens and underscores',
        },
      ),
    }),
    prefix: Type.Optional(
      Type.String({
        description:
          'A prefix for the keys of all archives, such as backups/prod, without a slash at either end. Default: none.',
        minLength: 1,
        maxLength: 512,
        ...rules(
          {
            rule: "self.matches(r'^[^/\\x00-\\x1f]+(/[^/\\x00-\\x1f]+)*$')",
            message:
              'spec.s3.prefix must be a path such as backups/prod, with single slashes, and without a slash at either end',
          },
          {
            rule: "!self.matches(r'(^|/)[.][.]?(/|$)')",
            message: 'spec.s3.prefix must have no part that is . or ..',
          },
        ),
      }),
    ),
    endpoint: Type.Optional(
      Type.String({
        description:
          'The URL of the server, such as https://s3.example.org:9000, without the bucket. Default: AWS, in the region.',
        minLength: 1,
        maxLength: 1024,
        ...rules({
          rule: "self.matches(r'^https?://[^\\s/?#@]+(/[^\\s?#]*)?$')",
          message:
            'spec.s3.endpoint must be a URL that begins with https:// or http://, such as https://s3.example.org:9000, without credentials or a query',
        }),
      }),
    ),
    region: Type.String({
      description: 'The region of the bucket, such as eu-central-1.',
      minLength: 1,
      maxLength: 64,
      ...rules({
        rule: "self.matches(r'^[A-Za-z0-9-]+$')",
        message: 'spec.s3.region must be the short name of a region, such as eu-central-1',
      }),
      default: 'us-east-1',
    }),
    forcePathStyle: flag(
      'Whether requests have the bucket in the path of the URL, not in the host name. Most servers other than AWS need true.',
      false,
    ),
    credentialsSecret: Type.Optional(
      Type.Object(
        {
          name: nameOf('The name of the Secret, in this namespace.'),
          accessKeyIdKey: secretKey('The key in the Secret that has the access key ID.', 'AWS_ACCESS_KEY_ID'),
          secretAccessKeyKey: secretKey(
            'The key in the Secret that has the secret access key.',
            'AWS_SECRET_ACCESS_KEY',
          ),
          sessionTokenKey: Type.Optional(
            secretKey(
              'The key in the Secret that has a session token, as temporary credentials do. Renew them before they expire. Default: none.',
            ),
          ),
        },
        { description: 'The credentials for the bucket. Default: the cloud identity of the pods.' },
      ),
    ),
    ca: Type.Optional(ca),
    proxy: Type.Optional(proxy),
    encryption: Type.Optional(encryption),
  },
  { description: 'A bucket in S3, or in any server with its protocol.' },
);

export type S3Spec = Type.Static<typeof s3>;
