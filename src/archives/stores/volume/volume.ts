import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { link, open, readdir, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { makeFolder, syncFolder, writeAll } from '../../../base/durable-files.ts';
import { checkKey, checkPrefix, readFirst, readingsOf } from '../archive-key.ts';
import { listForeignFiles } from '../foreign-files.ts';
import {
  type CheckOptions,
  type ListOptions,
  type PutOptions,
  type Store,
  type StoreCallOptions,
  type StoredObject,
  StoreError,
} from '../store.ts';
import { notLockableError, type StoreOperation, stoppedError } from '../store-operation.ts';
import { translateVolume } from './volume-errors.ts';

/**
 * Prefix of files that are being written. No key has a name that begins with a dot, so they are never taken for
 * objects.
 */
const partialPrefix = '.partial-';
/** A put that was killed leaves its file. No Job goes on for so long after its last write. Milliseconds. */
const partialLifetimeMs = 60 * 60 * 1000;

const volumeCure = 'name a RaftSnapshotStore with a bucket';

/** The content of the file that tests whether the volume is writable. */
const trial = Buffer.alloc(64 * 1024, 'raftsman ');

/** A store in a folder of a mounted volume. `mount` must exist. The first put creates `path` in it. */
export class VolumeStore implements Store {
  readonly location: string;
  readonly #mount: string;
  readonly #folder: string | undefined;
  readonly #namespace: string | undefined;
  /** The volume's name for messages. */
  readonly #volume: string;

  /** `claim`: the PersistentVolumeClaim that is mounted there. */
  constructor(mount: string, path?: string, namespace?: string, claim?: string) {
    if (path !== undefined) checkKey(path);
    this.#mount = mount;
    this.#folder = path;
    this.#namespace = namespace;
    this.#volume = claim === undefined ? `the volume at ${mount}` : `PersistentVolumeClaim "${claim}"`;
    this.location = path === undefined ? mount : join(mount, path);
  }

  async put(key: string, source: AsyncIterable<Uint8Array>, options: PutOptions = {}): Promise<StoredObject> {
    if (options.lockUntil) throw notLockableError(this.#volume, volumeCure);
    const target = this.#path(checkKey(key));
    const folder = dirname(target);
    await this.check();
    await this.#attempt('write', key, () => makeFolder(folder));
    await this.#refuseOutside(folder, key);
    await sweep(folder);
    const aside = join(folder, `${partialPrefix}${randomBytes(6).toString('hex')}-${basename(target)}`);
    const file = await this.#attempt('write', key, () => open(aside, 'wx', 0o600));
    try {
      let sizeBytes = 0;
      try {
        for await (const chunk of source) {
          throwIfAborted(options.signal, key);
          sizeBytes += chunk.length;
          await this.#attempt('write', key, () => writeAll(file, chunk));
        }
        throwIfAborted(options.signal, key);
        await this.#attempt('write', key, () => file.sync());
      } finally {
        await file.close();
      }
      await this.#attempt('write', key, async () => {
        await (options.isNew === true ? nameNew(aside, target) : rename(aside, target));
        await syncFolder(folder);
      });
      return { key, sizeBytes };
    } finally {
      await rm(aside, { force: true });
    }
  }

  async get(
    key: string,
    options: StoreCallOptions & { readonly range?: { readonly start: number; readonly end?: number } } = {},
  ): Promise<{ key: string; sizeBytes: number; chunks: AsyncIterable<Uint8Array> }> {
    return readFirst(key, this.readings(key), (reading) => this.#get(reading, options));
  }

  async #get(
    key: string,
    options: StoreCallOptions & { readonly range?: { readonly start: number; readonly end?: number } },
  ): Promise<{ key: string; sizeBytes: number; chunks: AsyncIterable<Uint8Array> }> {
    const path = this.#path(key);
    await this.check();
    const file = await this.#attempt('read', key, async () => {
      await this.#refuseOutside(path, key);
      const handle = await open(path, 'r');
      if ((await handle.stat()).isFile()) return handle;
      await handle.close();
      throw Object.assign(new Error('not a file'), { code: 'EISDIR' });
    });
    const { size } = await file.stat();
    const start = options.range?.start ?? 0;
    const end = Math.min(options.range?.end ?? size - 1, size - 1);
    const chunks = async function* (this: VolumeStore): AsyncGenerator<Uint8Array> {
      // Closing the stream closes the file, also when the reader stops early.
      const stream = createReadStream(path, { fd: file, start, end: Math.max(end, start), highWaterMark: 256 * 1024 });
      try {
        if (end < start) return;
        for await (const chunk of stream as AsyncIterable<Uint8Array>) {
          throwIfAborted(options.signal, key);
          yield chunk;
        }
      } catch (error) {
        throw this.#translate('read', key, error);
      } finally {
        stream.destroy();
      }
    };
    return { key, sizeBytes: Math.max(0, end - start + 1), chunks: chunks.call(this) };
  }

  async head(key: string): Promise<StoredObject | undefined> {
    const readings = this.readings(key);
    await this.check();
    try {
      return await readFirst(key, readings, (reading) => this.#head(reading));
    } catch (error) {
      if (error instanceof StoreError && error.code === 'STORE_KEY_MISSING') return undefined;
      throw error;
    }
  }

  async #head(key: string): Promise<StoredObject> {
    return this.#attempt('look up', key, async () => {
      const found = await stat(this.#path(key));
      if (!found.isFile()) throw Object.assign(new Error('not a file'), { code: 'EISDIR' });
      return {
        key,
        sizeBytes: found.size,
        etag: `${found.ino}-${found.mtimeMs}-${found.size}`,
        modifiedAt: found.mtime,
      };
    });
  }

  async *list(prefix: string, options: ListOptions = {}): AsyncGenerator<StoredObject> {
    checkPrefix(prefix);
    await this.check();
    const keys = await this.#attempt('list', prefix, () => this.#keys(prefix, options)).catch((error: StoreError) => {
      // Nothing has been put yet.
      if (error.code === 'STORE_KEY_MISSING') return [];
      throw error;
    });
    keys.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    for (const key of keys) {
      throwIfAborted(options.signal, prefix);
      if (key.endsWith('/')) {
        yield { key, sizeBytes: 0 };
        continue;
      }
      // One that was deleted meanwhile is not listed.
      const found = await this.#head(key).catch((error: StoreError) => {
        if (error.code !== 'STORE_KEY_MISSING') throw error;
      });
      if (found) yield found;
    }
  }

  async delete(key: string): Promise<void> {
    const path = this.#path(checkKey(key));
    await this.check();
    try {
      await this.#refuseOutside(path, key);
      await rm(path);
      await syncFolder(dirname(path));
    } catch (error) {
      const known = this.#translate('delete', key, error);
      if (known.code !== 'STORE_KEY_MISSING') throw known;
    }
  }

  async confirmLock(): Promise<void> {
    throw notLockableError(this.#volume, volumeCure);
  }

  async check({ first = false, write = false, within }: CheckOptions = {}): Promise<readonly string[]> {
    const found = await stat(this.#mount).catch(() => undefined);
    if (found?.isDirectory() !== true)
      throw new StoreError('STORE_FOLDER_MISSING', `${this.#mount} is not a folder: mount the store's volume there`);
    const refuse = (error: unknown) =>
      Promise.reject(
        this.#translate('list', (error as { path?: string }).path?.slice(this.location.length + 1) ?? '', error),
      );
    const names = first ? await listForeignFiles(this.location, within).catch(refuse) : undefined;
    if (names === undefined) {
      if (write) await this.#tryWriting();
      return [];
    }
    const shown = `${names.slice(0, 5).join(', ')}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`;
    throw new StoreError(
      'STORE_FOLDER_TAKEN',
      `${this.location} holds no archive, but files of another program (${shown.slice(0, 500)}): name an empty or new folder in spec.volume.path, or another claim`,
    );
  }

  close(): void {}

  /** Writes into the nearest folder that exists, so that no new folder is left behind. */
  async #tryWriting(): Promise<void> {
    let folder = this.location;
    while (folder !== this.#mount && !(await stat(folder).catch(() => undefined))) folder = dirname(folder);
    await this.#refuseOutside(folder, '');
    const path = join(folder, `${partialPrefix}${randomBytes(6).toString('hex')}-trial`);
    try {
      await this.#attempt('write', '', () => writeFile(path, trial, { flag: 'wx', mode: 0o600, flush: true }));
    } catch (error) {
      const { code, message } = error as StoreError;
      // Archives may still be readable.
      throw code === 'STORE_ACCESS_DENIED' ? new StoreError('STORE_NOT_WRITABLE', message, { cause: error }) : error;
    } finally {
      await rm(path, { force: true }).catch(() => {});
    }
  }

  /** Reads only the folders that can hold such keys. */
  async #keys(prefix: string, { after = '', isShallow }: ListOptions): Promise<string[]> {
    const base = prefix.slice(0, prefix.lastIndexOf('/') + 1);
    const folder = join(this.location, base);
    await this.#refuseOutside(folder, prefix);
    const keys: string[] = [];
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      const key = `${base}${entry.name}`;
      if (entry.name.startsWith('.') || !key.startsWith(prefix)) continue;
      if (entry.isFile() && key > after) keys.push(key);
      if (entry.isDirectory() && isShallow) keys.push(`${key}/`);
      if (!entry.isDirectory() || isShallow) continue;
      for (const inner of await readdir(join(folder, entry.name), { recursive: true, withFileTypes: true })) {
        if (!inner.isFile() || inner.name.startsWith('.')) continue;
        const path = join(inner.parentPath, inner.name).slice(this.location.length + 1);
        keys.push(path.split(sep).join('/'));
      }
    }
    return keys;
  }

  readings(key: string): readonly string[] {
    return readingsOf(key, this.#folder, this.#namespace);
  }

  #path(key: string): string {
    const names = key.split('/');
    if (names.some((name) => name.startsWith(partialPrefix)))
      throw new StoreError('STORE_KEY_INVALID', `"${key}" is not a key: it is an archive that is being written`);
    return join(this.location, ...names);
  }

  /** A link inside the volume must not lead out of it. */
  async #refuseOutside(path: string, key: string): Promise<void> {
    const [root, real] = await Promise.all([realpath(this.#mount), realpath(path)]);
    if (real === root || real.startsWith(root.endsWith(sep) ? root : `${root}${sep}`)) return;
    throw new StoreError('STORE_KEY_INVALID', `"${key}" leads out of the store through a link`);
  }

  async #attempt<T>(verb: StoreOperation['verb'], key: string, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      throw this.#translate(verb, key, error);
    }
  }

  #translate(verb: StoreOperation['verb'], key: string, cause: unknown): StoreError {
    return translateVolume(cause, { verb, key, location: this.location, volume: this.#volume });
  }
}

function throwIfAborted(signal: AbortSignal | undefined, key: string): void {
  if (signal?.aborted === true) throw stoppedError(key, signal.reason);
}

/**
 * Gives the file its name, unless another file has it. On a volume without links, it only checks for another file
 * before it renames.
 */
async function nameNew(aside: string, target: string): Promise<void> {
  try {
    await link(aside, target);
  } catch (error) {
    const there = await stat(target).catch((failure: NodeJS.ErrnoException) => {
      if (failure.code !== 'ENOENT') throw failure;
    });
    if (there === undefined) return rename(aside, target);
    // This is our own link, if the file server's first answer was lost.
    if (there.ino === (await stat(aside)).ino) return;
    throw new StoreError('STORE_KEY_TAKEN', `another program has written ${target} there`, { cause: error });
  }
}

/** Deletes the files of puts that were killed. */
async function sweep(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  for (const name of names.filter((entry) => entry.startsWith(partialPrefix))) {
    const path = join(folder, name);
    const found = await stat(path).catch(() => undefined);
    if (found !== undefined && Date.now() - found.mtimeMs > partialLifetimeMs) await rm(path, { force: true });
  }
}
