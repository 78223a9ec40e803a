/**
 * The kubelets, and the controller that notices silent nodes. A kubelet runs what a pod's spec says: it knows nothing
 * of restores.
 */
import type { ContainerState, ContainerStatus } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { Disk } from '../../../../src/member/storage/disk.ts';
import type { Ground } from '../ground.ts';
import { Life, MINUTE, SECOND } from '../time.ts';
import type { ApiServer } from './api-server.ts';
import type { Machine } from './machine.ts';
import { type Command, type Container, commandOf, type Exit, type WholePod, wholePods } from './pod-spec.ts';
import type { StatefulSets } from './stateful-sets.ts';

/** What a program finds when its container starts. */
export interface Process extends Command {
  readonly pod: string;
  readonly ip: string;
  readonly machine: Machine;
  readonly life: Life;
  readonly disk: Disk;
  /** Takes the time of one change to a file. The process may be killed meanwhile. */
  turn(): Promise<void>;
}

/** What runs in containers. */
export interface Programs {
  run(process: Process): Promise<Exit>;
  /** The process at this address has ended, in whatever way. */
  ended(ip: string): void;
  isReady(ip: string): boolean;
}

interface Sandbox {
  readonly pod: Live<WholePod>;
  readonly machine: Machine;
  readonly ip: string;
  readonly startTime: string;
  /** By the name of the container. */
  readonly statuses: Map<string, ContainerStatus>;
  /** Absent: no container runs, and none is about to. */
  life?: Life | undefined;
  isEnding?: boolean;
  isReady?: boolean;
}

const [NOT_READY_MS, EVICTED_MS] = [45 * SECOND, 5 * MINUTE];
const [FIRST_PAUSE_MS, LONGEST_PAUSE_MS] = [10 * SECOND, 5 * MINUTE];

export class Kubelets {
  readonly #ground: Ground;
  readonly #api: ApiServer;
  readonly #sets: StatefulSets;
  readonly #programs: Programs;
  /** By the UID of the pod. */
  readonly #sandboxes = new Map<string, Sandbox>();
  /** The timers of the node controller for each silent machine. */
  readonly #silences = new Map<Machine, Life>();
  #addresses = 0;

  constructor(ground: Ground, api: ApiServer, sets: StatefulSets, programs: Programs) {
    this.#ground = ground;
    this.#api = api;
    this.#sets = sets;
    this.#programs = programs;
    sets.onRound = () => this.#sync();
  }

