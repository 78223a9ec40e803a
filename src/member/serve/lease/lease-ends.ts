/**
 * When each lease ends, by one clock. Leases are kept alive far more often than they end. So a later end only replaces
 * a number, and the lease is moved in the queue only when its earlier end comes.
 */
import sortedBtree from 'sorted-btree';
import type { LeaseId } from '../../mvcc/types.ts';

const BTree = sortedBtree.default;

interface Place {
  /** Never later than the lease's end. */
  readonly at: number;
  readonly id: LeaseId;
}

interface Lasting {
  end: number;
  place: Place;
}

const inOrder = (a: Place, b: Place): number => a.at - b.at || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);

export class Ends {
  readonly #byId = new Map<LeaseId, Lasting>();
  readonly #queue = new BTree<Place, undefined>(undefined, inOrder);

  get size(): number {
    return this.#byId.size;
  }

  get(id: LeaseId): number | undefined {
    return this.#byId.get(id)?.end;
  }

  set(id: LeaseId, end: number): void {
    const known = this.#byId.get(id);
    if (known === undefined) {
      const place = { at: end, id };
      this.#byId.set(id, { end, place });
      this.#queue.set(place, undefined);
      return;
    }
    known.end = end;
    if (end < known.place.at) this.#move(known);
  }

  delete(id: LeaseId): void {
    const known = this.#byId.get(id);
    if (known === undefined) return;
    this.#byId.delete(id);
    this.#queue.delete(known.place);
  }

  /** No lease ends earlier than this; undefined if there is none. */
  get next(): number | undefined {
    return this.#queue.minKey()?.at;
  }

  /** At most `max` of the leases that have ended by `now`. They stay until they are deleted. */
  due(now: number, max: number): LeaseId[] {
    const found: LeaseId[] = [];
    let place = this.#queue.minKey();
    while (place !== undefined && place.at <= now && found.length < max) {
      const following = this.#queue.nextHigherKey(place);
      const lasting = this.#byId.get(place.id)!;
      if (lasting.end <= now) found.push(place.id);
      else this.#move(lasting);
      place = following;
    }
    return found;
  }

  #move(known: Lasting): void {
    this.#queue.delete(known.place);
    known.place = { at: known.end, id: known.place.id };
    this.#queue.set(known.place, undefined);
  }
}
