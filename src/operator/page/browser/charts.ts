/** Drawings over time: size, lag and leader of a cluster. Each says in words what it shows. */
import { html, svg } from 'lit-html';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Sample, SampleHistory } from '../../overview/page-answers.ts';
import { spanWords } from '../../overview/time-words.ts';
import { counted, inUnits } from '../../resources/units.ts';
import { remark, type Shown } from './parts.ts';

const WIDTH = 600;
const HEIGHT = 100;

/** A lag below this does not fill the drawing: members are asked at different moments, so a few entries mean nothing. */
const HARMLESS_LAG = 100;

/** The operator remembers sizes rounded up to this. */
const SAMPLED_BYTES = 1024;

/** From one sample to the next, as shares of the drawing's width. */
interface Stretch extends Sample {
  readonly left: number;
  readonly right: number;
}

export function historyCharts({ from, to, samples, source, problem }: SampleHistory, quotaBytes = 0): Shown {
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
      ${curve('Size', stretches, ({ sizeBytes }) => sizeBytes, inUnits, axis, SAMPLED_BYTES, quotaBytes)}
      ${curve('Lag of the slowest member', stretches, ({ lag }) => lag, entries, axis, HARMLESS_LAG)}
      ${leaders(stretches, axis)}
    </div>
    <p class="remark">From ${source === 'memory' ? 'the operator’s memory' : source}.</p>
    ${remark(problem)}`;
}

/** It begins at zero. Only a value at `limit` fills it. Without a limit, the peak is halfway up. */
function curve(
  title: string,
  stretches: readonly Stretch[],
  read: (sample: Sample) => number | undefined,
  words: (value: number) => string,
  axis: Shown,
  minHeight: number,
  limit = 0,
): Shown {
  const values = stretches.map(read);
  const max = Math.max(0, ...values.filter((value) => value !== undefined));
  const top = limit > 0 ? Math.max(limit, max) : Math.max(2 * max, minHeight);
  const y = (value: number) => (HEIGHT - 2 - (value / top) * (HEIGHT - 16)).toFixed(1);
  let line = '';
  let area = '';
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
  const remarks = [limit > 0 && `of ${words(limit)}`, (now === undefined || max - now >= minHeight) && summary];
  return html`<figure>
    <figcaption>${title}<strong>${now === undefined ? '–' : words(now)}</strong><span class="faint">${remarks.filter(Boolean).join(', ')}</span></figcaption>
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${title}, ${summary}">
      <path class="area" d=${area} /><path class="line" d=${line} />
      <path class="limit" d=${limit > 0 ? `M0 ${y(limit)}H${WIDTH}` : ''} />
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
