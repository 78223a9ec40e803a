/** The drawing of a cluster's snapshots and archived changes by their age. */
import { html, nothing, svg } from 'lit-html';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import { formatMissing, isOverLimit } from '../../overview/changes-words.ts';
import type { ChangesRow, ClusterDetails, SnapshotRow } from '../../overview/shown.ts';
import { formatUtc, fromNow, spanWords } from '../../overview/time-words.ts';
import { counted } from '../../resources/units.ts';
import type { Shown } from './parts.ts';
import { type Choice, pointPicker } from './point-picker.ts';

const [NOW_PERCENT, PAST_PERCENT] = [88, 82];
/** Up to this age, the scale is about linear. */
const LINEAR_MS = 10 * MINUTE_MS;

const ticks = [
  ['1 h', HOUR_MS],
  ['1 day', DAY_MS],
  ['1 week', 7 * DAY_MS],
  ['1 month', 30 * DAY_MS],
  ['1 year', 365 * DAY_MS],
] as const;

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

/** Older times take less room, as a retention keeps fewer of their snapshots. */
export function timeline(cluster: ClusterDetails, choice: Choice, now: number): Shown {
  const { snapshots, nextSnapshot: next, changes } = cluster;
  const age = (time: string) => Math.max(0, now - Date.parse(time));
  const periods = changes ? listPeriods(changes, now) : [];
  const oldest = Math.max(
    1.5 * HOUR_MS,
    ...snapshots.map(({ time }) => age(time)),
    ...periods.map(({ fromMs }) => fromMs),
  );
  const scale = (milliseconds: number) => Math.log1p(milliseconds / LINEAR_MS);
  const percent = (milliseconds: number) => NOW_PERCENT - (scale(milliseconds) / scale(oldest)) * PAST_PERCENT;
  const toPercent = (time: number) => percent(Math.max(0, now - time));
  const toTime = (at: number) => now - Math.expm1(((NOW_PERCENT - at) / PAST_PERCENT) * scale(oldest)) * LINEAR_MS;
  const { track, result } = pointPicker(cluster, choice, { toPercent, toTime }, now);
  const x = (milliseconds: number) => `${percent(milliseconds).toFixed(2)}%`;
  // A gap of a second, a week ago, would be thinner than a pixel.
  const band = ({ kind, title, fromMs, untilMs }: Period) =>
    svg`<rect class=${kind} x=${x(fromMs)} width="${Math.max(0.4, percent(untilMs) - percent(fromMs)).toFixed(2)}%" y=${kind === 'archived' ? 17 : 9} height=${kind === 'archived' ? 14 : 30}><title>${title}</title></rect>`;
  const hasKind = (kind: Period['kind']) => periods.some((one) => one.kind === kind);
  const mark = ({ name, time, outcome, verified, store, restoresFrom }: SnapshotRow) => {
    const at = x(age(time));
    const isBad = outcome !== 'Running' && restoresFrom.length === 0;
    return svg`<g><title>${name}, ${fromNow(time, now)}</title>
      ${verified?.outcome === 'Succeeded' && !isBad ? svg`<circle class="verified" cx=${at} cy="24" r="9" />` : nothing}
      ${isBad ? svg`<text class="failed" x=${at} y="30">✕</text>` : svg`<circle class=${outcome === 'Running' ? 'due' : 'taken'} cx=${at} cy="24" r="5" />`}
      ${restoresFrom.some((one) => one !== store) ? svg`<circle class="copied" cx=${at} cy="43" r="3" />` : nothing}
    </g>`;
  };
  const tick = (label: string, at: string) =>
    svg`<line class="tick" x1=${at} x2=${at} y1="6" y2="52" /><text x=${at} y="68">${label}</text>`;
  return html`<figure class="timeline">
    ${track(html`<svg role="img" aria-label="${counted(snapshots.length, 'snapshot')} by their age. The table below lists them.${periods.map(({ title }) => ` ${title}.`).join('')}">
      <line class="tick" x1="0" x2="100%" y1="24" y2="24" />
      ${periods.map(band)}
      ${ticks.flatMap(([label, milliseconds]) => (milliseconds <= oldest * 1.1 ? [tick(label, x(milliseconds))] : []))}
      ${tick('now', x(0))} ${snapshots.toReversed().map(mark)}
      ${next === undefined ? nothing : svg`<g><title>The next one, ${fromNow(next, now)}</title><circle class="due" cx="96%" cy="24" r="5" /></g>`}
    </svg>`)}
    <figcaption class="legend">
      <span class="taken">taken</span><span class="verified">verified</span><span class="copied">copied</span><span class="failed">not restorable</span><span class="due">due</span>${Object.entries(periodWords).map(([kind, words]) => (hasKind(kind as Period['kind']) ? html`<span class=${kind}>${words}</span>` : nothing))}
    </figcaption>
  </figure>${result}`;
}
