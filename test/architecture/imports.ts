/** Finds the imports between TypeScript files, for the tests in this folder. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';

export interface Import {
  readonly file: string;
  readonly target: string;
  /** The target is a package, not a file. */
  readonly isPackage: boolean;
  /** `import type`: nothing is loaded at run time. */
  readonly typesOnly: boolean;
  /** `import()`: it is loaded only when that line runs. */
  readonly isLazy: boolean;
}

const imported =
  /(?:^|[\s;])(?:import|export)\s(?<type>type\s)?[^'"`;]*?from\s*['"](?<from>[^'"]+)['"]|import\s*\(\s*['"](?<dynamic>[^'"]+)['"]|(?:^|\n)import\s+['"](?<bare>[^'"]+)['"]/g;

const fromFolder = (folder: string, path: string) => relative(folder, path).split(sep).join('/');

export const importsIn = (folder: string, file: string, text: string): Import[] =>
  [...text.matchAll(imported)].map(({ groups = {} }) => {
    const name = (groups['from'] ?? groups['dynamic'] ?? groups['bare'])!;
    const isPackage = !name.startsWith('.');
    const target = isPackage ? name : fromFolder(folder, resolve(folder, file, '..', name));
    return {
      file,
      target,
      isPackage,
      typesOnly: groups['type'] !== undefined,
      isLazy: groups['dynamic'] !== undefined,
    };
  });

/** The files below a folder, with their text and their imports. All paths are relative to the folder, with slashes. */
export function filesBelow(folder: string, only: readonly string[] = ['.']) {
  const texts = new Map(
    only
      .flatMap((part) => readdirSync(join(folder, part), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile() && entry.name.endsWith('.ts'))
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [fromFolder(folder, path), readFileSync(path, 'utf8')]),
  );
  const imports = [...texts].flatMap(([file, text]) => importsIn(folder, file, text));
  return { texts, imports };
}

/** The shortest chain of imports from a file to a wanted one, both included. It may lead back to the file itself. */
export function wayTo(
  from: string,
  wanted: (file: string) => boolean,
  targets: ReadonlyMap<string, readonly string[]>,
): readonly string[] | undefined {
  const importer = new Map<string, string>();
  const queue = [from];
  for (const file of queue) {
    for (const target of targets.get(file) ?? []) {
      if (importer.has(target)) continue;
      importer.set(target, file);
      queue.push(target);
      if (!wanted(target)) continue;
      const way = [target];
      for (let step = file; step !== from; step = importer.get(step)!) way.unshift(step);
      return [from, ...way];
    }
  }
  return undefined;
}

/** The file itself, and all files that it imports directly or indirectly. */
export function neededBy(from: string, targets: ReadonlyMap<string, readonly string[]>): ReadonlySet<string> {
  const needed = new Set([from]);
  // The loop also visits files that are added meanwhile.
  for (const file of needed) for (const target of targets.get(file) ?? []) needed.add(target);
  return needed;
}

/** Circles of imports. If files need each other, at least one circle of them is returned. */
export function circles(targets: ReadonlyMap<string, readonly string[]>): readonly (readonly string[])[] {
  return [...targets.keys()].flatMap((file) => {
    const circle = wayTo(file, (target) => target === file, targets);
    return circle?.every((other) => file <= other) ? [circle] : [];
  });
}
