/** The plan of a run: a cluster, and deeds and faults with the times between them. It follows from the seed alone. */
import { Chance } from '../soak/random.ts';
import { burstDeeds, drawBursts } from './bursts.ts';
import { comeBack } from './come-back.ts';
import {
  applyAgain,
  applyPolicyLate,
  changesDeeds,
  diskDeeds,
  disturbingDeeds,
  harmlessDeeds,
  leaveRestore,
  putBackDeeds,
  quotaDeeds,
  slowKubelet,
} from './deeds.ts';
import { faults, losePatience } from './faults.ts';
import { clientDeeds, userDeeds } from './raft-clients.ts';
import type { Setting } from './scene.ts';
import { MINUTE, SECOND } from './time.ts';

const commonDeeds = { ...harmlessDeeds, ...disturbingDeeds, ...faults };
export const deeds = {
  ...commonDeeds,
  ...putBackDeeds,
  ...changesDeeds,
  ...quotaDeeds,
  ...burstDeeds,
  ...diskDeeds,
  ...clientDeeds,
  ...userDeeds,
  losePatience,
  slowKubelet,
  leaveRestore,
  applyAgain,
  applyPolicyLate,
  comeBack,
};
export type DeedName = keyof typeof deeds;

interface Step {
  readonly deed: DeedName;
  /** Of the deed's own chance. */
  readonly seed: number;
  readonly waitMs: number;
  /** The deed comes just after a restore or a recovery has gone on to its next step, if one does so soon. */
  readonly isAimed: boolean;
}

export interface Plan {
  readonly seed: number;
  readonly setting: Setting;
  readonly steps: readonly Step[];
  /** From the last deed until all faults end. */
  readonly lastMs: number;
}

/** Narrows the plans of all seeds. */
export interface Choice {
  readonly only?: readonly DeedName[] | undefined;
  /** Each run begins with one of these, and has them among its others. */
  readonly also?: readonly DeedName[] | undefined;
  readonly without?: readonly DeedName[] | undefined;
  readonly engine?: Setting['engine'] | undefined;
}

/** Each seed uses only some kinds of deeds: with all kinds in each run, no kind would come often enough to matter. */
export function planOf(seed: number, { only, also = [], without = [], engine }: Choice = {}): Plan {
  const chance = new Chance(Math.imul(seed, 0x9e3779b1));
  const happens = (share: number) => chance.next() < share;
  const [ofUsers, ofFaults] = [chance.pick([0.1, 0.2, 0.35]), chance.pick([0, 0.1, 0.2])];
  const some = (Object.keys(commonDeeds) as DeedName[]).filter((name) => happens(name in faults ? ofFaults : ofUsers));
  const restore = chance.pick(['moment', 'archive'] as const);
  // Without these, few runs would reach the steps of a recovery, or an undo.
  const theme = chance.pick([restore, restore, 'loseMajority', 'undo'] as const);
  // One seed in five. No chance is drawn for this, so the other seeds still find the rare faults that they have found.
  const parts = seed % 5 === 2 ? ([...Object.keys(putBackDeeds), 'deleteRecord'] as DeedName[]) : [];
  // And one in twenty.
  const changes = seed % 20 === 9 ? ([...Object.keys(changesDeeds), 'loseStore'] as DeedName[]) : [];
  // And another one in twenty. Three times, so that most of these runs reach the quota.
  const filling = seed % 20 === 11 ? Array<DeedName>(3).fill('rewriteKeys') : [];
  // And one in ten.
  const disks = seed % 10 === 8 ? (Object.keys(diskDeeds) as DeedName[]) : [];
  // And another one in twenty. Twice, so that many of these runs lose their cluster a second time.
  const losses = seed % 20 === 16 ? Array<DeedName>(2).fill('applyAgain') : [];
  // And three in twenty, with the deeds that bring other users back.
  const clients = [5, 14, 19].includes(seed % 20)
    ? ([
        ...Object.keys(clientDeeds),
        ...Object.keys(userDeeds),
        'snapshot',
        'archive',
        'undo',
        'loseMajority',
      ] as DeedName[])
    : [];
  // And one in ten, half of them with RaftClients. These archive their changes.
  const returns: DeedName[] = [0, 19].includes(seed % 20) ? ['comeBack', 'comeBack', 'editChanges'] : [];
  // And one in twenty each.
  const delays: DeedName[] = seed % 20 === 13 ? ['slowKubelet'] : seed % 20 === 1 ? ['leaveRestore'] : [];
  // And one in forty.
  const latePolicy: DeedName[] = seed % 40 === 23 ? ['applyPolicyLate', 'applyPolicyLate', 'snapshot'] : [];
  // And another one in forty. These have no other deeds, since a fault would excuse each long outage.
  const bursts =
    seed % 40 === 35 && also.length === 0 ? (['burst', ...Object.keys(burstDeeds)] as DeedName[]) : undefined;
  const kinds = (
    only ??
    bursts ?? [
      restore,
      theme,
      ...some,
      ...parts,
      ...changes,
      ...filling,
      ...disks,
      ...losses,
      ...clients,
      ...returns,
      ...delays,
      ...latePolicy,
      ...also,
    ]
  ).filter((name) => !without.includes(name));
  const drawn = chance.pick(['Etcd', 'Embedded'] as const);
  const isFilled = kinds.includes('rewriteKeys');
  const hasBursts = kinds.every((name) => name in burstDeeds);
  const hasClients = kinds.some((name) => name in clientDeeds || name in userDeeds);
  const setting: Setting = {
    engine: engine ?? drawn,
    size: chance.pick([1, 3, 3, 3, 5]),
    hasTls: happens(kinds.includes('addRoles') || kinds.includes('enableUsers') ? 0.8 : 0) || hasClients,
    hasSmallQuota: happens(kinds.includes('writeMuch') ? 0.7 : 0) || isFilled || hasBursts,
    hasWindow: happens(kinds.includes('updateOperator') ? 0.7 : 0),
    hasChanges: kinds.some((name) => name in changesDeeds || name === 'applyPolicyLate'),
    ...(isFilled && { quotaPolicy: kinds.length === 1 ? 'Alone' : 'AmongOthers' }),
    ...(hasBursts && { bursts: drawBursts(chance, engine ?? drawn) }),
    ...(kinds.includes('applyAgain') && { autoRestore: happens(0.75) ? 'Automatic' : 'Confirm' }),
    ...(hasClients && { hasClients }),
  };
  // So that some revisions are older than what is kept when the next burst comes.
  const pace = hasBursts ? 4 : 1;
  const steps = Array.from({ length: 4 + chance.below(10) }, (_, at) => ({
    deed: chance.pick(at === 0 && also.length > 0 ? also : kinds),
    seed: chance.below(2 ** 32),
    waitMs: chance.below(chance.pick([3 * SECOND, 10 * SECOND, 10 * SECOND, MINUTE, 3 * MINUTE])) * pace,
    isAimed: happens(0.35),
  }));
  return { seed, setting, steps, lastMs: chance.below(chance.pick([20 * SECOND, 3 * MINUTE])) };
}
