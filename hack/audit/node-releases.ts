/** Looks in Node.js' list of releases for security fixes that the project's Node.js lacks. */
import { setGlobalProxyFromEnv } from 'node:http';

const TIMEOUT_MS = 60_000;

interface NodeRelease {
  /** Such as v26.15.0. */
  readonly version: string;
  readonly security: boolean;
}

async function readReleases(url: string, env: NodeJS.ProcessEnv): Promise<readonly NodeRelease[]> {
  const endProxy = setGlobalProxyFromEnv(env);
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (!response.ok) throw new Error(`status ${response.status}`);
    return [...((await response.json()) as NodeRelease[])];
  } finally {
    endProxy();
  }
}

/** The newer security releases in the line of `version`. Rejects if the list cannot tell. */
export async function listMissedFixes(version: string, env: NodeJS.ProcessEnv): Promise<string[]> {
  const url = `${(env['NODEJS_ORG_MIRROR'] || 'https://nodejs.org/dist').replace(/\/$/, '')}/index.json`;
  const cure = 'Name a mirror of https://nodejs.org/dist in NODEJS_ORG_MIRROR';
  const releases = await readReleases(url, env).catch(({ message, cause }: Error) => {
    throw new Error(`Node.js' list of releases cannot be read (${(cause as Error)?.message ?? message}). ${cure}`);
  });
  const own = `v${version}`;
  if (!releases.some((release) => release.version === own))
    throw new Error(`Node.js' list of releases lacks ${own}, so it is out of date. ${cure}`);
  const line = `${own.split('.')[0]}.`;
  const isNewer = (other: string) => other.localeCompare(own, 'en', { numeric: true }) > 0;
  return releases.flatMap(({ version: one, security }) =>
    security && one.startsWith(line) && isNewer(one) ? one : [],
  );
}
