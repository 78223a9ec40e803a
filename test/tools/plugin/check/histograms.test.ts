import { expect, test } from '@jest/globals';
import { Histogram, Registry } from '@prometheus-io/client';
import * as fc from 'fast-check';
import {
  countSamples,
  estimateQuantileMs,
  parseHistograms,
  subtractBuckets,
} from '../../../../src/tools/plugin/check/histograms.ts';

const buckets = Array.from({ length: 14 }, (_, at) => 0.001 * 2 ** at);

test('a quantile of the samples between two readings lies in the bucket of the true one', async () => {
  const samples = fc.array(fc.integer({ min: 2, max: 8_000 }), { minLength: 1, maxLength: 300 });
  const holds = async (earlier: number[], later: number[], share: number) => {
    const registry = new Registry();
    const histogram = new Histogram({ name: 'h', help: 'h', buckets, labelNames: ['To'], registers: [registry] });
    const observe = async (all: number[]) => {
      for (const ms of all) histogram.observe({ To: 'a' }, ms / 1000);
      histogram.observe({ To: 'b' }, 100);
      return parseHistograms(await registry.metrics(), 'h', 'To').get('a')!;
    };
    const before = await observe(earlier);
    const between = subtractBuckets(await observe(later), before);
    const exact = later.toSorted((a, b) => a - b)[Math.ceil(share * later.length) - 1]!;
    expect(countSamples(between)).toBe(later.length);
    expect(Math.abs(Math.log2(estimateQuantileMs(between, share) / exact))).toBeLessThanOrEqual(1);
  };
  await fc.assert(fc.property(samples, samples, fc.constantFrom(0.5, 0.99), holds), { seed: 1 });
});

test("Go's exponents count, other metrics do not, and samples above the last limit get that limit", () => {
  const text = 'h_bucket{le="0.5"} 0\nh_bucket{le="+Inf"} 1.2e+06\nother_h_bucket{le="1"} 7\nh_bucket{le="x"} NaN\n';
  const parsed = parseHistograms(text, 'h').get('')!;
  expect([countSamples(parsed), estimateQuantileMs(parsed, 0.99)]).toEqual([1_200_000, 500]);
});
