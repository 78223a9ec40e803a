/** Real members begin with an archive, and are compared with that archive, and with those of nearly the same data. */
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { versions } from '../../hack/kubernetes/parts.ts';
import { openEngine } from '../../src/engines/register.ts';
import { type ArchivedData, readRestoredFingerprint } from '../../src/engines/restored-fingerprint.ts';
import { writeHistory } from '../archives/state/random-history.ts';
import { patientClient } from '../etcd/client.ts';
import { follow } from '../tools/jobs/followed-member.ts';
import { startMember } from '../tools/jobs/moment/rebuilt-moments.ts';
import { Pods } from './etcd/pods.ts';

test.each(['Embedded', versions.etcd] as const)('a changed or missing key shows in a member of %s', async (kind) => {
  await using stack = new AsyncDisposableStack();
  const source = stack.use(await startMember(kind));
  const followed = stack.use(await follow(source.engine, source.url));
  await writeHistory(source.client, { seed: 1, steps: 60, compactAfter: [] });
  const saveWith = async (key: string, value: string) => {
    await source.client.put({ key: Buffer.from(key), value: Buffer.from(value) });
    return followed.save(key + value);
  };
  const [archive, changed, larger] = [
    await saveWith('one', 'a'),
    await saveWith('one', 'b'),
    await saveWith('more', 'a'),
  ];
  const { key, checksum, revision, hash } = archive;
  const start = async () => {
    if (kind === 'Embedded')
      return stack.use(
        await startMember(
          kind,
          `--restore-archive=${join(followed.folder, key)}`,
          `--restore-revision=${revision! + 1e9}`,
        ),
      ).url;
    const pods = await Pods.of({
      version: kind,
      archive: { key, checksum, env: followed.store.list, volumeMounts: [], volumes: [] },
    });
    stack.defer(() => pods.close());
    await pods.form(1);
    return pods.endpoint('e-0').url;
  };
  const url = await start();
  const engine = stack.adopt(openEngine(source.engine), (one) => one.close());
  const [reading, hashing] = [jest.spyOn(engine, 'fingerprint'), jest.spyOn(engine, 'recordsHash')];
  const compare = async (archived: ArchivedData) => {
    jest.clearAllMocks();
    const found = await readRestoredFingerprint(
      source.engine,
      engine,
      { url },
      { ...archived, revision },
      { timeoutMs: 60_000 },
    );
    expect(found.hash).toBe(hash);
    return {
      isEqual: found.hash === archived.hash,
      computesHash: reading.mock.calls.length > 0,
    };
  };
  expect(await compare(archive)).toEqual({ isEqual: true, computesHash: false });
  for (const other of [changed, larger]) expect(await compare(other)).toEqual({ isEqual: false, computesHash: true });
  expect(await compare({ ...archive, recordsHash: undefined })).toEqual({
    isEqual: true,
    computesHash: true,
  });

  await stack.adopt(patientClient({ endpoints: [url] }), (one) => one.close()).put({ key: Buffer.from('of a client') });
  expect(await compare(archive)).toEqual({ isEqual: true, computesHash: kind !== 'Embedded' });
  expect(hashing).toHaveBeenCalledTimes(kind === 'Embedded' ? 1 : 0);
});
