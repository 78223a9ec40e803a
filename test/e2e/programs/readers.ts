/** Vault, Traefik and Milvus. Each gets a state that is named by a word, and is asked which one it serves. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseDocument } from 'yaml';
import { productPrograms } from '../../../hack/kubernetes/products.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../../hack/kubernetes/ready.ts';
import { milvusFiles } from '../../clients/packages.ts';
import { until } from '../../setup/until.ts';
import type { Kubectl } from '../kubectl.ts';
import { ask, fileOf, Program } from './program.ts';

export interface Reader {
  readonly program: Program;
  set(word: string): Promise<unknown>;
  /** Rejects while the program does not serve. */
  get(): Promise<string>;
}

const words = ['before', 'after', 'last'] as const;

/** The page's values for the application's chart. The program gets what the chart would make of them. */
const valuesOf = (application: string) => parse(fileOf(application, `${application}-values.yaml`));

async function askJson(...request: Parameters<typeof ask>) {
  const answer = await ask(...request);
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${request[0]}: ${answer.status} ${text}`);
  return JSON.parse(text || '{}');
}

export async function startVault(where: Kubectl): Promise<Reader> {
  const program = await Program.beside(where, 'vault');
  const url = `http://${program.ip}:8200`;
  const { ha, extraSecretEnvironmentVars } = valuesOf('vault').server;
  // The program has no ServiceAccount with which it could label its pod.
  const config = ha.config.replace(/^service_registration .*\n/m, '');
  writeFileSync(join(program.folder, 'vault.hcl'), `${config}api_addr = "${url}"\ndisable_mlock = true\n`);
  const variables = extraSecretEnvironmentVars.map(({ envName, secretKey }: Record<string, string>) => ({
    name: envName,
    valueFrom: { secretKeyRef: { key: secretKey } },
  }));
  program.keep({ command: [join(await productPrograms(), 'vault'), 'server', '-config=vault.hcl'], variables });
  const patiently = { everyMs: 1_000, seen: program.log };
  await until('Vault', () => askJson(`${url}/v1/sys/init`), patiently);
  const { keys, root_token } = await askJson(`${url}/v1/sys/init`, { secret_shares: 1, secret_threshold: 1 });
  const call = async (path: string, body?: object) => {
    // The test stands in for an auto-unseal. A Vault that is not sealed ignores this.
    await askJson(`${url}/v1/sys/unseal`, { key: keys[0] });
    return askJson(`${url}/v1/${path}`, body, { 'x-vault-token': root_token });
  };
  await until('a mount', () => call('sys/mounts/kv', { type: 'kv' }), patiently);
  return { program, set: (word) => call('kv/secret', { word }), get: async () => (await call('kv/secret')).data.word };
}

/** `put` writes a key as root, since Traefik only reads. */
export async function startTraefik(
  where: Kubectl,
  put: (key: string, value: string) => Promise<unknown>,
): Promise<Reader> {
  const program = await Program.beside(where, 'traefik');
  // A new cluster has its users before all its members answer.
  await until('its router', () => put('traefik/http/routers/shop/service', 'noop@internal'), { everyMs: 2_000 });
  const { env: variables, additionalArguments } = valuesOf('traefik');
  // The chart always passes flags, and Traefik then ignores its own variables.
  const flags = [
    `--entryPoints.web.address=${program.ip}:8000`,
    '--global.checkNewVersion=false',
    '--global.sendAnonymousUsage=false',
  ];
  const traefik = join(await unpackPackages(['traefik=3.7.1'], toStderr()), 'traefik');
  program.keep({ command: [traefik, ...flags, ...additionalArguments], variables });
  return {
    program,
    set: (word) => put('traefik/http/routers/shop/rule', `Path(\`/${word}\`)`),
    async get() {
      const answers = await Promise.all(words.map((word) => ask(`http://${program.ip}:8000/${word}`)));
      return words.filter((_, at) => answers[at]!.status === 418).join();
    },
  };
}

/** Each word adds a collection, and the state is the last of them. */
export async function startMilvus(where: Kubectl): Promise<Reader> {
  const [program, files] = await Promise.all([Program.beside(where, 'milvus'), milvusFiles()]);
  const { folder, ip } = program;
  const defaults = readFileSync(join(files, 'config.yaml.template'), 'utf8')
    .replace(/\{\{ [\w()]+: (\S+) \}\}/g, '$1')
    .replace(/\{\{ (\w+) \}\}/g, `${folder}/$1`);
  mkdirSync(join(folder, 'configs'));
  // The chart writes default.yaml and user.yaml. This Milvus is older, and reads only milvus.yaml.
  const { externalEtcd, extraConfigFiles } = valuesOf('milvus');
  const config = parseDocument(defaults, { uniqueKeys: false });
  config.setIn(['etcd', 'endpoints'], externalEtcd.endpoints.join());
  for (const [name, value] of Object.entries(parse(extraConfigFiles['user.yaml']).etcd.ssl))
    config.setIn(['etcd', 'ssl', name], value);
  writeFileSync(join(folder, 'configs/milvus.yaml'), String(config));
  writeFileSync(join(folder, 'configs/glog.conf'), readFileSync(join(files, 'glog.conf')));
  const env = {
    DEPLOY_MODE: 'STANDALONE',
    // Unlike the image, this package would start an etcd of its own.
    ETCD_USE_EMBED: 'false',
    MILVUS_RUN_DIR: folder,
    LD_LIBRARY_PATH: join(files, 'bin'),
    LOG_FILE_ROOTPATH: '',
  };
  program.keep({ command: [join(files, 'bin/milvus'), 'run', 'standalone'], env });
  const call = async (path: string, body?: object) => {
    const { code, data, message } = await askJson(`http://${ip}:19530/v1/vector/${path}`, body);
    if (code !== 200) throw new Error(`Milvus: ${message}`);
    return data;
  };
  return {
    program,
    // A restart may cut off the answer to an attempt that has worked.
    set: async (word) =>
      (await call('collections')).includes(word) || call('collections/create', { collectionName: word, dimension: 32 }),
    async get() {
      const listed: string[] = await call('collections');
      const expected = words.slice(0, listed.length);
      return expected.every((word) => listed.includes(word)) ? (expected.at(-1) ?? '') : listed.join();
    },
  };
}
