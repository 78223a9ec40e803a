/** The tables that `kubectl get` prints for our kinds, by the columns of their CRDs. */
import { kinds } from '../../../../src/api/kinds.ts';
import { formatTable } from '../../../../src/tools/plugin/screen.ts';
import { listKinds, type Sight } from './sight.ts';

type Fields = Record<string, unknown>;

/** Knows only the steps of JSONPath that our columns use. */
function readPath(object: unknown, path: string): unknown {
  const steps = [...path.matchAll(/\[\?\(@\.type=="(\w+)"\)\]|\.(\*)|\[([^\]]+)\]|\.(\w+)/g)];
  const follow = (at: Fields, [, type, every, names, name]: RegExpExecArray) => {
    if (type) return (at as unknown as Fields[]).filter((one) => one['type'] === type);
    return every ? Object.values(at) : (name ?? names!).split(',').map((one) => at[one.replaceAll("'", '')]);
  };
  return steps.reduce<unknown[]>(
    (found, step) => found.flatMap((at) => follow(at as Fields, step)).filter((one) => one !== undefined),
    [object],
  )[0];
}

function formatAge(time: string, now: number): string {
  const seconds = Math.max(0, Math.floor((now - Date.parse(time)) / 1000));
  return seconds < 120 ? `${seconds}s` : `${Math.floor(seconds / 60)}m`;
}

export function formatTables(sight: Sight): string[] {
  return kinds.flatMap(({ kind, plural, columns }) => {
    const shown = columns.filter(({ priority }) => !priority);
    const rows = listKinds(sight, kind).map((object) => [
      object.metadata.name,
      ...shown.map(({ jsonPath, type }) => {
        const value = `${readPath(object, jsonPath) ?? ''}`;
        return type === 'date' && value ? formatAge(value, sight.now) : value;
      }),
    ]);
    const head = ['NAME', ...shown.map(({ name }) => name.toUpperCase())];
    return rows.length === 0 ? [] : [`$ kubectl get ${plural}`, ...formatTable([head, ...rows], Infinity)];
  });
}
