/** The order in which objects come back, so that controllers neither delete them again nor make empty ones first. */
import { crdResource, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { claimResource, type ObjectFacts, secretResource, volumeResource } from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';

const stages = [
  'definitions',
  // Before their claims, which would be Lost for a while.
  'volumes',
  // Before a StatefulSet can make empty ones.
  'claims',
  'accounts',
  'settings',
  'roots',
  'owned',
  // Their owners are unknown.
  'unreadable',
  // Until now, no controller could create or change anything in them.
  'namespaces',
  // They would refuse the pods that serve them.
  'gates',
] as const;
type Stage = (typeof stages)[number];

export interface Wave {
  readonly stage: Stage;
  /** Before its first write. */
  readonly pauseMs: number;
  /**
   * Families are written side by side. In each, the owner is first, and what it owns follows at once: operators react
   * within milliseconds.
   */
  readonly families: readonly (readonly ObjectFacts[])[];
}

/** The garbage collector has to know a kind before it sees dependents of its objects. */
const afterDefinitionsMs = 2000;
/**
 * The collector remembers deleted uids. If it sees a grandchild first, it deletes the child of an owner that is back.
 */
const betweenLevelsMs = 1000;

const fixedStages = new Map<string, Stage>([
  [crdResource, 'definitions'],
  [claimResource, 'claims'],
  [namespaceResource, 'namespaces'],
  ['mutatingwebhookconfigurations', 'gates'],
  ['validatingwebhookconfigurations', 'gates'],
  ['mutatingadmissionpolicybindings', 'gates'],
  ['validatingadmissionpolicybindings', 'gates'],
  ['apiregistration.k8s.io/apiservices', 'gates'],
]);
const stagesWithoutOwner = new Map<string, Stage>([
  [volumeResource, 'volumes'],
  ['serviceaccounts', 'accounts'],
  [secretResource, 'settings'],
  ['configmaps', 'settings'],
]);
const leadingFamilies: readonly Stage[] = ['accounts', 'settings', 'roots'];

interface Waiting {
  readonly object: ObjectFacts;
  readonly stage: Stage;
  readonly owners: readonly ObjectFacts[];
  /** Its owners and its CRD. */
  readonly after: readonly ObjectFacts[];
}

export function orderWrites(past: PastObjects, objects: ReadonlySet<ObjectFacts>): Wave[] {
  const waiting = new Map<ObjectFacts, Waiting>();
  for (const object of objects) {
    const owners = past.findNeededOwners(object).filter((owner) => owner !== object && objects.has(owner));
    const after = [...owners, past.findDefinition(object) ?? []].flat();
    waiting.set(object, { object, stage: chooseStage(object, owners.length > 0), owners, after });
  }
  const waves: Wave[] = [];
  while (waiting.size > 0) {
    const heads = chooseNext(waiting);
    const { stage } = heads[0]!;
    const families = new Map(heads.map(({ object }) => [object, [object]]));
    for (const { object, stage: own, after } of leadingFamilies.includes(stage) ? waiting.values() : []) {
      const [owner, ...further] = new Set(after.filter((next) => waiting.has(next)));
      if (own === 'owned' && owner !== undefined && further.length === 0) families.get(owner)?.push(object);
    }
    for (const family of families.values()) for (const object of family) waiting.delete(object);
    const isDeeper = stage === 'namespaces' || heads.some(({ owners }) => owners.length > 0);
    const before = waves.at(-1)?.stage;
    const pauseMs = before === 'definitions' ? afterDefinitionsMs : isDeeper && before ? betweenLevelsMs : 0;
    waves.push({ stage, pauseMs, families: [...families.values()].map(putSecretsFirst) });
  }
  return waves;
}

function chooseStage({ resource, content }: ObjectFacts, hasOwner: boolean): Stage {
  const fixed = fixedStages.get(resource);
  if (fixed !== undefined) return fixed;
  if (content === 'encrypted') return 'unreadable';
  return hasOwner ? 'owned' : (stagesWithoutOwner.get(resource) ?? 'roots');
}

/** Of the objects that wait for no other, those of the earliest stage. */
function chooseNext(waiting: ReadonlyMap<ObjectFacts, Waiting>): Waiting[] {
  const all = [...waiting.values()];
  const ready = all.filter(({ after }) => !after.some((object) => waiting.has(object)));
  const byStage = Map.groupBy(ready, ({ stage }) => stage);
  const earliest = stages.find((stage) => byStage.has(stage));
  if (earliest !== undefined) return byStage.get(earliest)!;
  // Objects own each other in a circle. One of them has to begin.
  const seen = new Set<Waiting>();
  let at = all[0]!;
  for (; !seen.has(at); at = waiting.get(at.after.find((object) => waiting.has(object))!)!) seen.add(at);
  return [at];
}

function putSecretsFirst([owner, ...owned]: readonly ObjectFacts[]): ObjectFacts[] {
  const isSecret = ({ resource }: ObjectFacts) => Number(resource === secretResource);
  return [owner!, ...owned.sort((object, other) => isSecret(other) - isSecret(object))];
}
