/** How `changes` prints its list: for programs, for a wide terminal and for a narrow one. */
import {
  type ChangedObject,
  type ChangeLayout,
  ChangeTable,
  changeData,
  diffLayout,
  jsonLayout,
  keyText,
  type ListedChange,
  timeText,
} from '../../archive/change-lines.ts';
import { isOneName, type Selected } from '../../archive/history/selection.ts';
import { formatData } from '../data-formats.ts';
import type { PluginFlags } from '../flags/plugin-flags.ts';
import { formatObject } from './object-words.ts';

interface Revisions {
  readonly oldest: number;
  readonly newest: number;
}

/** `columns`: the columns of a terminal. A key is never cut or broken, so that it can be copied. */
export function chooseLayout(
  { output, wide }: PluginFlags,
  history: Revisions,
  longestKey: number,
  columns: number,
  findObject: (key: Buffer) => ChangedObject | undefined = () => undefined,
  /** Set for `--diff`. */
  selected?: Selected,
): ChangeLayout {
  if (output === 'json') return jsonLayout(history);
  if (output === 'yaml') return yamlLayout(history);
  if (selected)
    return diffLayout((key) => {
      const object = findObject(key);
      return isOneName(selected, object) ? undefined : object && !wide ? formatObject(object) : keyText(key);
    });
  const table = new ChangeTable(longestKey, history.newest, wide === true);
  const layout = table.width <= columns ? table : narrowLayout(history, wide === true);
  if (wide) return layout;
  // People know an object of Kubernetes by its kind and name. `-o wide` keeps its key.
  const line = (change: ListedChange) => {
    const object = findObject(change.key);
    const shown = layout.line(change);
    return object ? shown.replace(keyText(change.key), () => formatObject(object)) : shown;
  };
  return { head: layout.head, line };
}

function yamlLayout({ oldest, newest }: Revisions): ChangeLayout {
  const head = `oldestRevision: ${oldest}\nnewestRevision: ${newest}\nchanges:`;
  return {
    head: `${head}\n`,
    empty: `${head} []\n`,
    line: (change) => `${formatData([changeData(change)], 'yaml')}\n`,
  };
}

/** A time has a line of its own, above the changes that share it. */
function narrowLayout({ newest }: Revisions, isWide: boolean): ChangeLayout {
  const width = `${newest}`.length;
  let before: string | undefined;
  const line = ({ time, revision, what, key, version, bytes, lease }: ListedChange) => {
    const when = timeText(time);
    const more = [version && `version ${version}`, what === 'put' && `${bytes} B`, lease && `lease ${lease}`].filter(
      Boolean,
    );
    const lines = [
      ...(when === before ? [] : [when]),
      `  ${`${revision}`.padEnd(width)}  ${what.padEnd(6)}  ${keyText(key)}`,
      ...(isWide && more.length > 0 ? [`    ${more.join(', ')}`] : []),
    ];
    before = when;
    return `${lines.join('\n')}\n`;
  };
  return { head: 'TIME, and below it: REVISION, WHAT, KEY\n', line };
}
