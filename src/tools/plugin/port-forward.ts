/** `kubectl port-forward`, to the same Kubernetes and as the same user as the command's own requests. */
import { spawn } from 'node:child_process';
import { Failure, type Session } from './session.ts';

export interface Forwarding {
  /** The command that needs it. */
  readonly verb: string;
  readonly namespace: string;
  readonly kind: 'pod' | 'service';
  readonly name: string;
  /** `LOCAL:REMOTE`. Without LOCAL, kubectl takes a free port. */
  readonly ports: string;
  /** Ends kubectl. */
  readonly signal: AbortSignal;
}

export interface Forwarded {
  /** On 127.0.0.1. */
  readonly port: string;
  /** Resolves when kubectl has ended, as it does when the pod goes. */
  readonly ended: Promise<void>;
}

export function forwardPort(
  session: Session,
  { verb, namespace, kind, name, ports, signal }: Forwarding,
): Promise<Forwarded> {
  const forward = ['port-forward', '--address=127.0.0.1', `${kind}/${name}`, ports];
  const args = [...session.kubectlFlags, `--namespace=${namespace}`, ...forward];
  // In a process group of its own, or a Ctrl-C in the shell of `connect` would end it.
  const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'], detached: true, signal, env: process.env });
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return new Promise((resolve, reject) => {
    let output = '';
    let complaint = '';
    child.stdout.on('data', (chunk) => {
      output = (output + chunk).slice(-200);
      const port = /127\.0\.0\.1:(\d+) ->/.exec(output)?.[1];
      if (port) resolve({ port, ended });
    });
    child.stderr.on('data', (chunk) => {
      complaint = (complaint + chunk).slice(-1_000);
    });
    child.on('error', (error) => reject(signal.aborted ? error : new Failure(`${verb} needs kubectl on the PATH`)));
    void ended.then(() => reject(new Failure(`kubectl cannot forward a port to ${name}: ${complaint.trim()}`)));
  });
}
