/** Runs the plugin as the one file that people install. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { newFolder } from '../../setup/folder.ts';
import { compiled } from '../../setup/program.ts';

export const oneFile = join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'kubectl-raftsman');

/** Its variables are only those that are given here, so it finds no kubeconfig and no program of this machine. */
export function launchWith(kubeconfig: string, args: readonly string[], more: NodeJS.ProcessEnv = {}, file = oneFile) {
  const env = { ...compiled, KUBECONFIG: kubeconfig, PATH: newFolder(), ...more };
  const child = spawn(process.execPath, [file, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)]);
  return { child, ended: ended.then(([[code], stdout, stderr]) => ({ code, stdout, stderr })) };
}

/**
 * Without a kubelet, kubectl cannot forward a port. The one in this new folder names the port of a real member, and
 * notes its arguments in the file `asked`.
 */
export function forwardingTo(url: string): string {
  const folder = newFolder();
  const kubectl = [
    '#!/bin/sh',
    `echo "$@" > '${folder}/asked'`,
    `echo 'Forwarding from 127.0.0.1:${new URL(url).port} -> 2379'`,
    'exec /bin/sleep 600',
  ];
  writeFileSync(join(folder, 'kubectl'), kubectl.join('\n'), { mode: 0o700 });
  return folder;
}
