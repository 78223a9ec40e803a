/** The programs that make a release. Their versions are fixed, since another version can write other bytes. */
import { run } from '../kubernetes/command.ts';
import { readyPackages } from '../kubernetes/parts.ts';
import type { Progress } from '../kubernetes/progress.ts';
import { unpackPackages } from '../kubernetes/ready.ts';

const releasePackages = {
  cosign: 'cosign=3.0.4',
  crane: 'crane=0.21.6',
  helm: `kubernetes-helm=${readyPackages['kubernetes-helm'].version}`,
  syft: 'syft=1.44.0',
};

type Tool = (...words: string[]) => Promise<string>;
export type Tools = Readonly<Record<keyof typeof releasePackages, Tool> & { folder: string }>;

export async function fetchTools(progress: Progress): Promise<Tools> {
  const folder = await unpackPackages(Object.values(releasePackages), progress, Object.keys(releasePackages));
  // Helm writes times in the local zone.
  const env = {
    ...process.env,
    PATH: `${folder}:${process.env['PATH']}`,
    TZ: 'UTC',
    SYFT_CHECK_FOR_APP_UPDATE: 'false',
  };
  const open =
    (name: string): Tool =>
    async (...words) =>
      (await run(name, words, { env })).trim();
  return { folder, cosign: open('cosign'), crane: open('crane'), helm: open('helm'), syft: open('syft') };
}
