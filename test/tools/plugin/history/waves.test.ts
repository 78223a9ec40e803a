/** From the notes of the Job for changes, through the notice's list, to the printed put-backs. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { KeyValue } from '../../../../src/etcd/gen/kv.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import { findBeginning } from '../../../../src/operator/backups/policy/key-falls.ts';
import { findLastBefore } from '../../../../src/operator/resources/key-drops/holds.ts';
import { DeletionRuns } from '../../../../src/tools/changes/deletion-runs.ts';
import { adviseOnLoss } from '../../../../src/tools/plugin/history/loss-advice.ts';
import { clusterOf } from '../../../operator/resources/objects.ts';
import { play } from './played-history.ts';

const LASTING = 40;
/** The snapshot has the lasting keys, and the leased ones of the first wave. */
const HELD = 2;
const name = (sign: string, folder: string, count: number) =>
  Array.from({ length: count }, (_, n) => `${sign}/${folder}/${n}`).join(' ');

test('the printed put-backs return every lasting key, whatever waves of leased keys come around its deletion', () =>
  fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1, maxLength: 9 }),
      fc.nat(),
      fc.constantFrom(1_000, 70_000, 600_000),
      fc.boolean(),
      async (waves, place, stepMs, isReported) => {
        const [first, ...later] = waves.flatMap((size, n) => ['~', '-'].map((sign) => name(sign, `wave-${n}`, size)));
        const steps = later.toSpliced(place % (later.length + 1), 0, name('-', 'shop', LASTING));
        const { history, states, records } = play([`${name('+', 'shop', LASTING)} ${first}`, ...steps]);
        const runs = new DeletionRuns(HELD);
        for (const { key, ...change } of records.filter(({ revision }) => revision > HELD)) {
          const record = Buffer.from(
            KeyValue.encode(withDefaults(KeyValue, { ...change, key: Buffer.from(key) })).finish(),
          );
          runs.add([{ ...change, sub: 0, record }], change.revision * stepMs, change.revision * stepMs);
        }
        const { deletionRuns, noLeaseAfter } = runs.report(history.newest * stepMs);
        const counts = { keysBefore: LASTING, keysAfter: 0 };
        const around = { after: HELD, until: history.newest, leasedBefore: waves[0]!, leasedAfter: 0 };
        const began = findBeginning({ ...counts, ...around, times: { time: '', endTime: '' } }, undefined, {
          deletionRuns,
          noLeaseAfter: isReported ? noLeaseAfter : undefined,
        });
        const drop = { ...counts, snapshotName: 'held', time: '', revision: HELD, began, isHeld: true };
        const commands: string[] = [];
        const session = {
          flags: {},
          ref: (name: string) => ({ namespace: 'default', name }),
          screen: { tell: (_: string, ...more: string[]) => commands.push(...more) },
        };
        await adviseOnLoss(session as never, {
          cluster: clusterOf(),
          whole: { history } as never,
          deletions: { prefix: '', from: findLastBefore(drop)! + 1, to: history.newest },
          drop: drop as never,
        });
        const back = commands.flatMap((command) => {
          const [, revision, prefix] = /revision (\d+) --prefix=(\S+)$/.exec(command)!;
          return [...states[Number(revision)]!.keys()].filter((key) => key.startsWith(prefix!));
        });
        expect(back.sort()).toEqual(name('', 'shop', LASTING).split(' ').sort());
      },
    ),
    { seed: 4, numRuns: 200 },
  ));
