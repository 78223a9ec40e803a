/**
 * Finds items by the range of keys that they are for. Single keys are in a map. All other ranges are in a tree, in the
 * order in which they begin. Each of its nodes knows how far the ranges below it reach. (It is a treap: random
 * priorities keep it shallow.)
 */
import type { Key, KeyRange } from '../../mvcc/types.ts';

/** Greater than every key: no byte is that large. */
const end = '\uffff';

class Node<T> {
  readonly from: Key;
  readonly to: Key;
  readonly items = new Set<T>();
  readonly priority = Math.random();
  left: Node<T> | undefined;
  right: Node<T> | undefined;
  /** How far the ranges at or below this node reach. */
  reach: Key;

  constructor(from: Key, to: Key) {
    this.from = from;
    this.to = to;
    this.reach = to;
  }

  /** Call this after its children have changed. */
  measured(): this {
    this.reach = this.to;
    if (this.left !== undefined && this.left.reach > this.reach) this.reach = this.left.reach;
    if (this.right !== undefined && this.right.reach > this.reach) this.reach = this.right.reach;
    return this;
  }
}

const order = (from: Key, to: Key, node: { readonly from: Key; readonly to: Key }): number =>
  from < node.from ? -1 : from > node.from ? 1 : to < node.to ? -1 : to > node.to ? 1 : 0;

function insert<T>(tree: Node<T> | undefined, node: Node<T>): Node<T> {
  if (tree === undefined) return node;
  const isLeft = order(node.from, node.to, tree) < 0;
  if (isLeft) tree.left = insert(tree.left, node);
  else tree.right = insert(tree.right, node);
  const child = isLeft ? tree.left! : tree.right!;
  if (child.priority <= tree.priority) return tree.measured();
  if (isLeft) {
    tree.left = child.right;
    child.right = tree.measured();
  } else {
    tree.right = child.left;
    child.left = tree.measured();
  }
  return child.measured();
}

function join<T>(left: Node<T> | undefined, right: Node<T> | undefined): Node<T> | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  if (left.priority > right.priority) {
    left.right = join(left.right, right);
    return left.measured();
  }
  right.left = join(left, right.left);
  return right.measured();
}

function without<T>(tree: Node<T>, node: Node<T>): Node<T> | undefined {
  const side = order(node.from, node.to, tree);
  if (side === 0) return join(tree.left, tree.right);
  if (side < 0) tree.left = without(tree.left!, node);
  else tree.right = without(tree.right!, node);
  return tree.measured();
}

export class RangeIndex<T> {
  readonly #keys = new Map<Key, Set<T>>();
  #ranges: Node<T> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Call this once for each item. */
  add(range: KeyRange, item: T): void {
    this.#size++;
    if (range.kind === 'one') {
      const items = this.#keys.get(range.key);
      if (items === undefined) this.#keys.set(range.key, new Set([item]));
      else items.add(item);
      return;
    }
    const to = range.kind === 'span' ? range.to : end;
    let node = this.#find(range.from, to);
    if (node === undefined) {
      node = new Node(range.from, to);
      this.#ranges = insert(this.#ranges, node);
    }
    node.items.add(item);
  }

  /** The item must be in the index, under that range. */
  remove(range: KeyRange, item: T): void {
    this.#size--;
    if (range.kind === 'one') {
      const items = this.#keys.get(range.key)!;
      items.delete(item);
      if (items.size === 0) this.#keys.delete(range.key);
      return;
    }
    const node = this.#find(range.from, range.kind === 'span' ? range.to : end)!;
    node.items.delete(item);
    if (node.items.size === 0) this.#ranges = without(this.#ranges!, node);
  }

  /** Calls `visit` with the items of each range that holds the key. The same range always gives the same set. */
  visit(key: Key, visit: (items: ReadonlySet<T>) => void): void {
    const items = this.#keys.get(key);
    if (items !== undefined) visit(items);
    this.#visit(this.#ranges, key, visit);
  }

  /** The items of each range. */
  *sets(): Generator<ReadonlySet<T>> {
    yield* this.#keys.values();
    const rest = [this.#ranges];
    for (let node = rest.pop(); node !== undefined; node = rest.pop()) {
      yield node.items;
      if (node.left !== undefined) rest.push(node.left);
      if (node.right !== undefined) rest.push(node.right);
    }
  }

  #visit(tree: Node<T> | undefined, key: Key, visit: (items: ReadonlySet<T>) => void): void {
    if (tree === undefined || tree.reach <= key) return;
    this.#visit(tree.left, key, visit);
    if (tree.from > key) return;
    if (key < tree.to) visit(tree.items);
    this.#visit(tree.right, key, visit);
  }

  #find(from: Key, to: Key): Node<T> | undefined {
    let node = this.#ranges;
    while (node !== undefined) {
      const side = order(from, to, node);
      if (side === 0) return node;
      node = side < 0 ? node.left : node.right;
    }
    return undefined;
  }
}
