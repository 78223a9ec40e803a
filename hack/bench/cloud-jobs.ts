/** Memory and time of Jobs with a store in Azure's and Google's emulators, beside those of the last release. */
import { createCipheriv } from 'node:crypto';
import { join } from 'node:path';
import { startAzurite } from '../../test/archives/stores/azure/azurite.ts';
import { startFakeGcs } from '../../test/archives/stores/gcs/fake-gcs.ts';
import { startGoogleTokens } from '../../test/archives/stores/gcs/google-tokens.ts';
import { releasedProgram } from '../../test/member/released-program.ts';
import { released } from '../../test/setup/last-release.ts';
import { cloudJobs } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { type Pods, placeIn, prefix, runJob, startMember, withFolder } from './pod-processes.ts';
import { inTurn, medianOf, row, title } from './table.ts';

const MEGABYTES = [250, 1000];

const emulators = {
  async Azure() {
    const { container, endpoint, credentials, close } = await startAzurite();
    return { spec: { azure: { container, endpoint } }, credentials, [Symbol.asyncDispose]: close };
  },
  async Google() {
    const [account, { bucket, endpoint, close }] = await Promise.all([startGoogleTokens(), startFakeGcs()]);
    return {
      spec: { gcs: { bucket, endpoint } },
      credentials: { GOOGLE_CREDENTIALS: account.keyFile() },
      [Symbol.asyncDispose]: () => close().finally(account.close),
    };
  },
};

/** Each run has a new emulator, since these keep all data in memory. */
async function saveAndVerify(cloud: keyof typeof emulators, url: string, program: Pods['program']) {
  await using emulator = await emulators[cloud]();
  const store = { ...emulator.credentials, RAFTSMAN_STORE: JSON.stringify({ ...emulator.spec, compression: 'Zstd' }) };
  const [pods, key] = [{ engine: 'Embedded', store, program } as const, `${prefix}a.snap`];
  // The last release takes flags.
  const save = await runJob(
    pods,
    program
      ? ['save', `--endpoints=${url}`, '--cluster=demo', `--key=${key}`]
      : { verb: 'save', endpoints: [url], cluster: 'demo', key },
  );
  const verify = await runJob(pods, program ? ['verify', `--key=${key}`] : { verb: 'verify', key, engine: 'Embedded' });
  return { save, verify };
}

async function compare(cloud: keyof typeof emulators, url: string, rounds: number): Promise<Verdict[]> {
  const programs = [undefined, await releasedProgram()] as const;
  const pairs = await inTurn(programs, rounds, (program) => saveAndVerify(cloud, url, program));
  const megabytes = Math.round(pairs[0]!.ours.save.result.sizeBytes / 1e6);
  return (['save', 'verify'] as const).map((verb) => {
    const both = (figure: 'peak' | 'seconds') =>
      (['ours', 'theirs'] as const).map((side) => medianOf(pairs, side, (run) => run[verb][figure]).toFixed(1));
    row(cloud, verb, megabytes, ...both('peak'), ...both('seconds'));
    const more = pairs.map(({ ours, theirs }) => ours[verb].peak - theirs[verb].peak);
    return judge(cloudJobs(`${cloud}, ${verb} of ${megabytes} MB`), more);
  });
}

export const benchCloudJobs = (rounds: number): Promise<Verdict[]> =>
  withFolder(async (folder) => {
    const place = await placeIn(join(folder, 'member'));
    await using member = await startMember({ engine: 'Embedded', store: {} }, place);
    await member.write();
    const noise = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
    const verdicts: Verdict[] = [];
    let keys = 0;
    title(`Jobs in the clouds' emulators, beside ${released.version}`);
    row('store', 'Job', 'archive MB', 'peak MiB', released.version, 'seconds', released.version);
    for (const megabytes of MEGABYTES) {
      await member.waitFor('its data', async (client) => {
        for (; keys < megabytes * 10; keys++)
          await client.put({ key: Buffer.from(`/keys/${keys}`), value: noise.update(Buffer.alloc(100_000)) });
        return true;
      });
      for (const cloud of ['Azure', 'Google'] as const) verdicts.push(...(await compare(cloud, place.url, rounds)));
    }
    return verdicts;
  });
