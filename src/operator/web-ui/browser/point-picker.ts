/** Makes the timeline a slider, and shows the commands that restore the chosen point. */
import { html, nothing } from 'lit-html';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { ClusterDetails } from '../../health/shown.ts';
import { formatUtc, fromNow } from '../../health/time-words.ts';
import { remark, restoreCommands, type Shown, snapshotRemarks } from './parts.ts';
import { type Point, RestorePoints, warnOfDrop } from './restore-points.ts';
import type { Scale } from './time-axis.ts';

/** It outlasts the updates of a cluster's view. */
export interface Choice {
  readonly point: Point | undefined;
  choose(point: Point): void;
}

const DOT_PIXELS = 9;

const formatTime = ({ time }: Point) => `${new Date(time).toISOString().slice(0, 19)}Z`;
const describe = (point: Point) =>
  `${point.snapshot ? `snapshot ${point.snapshot} of ` : ''}${formatUtc(formatTime(point))}`;

function followKey(
  { key, shiftKey }: KeyboardEvent,
  points: RestorePoints,
  from: Point | undefined,
): Point | undefined {
  const small = shiftKey ? 1000 : MINUTE_MS;
  const steps = {
    ArrowLeft: -small,
    ArrowDown: -small,
    ArrowRight: small,
    ArrowUp: small,
    PageDown: -Infinity,
    PageUp: Infinity,
  };
  const step: number | undefined = steps[key as keyof typeof steps];
  if (step !== undefined) return from ? points.step(from, step) : points.marks.at(-1);
  return { Home: points.marks[0], End: points.marks.at(-1) }[key];
}

interface Picker {
  /** Lays the slider over the drawing, which keeps its tooltips. */
  track(drawing: Shown): Shown;
  readonly result: Shown;
}

export function pointPicker(cluster: ClusterDetails, choice: Choice, scale: Scale, now: number): Picker {
  const points = new RestorePoints(cluster);
  const first = points.marks[0];
  const last = points.marks.at(-1);
  if (!first || !last) return { track: (drawing) => drawing, result: nothing };
  const chosen = choice.point && points.find(choice.point);
  const choose = (event: Event, point: Point | undefined) => {
    if (point === undefined) return;
    event.preventDefault();
    choice.choose(point);
  };
  const click = (event: MouseEvent) => {
    const track = event.currentTarget as Element;
    track.querySelector<HTMLElement>('[role=slider]')?.focus({ preventScroll: true });
    const { left, width } = track.getBoundingClientRect();
    const x = event.clientX - left;
    const distance = ({ time }: Point) => Math.abs((scale.toPercent(time) / 100) * width - x) / DOT_PIXELS;
    choose(event, points.findNearest(scale.toTime((x / width) * 100), distance));
  };
  // A finger that moves up or down scrolls the page.
  const drag = (event: PointerEvent) =>
    event.buttons === 1 && Math.abs(event.movementX) > Math.abs(event.movementY) && click(event);
  const press = (event: KeyboardEvent) => {
    if (!event.altKey && !event.ctrlKey && !event.metaKey) choose(event, followKey(event, points, chosen));
  };
  const x = `${scale.toPercent((chosen ?? last).time)}%`;
  const slider = html`<div role="slider" tabindex="0" aria-label="Point to restore" @keydown=${press}
    aria-valuemin="0" aria-valuemax=${last.time - first.time} aria-valuenow=${(chosen ?? last).time - first.time}
    aria-valuetext=${chosen ? describe(chosen) : 'none chosen'}>
    ${chosen ? html`<svg aria-hidden="true"><line class="cursor" x1=${x} x2=${x} y1="2" y2="54" /></svg>` : nothing}
  </div>`;
  const hint = `${choice.point ? 'That point can no longer be restored. ' : ''}Choose a point on the timeline to get its restore command.`;
  return {
    track: (drawing) => html`<div class="track" @click=${click} @pointermove=${drag}>${slider}${drawing}</div>`,
    result: html`<div class="chosen">${chosen ? commandsFor(cluster, chosen, now) : remark(hint)}</div>`,
  };
}

function commandsFor(cluster: ClusterDetails, point: Point, now: number): Shown {
  const { snapshots, momentCommands = {} } = cluster;
  const warning = warnOfDrop(cluster, point, now);
  const snapshot = snapshots.find((row) => row.name === point.snapshot);
  const fillIn = (command: string) => command.replace('TIME', formatTime(point));
  const { restoreCommand, putBackCommands } = momentCommands;
  const commands = snapshot ?? {
    restoreCommand: restoreCommand && fillIn(restoreCommand),
    putBackCommands: putBackCommands?.map(fillIn),
  };
  return html`<h3>Restore to ${describe(point)} <span class="faint">${fromNow(formatTime(point), now)}</span></h3>
    ${warning ? html`<p role="alert"><span class="badge warn long">${warning}</span></p>` : nothing}
    ${snapshot && snapshotRemarks(snapshot)}${restoreCommands(commands)}`;
}
