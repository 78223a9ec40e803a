/** `suspend` and `resume`: set `spec.suspend` of a policy. */
import { raftCompactionPolicy, raftSnapshotPolicy } from '../../api/kinds.ts';
import { controllerOf, type KubeObject, type ResourceType } from '../../kube/objects.ts';
import { pluginCommand } from '../../operator/overview/cluster-state.ts';
import { notFound } from '../../operator/resources/not-found.ts';
import { parseObjectName, spellsKind } from './flags/object-names.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { Failure, type Session } from './session.ts';

type Policy = KubeObject & { readonly spec: { readonly suspend?: boolean } };

export async function suspendOrResume(
  session: Session,
  { verb, words: [word = ''], flags }: PluginCommand,
): Promise<void> {
  const { client, screen } = session;
  const suspend = verb === 'suspend';
  const compacts = word.includes('/') && spellsKind(word.split('/')[0]!, raftCompactionPolicy);
  const spelled = compacts ? raftCompactionPolicy : raftSnapshotPolicy;
  const [type, ref] = [spelled as ResourceType<Policy>, session.ref(parseObjectName(word, spelled))];
  const { kind } = spelled;
  const policy = await client.find(type, ref);
  if (!policy) throw new Failure(notFound(kind, ref, await session.visible(type)));
  const owner = controllerOf(policy);
  if (owner?.kind === kind)
    throw new Failure(
      `${ref.name} is a part of ${kind} ${owner.name}, which would undo that. For all its clusters:`,
      pluginCommand(verb!, session.ref(owner.name)),
    );
  await client.patch(type, ref, { spec: { suspend } });
  if (flags.output) return screen.data({ kind, ...ref, suspend }, flags.output);
  screen.print([`${kind} ${ref.name} ${suspend ? 'is suspended' : 'is resumed'}`]);
  const loss = compacts ? 'The history now grows' : 'New writes are not backed up';
  if (suspend) screen.tell(`${loss}. To resume:`, pluginCommand('resume', session.ref(word)));
}
