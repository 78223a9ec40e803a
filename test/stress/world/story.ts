/** What happened in one run, for people to read, and which checks it broke. */
import type { Time } from './time.ts';

/** Each way in which a run can fail. */
export const failureKinds = {
  'two-clusters': 'two clusters take writes',
  'revision-fell': 'a revision fell',
  'index-fell': 'the log of a restored etcd is below an index that tokens of clients may name',
  'writes-lost': 'acknowledged writes are gone, and no restore or acknowledged loss says so',
  'users-off': 'clients are let in while users are off, although spec turns them on',
  'client-locked-out': 'the Secret of an admitted RaftClient does not give exactly its rights',
  'client-let-in': 'credentials work that no admitted RaftClient has',
  'aside-deleted': 'a member deleted old data before the promised time',
  'fewer-copies': 'a member that served was removed, and too few were left',
  'old-disks': 'a disk stays that was to go, and the status does not say why',
  'untrue-status': 'a status says what is not so',
  'unclear-screen': 'status is too long, says a thing twice, or advises logs for a known cause',
  'shut-in-vain': 'a restore kept clients out and then failed, without any fault',
  'other-history': 'a restore began on other data than it was made for',
  'backup-ignored': 'a cluster with spec.autoRestore serves without its newest backup, and no user has chosen that',
  'unasked-restore': 'the operator ordered a restore that spec.autoRestore does not allow',
  'unasked-write': 'a put-back wrote a plan that no user had acknowledged',
  'ran-again': 'a record that had ended came back, and ran again',
  'other-ca': 'a cluster that came back has another CA',
  unmanaged: 'the operator does not see to a cluster whose objects came back',
  'two-operations': 'a record acted without the lock, or took it from another',
  'changes-unarchived': 'a policy asks for changes, and the operator does not see to them',
  'quota-unguarded': 'a policy watches the quota, and does too little or too much',
  'stays-full': 'the data that must stay have fitted for two minutes, and writes are still refused',
  'history-lost': 'a compaction near the quota deleted a revision that it had to keep, or to save first',
  'never-serves': 'the cluster does not take writes again',
  'lock-kept': 'the lock is never freed',
  'never-whole': 'a member that could run does not vote',
  'never-ends': 'a record neither ends nor waits for something that is missing',
  'never-rests': 'the operator goes on writing after all has ended',
  'status-refused': 'the operator writes a status that its CRD refuses',
  'operator-throws': 'the operator has a programming error',
  'model-lacks': 'the operator uses something that the model does not know',
} as const;

export type FailureKind = keyof typeof failureKinds;

export interface Failure {
  readonly kind: FailureKind;
  /** A few words that are the same for runs with the same cause. */
  readonly cause: string;
  readonly details: string;
}

export class Story {
  readonly lines: string[] = [];
  /** Only the first failure of each kind: later ones follow from it. */
  readonly failures: Failure[] = [];
  /** The states that records have had, such as `RaftRestore Returning`. */
  readonly reached = new Set<string>();
  readonly #said = new Set<string>();
  readonly #time: Time;

  constructor(time: Time) {
    this.#time = time;
  }

  say(line: string): void {
    this.lines.push(`${(this.#time.monotonic() / 1000).toFixed(1).padStart(7)} ${line}`);
  }

  sayOnce(line: string): void {
    if (!this.#said.has(line)) this.say(line);
    this.#said.add(line);
  }

  fail(kind: FailureKind, cause = '', details = ''): void {
    if (this.failures.some((failure) => failure.kind === kind)) return;
    this.failures.push({ kind, cause, details });
    this.say(`!! ${[kind, cause, details].filter((part) => part !== '').join(': ')}`);
  }

  /** Fails the run, and returns the error to throw. The operator would catch the error alone, and try again. */
  lack(what: string): Error {
    this.fail('model-lacks', what);
    return new Error(`the model does not know ${what}`);
  }
}
