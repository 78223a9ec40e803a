/**
 * Snapshots on disk (HR-33, HR-34): `<folder>/<term>-<index>-<unix ms>/{meta.json,state.bin}`, built under the suffix
 * `.tmp` and renamed when durable, so that a snapshot is there whole or not at all (ES-20, ES-21).
 */
import { join } from 'node:path';
import { Crc64 } from '../../base/crc/crc64.ts';
import { type Disk, isDiskFull, type NewFile, realDisk } from './disk.ts';
import { StorageError } from './storage-errors.ts';
import type {
  NewSnapshot,
  OpenSnapshot,
  SnapshotSink,
  SnapshotStore,
  StoredSnapshotMeta,
  UncheckedSnapshot,
} from './storage-types.ts';

/** The newest snapshot, and the one before it in case the newest is damaged. */
export const retainedSnapshots = 2;

const aside = '.tmp';
const namePattern = /^\d+-\d+-\d+$/;

/** HashiCorp's field names (HR-01); Peers is deprecated and still there (HR-04). */
interface MetaFile {
  readonly Version: number;
  readonly ID: string;
  readonly Index: number;
  readonly Term: number;
  readonly Peers: null;
  readonly Configuration: unknown;
  readonly ConfigurationIndex: number;
  readonly Size: number;
  readonly CRC: string;
  /** Our own field: CRC-64 of the JSON of everything above. A stored snapshot may lack it. */
  readonly MetaCRC?: string;
}

export interface SnapshotFolderOptions {
  readonly folder: string;
  /** Complete snapshots kept; at least one. */
  readonly retain: number;
  readonly now: () => number;
  /** Called for snapshots that are skipped, or that cannot be removed. */
  readonly warn?: (message: string, pairs: Record<string, unknown>) => void;
  /** Tests put faults here. */
  readonly disk?: Disk;
}

/** Opens the folder, removes what was never finished, and proves that it can be written (HR-34). */
export async function openSnapshotFolder(options: SnapshotFolderOptions): Promise<FolderSnapshotStore> {
  if (options.retain < 1) throw new StorageError('SNAPSHOT_UNUSABLE', 'must retain at least one snapshot');
  const { folder, disk = realDisk } = options;
  try {
    await disk.makeFolder(folder);
    for (const name of await disk.list(folder)) if (name.endsWith(aside)) await disk.remove(join(folder, name));
    const probe = join(folder, `probe${aside}`);
    // A full disk is no reason to refuse: the member can still answer reads, and it must run so that space can be
    // freed.
    await disk.makeFolder(probe).catch((error: unknown) => {
      if (!isDiskFull(error)) throw error;
    });
    await disk.remove(probe);
  } catch (error) {
    throw new StorageError(
      'DATA_DIR_UNUSABLE',
      `the snapshot folder ${folder} cannot be written: ${String(error)}`,
      error,
    );
  }
  return new FolderSnapshotStore(options);
}

export class FolderSnapshotStore implements SnapshotStore {
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #retain: number;
  readonly #now: () => number;
  readonly #warn: NonNullable<SnapshotFolderOptions['warn']>;
  /** How often each snapshot is open, by its id. While it is open, it is kept beyond the retained number. */
  readonly #inUse = new Map<string, number>();
  /** The ids of snapshots that `open` has checked. A check can take longer than a receiver keeps a broken transfer. */
  readonly #checked = new Set<string>();
  #held: Pick<StoredSnapshotMeta, 'index' | 'term'> | undefined;
  #lastMilliseconds = 0;

  constructor(options: SnapshotFolderOptions) {
    this.#folder = options.folder;
    this.#disk = options.disk ?? realDisk;
    this.#retain = options.retain;
    this.#now = options.now;
    this.#warn = options.warn ?? (() => {});
  }

