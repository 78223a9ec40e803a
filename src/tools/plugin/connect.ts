/**
 * `connect`: forwards a port to a member, and runs a shell or a command in which etcdctl finds address and certificates
 * by itself.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { isExternal, type RaftCluster } from '../../api/cluster.ts';
import { quoteWord } from '../../base/quote-word.ts';
import type { Named } from '../../operator/health/shown.ts';
import { wantsUsers } from '../../operator/resources/clients/users-state.ts';
import { findUser } from './connect-user.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { ownLibraryPath } from './library-path.ts';
import { MemberForward, readCertificates } from './member-forward.ts';
import { Failure, type Session } from './session.ts';

const VERSION_MS = 10_000;
const USERS_HINT = 'This cluster has users. If it denies you, connect with --root or --client NAME.';

type Variables = Record<string, string>;

export async function connect(
  session: Session,
  { words: [name = ''], rest, flags }: PluginCommand,
): Promise<number | undefined> {
  const { screen, signal } = session;
  const cluster = await ownCluster(session, name);
  const { certificate, login } = await findUser(session, cluster);
  const namesUser = flags.root === true || flags.client !== undefined;
  const mayBeDenied = wantsUsers(cluster) && !namesUser;
  // Only this user can read the folder.
  const folder = await mkdtemp(join(tmpdir(), 'raftsman-connect-'));
  const forward = new MemberForward(session, 'connect');
  try {
    const certificates = await certificatesIn(folder, session, cluster, certificate);
    const { member, url: address } = await forward.open(cluster);
    const variables = {
      ...(needsApiVariable() && { ETCDCTL_API: '3' }),
      ETCDCTL_ENDPOINTS: address,
      ...certificates,
      ...(login && { ETCDCTL_USER: login.name, ETCDCTL_PASSWORD: login.password }),
    };
    if (flags.output && rest.length === 0) {
      screen.item({ ...session.ref(name), member, variables }, flags.output);
      if (!signal.aborted) await once(signal, 'abort');
      return undefined;
    }
    const path = await pathWithClient(folder);
    if (rest.length === 0) {
      const client =
        path === undefined ? 'etcdctl' : 'A small etcdctl of ours (get, put, del, member list, endpoint status)';
      screen.tell(`${client} reaches ${member} at ${address} in this shell. Type exit to leave it.`);
      if (mayBeDenied) screen.tell(USERS_HINT);
    }
    // Variables that are meant for another etcd must not mix with these.
    const inherited = Object.entries(process.env).filter(
      ([key]) =>
        !/^ETCDCTL_(API|CACERT|CERT|KEY|INSECURE_.*|DISCOVERY_.*)$/.test(key) &&
        !(namesUser && /^ETCDCTL_(USER|PASSWORD)$/.test(key)),
    );
    const env = {
      ...Object.fromEntries(inherited),
      ...variables,
      ...(path && { PATH: path }),
      RAFTSMAN_CLUSTER: `${session.namespace}/${name}`,
    };
    const status = await run(rest.length > 0 ? rest : [process.env['SHELL'] || 'sh'], env);
    if (mayBeDenied && rest.length > 0 && status !== 0) screen.tell(USERS_HINT);
    return status;
  } finally {
    forward.close();
    await rm(folder, { recursive: true, force: true });
  }
}

async function ownCluster(session: Session, name: string): Promise<RaftCluster> {
  const cluster = await session.cluster(name);
  if (!isExternal(cluster)) return cluster;
  throw new Failure(
    `Raftsman does not run the members of ${name}, so it has no pod to connect to. They are at ${cluster.spec.external.endpoints.join(', ')}`,
  );
}

async function certificatesIn(
  folder: string,
  session: Session,
  cluster: RaftCluster,
  secret: Named,
): Promise<Variables> {
  const found = await readCertificates(session, cluster, secret.name, secret.namespace);
  if (found === undefined) return {};
  const { ca, cert, key, serverName } = found;
  const variables: Variables = {};
  for (const [variable, file, content] of [
    ['ETCDCTL_CACERT', 'ca.crt', ca],
    ['ETCDCTL_CERT', 'tls.crt', cert],
    ['ETCDCTL_KEY', 'tls.key', key],
  ] as const) {
    variables[variable] = join(folder, file);
    await writeFile(join(folder, file), content, { mode: 0o600 });
  }
  if (serverName === undefined) return variables;
  // etcdctl cannot be told another name than localhost. Kubernetes vouches for the pod instead.
  return { ...variables, ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'true', RAFTSMAN_SERVER_NAME: serverName };
}

/**
 * Until 3.3, etcdctl speaks the old API without ETCDCTL_API, and then has no command `version`. Since 3.6, it warns
 * about the variable.
 */
function needsApiVariable(): boolean {
  const { status } = spawnSync('etcdctl', ['version'], {
    env: { PATH: process.env['PATH'], HOME: process.env['HOME'] },
    stdio: 'ignore',
    timeout: VERSION_MS,
  });
  return status !== null && status !== 0;
}

/** A PATH with our small client. Undefined if the machine has etcdctl. */
async function pathWithClient(folder: string): Promise<string | undefined> {
  const path = process.env['PATH'] ?? '';
  if (path.split(delimiter).some((each) => existsSync(join(each, 'etcdctl')))) return undefined;
  const self = [process.execPath, ...process.execArgv, process.argv[1]!].map(quoteWord).join(' ');
  const libraries = ownLibraryPath === undefined ? '' : `export LD_LIBRARY_PATH=${quoteWord(ownLibraryPath)}\n`;
  await writeFile(join(folder, 'etcdctl'), `#!/bin/sh\n${libraries}exec ${self} small-etcdctl "$@"\n`, { mode: 0o700 });
  return `${path}${delimiter}${folder}`;
}

/** Resolves to the command's exit status, as a shell would report it. */
async function run([program = '', ...args]: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  const child = spawn(program, args, { env, stdio: 'inherit' });
  // The terminal sends Ctrl-C to the command itself, which decides whether to end.
  process.on('SIGINT', () => {});
  for (const name of ['SIGTERM', 'SIGHUP'] as const) process.on(name, () => child.kill(name));
  const [status, signal] = await once(child, 'exit').catch((error: NodeJS.ErrnoException) => {
    throw new Failure(`${program} cannot be started (${error.code})`);
  });
  return status ?? 128 + constants.signals[signal as NodeJS.Signals];
}
