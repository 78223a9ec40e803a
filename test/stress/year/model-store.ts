/** A store that has only what the names and facts of its objects tell. */
import type { StoredChanges } from '../../../src/archives/changes/list-changes.ts';
import type { Store, StoredObject } from '../../../src/archives/stores/store.ts';
import { storeOf } from '../../operator/resources/objects.ts';

interface Written extends StoredObject {
  readonly clusterId: string;
  readonly modifiedAt: Date;
  readonly lockedUntil: number;
}
export type Archive = Written & { readonly revision: number; readonly takenAt: number };
export type Changes = Written & StoredChanges;

export class ModelStore {
  readonly name: string;
  readonly objects = new Map<string, Archive | Changes>();
  resource: ReturnType<typeof storeOf>;
  isAway = false;
  capacity = Number.POSITIVE_INFINITY;
  /** Lists of archives end after this many. */
  listLimit = Number.POSITIVE_INFINITY;
  /** Others have deleted or frozen objects since the operator, or the follower, last listed them. */
  readonly unseen = { archives: false, changes: false };

  constructor(name: string) {
    this.name = name;
    this.resource = storeOf(name);
  }

  get archives(): Archive[] {
    return [...this.objects.values()].filter((one) => 'takenAt' in one);
  }

  get changes(): Changes[] {
    return [...this.objects.values()].filter((one) => 'folder' in one);
  }

  get bytes(): number {
    return [...this.objects.values()].reduce((sum, one) => sum + one.sizeBytes, 0);
  }

  hasRoom(bytes: number): boolean {
    return this.bytes + bytes <= this.capacity;
  }

  /** Returns the code of a refusal. */
  put(object: Archive | Changes): string | undefined {
    if (this.isAway) return 'STORE_UNREACHABLE';
    if (!this.hasRoom(object.sizeBytes)) return 'STORE_FULL';
    this.objects.set(object.key, object);
    return undefined;
  }

  /** Returns whether the object is gone. */
  delete(key: string, now: number): boolean {
    if (this.isAway || (this.objects.get(key)?.lockedUntil ?? 0) > now) return false;
    this.objects.delete(key);
    return true;
  }

  /** For the product's code that lists. */
  open(): Store {
    const { objects, listLimit, name } = this;
    const reader: Pick<Store, 'location' | 'head' | 'list'> = {
      location: name,
      head: async (key) => objects.get(key),
      async *list(prefix, { after = '' } = {}) {
        const keys = [...objects.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
        for (const key of prefix.includes('.changes/') ? keys : keys.slice(0, listLimit)) yield objects.get(key)!;
      },
    };
    return reader as Store;
  }
}
