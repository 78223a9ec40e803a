/** `restore --engine`: the settings of one engine, as far as another has them too. */
import type { NewClusterSpec } from '../../../api/cluster.ts';
import type { EngineType } from '../../../api/engine.ts';
import { exceedsEmbedded } from '../../../base/embedded-limits.ts';
import { profileOf } from '../../../engines/register.ts';

type Engine = NewClusterSpec['engine'];

export const settingsKeyOf = (type: EngineType) => type.toLowerCase() as Uncapitalize<EngineType>;

/** `leftOut`: the paths of the settings that the other engine lacks. */
export function changeEngine(engine: Engine, type = engine.type): { engine: Partial<Engine>; leftOut: string[] } {
  if (type === engine.type) return { engine, leftOut: [] };
  const { quotaBytes, version, image, flags = {}, embedded, etcd } = engine;
  const from = settingsKeyOf(engine.type);
  const { users, heartbeatMilliseconds, electionMilliseconds, ...unshared } = engine[from];
  const isShared = ([flag, value]: [string, string]) =>
    profileOf(type).problems({ type, flags: { [flag]: value }, embedded, etcd }).length === 0 &&
    !(type === 'Embedded' && exceedsEmbedded(flag, value));
  const shared = Object.entries(flags).filter(isShared);
  const dropped = Object.entries(flags).filter((entry) => !isShared(entry));
  return {
    engine: {
      type,
      ...(quotaBytes !== undefined && { quotaBytes }),
      ...(shared.length > 0 && { flags: Object.fromEntries(shared) }),
      [settingsKeyOf(type)]: { heartbeatMilliseconds, electionMilliseconds, ...(users && { users }) },
    },
    leftOut: [
      ...(version === undefined ? [] : ['engine.version']),
      ...(image === undefined ? [] : ['engine.image']),
      ...dropped.map(([flag]) => `engine.flags.${flag}`),
      ...Object.keys(unshared).map((field) => `engine.${from}.${field}`),
    ],
  };
}
