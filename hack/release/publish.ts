/** Signs a finished release, and moves it to the real registry. The version's tags come last, and never move. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../src/base/version.ts';
import { explain, type Part, parts, type Release } from './release.ts';

type Target = Pick<Release, 'tools' | 'repositories'>;

/** Sigstore's public log would learn of private releases. The older format is the one that cosign 2 reads as well. */
const signing = ['--yes', '--tlog-upload=false', '--use-signing-config=false', '--new-bundle-format=false'];

export async function signFiles({ tools, files, key }: Release): Promise<void> {
  const hash = (name: string) =>
    createHash('sha256')
      .update(readFileSync(join(files, name)))
      .digest('hex');
  const lines = readdirSync(files)
    .sort()
    .map((name) => `${hash(name)}  ${name}\n`);
  const checksums = join(files, 'checksums.txt');
  writeFileSync(checksums, lines.join(''));
  await tools.cosign('sign-blob', ...signing, `--key=${key}`, `--output-signature=${checksums}.sig`, checksums);
}

/** The digest under the version's tag. Undefined only if the registry says that there is none. */
function findTagged({ tools }: Target, repository: string): Promise<string | undefined> {
  const advice = `${repository} refuses or does not answer: check that name, log in with docker login, and create the repository if your registry needs that`;
  return tools
    .crane('digest', `${repository}:${version}`)
    .catch((error: Error) =>
      /MANIFEST_UNKNOWN|NAME_UNKNOWN|NOT_FOUND|404 Not Found/.test(error.message) ? undefined : explain(advice)(error),
    );
}

const taken = (name: string) =>
  new Error(
    `${name}:${version} exists already, and a release never changes: raise the version, or use another REGISTRY`,
  );

/** The chart's tag is the last write of a release. */
export async function refuseReleased(target: Target): Promise<void> {
  const { chart } = target.repositories;
  if ((await findTagged(target, chart)) !== undefined) throw taken(chart);
}

export async function publish(
  release: Target & Pick<Release, 'key' | 'staging'>,
  digests: Readonly<Record<Part, string>>,
): Promise<void> {
  const { tools, repositories, staging, key } = release;
  await refuseReleased(release);
  const all: { from: string; to: string; isTagged: boolean }[] = [];
  for (const part of Object.keys(parts) as Part[]) {
    const [repository, digest] = [repositories[part], digests[part]];
    // A run that ended between two tags has left this very digest.
    const tagged = await findTagged(release, repository);
    if (tagged !== undefined && tagged !== digest) throw taken(repository);
    all.push({
      from: `${staging}/${parts[part]}@${digest}`,
      to: `${repository}@${digest}`,
      isTagged: tagged === digest,
    });
  }

  const stop = (state: string) =>
    explain(
      `the registry has refused a write or gone away. ${state}. Check that the repositories exist and that you may push, and run the same command again`,
    );
  const untagged = stop(`This run has tagged nothing as ${version}`);
  for (const part of all) {
    await tools.crane('copy', part.from, part.to).catch(untagged);
    await tools.cosign('sign', ...signing, `--key=${key}`, part.to).catch(untagged);
  }
  for (const part of all.filter(({ isTagged }) => !isTagged))
    await tools
      .crane('tag', part.to, version)
      .catch(stop('Image and charts are whole and signed, but a tag is missing'));
}
