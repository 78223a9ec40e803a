import type { X509Certificate } from 'node:crypto';
import { connect } from 'node:tls';
import { expect, test } from '@jest/globals';
import type { ClientTls } from '../../../src/etcd/security.ts';
import { secretNames } from '../../../src/operator/resources/tls/certificates.ts';
import { SPREAD_MS } from '../../../src/operator/tls/authority.ts';
import { certificatesOf } from '../../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../../etcd/client.ts';
import { patienceMs } from '../../setup/until.ts';
import { type Day, storyMs } from '../day.ts';

/** A pod that is about to end may not answer. */
const shownWithinMs = 10_000;

/** The certificate that a member presents. */
function shown(url: string): Promise<X509Certificate> {
  const { hostname: host, port } = new URL(url);
  return new Promise((done, fail) => {
    const socket = connect({ host, port: Number(port), rejectUnauthorized: false }, () => {
      done(socket.getPeerX509Certificate()!);
      socket.destroy();
    });
    socket.once('error', fail);
    socket.setTimeout(shownWithinMs, () => socket.destroy(new Error(`${url} shows no certificate`)));
  });
}

/** The certificates of all members. Undefined if one of them cannot be asked. */
async function shownByAll({ cluster }: Day): Promise<X509Certificate[] | undefined> {
  return Promise.all((await cluster.urls()).map(shown)).catch(() => undefined);
}

/** The present content of the Secret for clients. */
async function given({ cluster }: Day): Promise<ClientTls> {
  await cluster.urls();
  return cluster.connection().tls!;
}

const authorities = ({ ca }: ClientTls): X509Certificate[] => certificatesOf(String(ca));

/**
 * After each step, the operator waits two minutes until all clients have the new CA, and then for a proof from the
 * members. Here, all have it at once. So this tells the operator that the time is over, and it needs only the proof.
 * test/operator/clusters/tls checks that it waits.
 */
async function minutesLater({ cluster, kubectl }: Day): Promise<void> {
  const since = new Date(Date.now() - SPREAD_MS).toISOString();
  const secret = secretNames.authority(cluster.name);
  await kubectl.run(['annotate', 'secret', secret, `raftsman.dev/ca-since=${since}`, '--overwrite']);
}

/** Connects to each member with these certificates. */
async function asksAll({ cluster }: Day, tls: ClientTls): Promise<void> {
  for (const url of await cluster.urls()) {
    const client = patientClient({ endpoints: [url], tls });
    try {
      await client.range({ key: Buffer.from('anything') });
    } finally {
      client.close();
    }
  }
}

export function rotating(day: () => Day): void {
  test(
    'its certificates are renewed by all members while clients write, without a restart',
    async () => {
      const pods = (await day().cluster.pods()).map(({ metadata }) => metadata.uid);
      const before = (await shownByAll(day()))!.map(({ serialNumber }) => serialNumber);
      await day().step('certificates renewed', async () => {
        // With this setting, certificates with ninety days left must be renewed.
        await day().cluster.edit({ tls: { managed: { certificateDays: 365, renewBeforeDays: 100 } } });
        await day().cluster.until('to serve with new certificates', patienceMs, async () => {
          const now = await shownByAll(day());
          return now?.every(({ serialNumber }) => !before.includes(serialNumber)) ?? false;
        });
        await asksAll(day(), await given(day()));
        await day().clients.more(100, patienceMs);
      });
      expect((await day().cluster.pods()).map(({ metadata }) => metadata.uid)).toEqual(pods);
    },
    storyMs,
  );

  test(
    'its CA is replaced while clients write, and in the end no member trusts the old one',
    async () => {
      const old = await given(day());
      const [oldAuthority] = authorities(old);
      await day().step('CA replaced', async () => {
        await day().cluster.edit({ tls: { managed: { caGeneration: 2, caOverlapDays: 0 } } });
        await day().cluster.until('to trust two CAs', patienceMs, async () => {
          return authorities(await given(day())).length === 2;
        });
        await day().clients.more(100, patienceMs);
        await minutesLater(day());
        await day().cluster.until('to have certificates of the new CA, and trust both', patienceMs, async () => {
          const [signing, ...others] = authorities(await given(day()));
          return signing!.fingerprint256 !== oldAuthority!.fingerprint256 && others.length === 1;
        });
        await day().clients.more(100, patienceMs);
        await minutesLater(day());
        await day().cluster.until('to trust the new CA alone', patienceMs, async () => {
          const now = authorities(await given(day()));
          return now.length === 1 && now[0]!.fingerprint256 !== oldAuthority!.fingerprint256;
        });
        const fresh = await given(day());
        const [authority] = authorities(fresh);
        // A member may be about to restart, to read its trusted CAs.
        await day().cluster.until('to serve with certificates of the new CA', patienceMs, async () => {
          const now = await shownByAll(day());
          return now?.every((one) => one.checkIssued(authority!) && !one.checkIssued(oldAuthority!)) ?? false;
        });
        // Each member refuses certificates of the old CA once it has read its files.
        await day().cluster.until('to refuse certificates of the old CA', patienceMs, async () => {
          const late = { ...old, ca: fresh.ca! };
          // All members must serve, since one that is about to restart refuses every client.
          const serves = () =>
            asksAll(day(), fresh).then(
              () => true,
              () => false,
            );
          if (!(await serves())) return false;
          const answers = await Promise.allSettled(
            (await day().cluster.urls()).map(async (url) => {
              const client = patientClient({ endpoints: [url], tls: late });
              await client.range({ key: Buffer.from('anything') }).finally(() => client.close());
            }),
          );
          return answers.every(({ status }) => status === 'rejected') && (await serves());
        });
        await day().cluster.calm(3);
        await asksAll(day(), await given(day()));
        await day().clients.more(100, patienceMs);
      });
      expect(await day().compare()).toEqual([]);
      day().write();
    },
    storyMs,
  );
}
