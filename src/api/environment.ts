/**
 * Variables and volumes for the containers of a pod. The shapes are Kubernetes' own, as far as Pod Security
 * `restricted` allows them.
 */
import * as Type from 'typebox';
import { plainNamePattern } from './names.ts';
import {
  beginsWithNumber,
  CHEAP_RULE,
  choice,
  flag,
  integer,
  isParsable,
  keyOfData,
  listOf,
  mapOf,
  nameOf,
  quantity,
  quantityTakes,
  type Rule,
  rules,
  spelled,
  text,
} from './schema.ts';

const dataKey = (description: string) => Type.String({ description, minLength: 1, maxLength: 253, ...keyOfData });

const optional = Type.Optional(
  flag('Whether the pod also starts if the object or key does not exist. Default: false.'),
);

const valueFromKey = (what: string) =>
  Type.Optional(
    Type.Object(
      { name: nameOf(`The name of the ${what}.`), key: dataKey(`The key in the ${what}.`), optional },
      { description: `A key of a ${what} in this namespace.` },
    ),
  );

const variable = Type.Object(
  {
    name: Type.String({
      description: 'The name of the variable.',
      minLength: 1,
      maxLength: 253,
      ...spelled(
        '^[-._a-zA-Z][-._a-zA-Z0-9]*$',
        'must be a name of letters, digits, "-", "_" and ".", and not begin with a digit',
      ),
    }),
    value: Type.Optional(
      text('The value. $(NAME) is replaced with the value of a variable that is defined earlier.', 32_768),
    ),
    valueFrom: Type.Optional(
      Type.Object(
        {
          secretKeyRef: valueFromKey('Secret'),
          configMapKeyRef: valueFromKey('ConfigMap'),
          fieldRef: Type.Optional(
            Type.Object(
              { fieldPath: text('The path of the field, such as status.hostIP.', 512) },
              { description: 'A field of the pod.' },
            ),
          ),
        },
        { description: 'The source of the value, instead of value.' },
      ),
    ),
  },
  {
    description: 'An environment variable.',
    ...rules({
      rule: "self.name == 'RAFTSMAN_STORE_PATIENCE' || !(self.name.startsWith('ETCD_') || self.name.startsWith('RAFTSMAN_'))",
      message:
        'spec.podTemplate.env must not have variables that begin with ETCD_ or RAFTSMAN_: set flags of the engine in spec.engine.flags',
    }),
  },
);

export const env = listOf(variable, {
  description:
    "Environment variables for all containers, such as HTTPS_PROXY. They cannot replace the operator's own variables. Names that begin with ETCD_ or RAFTSMAN_ are refused, because flags of the engine belong into spec.engine.flags. The exception is RAFTSMAN_STORE_PATIENCE: how long pods wait for a store that does not answer, in seconds. Default: 60. etcd itself never uses a proxy, but its init container and embedded members do.",
  maxItems: 64,
  keys: ['name'],
});

const dataSource = (what: string) =>
  Type.Optional(
    Type.Object({ name: nameOf(`The name of the ${what}.`), optional }, { description: `All keys of a ${what}.` }),
  );

export const envFrom = listOf(
  Type.Object(
    {
      prefix: Type.Optional(text('A prefix for the names of the variables, before the key.', 253)),
      secretRef: dataSource('Secret'),
      configMapRef: dataSource('ConfigMap'),
    },
    { description: 'A Secret or ConfigMap whose keys become variables.' },
  ),
  { description: 'Secrets and ConfigMaps whose keys become environment variables in all containers.', maxItems: 16 },
);

const mode = (description: string) => Type.Optional(integer(description, { minimum: 0, maximum: 0o777 }));
const modes = mode(
  'The permissions of the files. In YAML write them as an octal number, such as 0440; in JSON as a decimal one, such as 288. Default: 0644.',
);

const itemsOf = (key: Type.TString) =>
  Type.Optional(
    listOf(
      Type.Object(
        {
          key,
          path: text('The path of the file, relative to the volume.', 512),
          mode: mode('The permissions of this file. Default: those in defaultMode.'),
        },
        { description: 'A key, and the file for it.' },
      ),
      {
        description: 'The keys that become files. Default: all keys, with the key as the name of the file.',
        maxItems: 64,
      },
    ),
  );

const items = itemsOf(dataKey('The key.'));
/**
 * These items have no rule. They are in lists within lists within lists, so there may be very many, and the API server
 * would refuse the cost of a rule on each. It checks them in the pods.
 */
const projectedItems = itemsOf(text('The key.', 253));

const configMap = { name: nameOf('The name of the ConfigMap.'), optional };

const projection = Type.Object(
  {
    secret: Type.Optional(
      Type.Object(
        { name: nameOf('The name of the Secret.'), items: projectedItems, optional },
        { description: 'Keys of a Secret.' },
      ),
    ),
    configMap: Type.Optional(
      Type.Object({ ...configMap, items: projectedItems }, { description: 'Keys of a ConfigMap.' }),
    ),
    serviceAccountToken: Type.Optional(
      Type.Object(
        {
          audience: Type.Optional(
            text(
              "The audience of the token, such as the URL of a cloud's token service. Default: the API server.",
              1024,
            ),
          ),
          expirationSeconds: Type.Optional(
            integer('The lifetime of the token, in seconds. It is renewed before it expires. Default: 3600.', {
              minimum: 600,
              maximum: 2 ** 31 - 1,
            }),
          ),
          path: text('The path of the file, relative to the volume.', 512),
        },
        { description: "A token of the pod's ServiceAccount, for example for a cloud identity." },
      ),
    ),
  },
  { description: 'One source of files.' },
);

