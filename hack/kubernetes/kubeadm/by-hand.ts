/** The commands `kubeadm …` of main.ts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Failure } from '../failure.ts';
import { ownImage } from '../own-image.ts';
import type { Progress } from '../progress.ts';
import { joinControlPlane, startKubeadm } from './control-plane.ts';
import { type KubeadmMachine, type MachineNumber, machineNumbers } from './machine.ts';
import { Site } from './site.ts';

export const kubeadmUsage = `A real kubeadm, with a bucket that outlives its machines. Each command needs --name NAME. \`down\` removes everything.

  kubeadm up [--machines 1|2|3]                    start the bucket and the machines, and run kubeadm init and join

These act on the first machine, or on --machine 2 or 3:

  kubeadm shell [-- COMMAND]                       root's shell
  kubeadm image [ARCHIVE] [--tag TAG]              load a Docker archive, or the image of this work tree (raftsman:dev)
  kubeadm copy-in FROM TO | copy-out FROM TO       copy a file or a folder
  kubeadm off | lose                               switch it off, or also delete its disk
  kubeadm start                                    switch it on. A lost machine comes back empty, with its name and address
  kubeadm join                                     add an empty machine to the control plane of the first`;

interface Options {
  readonly name: string;
  readonly machine?: string;
  readonly machines?: string;
  readonly tag?: string;
}

function numberOf(flag: string, text = '1'): MachineNumber {
  const number = machineNumbers.find((one) => String(one) === text);
  if (number === undefined) throw new Failure('BAD_ARGUMENT', `--${flag} ${text}: must be 1, 2 or 3`);
  return number;
}

async function up({ name, machines }: Options, progress: Progress): Promise<void> {
  const numbers = machineNumbers.slice(0, numberOf('machines', machines));
  const site = await Site.start(name, { ephemeral: false, progress });
  await startKubeadm(
    site,
    numbers.map((number) => site.machine(number)),
  );
  progress.note(`cluster ${name} is up. For examples/store-s3.yaml, its endpoint is ${site.bucketUrl}`);
  process.stdout.write(`KUBECONFIG=${site.kubeconfig}\n`);
}

async function loadOwnImage(machine: KubeadmMachine, tag: string, progress: Progress): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'raftsman-image-'));
  try {
    await ownImage(tag, join(work, 'image.tar'), progress);
    await machine.loadImage(join(work, 'image.tar'));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function twoPaths([from, to, ...more]: readonly string[]): [string, string] {
  if (from === undefined || to === undefined || more.length > 0)
    throw new Failure('BAD_ARGUMENT', 'a copy needs two paths: FROM TO');
  return [from, to];
}

export async function kubeadmCommand(words: readonly string[], options: Options, progress: Progress): Promise<void> {
  const [verb, ...rest] = words;
  if (verb === 'up') return up(options, progress);
  const number = numberOf('machine', options.machine);
  const site = Site.find(options.name, { ephemeral: false, progress });
  const machine = site.machine(number);
  switch (verb) {
    case 'shell':
      process.exitCode = machine.shell(rest.length > 0 ? ['-c', rest.join(' ')] : []);
      return;
    case 'image':
      return rest[0] ? machine.loadImage(rest[0]) : loadOwnImage(machine, options.tag ?? 'raftsman:dev', progress);
    case 'copy-in':
      return machine.copyIn(...twoPaths(rest));
    case 'copy-out':
      return machine.copyOut(...twoPaths(rest));
    case 'off':
      return machine.switchOff();
    case 'lose':
      return machine.lose();
    case 'start':
      return machine.start();
    case 'join':
      return joinControlPlane(site, machine, site.machine(1));
    default:
      throw new Failure('BAD_ARGUMENT', `there is no command "kubeadm ${verb ?? ''}"; see --help`);
  }
}
