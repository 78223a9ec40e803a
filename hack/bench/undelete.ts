/**
 * Measures how soon a deleted namespace is back after the acknowledgement, on a Kubernetes that keeps its state in an
 * etcd.
 */
import { basename, dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isTrue } from '../../src/api/conditions.ts';
import { raftRestore } from '../../src/api/kinds.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { namespaces } from '../../src/kube/kinds.ts';
import { deleteShop, openShop, readShop, SHOP_OBJECTS } from '../../test/e2e/shop.ts';
import { CONTROL_PLANE, readStorageAccess } from '../kubernetes/storage-access.ts';
import { undeletedNamespace } from './figures.ts';
import { type Ground, makeNamespace, Watching, withGround } from './ground.ts';
import { judge, type Verdict } from './limits.ts';
import { median, row, title } from './table.ts';

const withinMs = 300_000;
const namespace = 'bench-put-back';

/** In seconds from the acknowledgement. */
interface Taken {
  /** Until the Job that writes prints its first line. */
  readonly jobStart: number;
  /** Until the API server reports the Namespace, which comes back last. */
  readonly back: number;
}

export async function benchUndelete(rounds: number): Promise<readonly Verdict[]> {
  const taken: Taken[] = [];
  await withGround(async (ground) => {
    await makeNamespace(ground.client, namespace);
    await ground.kubectl.in(namespace).apply(readStorageAccess(basename(dirname(ground.kubeconfig))).manifest);
    for (let round = 0; round < rounds; round++) taken.push(await deleteAndUndelete(ground, `shop-${round}`));
  });
  const beyond = taken.map(({ jobStart, back }) => back - jobStart);
  title(`A namespace of ${SHOP_OBJECTS} objects comes back: seconds from the acknowledgement, medians of ${rounds}`);
  row('', "Job's start", 'back', 'beyond');
  const figures = [taken.map(({ jobStart }) => jobStart), taken.map(({ back }) => back), beyond];
  row('undelete', ...figures.map((each) => median(each).toFixed(2)));
  return [judge(undeletedNamespace, beyond)];
}

async function deleteAndUndelete({ kubectl, client, images }: Ground, name: string): Promise<Taken> {
  const [shop, ours] = [kubectl.in(name), kubectl.in(namespace)];
  const before = await openShop(shop, images.raftsman);
  await deleteShop(shop);
  const watching = await Watching.start(client, namespace, [raftRestore, namespaces]);
  try {
    const status = () => watching.get(raftRestore, name)?.status;
    const spec = {
      source: { moment: { clusterName: CONTROL_PLANE, before: { deletionOf: `namespace/${name}` } } },
      target: { objects: { clusterName: CONTROL_PLANE, namespaces: [name] } },
    };
    await ours.apply(JSON.stringify({ apiVersion, kind: 'RaftRestore', metadata: { name }, spec }));
    await watching.until('the restore asks', withinMs, () => status()?.acknowledge !== undefined, status);

    const from = Date.now();
    await client.patch(raftRestore, { namespace, name }, { spec: { acknowledge: status()!.acknowledge } });
    const isBack = () => watching.list(namespaces).some(({ metadata }) => metadata.name === name);
    await watching.until(`${name} is back`, withinMs, isBack, status);
    const back = Date.now();

    const log = await ours.run(['logs', '--timestamps', `job/${status()!.putBack!.job}`]);
    const jobStart = Date.parse(log.slice(0, log.indexOf(' ')));
    if (!(jobStart > from)) throw new Error(`the Job's log does not begin after the acknowledgement: ${log}`);
    await watching.until('the restore is complete', withinMs, () => isTrue(status()?.conditions, 'Complete'), status);
    if (!isDeepStrictEqual(await readShop(shop), before)) throw new Error(`${name} is not as it was`);
    await deleteShop(shop);
    return { jobStart: (jobStart - from) / 1000, back: (back - from) / 1000 };
  } finally {
    await watching.stop();
  }
}
