/** Counts majorities in the simplest way, so that a mistake in the core's arithmetic is noticed. */
import type { Configuration, Entry } from '../../../src/member/raft/types.ts';

export const isConfiguration = ({ kind }: Entry): boolean => kind === 'configuration';

/** Whether more than half of both halves satisfy `holds`. */
export function majorities({ voters, votersOutgoing }: Configuration, holds: (id: string) => boolean): boolean {
  return [voters, votersOutgoing].every((half) => half.length === 0 || 2 * half.filter(holds).length > half.length);
}
