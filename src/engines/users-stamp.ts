/** Tells whether the users and roles of a cluster have changed, which no watch does. */
import { hash } from 'node:crypto';
import type { EtcdCallOptions, EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import { authMethods } from '../etcd/methods.ts';
import type { UsersStamp } from './change-feed.ts';

/** With more users and roles than this, only their names are compared: each takes a request. */
const MAX_DETAILS = 50;
const off: UsersStamp = { isOn: false, digest: '' };

export class UsersStamps {
  readonly #client: Pick<EtcdClient, 'call' | 'status'>;
  readonly #logsQuestions: boolean;
  #last: { readonly stamp: UsersStamp; readonly index: number } | undefined;

  constructor(client: Pick<EtcdClient, 'call' | 'status'>, logsQuestions: boolean) {
    this.#logsQuestions = logsQuestions;
    this.#client = client;
  }

  /** etcd writes each question about users to its log. So it is asked only if others have written there too. */
  async read(limits: EtcdCallOptions): Promise<UsersStamp> {
    const { raftIndex, version } = await this.#client.status(limits);
    if (raftIndex === this.#last?.index) return this.#last.stamp;
    // 3.4 cannot apply the log entry of AuthStatus, and a member of 3.5 has such peers during an upgrade.
    const [stamp, questions] = await (/^3\.[0-5]\./.test(version) ? this.#list(limits) : this.#askRevision(limits));
    this.#last = { stamp, index: this.#logsQuestions ? raftIndex + questions : raftIndex };
    return stamp;
  }

  async #askRevision(limits: EtcdCallOptions): Promise<[UsersStamp, number]> {
    const { enabled, authRevision } = await this.#client.call(authMethods.authStatus, {}, limits);
    return [enabled ? { isOn: true, digest: authRevision } : off, 1];
  }

  /** A new password does not show in this. */
  async #list(limits: EtcdCallOptions): Promise<[UsersStamp, number]> {
    const client = this.#client;
    // Once authentication is on, etcd would log each further try as a failed login.
    if (!this.#last?.stamp.isOn && !(await this.#isOn(limits))) return [off, 0];
    const { users } = await client.call(authMethods.userList, {}, limits);
    const { roles } = await client.call(authMethods.roleList, {}, limits);
    const answers: unknown[] = [users, roles];
    if (users.length + roles.length <= MAX_DETAILS) {
      for (const name of users) answers.push((await client.call(authMethods.userGet, { name }, limits)).roles);
      for (const role of roles.filter((other) => other !== 'root'))
        answers.push((await client.call(authMethods.roleGet, { role }, limits)).perm);
    }
    return [{ isOn: true, digest: hash('sha256', JSON.stringify(answers)).slice(0, 16) }, answers.length];
  }

  /** etcd says that authentication is off before it looks at a name. */
  async #isOn(limits: EtcdCallOptions): Promise<boolean> {
    try {
      await this.#client.call(authMethods.authenticate, { name: '', password: '' }, limits);
    } catch (error) {
      const code = error instanceof EtcdError ? error.code : undefined;
      if (code === 'ETCD_AUTH_NOT_ENABLED') return false;
      if (code !== 'ETCD_AUTH_FAILED') throw error;
    }
    return true;
  }
}
