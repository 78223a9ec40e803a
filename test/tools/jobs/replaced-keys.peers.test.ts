/** Tests what happens if the access keys of a store are replaced while an archive is written or read. */

import { ListMultipartUploadsCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import type { S3Credentials } from '../../../src/archives/stores/store.ts';
import { type MoodyFront, startMoodyFront } from '../../archives/stores/moody-front.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { fill, jobsOf, type StoreJob } from './store-jobs.ts';

let member: Single;
let server: S3Server;
let front: MoodyFront;
let folder: string;
const before = { accessKeyId: 'before', secretAccessKey: 'of-last-year' };
const after = { accessKeyId: 'after', secretAccessKey: 'of-this-year' };

beforeAll(async () => {
  folder = newFolder();
  [member, server] = await Promise.all([startSingle(), startS3()]);
  front = await startMoodyFront(server.port);
  await fill(member, 24);
});
afterAll(async () => {
  await front?.close();
  await server?.close();
  await member?.close();
});

/** A pod has the access keys that the Secret had when the pod started. */
function podWith({ accessKeyId, secretAccessKey }: S3Credentials): StoreJob {
  const environment = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  return jobsOf({ s3: { bucket: server.bucket, endpoint: front.endpoint, forcePathStyle: true } }, environment, folder);
}

test.each(['save', 'verify'])(
  '%s: the pod with the old keys ends with the reason; the next one has the new keys, and nothing half done remains',
  async (verb) => {
    const { bucket, endpoint, credentials } = server;
    const key = `ns/c/${verb}.snap`;
    const request: JobRequest =
      verb === 'save' ? { verb: 'save', endpoints: [member.url], key } : { verb: 'verify', key };
    await server.know(before);
    front.be(() => undefined);
    if (verb === 'verify')
      expect((await podWith(before)({ verb: 'save', endpoints: [member.url], key })).status).toBe(0);

    // The keys are replaced after the first request for the archive's bytes, which is still answered.
    let moved = 0;
    front.be((_, asked) => {
      if (!/partNumber=|^GET .*snap/.test(asked) || ++moved !== 1) return undefined;
      return async (_near, answer, far) => {
        const { status, headers, body } = await far();
        await server.know(after);
        if (verb === 'save') answer.writeHead(status, headers as Record<string, string>).end(body);
        else
          answer
            .writeHead(status, headers as Record<string, string>)
            .write(body.subarray(0, 1_000_000), () => answer.destroy());
      };
    });
    expect(await podWith(before)(request)).toMatchObject({
      status: 1,
      outcome: { error: { code: 'STORE_ACCESS_DENIED', permanent: false, message: expect.stringMatching(/Secret/) } },
    });
    front.be(() => undefined);
    expect(await podWith(after)(request)).toMatchObject({ status: 0, outcome: { keys: 24, revision: 25 } });

    const direct = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
    const { Uploads = [] } = await direct.send(new ListMultipartUploadsCommand({ Bucket: bucket }));
    expect(Uploads).toEqual([]);
    direct.destroy();
    const store = new S3Store({ bucket, endpoint, forcePathStyle: true }, { credentials });
    expect(await store.head(key)).toBeDefined();
    store.close();
  },
);
