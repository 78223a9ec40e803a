/** The clients of the cluster. They reach each member that is ready, also on a machine that is cut off. */
import type { Acknowledged } from './checks/acknowledged.ts';

import { recordKinds } from './records.ts';
import { SECOND } from './time.ts';
import type { World } from './world.ts';

export class Clients {
  readonly #world: World;
  readonly #acknowledged: Acknowledged;
  #writes = 0;
  #rewritesLeft = 0;

  constructor(world: World, acknowledged: Acknowledged) {
    this.#world = world;
    this.#acknowledged = acknowledged;
    // Each write makes the operator reconcile. So clients write rarely, except when members come and go, or a record
    // changes.
    const goOn = (): void => {
      this.write(100, false);
      world.time.after(world.between(0, 60 * SECOND), goOn);
    };
    let isDue = false;
    const writeSoon = (): void => {
      if (isDue) return;
      isDue = true;
      world.time.after(world.between(0, 400), () => {
        this.write(100, false);
        isDue = false;
      });
    };
    goOn();
    world.members.listeners.push(writeSoon);
    for (const kind of recordKinds) world.api.on(kind, writeSoon);
  }

  /** `replaces`: see `Write`. */
  write(bytes: number, replaces: boolean): void {
    const { members, chance, time } = this.#world;
    const ready = members.all().filter(({ ip }) => members.isReady(ip));
    if (ready.length === 0) return;
    const through = chance.pick(ready);
    if (members.write(through, { id: ++this.#writes, bytes, replaces, at: time.now() }))
      this.#acknowledged.add(through.data);
  }

  /** Replaces a value of this size every three seconds. A second call prolongs that, so the rate stays the same. */
  rewrite(bytes: number, times: number): void {
    const isWriting = this.#rewritesLeft > 0;
    this.#rewritesLeft = times;
    const writeNext = (): void => {
      this.write(bytes, true);
      if (--this.#rewritesLeft > 0) this.#world.time.after(3 * SECOND, writeNext);
    };
    if (!isWriting) writeNext();
  }

  /** A Job reaches members by their names. Whether it is told that the write is done. */
  writeAsJob(): boolean {
    const { members, time } = this.#world;
    const leader = members.leaders().find(({ machine }) => machine.state === 'Up')!;
    const isDone = members.write(leader, { id: ++this.#writes, bytes: 100, replaces: true, at: time.now() });
    if (isDone) this.#acknowledged.add(leader.data);
    return isDone;
  }

  /** A client has ceased to keep its lease alive. Its watchers are told of the keys that go. */
  loseLease(): void {
    const { members, time } = this.#world;
    for (const leader of members.leaders())
      if (members.endLease(leader, { id: ++this.#writes, bytes: 50, replaces: true, at: time.now() }))
        this.#acknowledged.add(leader.data);
  }

  /** Over a connection that is open already, so also while no member is ready. */
  addRole(): void {
    const { members } = this.#world;
    for (const leader of members.leaders()) members.addRole(leader);
  }
}
