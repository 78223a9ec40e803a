import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type ApiServer, apiServer } from '../../kube/api-server.ts';
import { run } from '../../member/members.ts';

let server: ApiServer;
beforeAll(async () => {
  server = await apiServer('plugin-not-installed', { alone: true });
});
afterAll(() => server?.stop());

const plugin = (line: string) => run([...line.split(' '), `--kubeconfig=${server.kubeconfig}`, '-n', 'default']);

test.each(['status', 'status c', 'snapshot c', 'restore c undo', 'ui'])(
  'without Raftsman, %s says so',
  async (line) => {
    expect(await plugin(line)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^raftsman: Raftsman is not installed in this Kubernetes/),
    });
  },
);
