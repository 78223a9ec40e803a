/** How the text of a container's log becomes lines. Only a kubelet has such text, so it is written down here. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { byTime, type ContainerLog, lastLines } from '../../../../src/tools/plugin/inspect/log-sources.ts';
import type { Session } from '../../../../src/tools/plugin/session.ts';

const pod = { metadata: { namespace: 'shop', name: 'orders-0' } } as ContainerLog['pod'];
const time = '2030-01-01T00:00:00.5Z';

async function read(chunks: readonly string[] | Error, most: number, more: Partial<ContainerLog> = {}) {
  let query = {};
  const stream = async ({ path }: { path: string }) => {
    query = Object.fromEntries(new URLSearchParams(path.split('?')[1]));
    if (chunks instanceof Error) throw chunks;
    return Readable.from(chunks);
  };
  const log = { id: 'one', source: 'orders-0', pod, container: 'main', isPrevious: true, ...more };
  const { lines, error } = await lastLines({ transport: { stream } } as unknown as Session, log, most, 60);
  return { lines, texts: lines.map(({ text }) => text), error, query };
}

test('a line is a time and a text, wherever the stream is cut, and what has no time is none', async () => {
  const { lines, query } = await read([`${time} two  wo`, `rds\nunable to retrieve logs\n${time} last`], 5);
  expect(lines).toEqual(['two  words', 'last'].map((text) => ({ time, source: 'orders-0', text })));
  expect(query).toEqual({
    container: 'main',
    previous: 'true',
    timestamps: 'true',
    sinceSeconds: '60',
    tailLines: '5',
  });
});

test("of the operator's log, the last lines about the cluster are kept, however many others follow", async () => {
  const chunks = ['ours 1', 'ours 2', 'ours 3', 'theirs', 'theirs'].map((text) => `${time} ${text}\n`);
  const { texts, query } = await read(chunks, 2, { only: /ours/ });
  expect(texts).toEqual(['ours 2', 'ours 3']);
  expect(query).not.toHaveProperty('tailLines');
});

test('a log that cannot be read comes with the reason, and does not end the command', async () => {
  const error = new Error('its node is gone');
  expect(await read(error, 5)).toMatchObject({ lines: [], error });
});

test('times sort by their value, whatever their decimal places', () => {
  const times = ['00Z', '00.5Z', '00.55Z', '01Z'].map((seconds) => `2030-01-01T00:00:${seconds}`);
  const lines = times.map((one) => ({ time: one, source: '', text: '' }));
  expect(lines.toReversed().sort(byTime)).toEqual(lines);
});