  machineAt(ip: string): Machine | undefined {
    for (const sandbox of this.#sandboxes.values()) if (sandbox.ip === ip) return sandbox.machine;
    return undefined;
  }

  setState(machine: Machine, state: Machine['state']): void {
    if (machine.isGone || machine.state === state) return;
    const wasUp = machine.state === 'Up';
    machine.state = state;
    const sandboxes = [...this.#sandboxes.values()].filter((sandbox) => sandbox.machine === machine);
    if (state === 'Off') for (const sandbox of sandboxes) this.#halt(sandbox);
    if (wasUp) this.#miss(machine);
    if (state === 'Up') this.#silences.get(machine)!.hasEnded = true;
    if (state === 'Up') for (const sandbox of sandboxes) if (sandbox.life) this.#report(sandbox);
    this.#sets.wake();
  }

  /** Readiness probes. Call it when members may have become ready, or ceased to be. */
  probe(): void {
    for (const sandbox of this.#sandboxes.values()) {
      const isReady = this.#programs.isReady(sandbox.ip);
      if (isReady !== (sandbox.isReady ?? false))
        sandbox.life?.after(isReady ? 700 : 3000, () => this.#report(sandbox));
    }
  }

  #miss(machine: Machine): void {
    const silence = new Life(this.#ground.time);
    this.#silences.set(machine, silence);
    const there = () => this.#sets.pods().filter(({ spec }) => spec.nodeName === machine.name);
    silence.after(NOT_READY_MS, () => {
      for (const pod of there()) {
        const conditions = pod.status?.conditions?.map((old) =>
          old.type === 'Ready' ? { ...old, status: 'False' } : old,
        );
        this.#api.setStatus(wholePods, pod, { ...pod.status, conditions });
      }
    });
    silence.after(NOT_READY_MS + EVICTED_MS, () => {
      for (const { metadata } of there()) this.#api.delete(wholePods, metadata.name);
    });
  }

  #sync(): void {
    const pods = new Map(this.#sets.pods().map((pod) => [pod.metadata.uid, pod]));
    for (const [uid, pod] of pods) {
      const machine = this.#sets.machines.get(pod.spec.nodeName ?? '');
      const isTaken = [...this.#sandboxes.values()].some((sandbox) => sandbox.machine === machine);
      if (machine?.state !== 'Up' || isTaken) continue;
      const ip = `10.0.${++this.#addresses >> 8}.${this.#addresses & 255}`;
      this.#sandboxes.set(uid, { pod, machine, ip, startTime: this.#ground.time.stamp(), statuses: new Map() });
    }
    for (const [uid, sandbox] of this.#sandboxes) {
      if (sandbox.machine.state !== 'Up' || sandbox.isEnding) continue;
      const pod = pods.get(uid);
      if (!pod || pod.metadata.deletionTimestamp !== undefined) void this.#end(sandbox);
      else if (!sandbox.life) void this.#live(sandbox);
    }
  }

  async #end(sandbox: Sandbox): Promise<void> {
    const { pod, machine } = sandbox;
    const { name, uid } = pod.metadata;
    const [main] = pod.spec.containers;
    const runs = sandbox.life && sandbox.statuses.get(main!.name)?.state?.running;
    const kubelet = new Life(this.#ground.time);
    sandbox.isEnding = true;
    if (machine.lateMs > 0) await kubelet.pass(machine.lateMs);
    await kubelet.pass(
      (runs ? (main?.lifecycle?.preStop?.sleep?.seconds ?? 0) * SECOND : 0) + this.#ground.between(10, 60),
    );
    this.#halt(sandbox);
    await kubelet.pass(this.#ground.between(200, 900));
    sandbox.isEnding = false;
    if (machine.state !== 'Up') return;
    this.#sandboxes.delete(uid);
    if (this.#api.find(wholePods, name)?.metadata.uid === uid)
      this.#api.delete(wholePods, name, { gracePeriodSeconds: 0 });
    this.#sets.wake();
  }

  #halt(sandbox: Sandbox): void {
    if (sandbox.life) sandbox.life.hasEnded = true;
    sandbox.life = undefined;
    this.#programs.ended(sandbox.ip);
  }

  /** After a restart of the machine, init containers run again. */
  async #live(sandbox: Sandbox): Promise<void> {
    const life = new Life(this.#ground.time);
    const { initContainers = [], containers } = sandbox.pod.spec;
    sandbox.life = life;
    for (const { name, image } of [...initContainers, ...containers]) {
      const restartCount = (sandbox.statuses.get(name)?.restartCount ?? -1) + 1;
      sandbox.statuses.set(name, { name, image, restartCount, state: { waiting: { reason: 'PodInitializing' } } });
    }
    this.#report(sandbox);
    await life.pass(this.#ground.between(500, 2500) + sandbox.machine.slowMs);
    for (const container of initContainers) await this.#keepRunning(sandbox, life, container, true);
    await this.#keepRunning(sandbox, life, containers[0]!, false);
  }

  /** Resolves when an init container has succeeded. */
  async #keepRunning(sandbox: Sandbox, life: Life, container: Container, isInit: boolean): Promise<void> {
    const { time, story } = this.#ground;
    const { statuses, pod } = sandbox;
    const { name } = container;
    const set = (state: ContainerState, more?: Partial<ContainerStatus>) => {
      statuses.set(name, { ...statuses.get(name)!, state, started: state.running !== undefined, ...more });
      this.#report(sandbox);
    };
    for (let pauseMs = 0, starts = statuses.get(name)!.restartCount!; !sandbox.isEnding;) {
      const command = commandOf(this.#api, pod.metadata.name, container);
      if (!command) {
        set({ waiting: { reason: 'CreateContainerConfigError' } });
        await life.pass(FIRST_PAUSE_MS);
        continue;
      }
      const [startedAt, began] = [time.stamp(), time.monotonic()];
      set({ running: { startedAt } }, { restartCount: starts++ });
      const { code: exitCode, message } = await this.#execute(sandbox, life, command);
      const terminated = { exitCode, message, startedAt, finishedAt: time.stamp() };
      // The report of a volume differs each time.
      const words = message?.trim().split('\n').at(-1);
      if (words && !words.startsWith('VOLUME'))
        story.sayOnce(`    ${pod.metadata.name} ${name} ends with ${exitCode}: ${words.slice(0, 300)}`);
      if (isInit && exitCode === 0) return set({ terminated });
      set({ waiting: { reason: 'CrashLoopBackOff' } }, { lastState: { terminated } });
      if (time.monotonic() - began > 2 * LONGEST_PAUSE_MS) pauseMs = 0;
      await life.pass(SECOND + pauseMs);
      pauseMs = Math.min(LONGEST_PAUSE_MS, pauseMs * 2 || FIRST_PAUSE_MS);
    }
  }

  async #execute({ pod, ip, machine }: Sandbox, within: Life, command: Command): Promise<Exit> {
    const life = new Life(within);
    const killed = Promise.withResolvers<Exit>();
    const turn = async (writes = true): Promise<void> => {
      if (!writes) return;
      if (machine.killsAfter !== undefined && machine.killsAfter-- === 0) {
        machine.killsAfter = undefined;
        life.hasEnded = true;
        this.#ground.story.say(`    ${pod.metadata.name} is killed between two file operations`);
        killed.resolve({ code: 137 });
      }
      await life.pass(this.#ground.between(1, 30));
    };
    await life.pass(this.#ground.between(200, 900));
    const process = { ...command, pod: pod.metadata.name, ip, machine, life, turn, disk: machine.volume.open(turn) };
    const exit = await Promise.race([this.#programs.run(process), killed.promise]);
    life.hasEnded = true;
    this.#programs.ended(ip);
    return exit;
  }

  #report(sandbox: Sandbox): void {
    const { pod, machine, ip, statuses, startTime } = sandbox;
    const ready = this.#programs.isReady(ip);
    sandbox.isReady = ready;
    if (machine.state !== 'Up') return;
    const initContainerStatuses = pod.spec.initContainers?.map(({ name }) => statuses.get(name)!);
    const isInitialized = (initContainerStatuses ?? []).every(({ state }) => state?.terminated);
    this.#api.setStatus(wholePods, pod, {
      phase: isInitialized ? 'Running' : 'Pending',
      podIP: ip,
      startTime,
      conditions: ['Ready', 'ContainersReady'].map((type) => ({ type, status: ready ? 'True' : 'False' })),
      initContainerStatuses,
      containerStatuses: pod.spec.containers.map(({ name }) => ({ ...statuses.get(name), ready })),
    });
  }
}
