/**
 * Looks for known vulnerabilities in the packages of a bundle. They are devDependencies, so `npm audit` in the project
 * would either skip them or mix them with the test tools. It gets a lock file with only these packages instead.
 */
import { execFile } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { lockedNodeVersion } from '../release/locked-node.ts';
import { listMissedFixes } from './node-releases.ts';

/**
 * A mirror without advisories may call every package clean. This one is not (CVE-2021-44906). It is never installed.
 */
export const CANARY = { name: 'minimist', version: '1.2.5' };
const CANARY_FOLDER = `node_modules/${CANARY.name}`;
const TIMEOUT_MS = 300_000;

/** By their folders, as in a lock file. */
type Packages = Record<string, { readonly name: string; readonly version: string }>;

interface Finding {
  readonly nodes: readonly string[];
  readonly via: readonly { readonly severity: string; readonly title: string; readonly url: string }[];
}

const notScanned = (why: string) => new Error(`the scan for vulnerabilities could not run: ${why}`);

function readBundled(app: string): Packages {
  const files = globSync('bundled/**/package.json', { cwd: app });
  return Object.fromEntries(files.map((file) => [dirname(file), JSON.parse(readFileSync(join(app, file), 'utf8'))]));
}

async function askNpm(packages: Packages, env: NodeJS.ProcessEnv): Promise<Finding[]> {
  const cwd = mkdtempSync(join(tmpdir(), 'raftsman-audit-'));
  writeFileSync(join(cwd, 'package.json'), '{}');
  writeFileSync(
    join(cwd, 'package-lock.json'),
    JSON.stringify({ lockfileVersion: 3, packages: { '': {}, ...packages } }),
  );
  const words = ['audit', '--json', '--no-update-notifier', '--include=dev', '--include=optional', '--include=peer'];
  // npm ends with 1 both for findings and for failures, so only its report counts.
  const [report, complaint] = await new Promise<[string, string]>((resolve) =>
    execFile('npm', words, { cwd, env, timeout: TIMEOUT_MS }, (error, stdout, stderr) =>
      resolve([stdout, stderr.trim() || String(error)]),
    ),
  );
  rmSync(cwd, { recursive: true, force: true });
  try {
    return Object.values(JSON.parse(report).vulnerabilities);
  } catch {
    throw notScanned(complaint);
  }
}

async function auditNode(env: NodeJS.ProcessEnv): Promise<string[]> {
  const version = lockedNodeVersion();
  const missed = await listMissedFixes(version, env).catch((error: Error) => {
    throw notScanned(error.message);
  });
  return missed.map(
    (fix) => `Node.js ${version} lacks the security release ${fix}: update package.json and the Dockerfile`,
  );
}

/** Resolves to the number of packages if all are clean, and so is Node.js. `app`: the output of esbuild.config.js. */
export async function auditBundle(app: string, env = process.env): Promise<number> {
  const bundled = readBundled(app);
  const count = Object.keys(bundled).length;
  if (count === 0) throw notScanned(`${app} lists no package`);
  const findings = await askNpm({ ...bundled, [CANARY_FOLDER]: CANARY }, env);
  if (!findings.some(({ nodes }) => nodes.includes(CANARY_FOLDER)))
    throw notScanned('npm is offline, or its registry has no advisories');
  const lines = findings.flatMap(({ nodes, via }) =>
    nodes
      .flatMap((folder) => bundled[folder] ?? [])
      .flatMap(({ name, version }) =>
        via.map(({ severity, title, url }) => `${name} ${version} (${severity}): ${title} ${url}`),
      ),
  );
  lines.push(...(await auditNode(env)));
  if (lines.length > 0) throw new Error(`Node.js or bundled packages have known vulnerabilities:\n${lines.join('\n')}`);
  return count;
}
