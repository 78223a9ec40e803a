/** Before a change that cannot be undone: repeats what the plugin has understood, and asks. */
import { fromNow } from '../../operator/health/time-words.ts';
import { formatTime, type Zone } from '../archive/time-zones.ts';
import { explained } from './screen.ts';
import { Failure, type Session } from './session.ts';

/** A term, and what it is. Without that, the row is left out. */
export type Fact = readonly [term: string, text: string | undefined];

/** Says where the change happens, and then the facts. */
export function tellFacts(session: Session, heading: string, cluster: string, facts: readonly Fact[]): void {
  const { screen, context, server, namespace } = session;
  const all = [['Context', `${context} (${server.host})`], ['Cluster', `${namespace}/${cluster}`], ...facts];
  const rows = all.flatMap(([term = '', text]) => (text === undefined ? [] : [[term, text]]));
  // `tell` indents these lines by two columns.
  screen.tell(heading, ...explained(rows, screen.columns - 2));
}

/** In both zones, and from now. */
export function describeTime({ now }: Session, time: number, zone?: Zone): string {
  return `${formatTime(time, zone)} (${fromNow(new Date(time).toISOString(), now)})`;
}

/** Throws unless the user says yes. */
export async function askToGoOn({ screen }: Session): Promise<void> {
  if (!screen.canAsk) throw new Failure('nothing was changed: there is no terminal to ask you in. Add --yes to go on');
  if (!/^y(es)?$/i.test(await screen.ask('Go on? [y/N]'))) throw new Failure('nothing was changed');
}
