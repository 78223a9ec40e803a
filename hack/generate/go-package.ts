/**
 * Reads the types of one package of Kubernetes' API. `generated.proto` has the numbers of the fields: some struct tags
 * have wrong ones. Only the struct tags have their names in JSON, and what is left out. gofmt makes the source regular
 * enough for patterns.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Types are as in Go, each name with the path of its package: `[]*k8s.io/api/core/v1.Pod`. A map is `{}VALUE`. */
export interface GoField {
  readonly number: number;
  /** Empty for an inline field. */
  readonly name: string;
  readonly type: string;
  readonly options: readonly string[];
}

export interface GoPackage {
  readonly structs: ReadonlyMap<string, readonly GoField[]>;
  /** Types that are another type under a new name. */
  readonly aliases: ReadonlyMap<string, string>;
  /** Structs that are whole objects. `removedIn`: the first minor version of Kubernetes that does not serve it. */
  readonly kinds: readonly { apiVersion: string; kind: string; type: string; removedIn: number | undefined }[];
}

const withoutComments = (text: string) => text.replace(/^\s*\/\/.*$/gm, '').replace(/^\s*\/\*[\s\S]*?\*\/$/gm, '');

export function readGoPackage(path: string, folder: string): GoPackage {
  const files = readdirSync(folder);
  const read = (file: string) => withoutComments(readFileSync(join(folder, file), 'utf8'));
  const numbers = readFieldNumbers(files.includes('generated.proto') ? read('generated.proto') : '');
  const sources = files.filter((file) => /(?<!_test|\.pb|_generated)\.go$/.test(file)).map(read);
  const all = sources.join('\n');
  const group = /^const GroupName = "(.*)"/m.exec(all)?.[1];
  const removals = all.matchAll(/\*(\w+)\) APILifecycleRemoved\(\).*\n\treturn 1, (\d+)/g);
  const removedIn = new Map([...removals].map(([, kind, minor]) => [kind!, Number(minor)]));

  const structs = new Map<string, GoField[]>();
  const aliases = new Map<string, string>();
  const kinds: GoPackage['kinds'][number][] = [];
  for (const source of sources) {
    const qualify = (type: string) => qualifyType(type, path, source);
    for (const [, name, type] of source.matchAll(/^type (\w+) (?:= )?(?!struct|interface|func)([^\s{]+)$/gm))
      aliases.set(`${path}.${name}`, qualify(type!));
    for (const [, name = '', body = ''] of source.matchAll(/^type (\w+) struct ?\{(?:\}|([\s\S]*?)^\})/gm)) {
      const ofFields = numbers.get(name);
      if (ofFields === undefined) continue;
      const type = `${path}.${name}`;
      structs.set(type, readFields(type, body, ofFields, qualify));
      if (group === undefined || !/\.TypeMeta\b/.test(body) || !/\.ObjectMeta\b/.test(body)) continue;
      const apiVersion = [group, basename(path)].filter(Boolean).join('/');
      kinds.push({ apiVersion, kind: name, type, removedIn: removedIn.get(name) });
    }
  }
  return { structs, aliases, kinds };
}

/** By message, and by the field's name in lower case. */
function readFieldNumbers(proto: string): Map<string, Map<string, number>> {
  const inBody = (body: string) =>
    new Map([...body.matchAll(/(\w+) = (\d+);/g)].map(([, name, number]) => [name!.toLowerCase(), Number(number)]));
  return new Map(
    [...proto.matchAll(/^message (\w+) \{([\s\S]*?)^\}/gm)].map(([, name, body]) => [name!, inBody(body!)]),
  );
}

function readFields(
  struct: string,
  body: string,
  numbers: ReadonlyMap<string, number>,
  qualify: (type: string) => string,
): GoField[] {
  const lines = body.matchAll(/^\t([^\s`]+)(?: +([^\s`]+))?(?: +`(.*)`)?/gm);
  const fields = [...lines].flatMap(([, first = '', type = first, tags = '']) => {
    const goName = first.split('.').at(-1)!;
    const [name = '', ...options] = (/json:"([^"]*)"/.exec(tags)?.[1] ?? goName).split(',');
    const names = [/protobuf:"[^"]*name=(\w+)/.exec(tags)?.[1], goName, name];
    const number = names.map((one) => numbers.get(one?.toLowerCase() ?? '')).find(Boolean);
    // The envelope has `apiVersion` and `kind`.
    return number === undefined || goName === 'TypeMeta' ? [] : [{ number, name, type: qualify(type), options }];
  });
  const missed = [...numbers].filter(([, number]) => !fields.some((field) => field.number === number));
  // Time and its like write themselves, and have no struct tags.
  if (missed.length > 0 && body.includes('json:"'))
    throw new Error(`${struct} has no Go field for ${missed.join(' ')}`);
  return fields;
}

function qualifyType(type: string, path: string, source: string): string {
  const [, shape = '', from, name = ''] = /^(.*?)(?:(\w+)\.)?(\w+)$/.exec(type.replace(/map\[[^\]]+\]/g, '{}')) ?? [];
  if (from === undefined) return shape + (/^[a-z]/.test(name) ? name : `${path}.${name}`);
  const imports = [...source.matchAll(/^(?:import |\t)(?:(\w+) )?"([^"]+)"$/gm)];
  return `${shape}${imports.find(([, as, of]) => (as ?? basename(of!)) === from)?.[2]}.${name}`;
}
