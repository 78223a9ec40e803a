import { beforeAll } from '@jest/globals';
import { etcdVersions } from '../../hack/kubernetes/parts.ts';
import { storyMs } from './day.ts';
import { etcd } from './engines.ts';
import { bringEtcd } from './etcd-images.ts';
import { tellDay } from './whole-day.ts';

beforeAll(() => bringEtcd(etcdVersions), storyMs);

tellDay(etcd);
