import { expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { podReady } from '../../../src/operator/resources/pods/pods.ts';
import { patienceMs } from '../../setup/until.ts';
import { type Day, storyMs } from '../day.ts';
import { condition } from '../kubectl.ts';
import { kubeconfig } from '../namespace.ts';
import { Reader, recipe } from '../pages.ts';

/** The pods by name, with their creation times. After an update, all pods are newer than its beginning. */
async function made(day: Day): Promise<Map<string, { uid: string; at: string }>> {
  const pods = await day.cluster.pods();
  return new Map(
    pods.map(({ metadata }) => [metadata.name, { uid: metadata.uid, at: String(metadata.creationTimestamp) }]),
  );
}

/**
 * Changes the spec, and waits until every member was replaced. The next one must not be replaced before the last one is
 * back. The member that led at the beginning comes last.
 */
async function rolled(day: Day, title: string, change: () => Promise<unknown>): Promise<void> {
  const before = await made(day);
  const leader = await day.cluster.leader();
  const order: string[] = [];
  let fewest = before.size;
  await day.step(title, async () => {
    await change();
    await day.cluster.until('to have replaced every member', patienceMs, async () => {
      const pods = await day.cluster.pods();
      for (const { metadata } of pods) {
        const { name, uid } = metadata;
        if (before.get(name)?.uid !== uid && !order.includes(name)) order.push(name);
      }
      fewest = Math.min(fewest, pods.filter(podReady).length);
      return order.length === before.size;
    });
    await day.cluster.calm(before.size);
  });
  expect(order.at(-1)).toBe(leader);
  expect(fewest).toBe(before.size - 1);
}

/** Stories for both engines. */
export function updating(day: () => Day): void {
  test(
    'a change of resources and flags replaces one member at a time, the leader last',
    async () => {
      const { flags } = day().engine;
      await rolled(day(), 'update of resources and flags', () =>
        day().cluster.edit({
          engine: { flags },
          podTemplate: { resources: { requests: { cpu: '15m', memory: '48Mi' } } },
        }),
      );
    },
    storyMs,
  );

  test(
    'a memory limit of 512m is named, and stops no member',
    async () => {
      const before = await made(day());
      const limit = (memory: string | null) =>
        day().cluster.edit({ podTemplate: { resources: { limits: memory && { memory } } } });
      await day().step('update to a memory limit with a wrong unit, and back', async () => {
        await limit('512m');
        await day().cluster.until('to name the field', patienceMs, ({ status }) => {
          const { reason, message = '' } = findCondition(status?.conditions, 'Stalled') ?? {};
          return reason === 'WrongUnit' && message.includes('resources.limits.memory is 512m');
        });
        await day().clients.more(500, patienceMs);
        await limit(null);
        await day().cluster.calm(before.size);
      });
      expect(await made(day())).toEqual(before);
    },
    storyMs,
  );

  test(
    'an image that does not exist stops the update after one member, with the reason, and the old image ends it',
    async () => {
      const before = await made(day());
      const { spec } = await day().cluster.get();
      await day().step('update to an image that does not exist, and back', async () => {
        await day().cluster.edit({ engine: { image: 'raftsman.invalid/no/such:image' } });
        const replaced = async () =>
          [...(await made(day()))].filter(([name, { uid }]) => before.get(name)?.uid !== uid);
        const held = await day().cluster.until(
          'to say what is wrong with the image',
          patienceMs,
          async ({ status }) => {
            const words = (status?.conditions ?? []).map(({ message }) => message).join('\n');
            return (await replaced()).length > 0 && /no\/such:image|ImagePull|ErrImage/.test(words);
          },
        );
        expect(findCondition(held.status?.conditions, 'Available')?.status).toBe('True');
        await day().clients.more(500, patienceMs);
        expect(await replaced()).toHaveLength(1);
        await day().cluster.edit({ engine: { image: spec.engine.image ?? null } });
        await day().cluster.calm(before.size);
      });
      const after = await made(day());
      const untouched = [...after].filter(([name, { uid }]) => before.get(name)?.uid === uid);
      expect(untouched).toHaveLength(before.size - 1);
    },
    storyMs,
  );
}

/** Stories for engines whose members have versions of their own. */
export function updatingVersions(day: () => Day): void {
  test(
    'a new version, minor or patch, is installed after a snapshot, and no write is lost',
    async () => {
      for (const version of day().engine.updates) {
        const known = new Set((await day().kubectl.list('raftsnapshots')).map(({ metadata }) => metadata.uid));
        const reader = await Reader.of(kubeconfig(), { demo: `${day().cluster.name} -n ${day().kubectl.namespace}` });
        // The second line watches until the reader ends it.
        const [patch] = recipe('update-version')
          .replace(/"[\d.]+"/, `"${version}"`)
          .split('\n');
        await rolled(day(), `update to ${version}`, () => reader.type(patch!));
        const { status } = await day().cluster.get();
        expect(status?.version).toBe(version);
        const fresh = (await day().kubectl.list('raftsnapshots')).filter(
          ({ metadata }) => !known.has(metadata.uid) && !/-\d{8}$/.test(metadata.name),
        );
        expect(fresh.map((one) => condition(one, 'Complete')?.status)).toEqual(['True']);
        const first = Math.min(...[...(await made(day())).values()].map(({ at }) => Date.parse(at)));
        // Both times are whole seconds, so they may be equal.
        expect(Date.parse(String(fresh[0]!.status?.['completionTime']))).toBeLessThanOrEqual(first);
      }
    },
    storyMs,
  );

  test(
    'a version that is too old, skips a minor or does not exist is refused with the reason, and no member is replaced',
    async () => {
      const before = await made(day());
      const { spec } = await day().cluster.get();
      await day().step('versions that are refused', async () => {
        for (const version of ['3.4.44', '3.99.0', 'latest']) {
          const refused = await day()
            .cluster.edit({ engine: { version } })
            .then(() => undefined)
            .catch((error: Error) => error.message);
          // If the API server does not refuse the change, a condition must report it.
          if (refused === undefined)
            await day().cluster.until(`to refuse ${version}`, patienceMs, ({ status, metadata }) => {
              const words = (status?.conditions ?? []).map(({ message }) => message).join('\n');
              return status?.observedGeneration === metadata.generation && words.includes(version);
            });
          else expect(refused).toMatch(/version/);
        }
        await day().cluster.edit({ engine: { version: spec.engine.version ?? null } });
        await day().cluster.calm(before.size);
      });
      expect(await made(day())).toEqual(before);
    },
    storyMs,
  );
}
