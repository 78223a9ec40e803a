/** Finds where etcd keeps its keys in its database, so that a test can damage a part that etcd reads when it starts. */
import { open } from 'node:fs/promises';
import { Bolt } from '../../../src/archives/format/etcd/bolt.ts';
import { readAt } from '../../../src/archives/format/file.ts';

export interface KeyTree {
  /** The root page of the tree. */
  readonly root: number;
  /** All pages of the tree, except those that only hold the rest of a long value. */
  readonly nodes: readonly number[];
  readonly pageSize: number;
  /** How many pages are in use. */
  readonly pages: number;
}

export async function keyTreeIn(database: string): Promise<KeyTree> {
  const file = await open(database);
  try {
    const bolt = await Bolt.open((position, length) => readAt(file, position, length));
    const { page: root } = (await bolt.bucket('key'))!.root as { page: number };
    const nodes = [root];
    for (const number of nodes) {
      const page = await bolt.page({ page: number });
      if (page.kind === 'branch') nodes.push(...(await bolt.childrenOn(page)).map((child) => child.page));
    }
    return { root, nodes, pageSize: bolt.pageSize, pages: bolt.endsAt / bolt.pageSize };
  } finally {
    await file.close();
  }
}
