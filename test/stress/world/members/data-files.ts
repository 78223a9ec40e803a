/**
 * An engine's own files in a folder of a volume. The real start-up code decides about folders, and the model about what
 * is in them.
 */

import type { EngineType } from '../../../../src/api/engine.ts';
import { notShutWords } from '../../../../src/base/lineage.ts';
import { lacksPresentUsers } from '../../../../src/member/storage/given-up-data.ts';
import type { FirstUsers } from '../../../../src/member/storage/lineage-folders.ts';
import { damagedLog } from '../../../../src/member/storage/settle-data.ts';
import type { Meter } from '../../../../src/member/storage/volume-report.ts';
import type { Process } from '../kubernetes/kubelets.ts';
import type { MemberData } from './member-data.ts';
import { hasRevision, type State } from './state.ts';

const logFiles: Readonly<Record<EngineType, string>> = { Etcd: 'member/wal/0.wal', Embedded: 'wal/0' };

export class DataFiles {
  readonly meter: Meter;
  readonly #process: Process;
  readonly #file: string;

  constructor(engine: EngineType, process: Process) {
    const { volume } = process.machine;
    this.#process = process;
    this.#file = logFiles[engine];
    this.meter = { freeBytes: async () => volume.freeBytes, usedBytes: async (folder) => volume.usedBytes(folder) };
  }

  find(folder: string): MemberData | undefined {
    return this.#process.machine.volume.find(`${folder}/${this.#file}`) as MemberData | undefined;
  }

  /** Throws as the engines do if the folder has no log. */
  get(folder: string): MemberData {
    const data = this.find(folder);
    if (!data) throw damagedLog({ file: folder, at: 0, why: 'it has no log' });
    return data;
  }

  /** Throws if the volume is full. */
  async put(folder: string, data: MemberData): Promise<void> {
    await this.#process.turn();
    this.#process.machine.volume.put(`${folder}/${this.#file}`, data);
  }

  /** Throws if its member knows that it was removed. */
  getSurvivor(folder: string): MemberData {
    const data = this.get(folder);
    if (!data.self) throw damagedLog({ file: folder, at: 0, why: 'its member was removed' });
    return data;
  }

  /** The data in the folder, or why they do not lead to this revision. */
  getSource(folder: string, until: number): MemberData | string {
    const data = this.find(folder);
    if (!data) return `${folder} has no log`;
    if (!data.state.isShut) return 'its member ended before the cluster was shut';
    const { compacted, revision } = data.state;
    return hasRevision(data.state, until)
      ? data
      : `it has revisions ${compacted} to ${revision}, and ${until} is wanted`;
  }

  withUsersOf(folder: string, state: State): State {
    const present = this.get(folder).state;
    if (!present.isShut) throw lacksPresentUsers(new Error(notShutWords));
    return { ...state, users: present.users };
  }

  readonly readLogEnd = async (folder: string) => {
    const { term, index } = this.getSurvivor(folder).last;
    return { term, index };
  };

  readonly readLastRevision = async (folder: string): Promise<number> => this.get(folder).state.revision;

  readonly isDisarmed = async (folder: string): Promise<boolean> => !this.get(folder).state.isShut;

  readonly readUsers = async (folder: string): Promise<FirstUsers> => {
    const { revision, areOn } = this.get(folder).state.users;
    return { authRevision: revision, usersOn: areOn };
  };
}
