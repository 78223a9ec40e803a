/** Prometheus' own checker of rules and metrics, from its Debian package. */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { debianEnvironment, unpackDebian } from '../../../../hack/kubernetes/debian.ts';
import { silent } from '../../../../hack/kubernetes/progress.ts';
import { newFolder } from '../../../setup/folder.ts';

interface Answer {
  readonly ok: boolean;
  readonly said: string;
}

export type Promtool = (files: Readonly<Record<string, string>>, args: readonly string[], input?: string) => Answer;

/** Runs in a temporary folder that contains `files`. */
export async function promtool(): Promise<Promtool> {
  const root = await unpackDebian('prometheus', silent);
  const env = { ...process.env, ...debianEnvironment(root) };
  return (files, args, input) => {
    const folder = newFolder();
    try {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      const { status, stdout, stderr } = spawnSync(join(root, 'usr/bin/promtool'), args, {
        cwd: folder,
        env,
        input,
        encoding: 'utf8',
      });
      return { ok: status === 0, said: `${stdout}${stderr}` };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
}
