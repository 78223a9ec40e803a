/**
 * Reads the test cases that etcd's Raft publishes with its Go module. They stay in Go's module cache, in the version
 * that hack/kubernetes/build pins, and are never copied.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { compileSettings } from '../../hack/kubernetes/go-settings.ts';
import { go } from './go-program.ts';

const module = 'go.etcd.io/raft/v3';

/** The module's folder. The module is downloaded first if it is missing. */
export async function moduleFolder(): Promise<string> {
  const { sources } = compileSettings();
  await go(sources, 'mod', 'download', module);
  return (await go(sources, 'list', '-m', '-f', '{{.Dir}}', module)).trim();
}

/** The files in one folder of cases, by name, in order. */
export async function casesIn(...folder: string[]): Promise<Map<string, Case[]>> {
  const path = join(await moduleFolder(), ...folder);
  const files = new Map<string, Case[]>();
  for (const name of (await readdir(path)).sort()) files.set(name, casesOf(await readFile(join(path, name), 'utf8')));
  return files;
}

/** One case: a command with `key=value` or `key=(value,value)`, lines of input, and the expected lines of output. */
export interface Case {
  readonly line: number;
  readonly command: string;
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly input: string;
  readonly outcome: readonly string[];
}

/**
 * There are comments and empty lines between cases. A case has a command, its input up to `----`, and its output up to
 * an empty line.
 */
function casesOf(text: string): Case[] {
  const lines = text.split('\n');
  const cases: Case[] = [];
  for (let at = 0; at < lines.length; at++) {
    const head = lines[at]!;
    if (head.trim() === '' || head.startsWith('#')) continue;
    const line = at + 1;
    const input: string[] = [];
    while (++at < lines.length && lines[at] !== '----') input.push(lines[at]!);
    const outcome: string[] = [];
    while (++at < lines.length && lines[at] !== '') outcome.push(lines[at]!);
    cases.push({ line, command: head.split(' ')[0]!, values: valuesOf(head), input: input.join(' ').trim(), outcome });
  }
  return cases;
}

function valuesOf(head: string): Map<string, string[]> {
  const values = new Map<string, string[]>();
  for (const [, key, list, single] of head.matchAll(/(\w+)=(?:\(([^)]*)\)|(\S+))/g)) {
    values.set(key!, single === undefined ? list!.split(',').map((value) => value.trim()) : [single]);
  }
  return values;
}
