/**
 * The stories of each client library. Their programs take these variables:
 *
 * - `STORY_TLS`: a folder with `ca.crt`, `tls.crt` and `tls.key`. Without it, they use no TLS.
 * - `STORY_USER` and `STORY_PASSWORD`: if they sign in.
 * - `STORY_SNAPSHOT`: the file that the story `snapshot` writes.
 */
import { join } from 'node:path';
import { beforeAll, describe, test } from '@jest/globals';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { buildProgram } from '../compat/go-program.ts';
import type { TestCluster } from '../member/members.ts';
import { newFolder } from '../setup/folder.ts';
import { endpointsOf } from './engines.ts';
import { jetcdPackages, nodePackages, pythonPackages } from './packages.ts';
import { type Teller, tell } from './story.ts';

interface Library {
  /** Resolves to the command, which takes a story and the endpoints. */
  readonly install: () => Promise<Teller>;
  /** The name of each story, and its subject. */
  readonly stories: readonly (readonly [string, string])[];
}

const sources = (language: string, ...file: string[]): string => join(import.meta.dirname, language, ...file);

const installPython = async (): Promise<Teller> => ({
  command: 'python3',
  args: [sources('python', 'stories.py')],
  env: { PYTHONPATH: await pythonPackages(), PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION: 'python' },
});

const busyWatch = ['busy-watch', 'a watch with concurrent writers'] as const;
const snapshot = ['snapshot', 'a snapshot that etcdutl restores'] as const;

const libraries = {
  Go: {
    install: async () => ({ command: await buildProgram(sources('clientv3')), args: [] }),
    stories: [
      ['mutex', 'locks of several holders'],
      ['session', 'sessions that end, and their locks with them'],
      ['election', 'elections and who observes them'],
      ['stm', 'software transactional memory'],
      ['recipes', 'queues, barriers and a lock for readers and writers'],
      ['namespace', 'keys, watches and leases below a prefix'],
      ['mirror', 'a mirror: the base, then updates'],
      ['leasing', 'a cache that holds leases of keys'],
      ['ordering', 'reads that never go back in time'],
      ['naming', 'service discovery'],
      ['kubernetes', 'the calls of a kube-apiserver'],
      ['watch', 'each option of a watch'],
      busyWatch,
      ['large-events', 'events in fragments'],
      ['many-watches', 'a thousand watches on a stream'],
      ['require-leader', 'watches without a leader'],
      ['killed-members', 'a watch while every member dies once'],
      ['kept-lease', 'a lease kept alive while every member dies once'],
      ['users', 'a client with a password'],
    ],
  },
  'Python etcd3': {
    install: installPython,
    stories: [
      ['keys', 'reads, writes, transactions'],
      ['watches', 'many watches on a stream'],
      busyWatch,
      ['quiet-watch', 'a watch with frequent pings and no events'],
      ['leases', 'leases that are kept, and that end'],
      ['locks', 'locks of several holders'],
      snapshot,
    ],
  },
  etcd3gw: {
    install: installPython,
    stories: [
      ['gateway', 'keys, watches, leases and locks as JSON over HTTP'],
      ['gateway-busy-watch', busyWatch[1]],
      ['gateway-large-value', 'a value that is far too large'],
    ],
  },
  'Node etcd3': {
    install: async () => ({ command: process.execPath, args: [sources('node', 'stories.js'), await nodePackages()] }),
    stories: [
      ['keys', 'reads, writes, transactions'],
      ['watches', 'many watches on a stream'],
      busyWatch,
      ['leases', 'leases that are kept, and that end'],
      ['locks', 'locks, and software transactional memory'],
      ['elections', 'elections and who observes them'],
      ['killed-members', 'a watch while every member dies once'],
      snapshot,
    ],
  },
  jetcd: {
    // The stories are short, so the optimizing compiler would only cost time.
    install: async () => ({
      command: 'java',
      args: ['-XX:TieredStopAtLevel=1', '-cp', await jetcdPackages(), 'Stories'],
    }),
    stories: [
      ['keys', 'reads, writes, transactions'],
      busyWatch,
      ['leases', 'leases that are kept, and that end'],
      ['locks', 'locks and elections'],
      snapshot,
    ],
  },
} satisfies Record<string, Library>;

export interface Setting {
  readonly cluster: () => TestCluster;
  /** The variables for a story. */
  readonly env?: (story: string) => NodeJS.ProcessEnv;
  /** The stories that cannot run in this setting. */
  readonly without: Partial<Record<keyof typeof libraries, readonly string[]>>;
}

export function describeLibraries({ cluster, env, without }: Setting): void {
  describe.each(Object.keys(libraries) as (keyof typeof libraries)[])('%s', (name) => {
    const library: Library = libraries[name];
    let program: Teller;
    beforeAll(async () => {
      program = await library.install();
    });

    test.each(library.stories.filter(([story]) => !without[name]?.includes(story)))(
      '%s: %s',
      async (story) => {
        const folder = newFolder();
        const file = join(folder, 'snapshot.db');
        const args = [...program.args, story, endpointsOf(cluster())];
        await tell({ ...program, args, env: { ...program.env, ...env?.(story), STORY_SNAPSHOT: file } }, cluster());
        if (story === 'snapshot')
          await run(await tool('etcdutl'), ['snapshot', 'restore', file, `--data-dir=${join(folder, 'restored')}`]);
      },
      120_000,
    );
  });
}
