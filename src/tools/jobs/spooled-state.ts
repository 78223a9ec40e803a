import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { engineTypes } from '../../api/engine.ts';
import { isTaken } from '../../archives/format/check.ts';
import type { EtcdStateFacts } from '../../archives/format/etcd-state-facts.ts';
import { openNameless, readAt, withPlace } from '../../archives/format/file.ts';
import type { ArchiveMeta } from '../../archives/format/types.ts';
import { type StateForm, stateForms } from '../../archives/state/state-forms.ts';
import { writeAll } from '../../base/durable-files.ts';

/**
 * Finds out what an archive does not say about its state. For that, the state is kept in
 * a file while the archive is verified.
 *
 * What it holds beside its keys is not essential: if there is no room for the file, that stays unknown. The hash of its
 * keys is, since it proves a restore: without room for that, the archive cannot be verified.
 */
export class SpooledState {
  readonly #folder: string;
  #readFacts: StateForm['readFacts'];
  #earlierHash: StateForm['earlierHash'];
  #file: FileHandle | undefined;

  constructor(folder = tmpdir()) {
    this.#folder = folder;
  }

  readonly onMeta = ({ raftsman: facts }: ArchiveMeta): void => {
    if (facts === undefined || !isTaken(facts)) return;
    const type = engineTypes.find((known) => known === facts.engine);
    const form = type && stateForms[type];
    if (facts.users === undefined) this.#readFacts = form?.readFacts;
    if (form?.earlierHash?.is(facts.hash) === true) this.#earlierHash = form.earlierHash;
  };

  /** Whether the archive leaves out some facts. Known once its `meta.json` has been read. */
  get isWanted(): boolean {
    return this.#readFacts !== undefined || this.#earlierHash !== undefined;
  }

  readonly onState = async (chunk: Uint8Array): Promise<void> => {
    if (!this.isWanted) return;
    try {
      this.#file ??= await openNameless(this.#folder);
      await writeAll(this.#file, chunk);
    } catch (error) {
      if (this.#earlierHash !== undefined) throw withPlace(error, `the state of the archive in ${this.#folder}`);
      this.#readFacts = undefined;
      await this.close();
    }
  };

  /**
   * To be called once the archive has been found good. `file`: the state, if the caller has kept it and not called
   * `onState`.
   */
  async facts(signal?: AbortSignal, file = this.#file): Promise<EtcdStateFacts & { readonly hash?: string }> {
    if (file === undefined) return {};
    const held = await this.#readFacts?.((position, length) => readAt(file, position, length)).catch(() => ({}));
    const hash = await this.#earlierHash?.renew(file, { folder: this.#folder, signal });
    return { ...held, ...(hash === undefined ? {} : { hash }) };
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}
