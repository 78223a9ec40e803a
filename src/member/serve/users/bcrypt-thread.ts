/**
 * A thread of its own for bcrypt, which takes a processor for a tenth of a second each time. `passwords.ts` starts it.
 */
import { randomBytes } from 'node:crypto';
import { on } from 'node:events';
import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';
import { hashPassword, matchesHash, SALT_BYTES } from '../../../etcd/bcrypt.ts';

export type Task =
  | { readonly id: number; readonly password: string; readonly cost: number }
  | { readonly id: number; readonly password: string; readonly hash: string };

export interface Done {
  readonly id: number;
  readonly result: string | boolean;
}

// On Linux, this is the priority of this thread alone: members first of all write, and send heartbeats. It is only a
// little lower. Otherwise users could not sign in on a busy machine before their clients give up. A priority that
// is lower already stays, since raising it needs a right that pods lack.
setPriority(Math.max(3, getPriority()));

for await (const [task] of on(parentPort!, 'message') as AsyncIterable<[Task]>) {
  const result = await ('cost' in task
    ? hashPassword(task.password, randomBytes(SALT_BYTES), task.cost)
    : matchesHash(task.password, task.hash));
  parentPort!.postMessage({ id: task.id, result } satisfies Done);
}
