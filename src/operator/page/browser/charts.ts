/** Drawings over time: size, lag and leader of a cluster, and its snapshots. Each says in words what it shows. */
import { html, nothing, svg } from 'lit-html';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import { formatMissing, isOverLimit } from '../../overview/changes-words.ts';
import type { Sample, SampleHistory } from '../../overview/page-answers.ts';
import type { ChangesRow, SnapshotRow } from '../../overview/shown.ts';
import { formatUtc, fromNow, spanWords } from '../../overview/time-words.ts';
import { counted, inUnits } from '../../resources/units.ts';
import { remark, type Shown } from './parts.ts';

const [WIDTH, HEIGHT] = [600, 100];

/** A lag below this does not fill the drawing: members are asked at different moments, so a few entries mean nothing. */
const HARMLESS_LAG = 100;

/** The operator remembers sizes rounded up to this. */
const SAMPLED_BYTES = 1024;

/** From one sample to the next, as shares of the drawing's width. */
interface Stretch extends Sample {
  readonly left: number;
  readonly right: number;
}

export function historyCharts({ from, to, samples, source, problem }: SampleHistory): Shown {
  const first = samples.find(({ sizeBytes, leader }) => (sizeBytes ?? leader) !== undefined)?.time ?? to;
  // An operator that has just started knows only some minutes.
  const begin = Math.max(from, Math.min(first, to - 10 * MINUTE_MS));
  // The last hundredth is for the present value.
  const share = (time: number) => Math.min(0.99, Math.max(0, (time - begin) / (to - begin)));
  const stretches = samples.map((sample, at): Stretch => {
    const isLast = at === samples.length - 1;
    return { ...sample, left: share(sample.time), right: isLast ? 1 : share(samples[at + 1]!.time) };
  });
  const span = spanWords(to - begin);
  const axis = html`<div class="axis" aria-hidden="true"><span>${span} ago</span><span>now</span></div>`;
  const entries = (count: number) => (count === 1 ? '1 entry' : `${count.toLocaleString('en')} entries`);
  return html`<div class="charts">
      ${curve('Size', stretches, ({ sizeBytes }) => sizeBytes, inUnits, axis, SAMPLED_BYTES)}
      ${curve('Lag of the slowest member', stretches, ({ lag }) => lag, entries, axis, HARMLESS_LAG)}
      ${leaders(stretches, axis)}
    </div>
    <p class="remark">From ${source === 'memory' ? 'the operator’s memory' : source}.</p>
    ${remark(problem)}`;
}

function curve(
  title: string,
  stretches: readonly Stretch[],
  read: (sample: Sample) => number | undefined,
  words: (value: number) => string,
  axis: Shown,
  minHeight: number,
): Shown {
  const values = stretches.map(read);
  const max = Math.max(0, ...values.filter((value) => value !== undefined));
  const y = (value: number) => (HEIGHT - 2 - (value / Math.max(max, minHeight)) * (HEIGHT - 16)).toFixed(1);
  let [line, area] = ['', ''];
  for (const [at, { left, right }] of stretches.entries()) {
    const value = values[at];
    if (value === undefined) continue;
    const [begin, end] = [left, right].map((share) => (share * WIDTH).toFixed(1));
    const isFirst = values[at - 1] === undefined;
    line += `${isFirst ? 'M' : 'L'}${begin} ${y(value)}H${end}`;
    area += `${isFirst ? `M${begin} ${HEIGHT}` : ''}V${y(value)}H${end}${values[at + 1] === undefined ? `V${HEIGHT}Z` : ''}`;
  }
  const now = values.at(-1);
  const summary = line === '' ? 'unknown' : `peak: ${words(max)}`;
  return html`<figure>
    <figcaption>${title}<strong>${now === undefined ? '–' : words(now)}</strong><span class="faint">${now !== undefined && max - now < minHeight ? '' : summary}</span></figcaption>
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${title}, ${summary}">
      <path class="area" d=${area} /><path class="line" d=${line} />
    </svg>
    ${axis}
  </figure>`;
}

