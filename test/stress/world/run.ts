/** One run: the deeds of a plan with the checks of safety all along, and then quiet until all has come to rest. */
import { createHash } from 'node:crypto';
// The operator imports this when it first needs it. Loading takes real time, which must not pass in a run.
import '../../../src/operator/tls/x509.ts';
import { raftRecovery, raftRestore } from '../../../src/api/kinds.ts';
import { Chance } from '../soak/random.ts';
import { checkStatusAtRest, findUnrest, REST_MS } from './checks/rest.ts';
import { watchScreens } from './checks/screens.ts';
import { listNamespace } from './come-back.ts';
import { enableUsers, harmlessDeeds, MISTYPED_FLAG, takeSnapshot } from './deeds.ts';
import { answerQuestions, helpCluster } from './person.ts';
import { deeds, type Plan } from './plan.ts';
import { clientDeeds, createFirstClients } from './raft-clients.ts';
import { stateOf } from './records.ts';
import { Scene } from './scene.ts';
import type { Story } from './story.ts';
import { MINUTE, SECOND } from './time.ts';

export interface Outcome {
  readonly story: Story;
  readonly virtualMs: number;
  /** The same for two runs only if each object changed at the same times. */
  readonly digest: string;
}

/** All steps of a restore may run into their deadlines, one after the other. */
const PATIENCE_MS = 45 * MINUTE;
const HELP_EVERY_MS = 6 * MINUTE;

export async function run(plan: Plan): Promise<Outcome> {
  // The operator lets others have a turn of the event loop after ten milliseconds of real work. A run must not depend
  // on that.
  performance.now = () => 0;
  const scene = new Scene(plan.seed, plan.setting);
  const { world } = scene;
  const { api, time, story } = world;
  const digest = createHash('sha256');
  api.listeners.add(({ type, object }) => digest.update(`${time.monotonic()} ${type} ${object.kind}`));
  story.say(`> ${JSON.stringify(plan.setting)}`);
  answerQuestions(scene);
  watchScreens(world);
  await begin(scene);
  await perform(scene, plan);
  await comeToRest(scene);
  world.killOperator();
  return { story, virtualMs: time.monotonic(), digest: digest.update(story.lines.length.toString()).digest('hex') };
}

/** The first snapshot is older than the users. With RaftClients, a second one has theirs. */
async function begin(scene: Scene): Promise<void> {
  const { world } = scene;
  scene.createCluster();
  world.startOperator();
  await world.time.run(15 * SECOND);
  takeSnapshot(scene);
  await world.time.run(10 * SECOND);
  const { hasClients } = scene.setting;
  if (hasClients) createFirstClients(scene, world.chance);
  if (hasClients || world.chance.next() < 0.7) enableUsers(scene);
  await world.time.run(5 * SECOND);
  scene.firstBackup = listNamespace(world);
  if (hasClients) takeSnapshot(scene);
}

async function perform(scene: Scene, { steps, lastMs }: Plan): Promise<void> {
  const { api, time, story } = scene.world;
  let hasMoved = false;
  api.listeners.add(({ object, before }) => {
    if (object.kind !== raftRestore.kind && object.kind !== raftRecovery.kind) return;
    hasMoved ||= stateOf(object) !== stateOf(before);
  });
  for (const { deed, seed, waitMs, isAimed } of steps) {
    hasMoved = false;
    if (isAimed) await time.run(20 * SECOND, () => hasMoved);
    await time.run(isAimed ? waitMs % 1500 : waitMs);
    story.say(`> ${deed}`);
    scene.orders.hasFault ||= !(deed in harmlessDeeds || deed in clientDeeds || deed === 'slowKubelet');
    deeds[deed](scene, new Chance(seed));
    if (scene.isAway) await time.run(10 * MINUTE, () => !scene.isAway);
  }
  await time.run(Math.max(lastMs, scene.lastsUntil - time.monotonic()));
}

/** Faults end, but a refused spec and a lost machine stay: to heal all would hide each step that waits for them. */
async function comeToRest(scene: Scene): Promise<void> {
  const { world } = scene;
  const { time, story, sets } = world;
  story.say('> faults end');
  scene.endFaults();
  const look = () =>
    findUnrest(world, {
      isSpecRefused: MISTYPED_FLAG in (world.cluster()?.spec.engine.flags ?? {}),
      isMachineGone: [...sets.machines.values()].some(({ isGone }) => isGone),
    }) ?? scene.comeBacks.findOrphan();
  let restedMs = 0;
  for (let ms = REST_MS; restedMs < 2 * REST_MS; ms += REST_MS) {
    await time.run(REST_MS);
    const unrest = look();
    restedMs = unrest ? 0 : restedMs + REST_MS;
    if (unrest && ms >= PATIENCE_MS) return story.fail(unrest.kind, unrest.cause, unrest.details);
    if (unrest && ms % HELP_EVERY_MS === 0) helpCluster(scene);
  }
  checkStatusAtRest(world, scene.promises);
  await scene.comeBacks.checkBackup();
}
