/** `suspend` and `resume`: set `spec.suspend` of a policy. */
import { raftCompactionPolicy, raftSnapshotPolicy } from '../../api/kinds.ts';
import { controllerOf, type KubeObject, type ResourceType } from '../../kube/objects.ts';
import { pluginCommand } from '../../operator/health/cluster-state.ts';
import { notFound } from '../../operator/resources/words/not-found.ts';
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
  const type = spelled as ResourceType<Policy>;
  const ref = session.ref(parseObjectName(word, spelled));
  const { kind } = spelled;
  const policy = await client.find(type, ref);
  if (!policy) throw new Failure(notFound(kind, ref, await session.visible(type)));
  const owner = controllerOf(policy);
  if (owner?.kind === kind)
    throw new Failure(
      `${ref.name} is a part of ${kind} ${owner.name}, which would undo that. For all its clusters:`,
      pluginCommand(verb!, session.ref(owner.name)),
    );
  await (suspend ? client.patch(type, ref, { spec: { suspend } }) : resume(session, type, policy));
  if (flags.output) return screen.data({ kind, ...ref, suspend }, flags.output);
  screen.print([`${kind} ${ref.name} ${suspend ? 'is suspended' : 'is resumed'}`]);
  const loss = compacts ? 'Old revisions now pile up' : 'New writes are not backed up';
  if (suspend) screen.tell(`${loss}. To resume:`, pluginCommand('resume', session.ref(word)));
}

/** Not the operator's field manager: an empty apply would remove all fields of that one. */
const RESUMING = { fieldManager: 'raftsman-resume' };

/**
 * Leaves the field without an owner, so that a later server-side apply can set it without a conflict. A patch cannot do
 * that, not even with null: the API server fills in the default, and counts that as the patch's value. So one apply
 * takes the field, and the next gives it up.
 */
async function resume({ client }: Session, type: ResourceType<Policy>, policy: Policy): Promise<void> {
  const { apiVersion, kind } = policy;
  // With the UID, an apply does not create a policy that was deleted meanwhile.
  const { name, namespace, uid } = policy.metadata;
  const bare = { apiVersion, kind, metadata: { name, namespace, uid } } as Policy;
  await client.apply(type, { ...bare, spec: { suspend: false } }, RESUMING);
  await client.apply(type, bare, RESUMING);
}
