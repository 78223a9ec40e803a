/** How both command lines print what fills a database: one screen for people, or data for programs. */
import { counted, formatSize } from '../../../operator/resources/words/units.ts';
import { keyText, toTextField } from '../change-lines.ts';
import type { Breakdown, Usage } from './measure-usage.ts';
import { addUp, type Counts, measureBytes, type Share } from './shares.ts';

/** The tables of groups share these. */
const MAX_GROUP_ROWS = 15;
const MAX_KEY_ROWS = 3;
const BAR = 16;
/** Of the bar and the four figures. */
const FIGURE_COLUMNS = BAR + 44;

type Row = readonly [label: string, counts: Counts];

/** `isRebuilt`: the history has archived changes, which the members may have compacted. */
export function formatUsage(usage: Usage, columns: number, isRebuilt: boolean): string[] {
  const { total, freeableBytes, revision, oldestRevision } = usage;
  if (measureBytes(total) === 0) return [`There is no such key at revision ${revision}.`];
  const groups = (
    [
      ['KIND', usage.kinds],
      ['NAMESPACE', usage.namespaces],
      ['PREFIX', usage.prefixes],
    ] as const
  ).filter(([, { largest }]) => largest.length > 0);
  const tables = groups.map(([head, some]) => ({
    head,
    rows: listRows(some, Math.floor(MAX_GROUP_ROWS / groups.length)),
  }));
  const labels = tables.flatMap(({ head, rows }) => [head, ...rows.map(([label]) => label)]);
  const width = Math.min(Math.max(...labels.map(({ length }) => length)), Math.max(20, columns - FIGURE_COLUMNS));
  const formatLine = (label: string, bar: string, ...figures: readonly (string | number)[]) =>
    `${shorten(label, width).padEnd(width)}  ${bar.padEnd(BAR)}${figures.map((figure, at) => ` ${figure}`.padStart(at < 2 ? 12 : 9)).join('')}`;
  const formatRow = ([label, counts]: Row) =>
    formatLine(
      label,
      drawBar(counts, total),
      formatSize(counts.liveBytes),
      formatSize(counts.historyBytes),
      counts.keys,
      counts.writes,
    );
  const listKeys = (head: string, keys: readonly Share[], describe: (key: Share) => string) => {
    const formatKey = (key: Share) =>
      `${describe(key).padStart(14)}  ${shorten(formatName(key), Math.max(20, columns - 16))}`;
    return keys.length === 0 ? [] : ['', head, ...keys.slice(0, MAX_KEY_ROWS).map(formatKey)];
  };
  const percent = Math.round((100 * freeableBytes) / measureBytes(total));
  return [
    `█ Live     ${formatSize(total.liveBytes)} in ${counted(total.keys, 'key')}, at revision ${revision}`,
    `░ History  ${formatSize(total.historyBytes)}, after ${counted(total.writes, 'write')} since revision ${oldestRevision}`,
    isRebuilt
      ? 'The old revisions include archived changes, which the members may have compacted.'
      : `A compaction of all old revisions would free ${formatSize(freeableBytes)}, or ${percent} %.`,
    ...(freeableBytes < total.historyBytes
      ? ['The names of the keys that were deleted last stay until a later write.']
      : []),
    ...tables.flatMap(({ head, rows }) => [
      '',
      formatLine(head, '', 'LIVE', 'HISTORY', 'KEYS', 'WRITES'),
      ...rows.map(formatRow),
    ]),
    ...listKeys('Largest keys', usage.largestKeys, ({ liveBytes }) => formatSize(liveBytes)),
    ...listKeys('Most rewritten keys', usage.mostWrittenKeys, ({ writes }) => counted(writes, 'write')),
  ];
}

function listRows({ largest, others }: Breakdown, count: number): Row[] {
  const rows = largest.map((share): Row => [formatName(share), share]);
  if (rows.length <= count) return rows;
  const rest = largest.slice(count - 1);
  return [...rows.slice(0, count - 1), [`(${rest.length + others.count} others)`, addUp([...rest, others])]];
}

const formatName = ({ name, isDirect }: Share): string =>
  name === '' ? '(none)' : keyText(Buffer.from(name, 'latin1')) + (isDirect ? ' (directly)' : '');

/** Keeps both ends: the start says where a key is, and the end which one. */
function shorten(text: string, width: number): string {
  const letters = [...text];
  const start = Math.floor(width / 2);
  return letters.length <= width
    ? text
    : [...letters.slice(0, start), '…', ...letters.slice(start + 1 - width)].join('');
}

function drawBar(part: Counts, total: Counts): string {
  const scale = (bytes: number) => Math.round((BAR * bytes) / measureBytes(total));
  return '█'.repeat(scale(part.liveBytes)).padEnd(scale(measureBytes(part)), '░');
}

export function toUsageData({ kinds, namespaces, prefixes, largestKeys, mostWrittenKeys, ...facts }: Usage): object {
  const toData = (share: Share) => ({
    ...toTextField('name', Buffer.from(share.name, 'latin1')),
    isDirect: share.isDirect,
    ...addUp([share]),
  });
  const toTable = ({ largest, others }: Breakdown) => ({ largest: largest.map(toData), others });
  return {
    ...facts,
    kinds: toTable(kinds),
    namespaces: toTable(namespaces),
    prefixes: toTable(prefixes),
    largestKeys: largestKeys.map(toData),
    mostWrittenKeys: mostWrittenKeys.map(toData),
  };
}
