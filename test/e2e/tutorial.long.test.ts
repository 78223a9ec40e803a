/** Follows the tutorial on a Kubernetes without Raftsman, with the chart of the work tree. */
import { beforeAll, test } from '@jest/globals';
import { localChart, nameImages } from './anew.ts';
import { kubeconfig, localName } from './namespace.ts';
import { withoutRaftsman } from './operator.ts';
import { Reader } from './pages.ts';
import { followTutorial } from './tutorial.ts';

beforeAll(() => Promise.all([withoutRaftsman(), nameImages(localName())]));

test('the tutorial leads from a clone to a scheduled snapshot, and undoes a deletion with all data as they were', async () => {
  await followTutorial(await Reader.of(kubeconfig(), localChart));
}, 900_000);