  async create(snapshot: NewSnapshot): Promise<SnapshotSink> {
    if (snapshot.version !== 1)
      throw new StorageError('SNAPSHOT_VERSION', `unsupported snapshot version ${snapshot.version}`);
    // Ids stay distinct when two snapshots of one index fall into one millisecond, or the clock steps back.
    this.#lastMilliseconds = Math.max(this.#now(), this.#lastMilliseconds + 1);
    const id = `${snapshot.term}-${snapshot.index}-${this.#lastMilliseconds}`;
    const folder = join(this.#folder, id + aside);
    await this.#disk.makeFolder(folder);
    const state = await this.#disk.create(join(folder, 'state.bin'));
    return new FolderSink(this, this.#disk, { ...snapshot, version: 1, id }, folder, state);
  }

  async list(): Promise<StoredSnapshotMeta[]> {
    return (await this.all()).slice(0, this.#retain);
  }

  /**
   * Keeps this snapshot until the log has a record of a newer one. The log has a record of this one, and goes on from
   * it. A crash can leave newer snapshots that were never recorded: a start cannot use them, so they must not displace
   * this one.
   *
   * An older snapshot changes nothing here. Its record can come after that of an installed one, but the log goes on
   * only from the installed one.
   */
  hold({ index, term }: Pick<StoredSnapshotMeta, 'index' | 'term'>): void {
    if (this.#held === undefined || index > this.#held.index) this.#held = { index, term };
  }

  async open(id: string): Promise<OpenSnapshot> {
    const { meta, path, read, close } = await this.openUnchecked(id);
    try {
      if (!this.#checked.has(id)) for await (const _ of read());
      this.#checked.add(id);
    } catch (error) {
      await close();
      throw error;
    }
    return { meta, close, read: (offset = 0) => this.#disk.stream(path, offset) };
  }

  /** Makes the next `open` check this snapshot again. */
  forgetCheck(id: string): void {
    this.#checked.delete(id);
  }

  /** Opens a snapshot without reading it first. A start reads it only once, and checks it then. */
  async openUnchecked(id: string): Promise<UncheckedSnapshot> {
    const meta = await this.#describe(id);
    const path = join(this.#folder, id, 'state.bin');
    const expect = (size: number, crc: string): void => expectStored(path, meta, size, crc);
    this.#inUse.set(id, (this.#inUse.get(id) ?? 0) + 1);
    let closed = false;
    const close = async (): Promise<void> => {
      if (closed) return;
      closed = true;
      const left = (this.#inUse.get(id) ?? 1) - 1;
      if (left > 0) this.#inUse.set(id, left);
      else this.#inUse.delete(id);
      await this.reap();
    };
    return { meta, path, close, expect, read: () => checked(this.#disk.stream(path, 0), path, expect) };
  }

  /** Makes a finished snapshot visible, by renaming its folder. */
  async finish(id: string, temporary: string): Promise<void> {
    try {
      await this.#disk.rename(temporary, join(this.#folder, id));
    } catch (error) {
      // The kernel decides, in one step: a check beforehand would leave a gap (D16).
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOTEMPTY' && code !== 'EEXIST') throw error;
      throw new StorageError('SNAPSHOT_EXISTS', `snapshot to save has existed: ${id} in ${this.#folder}`, error);
    }
    try {
      await this.#disk.syncFolder(this.#folder);
    } catch (error) {
      // The snapshot is visible, but a crash could still lose it. So it must not be used.
      await this.remove(id).catch(() => {});
      throw error;
    }
    await this.reap().catch((error: unknown) => this.#warn('could not remove an old snapshot', { error }));
  }

  /** Removes a snapshot that is not wanted after all. */
  async remove(id: string): Promise<void> {
    if (!namePattern.test(id)) throw new StorageError('SNAPSHOT_MISSING', `${JSON.stringify(id)} is no snapshot id`);
    const path = join(this.#folder, id);
    this.#checked.delete(id);
    // Renamed first, so that the next start removes what a crash leaves of it.
    await this.#disk.rename(path, path + aside).catch(ignoreMissing);
    await this.#disk.remove(path + aside);
    await this.#disk.syncFolder(this.#folder);
  }

  /** Removes old snapshots. Keeps the newest ones, the one that is held, and those that are being read. */
  async reap(): Promise<void> {
    for (const { id, index, term } of (await this.all()).slice(this.#retain)) {
      const isHeld = index === this.#held?.index && term === this.#held.term;
      if (!isHeld && !this.#inUse.has(id)) await this.remove(id);
    }
  }

  /** All complete snapshots, newest first. Includes those beyond the retained number. */
  async all(): Promise<StoredSnapshotMeta[]> {
    const found: StoredSnapshotMeta[] = [];
    for (const name of await this.#disk.list(this.#folder)) {
      if (!namePattern.test(name)) continue;
      try {
        found.push(parseMeta(name, await this.#meta(name)));
      } catch (error) {
        this.#warn('skipped a snapshot that cannot be read', { id: name, error });
      }
    }
    return found.sort((a, b) => b.term - a.term || b.index - a.index || (a.id < b.id ? 1 : -1));
  }

  async #meta(id: string): Promise<string> {
    return (await this.#disk.read(join(this.#folder, id, 'meta.json'))).toString('utf8');
  }

  async #describe(id: string): Promise<StoredSnapshotMeta> {
    let text: string;
    try {
      if (!namePattern.test(id)) throw new Error('no such id');
      text = await this.#meta(id);
    } catch (error) {
      if (namePattern.test(id) && (await this.#disk.list(this.#folder)).includes(id))
        throw new StorageError('SNAPSHOT_CORRUPT', `snapshot ${id}: ${(error as Error).message}`, error);
      throw new StorageError('SNAPSHOT_MISSING', `snapshot ${id} does not exist in ${this.#folder}`, error);
    }
    return parseMeta(id, text);
  }
}

async function* checked(
  state: AsyncIterable<Uint8Array>,
  path: string,
  expect: UncheckedSnapshot['expect'],
): AsyncGenerator<Uint8Array> {
  const crc = new Crc64();
  let size = 0;
  try {
    for await (const chunk of state) {
      crc.update(chunk);
      size += chunk.length;
      yield chunk;
    }
  } catch (error) {
    throw new StorageError('SNAPSHOT_CORRUPT', `${path} cannot be read`, error);
  }
  expect(size, crc.digest());
}

function expectStored(path: string, meta: StoredSnapshotMeta, size: number, crc: string): void {
  if (size !== meta.size)
    throw new StorageError('SNAPSHOT_CORRUPT', `${path} has ${size} bytes, its meta.json says ${meta.size}`);
  if (crc !== meta.crc) throw new StorageError('SNAPSHOT_CORRUPT', `${path}: CRC mismatch`);
}

class FolderSink implements SnapshotSink {
  readonly id: string;
  readonly #store: FolderSnapshotStore;
  readonly #disk: Disk;
  readonly #snapshot: NewSnapshot;
  readonly #folder: string;
  readonly #state: NewFile;
  readonly #crc = new Crc64();
  #size = 0;
  #outcome: 'open' | 'closed' | 'cancelled' = 'open';
  #meta: StoredSnapshotMeta | undefined;

  constructor(
    store: FolderSnapshotStore,
    disk: Disk,
    snapshot: NewSnapshot & { id: string },
    folder: string,
    state: NewFile,
  ) {
    this.id = snapshot.id;
    this.#store = store;
    this.#disk = disk;
    this.#snapshot = snapshot;
    this.#folder = folder;
    this.#state = state;
  }

  get path(): string {
    return join(this.#folder, 'state.bin');
  }

  get size(): number {
    return this.#size;
  }

  async write(chunk: Uint8Array, crc?: bigint): Promise<void> {
    if (this.#outcome !== 'open')
      throw new StorageError('SNAPSHOT_UNUSABLE', `snapshot ${this.id} is no longer being written`);
    const appending = this.#state.append(chunk);
    this.count(chunk, crc);
    await appending;
  }

  count(chunk: Uint8Array, crc?: bigint): void {
    if (crc === undefined) this.#crc.update(chunk);
    else this.#crc.append(crc, chunk.length);
    this.#size += chunk.length;
  }

  async fillHead(head: Uint8Array): Promise<void> {
    const file = await this.#disk.openAppend(this.path);
    await file.write(head, 0).finally(() => file.close());
    // A CRC changes by that of the difference, moved past the later bytes.
    const difference = new Crc64().update(head).sum ^ new Crc64().update(new Uint8Array(head.length)).sum;
    this.#crc.append(new Crc64().append(difference, 0).append(0n, this.#size - head.length).sum, 0);
  }

  checksum(): string {
    return this.#crc.digest();
  }

  async close(): Promise<StoredSnapshotMeta> {
    if (this.#meta) return this.#meta;
    if (this.#outcome !== 'open') throw new StorageError('SNAPSHOT_UNUSABLE', `snapshot ${this.id} was cancelled`);
    const { index, term, configuration, configurationIndex } = this.#snapshot;
    const about = { version: 1, index, term, configuration, configurationIndex } as const;
    const meta: StoredSnapshotMeta = { ...about, id: this.id, size: this.#size, crc: this.#crc.digest() };
    try {
      await this.#state.sync();
      await this.#state.close();
      await this.#disk.writeNew(join(this.#folder, 'meta.json'), Buffer.from(formatMeta(meta)));
      await this.#disk.syncFolder(this.#folder);
      await this.#store.finish(this.id, this.#folder);
    } catch (error) {
      await this.cancel();
      throw error;
    }
    this.#outcome = 'closed';
    this.#meta = meta;
    return meta;
  }

  async cancel(): Promise<void> {
    if (this.#outcome !== 'open') return;
    this.#outcome = 'cancelled';
    await this.#state.close().catch(() => {});
    await this.#disk.remove(this.#folder);
  }
}

function formatMeta(meta: StoredSnapshotMeta): string {
  const file: MetaFile = {
    Version: meta.version,
    ID: meta.id,
    Index: meta.index,
    Term: meta.term,
    Peers: null,
    Configuration: meta.configuration,
    ConfigurationIndex: meta.configurationIndex,
    Size: meta.size,
    CRC: meta.crc,
  };
  return `${JSON.stringify({ ...file, MetaCRC: checksumOf(file) } satisfies MetaFile)}\n`;
}

const checksumOf = (file: MetaFile): string => new Crc64().update(Buffer.from(JSON.stringify(file))).digest();

function parseMeta(id: string, text: string): StoredSnapshotMeta {
  let file: MetaFile;
  let checksum: string | undefined;
  try {
    ({ MetaCRC: checksum, ...file } = (JSON.parse(text) ?? {}) as MetaFile);
  } catch (error) {
    throw new StorageError('SNAPSHOT_CORRUPT', `meta.json of snapshot ${id} is not JSON`, error);
  }
  if (file.Version !== 1)
    throw new StorageError('SNAPSHOT_VERSION', `unsupported snapshot version ${String(file.Version)}`);
  const whole = [file.Index, file.Term, file.ConfigurationIndex, file.Size].every(
    (n) => Number.isSafeInteger(n) && n >= 0,
  );
  if (!whole || file.ID !== id || typeof file.CRC !== 'string') {
    throw new StorageError('SNAPSHOT_CORRUPT', `meta.json of snapshot ${id} makes no sense`);
  }
  if (checksum !== undefined && checksum !== checksumOf(file))
    throw new StorageError('SNAPSHOT_CORRUPT', `meta.json of snapshot ${id} does not match its checksum`);
  return {
    version: 1,
    id,
    index: file.Index,
    term: file.Term,
    configuration: file.Configuration,
    configurationIndex: file.ConfigurationIndex,
    size: file.Size,
    crc: file.CRC,
  };
}

function ignoreMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}
