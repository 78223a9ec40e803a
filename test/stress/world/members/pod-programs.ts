import type { Ground } from '../ground.ts';
import type { Programs } from '../kubernetes/kubelets.ts';
import { runFetch, runNode } from './embedded-programs.ts';
import { runEtcd, runModelPrepare } from './etcd-programs.ts';
import type { Bucket } from './job-programs.ts';
import type { Members } from './members.ts';

/** The programs in members' pods. A container's arguments say which one runs. */
export function podPrograms({ story }: Ground, members: Members, bucket: Bucket): Programs {
  return {
    run(process) {
      const [program, verb] = process.args;
      if (program === 'node') return runNode(process, members);
      if (program?.endsWith('/etcd')) return runEtcd(process, members);
      if (verb === 'prepare') return runModelPrepare(process, bucket);
      if (verb === 'fetch') return runFetch(process, bucket);
      return Promise.resolve({ code: 1, message: story.lack(`the program ${program} ${verb}`).message });
    },
    ended: (ip) => members.stop(ip),
    isReady: (ip) => members.isReady(ip),
  };
}
