/**
 * Gets the packages of one Debian suite from a mirror. It needs no apt, so each distribution gets the same programs.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { buffer, text } from 'node:stream/consumers';
import { getCACertificates } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import * as xzModule from 'xz-decompress';
import { run } from './command.ts';
import { Failure } from './failure.ts';
import { type Architecture, debianSuite } from './parts.ts';

const MAX_REDIRECTS = 5;
const SILENCE_MS = 60_000;

export const debianMirror = (): string =>
  (process.env['DEBIAN_MIRROR'] || 'https://deb.debian.org/debian').replace(/\/+$/, '');

const mirrorFailure = (what: string) =>
  new Failure('DOWNLOAD_FAILED', `Debian's mirror ${what}: set HTTPS_PROXY, or name another mirror in DEBIAN_MIRROR`);

/** `fetch` would obey HTTPS_PROXY only if the whole process did, which also speaks to the local Kubernetes. */
async function get(address: string, redirects = 0): Promise<Buffer> {
  const client = address.startsWith('https:') ? https : http;
  const ca = [...getCACertificates(), ...getCACertificates('system')];
  const agent = new client.Agent({ proxyEnv: process.env, timeout: SILENCE_MS, ca });
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = client.get(address, { agent }, resolve).on('error', reject);
    request.on('timeout', () => request.destroy(new Error('no answer')));
  });
  const body = await buffer(response);
  if (response.statusCode === 200) return body;
  const { location } = response.headers;
  if (location === undefined || redirects === MAX_REDIRECTS) throw new Error(`HTTP ${response.statusCode}`);
  return get(new URL(location, address).href, redirects + 1);
}

function download(path: string): Promise<Buffer> {
  const attempt = () => get(`${debianMirror()}/${path}`);
  return attempt()
    .catch(attempt)
    .catch((error: NodeJS.ErrnoException) => {
      throw mirrorFailure(`does not give ${path} (${error.message || error.code})`);
    });
}

// Node has this CommonJS package under `default`. Jest's global setup, which becomes CommonJS itself, does not.
const xz = xzModule.default ?? xzModule;
const decompress = (bytes: Buffer) => new xz.XzReadableStream(new Blob([new Uint8Array(bytes)]).stream());

const readField = (entry: string, name: string): string => new RegExp(`^${name}: (.*)$`, 'm').exec(entry)?.[1] ?? '';

/** The suite's list of packages. */
export class PackageIndex {
  readonly #entries: ReadonlyMap<string, string>;

  static async download(architecture: Architecture): Promise<PackageIndex> {
    const packed = await download(`dists/${debianSuite}/main/binary-${architecture}/Packages.xz`);
    const list = await text(decompress(packed)).catch(() => {
      throw mirrorFailure('sends something else than its list of packages');
    });
    return new PackageIndex(list);
  }

  constructor(list: string) {
    this.#entries = new Map(list.split('\n\n').map((entry) => [readField(entry, 'Package'), entry]));
  }

  /** A package's paragraph of the list. */
  describe(name: string): string {
    const entry = this.#entries.get(name);
    if (entry === undefined) throw mirrorFailure(`has no package ${name} in ${debianSuite}`);
    return entry;
  }

  /** These packages, and all shared libraries that they load. The C library is the host's, like the linker. */
  addLibraries(names: readonly string[]): string[] {
    const all = new Set(names);
    for (const name of all)
      for (const needed of ['Pre-Depends', 'Depends'].map((field) => readField(this.describe(name), field)))
        for (const [library] of needed.matchAll(/(?<=^|, )lib(?!c6\b|js-)[\w.+-]+/g)) all.add(library);
    return [...all];
  }

  /** Writes the files of these packages below `root`. None of their scripts runs. */
  async unpack(names: readonly string[], root: string): Promise<void> {
    mkdirSync(root, { recursive: true });
    const tar = `${root}.tar`;
    for (const bytes of await Promise.all(names.map((name) => this.#downloadPackage(name)))) {
      await writeFile(tar, readTar(bytes));
      await run('tar', ['-xf', tar, '--keep-directory-symlink', '--no-same-owner', '-C', root]);
      rmSync(tar);
    }
  }

  async #downloadPackage(name: string): Promise<Buffer> {
    const entry = this.describe(name);
    const bytes = await download(readField(entry, 'Filename'));
    if (createHash('sha256').update(bytes).digest('hex') !== readField(entry, 'SHA256'))
      throw mirrorFailure(`sends ${name} with a wrong checksum`);
    return bytes;
  }
}

/** A package is an archive of `ar`: 8 bytes, and then files of even length, each after a header of 60 bytes. */
function readTar(archive: Buffer): Buffer | AsyncIterable<Uint8Array> {
  for (let at = 8; at < archive.length;) {
    const header = archive.toString('latin1', at, at + 60);
    const end = at + 60 + Number(header.slice(48, 58));
    const file = archive.subarray(at + 60, end);
    if (header.startsWith('data.tar.xz')) return decompress(file);
    if (header.startsWith('data.tar.gz')) return gunzipSync(file);
    at = end + (end % 2);
  }
  throw mirrorFailure('sends a package without data.tar.xz or data.tar.gz');
}