/** A lane for each member that has led. */
function leaders(stretches: readonly Stretch[], axis: Shown): Shown {
  const terms: { leader: string; left: number; right: number }[] = [];
  for (const [at, { leader, left, right }] of stretches.entries()) {
    if (leader === undefined) continue;
    if (stretches[at - 1]?.leader === leader) terms.at(-1)!.right = right;
    else terms.push({ leader, left, right });
  }
  const names = [...new Set(terms.map(({ leader }) => leader))].sort();
  const changes = counted(
    terms.filter(({ leader }, at) => at > 0 && terms[at - 1]!.leader !== leader).length,
    'change',
  );
  const lane = HEIGHT / Math.max(3, names.length);
  const top = (leader: string) => names.indexOf(leader) * lane;
  return html`<figure>
    <figcaption>Leader<strong>${stretches.at(-1)?.leader ?? '–'}</strong><span class="faint">${changes}</span></figcaption>
    <svg role="img" aria-label="Leaders in turn: ${terms.map(({ leader }) => leader).join(', ')}">
      ${terms.map(({ leader, left, right }) => svg`<rect class="term" x="${left * 100}%" width="${Math.max(0.5, (right - left) * 100)}%" y="${top(leader) + lane * 0.62}%" height="${lane * 0.26}%" rx="2" />`)}
      ${names.map((name) => svg`<text x="0" y="${top(name) + lane * 0.48}%">${name}</text>`)}
    </svg>
    ${axis}
  </figure>`;
}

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
  if (anyMomentSince === undefined) return [];
  // The clock of the pod, by which `safeUntil` is, may differ from the operator's.
  const riskMs = atRiskSeconds === undefined ? age(safeUntil ?? anyMomentSince) : atRiskSeconds * 1000;
  const periods: Period[] = [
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
    periods.push({ kind: 'risk', title: `At risk: the last ${spanWords(riskMs)}`, fromMs: riskMs, untilMs: 0 });
  return periods;
}

/** Older times take less room, as a retention keeps fewer of their snapshots. */
export function timeline(
  snapshots: readonly SnapshotRow[],
  next: string | undefined,
  changes: ChangesRow | undefined,
  now: number,
): Shown {
  const age = (time: string) => Math.max(0, now - Date.parse(time));
  const periods = changes ? listPeriods(changes, now) : [];
  const oldest = Math.max(
    1.5 * HOUR_MS,
    ...snapshots.map(({ time }) => age(time)),
    ...periods.map(({ fromMs }) => fromMs),
  );
  const scale = (milliseconds: number) => Math.log1p(milliseconds / (10 * MINUTE_MS));
  const percent = (milliseconds: number) => 88 - (scale(milliseconds) / scale(oldest)) * 82;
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
    <svg role="img" aria-label="${counted(snapshots.length, 'snapshot')} by their age. The table below lists them.${periods.map(({ title }) => ` ${title}.`).join('')}">
      <line class="tick" x1="0" x2="100%" y1="24" y2="24" />
      ${periods.map(band)}
      ${ticks.flatMap(([label, milliseconds]) => (milliseconds <= oldest * 1.1 ? [tick(label, x(milliseconds))] : []))}
      ${tick('now', x(0))} ${snapshots.toReversed().map(mark)}
      ${next === undefined ? nothing : svg`<g><title>The next one, ${fromNow(next, now)}</title><circle class="due" cx="96%" cy="24" r="5" /></g>`}
    </svg>
    <figcaption class="legend">
      <span class="taken">taken</span><span class="verified">verified</span><span class="copied">copied</span><span class="failed">not restorable</span><span class="due">due</span>${Object.entries(periodWords).map(([kind, words]) => (hasKind(kind as Period['kind']) ? html`<span class=${kind}>${words}</span>` : nothing))}
    </figcaption>
  </figure>`;
}
