/** Drawings over time: keys, size, lag and leader of a cluster. Each says in words what it shows. */
import { html, nothing, svg } from 'lit-html';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { counted, formatSize } from '../../resources/words/units.ts';
import type { Sample, SampleHistory } from '../../screens/web-ui-answers.ts';
import { remark, type Shown } from './parts.ts';

/** The plot begins below the line for the value under the pointer, in percent of the drawing's height. */
const TOP = 20;
const BOTTOM = 98;

/**
 * A lag below this does not fill the drawing: members are asked at different moments, so a few entries mean nothing.
 */
const HARMLESS_LAG = 100;

/** From one sample to the next, in percent of the drawing's width. */
interface Stretch extends Sample {
  readonly left: number;
  readonly right: number;
}

interface Measure {
  readonly title: string;
  readonly read: (sample: Sample) => number | undefined;
  readonly words: (value: number) => string;
  /** The axis reaches at least this far. */
  readonly minTop: number;
  /** The axis ends at a round multiple of a power of this. */
  readonly unit: number;
  readonly limit?: number | undefined;
}

const format = (count: number) => count.toLocaleString('en');
const formatClock = (time: number) => new Date(time).toISOString().slice(11, 16);

export function historyCharts({ from, to, samples, source, problem }: SampleHistory, quotaBytes?: number): Shown {
  const first = samples.find(({ sizeBytes, leader }) => (sizeBytes ?? leader) !== undefined)?.time ?? to;
  // An operator that has just started knows only some minutes.
  const begin = Math.max(from, Math.min(first, to - 10 * MINUTE_MS));
  // The last hundredth is for the present value.
  const toPercent = (time: number) => Math.min(99, Math.max(0, (100 * (time - begin)) / (to - begin)));
  const stretches = samples.map((sample, at): Stretch => {
    const isLast = at === samples.length - 1;
    return {
      ...sample,
      time: Math.max(begin, sample.time),
      left: toPercent(sample.time),
      right: isLast ? 100 : toPercent(samples[at + 1]!.time),
    };
  });
  const axis = html`<div class="axis" aria-hidden="true"><span>${formatClock(begin)}</span><span>${formatClock((begin + to) / 2)}</span><span>now</span></div>`;
  const keys: Measure = { title: 'Keys', read: ({ keys }) => keys, words: format, minTop: 10, unit: 1000 };
  const measures: Measure[] = [
    ...(samples.some((sample) => sample.keys !== undefined) ? [keys] : []),
    {
      title: 'Size',
      read: ({ sizeBytes }) => sizeBytes,
      words: formatSize,
      minTop: 1024,
      unit: 1024,
      limit: quotaBytes,
    },
    {
      title: 'Lag of the slowest member',
      read: ({ lag }) => lag,
      words: (count) => (count === 1 ? '1 entry' : `${format(count)} entries`),
      minTop: HARMLESS_LAG,
      unit: 1000,
    },
  ];
  return html`<div class="charts">${measures.map((measure) => curve(measure, stretches, axis))}${leaders(stretches, axis)}</div>
    <p class="remark">From ${source === 'memory' ? 'the operator’s memory' : source}. Times are UTC.</p>
    ${remark(problem)}`;
}

/** The next round number above a value, whose half is round too. */
function roundUp(value: number, unit: number): number {
  const scale = unit ** Math.floor(Math.log(value) / Math.log(unit));
  return scale * [2, 4, 10, 20, 40, 60, 100, 200, 400, 600, unit].find((step) => step * scale >= value)!;
}

