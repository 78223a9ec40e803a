/** What the lists of clusters and of snapshots share: which objects they have, and their table. */
import type { ListSelection } from '../../../kube/contract.ts';
import { ApiError } from '../../../kube/errors.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { UsageError } from '../flags/flag.ts';
import { explained, formatTable, plain, wrapped } from '../screen.ts';
import type { Session } from '../session.ts';

/** Lists by `--all-namespaces` and `--selector`. */
export async function listSelected<T>(
  { flags, namespace }: Session,
  list: (where: ListSelection) => Promise<T>,
): Promise<T> {
  const { selector } = flags;
  try {
    return await list({ namespace: flags['all-namespaces'] ? undefined : namespace, labelSelector: selector });
  } catch (error) {
    if (selector === undefined || !(error instanceof ApiError) || error.status !== 400) throw error;
    throw new UsageError(
      `--selector is "${selector}": use labels such as team=shop,tier!=test (${error.body?.message})`,
    );
  }
}

export interface ListColumn<Row> {
  readonly head: string;
  /** Only `-o wide` shows it. */
  readonly isWide?: boolean;
  cell(row: Row): string | number | undefined;
}

/** A narrow terminal loses the last columns. With `-o wide` it loses none, and gets some lines for each row instead. */
export function formatList<Row extends Named>(
  { screen, flags }: Session,
  rows: readonly Row[],
  all: readonly ListColumn<Row>[],
): string[] {
  const name: ListColumn<Row> = {
    head: 'NAME',
    cell: (row) => `${flags['all-namespaces'] ? `${row.namespace}/` : ''}${row.name}`,
  };
  const columns = [name, ...all.filter(({ isWide }) => flags.wide || !isWide)];
  const heads = columns.map(({ head }) => head);
  const cells = rows.map((row) => columns.map(({ cell }) => `${cell(row) ?? ''}`));
  const width = screen.isTerminal ? screen.columns : Number.POSITIVE_INFINITY;
  const lines = formatTable([heads, ...cells], flags.wide ? Number.POSITIVE_INFINITY : width);
  if (lines.every((line) => line.length <= width)) return lines;
  return cells.flatMap(([first = '', ...rest], at) => [
    ...(at === 0 ? [] : ['']),
    screen.toned('bold', plain(first)),
    ...explained(
      rest.flatMap((cell, column) => (cell === '' ? [] : [[heads[column + 1]!, cell]])),
      width,
      '  ',
    ),
  ]);
}

/** `what`: the kind, and what else has narrowed the list. */
export function describeEmptyList({ screen, flags, namespace }: Session, what: string): string[] {
  const labels = flags.selector ? ` with the labels ${flags.selector}` : '';
  const where = flags['all-namespaces'] ? '' : ` in namespace ${namespace}. -A lists all namespaces`;
  return wrapped(`There is no ${what}${labels}${where}.`, screen.columns);
}
