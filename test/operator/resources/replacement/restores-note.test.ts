import { expect, test } from '@jest/globals';
import { RESTORES } from '../../../../src/operator/resources/labels.ts';
import { buildRestoresNote, readNotedRestores } from '../../../../src/operator/resources/replacement/restores-note.ts';
import { diskOf } from '../objects.ts';

const disk = (note?: string) => diskOf('c', 0, 'token', true, { annotations: note ? { [RESTORES]: note } : {} });
const timeOf = (second: number) => `2026-11-21T00:00:${String(second).padStart(2, '0')}Z`;
const noted = (second: number) => ({ time: timeOf(second), name: `r.${second}`, source: 'cafe' });
const past = (second: number) => ({ ...noted(second), uid: 'u', lineage: 2, from: { lineage: 1, revision: 9 } });
const noteOf = (...seconds: number[]) => buildRestoresNote([], seconds.map(past));

test('a cluster that was never restored has no note', () => {
  expect(buildRestoresNote([disk()])).toBeUndefined();
});

test('the note has each restore of the status and of any disk once, oldest first', () => {
  const note = buildRestoresNote([disk(), disk(noteOf(2)), disk(noteOf(1, 2))], [past(2), past(3)]);
  expect(readNotedRestores([disk(note)])).toEqual([1, 2, 3].map(noted));
});

test('it keeps the last 32, and then no longer changes', () => {
  const all = Array.from({ length: 40 }, (_, at) => at);
  const note = buildRestoresNote([disk(noteOf(...all.slice(0, 20)))], all.slice(20).map(past));
  expect(readNotedRestores([disk(note)])).toEqual(all.slice(8).map(noted));
  expect(buildRestoresNote([disk(note), disk(noteOf(0))], all.slice(20).map(past))).toBe(note);
});

test.each(['text', ' ', '//', 'a/b'])('an entry such as "%s" is dropped', (edited) => {
  expect(buildRestoresNote([disk(`${edited} ${noteOf(1)}`)])).toBe(noteOf(1));
});
