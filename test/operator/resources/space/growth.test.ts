import { expect, test } from '@jest/globals';
import { type Forecast, Growth } from '../../../../src/operator/resources/space/growth.ts';
import { clusterDetails } from '../../../../src/operator/screens/cluster-details.ts';
import { clusterLines } from '../../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, formedStatus, now } from '../objects.ts';

/** What the plugin says after these minutes, with a quota of 1000. */
function timeLeftAfter(minutes: number, sizeAt: (minute: number) => number): string | undefined {
  const growth = new Growth();
  let forecast: Forecast | undefined;
  for (let minute = 0; minute <= minutes; minute++) {
    const space = { name: 'c-0', quotaBytes: 1000, countedBytes: 900, inUseBytes: sizeAt(minute) };
    forecast = growth.note(space, +now + minute * 60_000);
  }
  const end = +now + minutes * 60_000;
  const cluster = clusterOf('c', {}, { ...formedStatus, fullTime: forecast?.fullTime });
  const details = clusterDetails(cluster, { runs: [], policies: [], stores: [] }, end);
  const lines = clusterLines(details, end, { columns: 120, toned: (_, text) => text, formatCommand: String }, []);
  return /full in about [^,]*/.exec(lines[1]!)?.[0];
}

test.each<[string, number, (minute: number) => number, string | undefined]>([
  ['steady growth', 20, (at) => 5 * at, 'full in about 3 hours'],
  ['slow growth', 600, (at) => at / 5, 'full in about 3 days'],
  ['growth under compactions every five minutes', 60, (at) => 4 * at + 10 * (at % 5), 'full in about 3 hours'],
  ['such compactions without growth', 60, (at) => 500 + 10 * (at % 5), undefined],
  ['too short a time', 14, (at) => 5 * at, undefined],
  ['one import', 60, (at) => at / 10 + (at > 50 ? 500 : 0), undefined],
  ['growth that has ended', 70, (at) => 5 * Math.min(at, 59), undefined],
  ['a compaction just now', 61, (at) => (at > 60 ? 10 : 5 * at), undefined],
  ['more than a week', 60, (at) => at / 100, undefined],
])('the time left: %s', (_, minutes, sizeAt, words) => {
  expect(timeLeftAfter(minutes, sizeAt)).toBe(words);
});
