/** How `connect` and `changes` reach a member: a forwarded port, and the certificates of a Secret. */
import type { RaftCluster } from '../../api/cluster.ts';
import { raftCluster } from '../../api/kinds.ts';
import { pause, systemClock } from '../../base/clock.ts';
import { secrets } from '../../kube/kinds.ts';
import { pluginCommand } from '../../operator/health/cluster-state.ts';
import { memberHost, schemeOf } from '../../operator/resources/names.ts';
import { forwardPort } from './port-forward.ts';
import { Failure, type Session } from './session.ts';

const AGAIN_MS = 1_000;

export interface SecretCertificates {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
  /** Set for the user's own certificates, which may lack the name localhost. */
  readonly serverName: string | undefined;
}

/** Undefined for a cluster without TLS. */
export async function readCertificates(
  session: Session,
  cluster: RaftCluster,
  secret: string,
  namespace = session.namespace,
): Promise<SecretCertificates | undefined> {
  if (schemeOf(cluster) === 'http') return undefined;
  const { data = {} } = await session.client.get(secrets, { namespace, name: secret });
  const read = (file: string) => Buffer.from(data[file] ?? '', 'base64');
  const { name } = cluster.metadata;
  const serverName = cluster.spec.tls.secrets && memberHost(name, session.namespace, `${name}-0`);
  return { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key'), serverName };
}

/** `kubectl port-forward` to a member. If that member goes, the same port leads to another one. */
export class MemberForward {
  readonly #session: Session;
  readonly #verb: string;
  readonly #closed = new AbortController();

  /** `verb`: the command that needs it. */
  constructor(session: Session, verb: string) {
    this.#verb = verb;
    this.#session = session;
  }

  async open(cluster: RaftCluster, wantedPort = ''): Promise<{ readonly member: string; readonly url: string }> {
    const member = memberOf(cluster, this.#session);
    const { port, ended } = await forwardPort(this.#session, {
      verb: this.#verb,
      namespace: this.#session.namespace,
      kind: 'pod',
      name: member,
      ports: `${wantedPort}:client`,
      signal: this.#closed.signal,
    });
    void ended.then(() => this.#reopen(cluster.metadata.name, port));
    // The members' certificates have the name localhost.
    return { member, url: schemeOf(cluster) === 'https' ? `https://localhost:${port}` : `http://127.0.0.1:${port}` };
  }

  close(): void {
    this.#closed.abort();
  }

  async #reopen(name: string, port: string): Promise<void> {
    for (const { signal } = this.#closed; !signal.aborted; await pause(systemClock, AGAIN_MS, signal))
      try {
        // Not the session's own lookup, which ends with the first Ctrl-C in the shell.
        const cluster = await this.#session.client.get(raftCluster, this.#session.ref(name), { signal });
        if (!signal.aborted) await this.open(cluster, port);
        return;
      } catch {
        // No member runs at the moment. The user's commands say that.
      }
  }
}

/** The leader, or else any member that answers: without a majority, it still serves reads that may be stale. */
function memberOf({ metadata: { name }, status }: RaftCluster, session: Session): string {
  const { members = [], leader } = status ?? {};
  const { member: given } = session.flags;
  const names = members.map((member) => member.name);
  if (given !== undefined && !names.includes(given))
    throw new Failure(`${name} has no member ${given}: it has ${names.join(', ') || 'none'}`);
  const chosen = given ?? leader ?? members.find(({ ready, role }) => ready || role)?.name;
  if (chosen === undefined)
    throw new Failure(`no member of ${name} answers. To see why:`, pluginCommand('status', session.ref(name)));
  return chosen;
}