/** It begins at zero, and is as high as its values need. The limit is drawn once they come near it. */
function curve(
  { title, read, words, minTop, unit, limit = 0 }: Measure,
  stretches: readonly Stretch[],
  axis: Shown,
): Shown {
  const values = stretches.map(read);
  const max = Math.max(0, ...values.filter((value) => value !== undefined));
  const top = roundUp(Math.max(max, minTop), unit);
  const y = (value: number) => Number((BOTTOM - (value / top) * (BOTTOM - TOP)).toFixed(1));
  let line = '';
  let area = '';
  for (const [at, { left, right }] of stretches.entries()) {
    const value = values[at];
    if (value === undefined) continue;
    const [begin, end] = [left.toFixed(2), right.toFixed(2)];
    const isFirst = values[at - 1] === undefined;
    line += `${isFirst ? 'M' : 'L'}${begin} ${y(value)}H${end}`;
    area += `${isFirst ? `M${begin} ${BOTTOM}` : ''}V${y(value)}H${end}${values[at + 1] === undefined ? `V${BOTTOM}Z` : ''}`;
  }
  const now = values.at(-1);
  const summary = line === '' ? 'unknown' : `peak: ${words(max)}`;
  const remarks = [limit > 0 && `of ${words(limit)}`, (now === undefined || max - now >= minTop) && summary];
  const drawLevel = (value: number, kind: string) =>
    svg`<line class=${kind} x1="0" x2="100%" y1="${y(value)}%" y2="${y(value)}%" />`;
  const levels = [top, top / 2, 0];
  return html`<figure>
    <figcaption>${title}<strong>${now === undefined ? '–' : words(now)}</strong><span class="faint">${remarks.filter(Boolean).join(', ')}</span></figcaption>
    <svg role="img" aria-label="${title}, ${summary}">
      ${levels.map((value) => drawLevel(value, 'tick'))}
      <svg viewBox="0 0 100 100" preserveAspectRatio="none"><path class="area" d=${area} /><path class="line" d=${line} /></svg>
      ${limit > 0 && limit <= top ? drawLevel(limit, 'limit') : nothing}
      ${levels.map((value) => svg`<text class="level" x="2" y="${y(value)}%" dy="-3">${value === 0 ? 0 : words(value)}</text>`)}
      ${stretches.map((stretch, at) => drawReading(stretch, values[at] === undefined ? 'unknown' : words(values[at])))}
    </svg>
    ${axis}
  </figure>`;
}

/** style.css shows it while the pointer is over it. */
const drawReading = ({ left, right, time }: Stretch, words: string): Shown =>
  svg`<g class="reading"><rect x="${left}%" width="${Math.max(0, right - left)}%" height="100%" /><text x="100%" y="12">${words} from ${formatClock(time)}</text></g>`;

/** A lane for each member that has led. */
function leaders(stretches: readonly Stretch[], axis: Shown): Shown {
  const terms: { leader: string; time: number; left: number; right: number }[] = [];
  for (const [at, { leader, time, left, right }] of stretches.entries()) {
    if (leader === undefined) continue;
    if (stretches[at - 1]?.leader === leader) terms.at(-1)!.right = right;
    else terms.push({ leader, time, left, right });
  }
  const names = [...new Set(terms.map(({ leader }) => leader))].sort();
  const changes = counted(
    terms.filter(({ leader }, at) => at > 0 && terms[at - 1]!.leader !== leader).length,
    'change',
  );
  const lane = 100 / Math.max(3, names.length);
  const top = (leader: string) => names.indexOf(leader) * lane;
  return html`<figure>
    <figcaption>Leader<strong>${stretches.at(-1)?.leader ?? '–'}</strong><span class="faint">${changes}</span></figcaption>
    <svg role="img" aria-label="Leaders in turn: ${terms.map(({ leader }) => leader).join(', ')}">
      ${terms.map(({ leader, time, left, right }) => svg`<rect class="term" x="${left}%" width="${Math.max(0.5, right - left)}%" y="${top(leader) + lane * 0.62}%" height="${lane * 0.26}%" rx="2"><title>${leader} from ${formatClock(time)}</title></rect>`)}
      ${names.map((name) => svg`<text x="0" y="${top(name) + lane * 0.48}%">${name}</text>`)}
    </svg>
    ${axis}
  </figure>`;
}
