import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatRequest, parseRequest } from '../../../src/archives/contract/job-requests.ts';
import { parseResult } from '../../../src/archives/contract/job-result.ts';
import { checkJob } from '../../../src/operator/backups/store/store-check.ts';
import { findRequest, requests } from '../../operator/resources/jobs/requests.ts';
import { condition, settings, snapshotOf, storeOf } from '../../operator/resources/objects.ts';

const all = Object.values(requests);

test.each(all)('a request of $verb is read as it was written', (request) => {
  expect(parseRequest(formatRequest(request))).toEqual(request);
});

test('any JSON in any field gives a request or the name of the verb, and a result or none', async () => {
  const changed = fc.tuple(fc.constantFrom(...all), fc.nat(), fc.jsonValue());
  await fc.assert(
    fc.property(changed, ([{ verb, ...fields }, at, value]) => {
      const names = [...Object.keys(fields), '__proto__', 'verb'];
      const json = JSON.stringify({ ...fields, [names[at % names.length]!]: value });
      const parsed = parseRequest([verb, json]);
      expect(typeof parsed === 'string' ? parsed.slice(0, verb.length) : parsed.verb).toBe(verb);
      expect(['object', 'undefined']).toContain(typeof parseResult(verb, json));
    }),
    { seed: 165, numRuns: 500 },
  );
});

test('the request of a check stays below the 128 KiB that Linux allows, however many archives a store has', () => {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const noise = (at: number) => createHash('sha256').update(`${at}`).digest();
  const snapshots = Array.from({ length: 6000 }, (_, at) => {
    const name = noise(at).toString('hex').slice(0, 50);
    const status = { key: `default/c/${name}-0badcafe.snap`, sizeBytes: noise(-at).readUIntBE(0, 5), conditions };
    return snapshotOf(name, {}, at < 5000 ? status : {}, { uid: name });
  });
  const tried = {
    version: '1',
    archives: snapshots.flatMap(({ status }, at) => (noise(at)[31]! % 2 && status?.key) || []),
  };
  const request = findRequest(checkJob(storeOf(), 'store-check-1', settings, snapshots, undefined, tried))!;
  const { length } = formatRequest(request)[1];
  expect(length).toBeGreaterThan(64 * 1024);
  expect(length).toBeLessThan(128 * 1024);
});
