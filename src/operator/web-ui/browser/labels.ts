/** Words inside a drawing. Those that find no room are left out. All lengths are pixels. */
import { svg } from 'lit-html';
import type { Shown } from './parts.ts';

export interface Label {
  /** Its class in style.css. */
  readonly kind: string;
  readonly text: string;
  /** Of its middle. */
  readonly x: number;
  /** Of its baseline. */
  readonly y: number;
  /** The room that it needs on each side. */
  readonly margin?: number;
}

/** Enough for bold digits of 12 pixels in a wide font, such as DejaVu Sans. */
const LETTER_WIDTH = 8.4;
const LINE_HEIGHT = 16;

export const halfWidth = (text: string): number => (text.length * LETTER_WIDTH) / 2;

const reach = ({ text, margin = 2 }: Label) => halfWidth(text) + margin;
const overlap = (a: Label, b: Label) => Math.abs(a.y - b.y) < LINE_HEIGHT && Math.abs(a.x - b.x) < reach(a) + reach(b);

/** Of two that overlap, the earlier one stays. One that would leave the drawing moves into it. */
export function keepApart<T extends Label>(wanted: readonly T[], width: number): T[] {
  const kept: T[] = [];
  for (const candidate of wanted) {
    const half = halfWidth(candidate.text);
    const label = { ...candidate, x: Math.min(width - half, Math.max(half, candidate.x)) };
    if (!kept.some((other) => overlap(label, other))) kept.push(label);
  }
  return kept;
}

export const drawLabel = ({ kind, text, x, y }: Label): Shown => svg`<text class=${kind} x=${x} y=${y}>${text}</text>`;
