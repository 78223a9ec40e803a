import { expect, test } from '@jest/globals';
import { type Pod, pods } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { createCache } from '../../../src/operator/runtime/cache.ts';
import { Latest } from '../../../src/operator/runtime/latest.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { meta } from '../resources/objects.ts';

const at = (resourceVersion: string, uid = 'u') =>
  ({ apiVersion: 'v1', kind: 'Pod', metadata: meta('a', { resourceVersion, uid }), spec: {} }) as Live<Pod>;

function setup() {
  const clock = manualClock();
  const cache = createCache(pods);
  const latest = new Latest(cache, clock);
  const version = () => latest.get('default/a')?.metadata.resourceVersion;
  return { clock, cache, latest, version };
}

test('our own write is seen before the watch reports it, and is replaced by what the watch reports later', () => {
  const { cache, latest, version } = setup();
  cache.replace([at('9')], false);
  latest.wrote(at('10'));
  expect(version()).toBe('10');
  cache.upsert(at('12'));
  expect(version()).toBe('12');
});

test('a deleted object is forgotten', () => {
  const { cache, latest, version } = setup();
  cache.replace([at('9')], false);
  latest.wrote(at('10'));
  cache.remove(at('11'));
  expect(version()).toBeUndefined();
});

test('an answer to a write that arrives after the deletion does not restore the object', () => {
  const { cache, latest, version } = setup();
  cache.replace([at('9')], false);
  cache.remove(at('11'));
  latest.wrote(at('10'));
  expect(version()).toBeUndefined();
  latest.wrote(at('12', 'new'));
  expect(version()).toBe('12');
});

test('an object that returns to a filtered cache is followed again', () => {
  const { cache, latest, version } = setup();
  cache.replace([at('9')], false);
  cache.remove(at('11'));
  cache.upsert(at('12'));
  latest.wrote(at('13'));
  expect(version()).toBe('13');
});

test('an object that we created meanwhile survives the deletion of an earlier one of the same name', () => {
  const { cache, latest, version } = setup();
  cache.replace([at('9', 'old')], false);
  latest.wrote(at('12', 'new'));
  cache.remove(at('11', 'old'));
  expect(version()).toBe('12');
});

test('a write that the watch never reports is forgotten', async () => {
  const { clock, latest, version } = setup();
  latest.wrote(at('10'));
  expect(version()).toBe('10');
  await clock.advance(31_000);
  expect(version()).toBeUndefined();
});
