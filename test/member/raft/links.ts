/**
 * Decides which messages arrive in a simulated cluster. The two directions between a pair of members are separate
 * links.
 */
interface End {
  readonly id: string;
}

export class Links {
  /** `a>b`: messages from a to b are lost. */
  #cut = new Set<string>();

  cutOneWay(from: End, to: End): void {
    this.#cut.add(`${from.id}>${to.id}`);
  }

  cut(one: End, other: End): void {
    this.cutOneWay(one, other);
    this.cutOneWay(other, one);
  }

  isolate(one: End, all: Iterable<End>): void {
    for (const other of all) this.cut(one, other);
  }

  /**
   * Cuts the leader off from one member after another. So the first of them may start an election while the others
   * still follow the leader.
   */
  besiege(leader: End, other: End, all: Iterable<End>): void {
    if (this.loses(leader.id, other.id)) this.isolate(leader, all);
    else this.cut(leader, other);
  }

  mend(): void {
    this.#cut.clear();
  }

  loses(from: string, to: string): boolean {
    return this.#cut.has(`${from}>${to}`);
  }
}
