/** Commands that `raftsman archive` advises, as a person types them in a shell. */

import type { MomentPlan } from '../../../archives/state/open-history.ts';
import { quoteWord } from '../../../base/quote-word.ts';
import type { HistoryCommand } from '../history-flags.ts';
import type { MembersNamed } from '../source-flags.ts';

export const formatCommand = (words: readonly string[]): string => words.map(quoteWord).join(' ');

/** Flags without a value are left out. */
export const toFlags = (values: Readonly<Record<string, string | number | undefined>>): string[] =>
  Object.entries(values).flatMap(([name, value]) => {
    if (value === undefined) return [];
    return String(value).startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, String(value)];
  });

/** For `--into`. */
export const formatMembers = ({ isLocal, endpoints }: MembersNamed): string => (isLocal ? 'local' : endpoints);

/** A password is not repeated. */
export const withoutPassword = ({ user }: MembersNamed): string | undefined => user?.split(':')[0];

/** The archive that was read, if it is in a store and no archived changes followed it. */
export const findOnlyKey = ({ plan }: { readonly plan?: MomentPlan }): string | undefined =>
  plan?.changes ? undefined : plan?.objects[0];

/** `key`: see `findOnlyKey`. */
export function toSourceWords({ source, keys }: HistoryCommand, key: string | undefined): string[] {
  switch (source.kind) {
    case 'file':
      return [source.path, ...toFlags({ keys })];
    case 'members':
      if (source.isLocal) return ['--local', ...toFlags({ user: withoutPassword(source) })];
      return toFlags({ endpoints: source.endpoints, 'tls-dir': source.tlsFolder, user: withoutPassword(source) });
    default: {
      const isByName = key === undefined && source.kind === 'cluster';
      const named = isByName ? { cluster: source.cluster, 'cluster-id': source.clusterId } : { key };
      return toFlags({ store: source.manifest, 'store-name': source.storeName, mount: source.mount, ...named, keys });
    }
  }
}
