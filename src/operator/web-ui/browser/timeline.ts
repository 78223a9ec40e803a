/**
 * The drawing of a cluster's past: its keys, snapshots, archived changes and restores, along one axis. Lengths are
 * pixels.
 */
import { html, nothing, svg } from 'lit-html';
import { formatMissing, isOverLimit } from '../../health/changes-words.ts';
import type { ChangesRow, ClusterDetails, RunRow, SnapshotRow } from '../../health/shown.ts';
import { formatUtc, fromNow, spanWords } from '../../health/time-words.ts';
import { counted } from '../../resources/words/units.ts';
import { HEADING_Y, keyPlot } from './key-plot.ts';
import { drawLabel, halfWidth, keepApart, type Label } from './labels.ts';
import type { Shown } from './parts.ts';
import { type Choice, pointPicker } from './point-picker.ts';
import { listTicks, type Scale, scaleFor } from './time-axis.ts';

/** The lane of snapshots with the axis, below the plot of keys. */
const LANE_HEIGHT = 72;

const periodWords = { archived: 'any moment', gap: 'gap', risk: 'at risk' } as const;

/** Its ends are ages. */
interface Period {
  readonly kind: keyof typeof periodWords;
  readonly title: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Later ones are drawn over earlier ones. */
function listPeriods(changes: ChangesRow, now: number): Period[] {
  const { anyMomentSince, safeUntil, atRiskSeconds, gaps } = changes;
  const age = (time: string) => Math.max(0, now - Date.parse(time));
  const earlier = (changes.earlier ?? []).map(
    ({ from, until }): Period => ({
      kind: 'archived',
      title: `Before a restore: any moment from ${formatUtc(from)} to ${formatUtc(until)}`,
      fromMs: age(from),
      untilMs: age(until),
    }),
  );
  if (anyMomentSince === undefined) return earlier;
  const stoppedMs = changes.stoppedAt === undefined ? 0 : age(changes.stoppedAt);
  // The clock of the pod, by which `safeUntil` is, may differ from the operator's.
  const riskMs = atRiskSeconds === undefined ? age(safeUntil ?? anyMomentSince) : stoppedMs + atRiskSeconds * 1000;
  const periods: Period[] = [
    ...earlier,
    {
      kind: 'archived',
      title: `Any moment since ${formatUtc(anyMomentSince)}`,
      fromMs: age(anyMomentSince),
      untilMs: riskMs,
    },
  ];
  for (const gap of gaps)
    if (gap.from !== undefined && gap.until !== undefined)
      periods.push({
        kind: 'gap',
        title: `A gap: ${formatMissing(gap)}`,
        fromMs: age(gap.from),
        untilMs: age(gap.until),
      });
  if (isOverLimit(changes))
    periods.push({
      kind: 'risk',
      title: `At risk: the last ${spanWords(riskMs - stoppedMs)}`,
      fromMs: riskMs,
      untilMs: stoppedMs,
    });
  return periods;
}

/**
 * The drawing is scaled to its place. So if this differs from what style.css leaves, only the size of the letters
 * changes.
 */
const estimateWidth = () => Math.min(1120, Math.max(240, document.documentElement.clientWidth - 64));

export function timeline(cluster: ClusterDetails, choice: Choice, now: number): Shown {
  const { snapshots, nextSnapshot: next, changes } = cluster;
  const periods = changes ? listPeriods(changes, now) : [];
  const times = [...snapshots.map(({ time }) => Date.parse(time)), ...periods.map(({ fromMs }) => now - fromMs)];
  if (times.length === 0) return nothing;
  const scale = scaleFor(times, now);
  const width = estimateWidth();
  const toX = (time: string | number) => (scale.toPercent(new Date(time).getTime()) * width) / 100;
  const restores = cluster.restores.filter(({ outcome, time }) => outcome === 'Succeeded' && toX(time) > 0);
  const plot = keyPlot(cluster, toX, now);
  const labels = keepApart([...plot.labels, ...restores.map(({ time }) => labelRestore(toX(time)))], width);
  const sentences = [
    `${counted(snapshots.length, 'snapshot')} by their age. The tab Snapshots lists them`,
    ...plot.sentences,
    ...restores.map(describeRestore),
    ...periods.map(({ title }) => title),
  ];
  const { track, result } = pointPicker(cluster, choice, scale, now);
  return html`<figure class="timeline">
    ${track(html`<svg role="img" viewBox="0 0 ${width} ${plot.height + LANE_HEIGHT}" aria-label="${sentences.join('. ')}.">
      ${drawAxis(scale, width, plot.height, now)} ${plot.drawing}
      <g transform="translate(0 ${plot.height})">
        <line class="tick" x1="0" x2="100%" y1="24" y2="24" />
        ${periods.map((period) => drawPeriod(period, toX(now - period.fromMs), toX(now - period.untilMs)))}
        ${snapshots.toReversed().map((snapshot) => drawSnapshot(snapshot, toX(snapshot.time), now))}
        ${next === undefined ? nothing : svg`<g><title>The next one, ${fromNow(next, now)}</title><circle class="due" cx="96%" cy="24" r="5" /></g>`}
      </g>
      ${restores.map((restore) => drawRestore(restore, toX(restore.time), plot.height))} ${labels.map(drawLabel)}
    </svg>`)}
    ${drawLegend(cluster, restores, periods, plot.hasUnknownFall)}
  </figure>${result}`;
}

function drawAxis(scale: Scale, width: number, laneY: number, now: number): Shown {
  const wanted = [{ time: now, text: 'now' }, ...listTicks(scale, now)]
    .map(({ time, text }) => ({
      kind: 'time',
      text,
      x: (scale.toPercent(time) * width) / 100,
      y: laneY + 68,
      margin: width / 100,
    }))
    .filter(({ text, x }) => x >= halfWidth(text));
  return svg`${keepApart(wanted, width).map(
    (label) => svg`<line class="tick" x1=${label.x} x2=${label.x} y1="22" y2=${laneY + 54} />${drawLabel(label)}`,
  )}`;
}

// A gap of a second, a week ago, would be thinner than a pixel.
const drawPeriod = ({ kind, title }: Period, left: number, right: number) =>
  svg`<rect class=${kind} x=${left} width=${Math.max(3, right - left)} y=${kind === 'archived' ? 17 : 9} height=${kind === 'archived' ? 14 : 30}><title>${title}</title></rect>`;

const isBad = ({ outcome, restoresFrom }: SnapshotRow) => outcome !== 'Running' && restoresFrom.length === 0;
const isVerified = (snapshot: SnapshotRow) => snapshot.verified?.outcome === 'Succeeded' && !isBad(snapshot);
const isCopied = ({ store, restoresFrom }: SnapshotRow) => restoresFrom.some((other) => other !== store);

function drawSnapshot(snapshot: SnapshotRow, x: number, now: number): Shown {
  const { name, time, outcome } = snapshot;
  return svg`<g><title>${name}, ${formatUtc(time)}, ${fromNow(time, now)}</title>
    ${isVerified(snapshot) ? svg`<circle class="verified" cx=${x} cy="24" r="9" />` : nothing}
    ${isBad(snapshot) ? svg`<text class="failed" x=${x} y="30">✕</text>` : svg`<circle class=${outcome === 'Running' ? 'due' : 'taken'} cx=${x} cy="24" r="5" />`}
    ${isCopied(snapshot) ? svg`<circle class="copied" cx=${x} cy="43" r="3" />` : nothing}
  </g>`;
}

const describeRestore = ({ name, time }: RunRow) => `Restore ${name} ended at ${formatUtc(time)}`;

const labelRestore = (x: number): Label => ({ kind: 'restored', text: 'restore', x, y: HEADING_Y });

const drawRestore = (restore: RunRow, x: number, laneY: number) =>
  svg`<g><title>${describeRestore(restore)}</title>
    <line class="restored" x1=${x} x2=${x} y1="20" y2=${laneY + 38} /><path class="restored" d="M${x - 5} 19h10l-5 8z" />
  </g>`;

/** It explains only the marks that are drawn. */
function drawLegend(
  { snapshots, nextSnapshot }: ClusterDetails,
  restores: readonly RunRow[],
  periods: readonly Period[],
  hasUnknownFall: boolean,
): Shown {
  const entries = {
    count: snapshots.some(({ keys }) => keys !== undefined) && 'keys',
    unknown: hasUnknownFall && 'deleted at an unknown time in here',
    taken: snapshots.length > 0 && 'snapshot',
    verified: snapshots.some(isVerified) && 'verified',
    copied: snapshots.some(isCopied) && 'copied',
    failed: snapshots.some(isBad) && 'not restorable',
    due: (nextSnapshot !== undefined || snapshots.some(({ outcome }) => outcome === 'Running')) && 'due',
    restored: restores.length > 0 && 'restore',
    ...Object.fromEntries(periods.map(({ kind }) => [kind, periodWords[kind]])),
    zone: 'Times are UTC',
  };
  const drawn = Object.entries(entries).filter(([, words]) => words);
  return html`<figcaption class="legend">${drawn.map(([kind, words]) => html`<span class=${kind}>${words}</span>`)}</figcaption>`;
}