const sources = {
  secret: Type.Object(
    { secretName: nameOf('The name of the Secret.'), items, defaultMode: modes, optional },
    { description: 'A Secret whose keys become files.' },
  ),
  configMap: Type.Object(
    { ...configMap, items, defaultMode: modes },
    { description: 'A ConfigMap whose keys become files.' },
  ),
  emptyDir: Type.Object(
    {
      medium: Type.Optional(
        choice(
          ['', 'Memory'],
          'The storage medium. Memory: the files are kept in memory, and count as memory of the pod. Default: the disk of the node.',
        ),
      ),
      // The list of volumes checks the rest, in `checkSizeLimits`.
      sizeLimit: Type.Optional(
        quantity('The largest size of the folder, such as 1Gi. Default: no limit.', { [CHEAP_RULE]: beginsWithNumber }),
      ),
    },
    { description: 'An empty folder that is deleted with the pod.' },
  ),
  projected: Type.Object(
    {
      defaultMode: modes,
      sources: listOf(projection, { description: 'The sources of the files.', maxItems: 16 }),
    },
    { description: 'Keys of several Secrets and ConfigMaps, and tokens, in one folder.' },
  ),
  persistentVolumeClaim: Type.Object(
    {
      claimName: nameOf('The name of the PersistentVolumeClaim.'),
      readOnly: Type.Optional(flag('Whether the volume is mounted read-only. Default: false.')),
    },
    { description: 'A PersistentVolumeClaim in this namespace. All pods must be able to mount it at the same time.' },
  ),
  csi: Type.Object(
    {
      driver: nameOf('The name of the CSI driver, such as secrets-store.csi.k8s.io.'),
      readOnly: Type.Optional(flag('Whether the volume is mounted read-only. Default: false.')),
      fsType: Type.Optional(text('The type of the file system, such as ext4. Default: that of the driver.', 64)),
      volumeAttributes: Type.Optional(
        mapOf(text('The value of the setting.', 4096), { description: 'Settings for the driver.', maxProperties: 32 }),
      ),
      nodePublishSecretRef: Type.Optional(
        Type.Object(
          { name: nameOf('The name of the Secret.') },
          { description: 'The Secret that the driver needs to mount the volume.' },
        ),
      ),
    },
    { description: 'A volume that a CSI driver creates for the pod.' },
  ),
};

const optionalSources = {
  secret: Type.Optional(sources.secret),
  configMap: Type.Optional(sources.configMap),
  emptyDir: Type.Optional(sources.emptyDir),
  projected: Type.Optional(sources.projected),
  persistentVolumeClaim: Type.Optional(sources.persistentVolumeClaim),
  csi: Type.Optional(sources.csi),
};

/** Names of volumes that the operator itself gives to pods. */
const taken = ['data', 'store', 'store-ca', 'certificates', 'job-tmp'];

const MAX_VOLUMES = 32;

/** The rule for half of the volumes, from this index on. Before Kubernetes 1.34, one rule for all costs too much. */
function checkSizeLimits(first: number): Rule {
  const indexes = Array.from({ length: MAX_VOLUMES / 2 }, (_, at) => first + at);
  const limit = 'self[i].emptyDir.sizeLimit';
  return {
    rule: `[${indexes.join(', ')}].all(i, i >= size(self) || !has(self[i].emptyDir) || !has(${limit}) || ${isParsable(limit)})`,
    message: `spec.podTemplate.volumes.emptyDir.sizeLimit ${quantityTakes}`,
  };
}

export const volumes = listOf(
  Type.Object(
    {
      name: Type.String({
        description: 'The name of the volume, for volumeMounts.',
        minLength: 1,
        maxLength: 63,
        ...spelled(plainNamePattern, 'must be a name of lower-case letters, digits and "-"'),
      }),
      ...optionalSources,
    },
    {
      description: `A volume: its name, and exactly one of ${Object.keys(sources).join(', ')}.`,
      ...rules(
        {
          rule: `[${Object.keys(sources)
            .map((name) => `has(self.${name})`)
            .join(', ')}].exists_one(set, set)`,
          message: `spec.podTemplate.volumes must each have exactly one of ${Object.keys(sources).join(', ')}`,
        },
        {
          rule: `!(self.name in [${taken.map((name) => `'${name}'`).join(', ')}])`,
          message: `spec.podTemplate.volumes must not have the names ${taken.join(', ')}: the operator uses them for its own volumes`,
        },
      ),
    },
  ),
  {
    description: 'Extra volumes for the pods.',
    maxItems: MAX_VOLUMES,
    keys: ['name'],
    rules: [0, MAX_VOLUMES / 2].map(checkSizeLimits),
  },
);

/** Paths where the operator itself mounts volumes. */
const own = ['/var/lib/raftsman', '/etc/raftsman', '/store', '/store-ca'];

export const volumeMounts = listOf(
  Type.Object(
    {
      name: text('The name of the volume in volumes.', 63),
      mountPath: Type.String({
        description: 'The folder in the container where the volume is mounted.',
        minLength: 1,
        maxLength: 512,
        ...spelled('^/[^:]*$', 'must be a path that begins with "/" and has no ":"'),
      }),
      subPath: Type.Optional(text('The file or folder of the volume to mount. Default: the whole volume.', 512)),
      readOnly: Type.Optional(flag('Whether the volume is mounted read-only. Default: false.')),
    },
    {
      description: 'A volume, and the folder where it is mounted.',
      ...rules({
        rule: `!['${own.join("', '")}'].exists(path, self.mountPath == path || self.mountPath.startsWith(path + '/'))`,
        message: `spec.podTemplate.volumeMounts must not be in ${own.join(', ')}: the operator uses these folders itself`,
      }),
    },
  ),
  { description: 'Where volumes are mounted in all containers.', maxItems: 32, keys: ['mountPath'] },
);
