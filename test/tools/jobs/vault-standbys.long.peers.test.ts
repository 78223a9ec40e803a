/** Which server of Vault or OpenBao is asked, and whose word counts. OpenBao is a stand-in before a real Vault. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { startBalancer } from '../../engines/products/balancer.ts';
import { changeJson, startFront } from '../../engines/products/front.ts';
import { openBaoVersion, type StandIn, startOpenBao } from '../../engines/products/openbao-stand-in.ts';
import { RealServer } from '../../engines/products/real-servers.ts';
import { run } from '../../member/members.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { at, folder, job, save, status } from './product-jobs.ts';

describe('OpenBao', () => {
  let active: RealServer;
  /** The data of a standby that was removed long ago: it has the tokens, and none of the secrets. */
  let old: RealServer;
  let clusterId: string;
  let nowhere: string;

  beforeAll(async () => {
    [active, old] = await Promise.all([RealServer.begun('Vault'), RealServer.begun('Vault')]);
    for (const one of [active, old]) await one.ask('POST', 'auth/token/create', { id: 'known-to-both' });
    for (let n = 0; n < 10; n++) await active.put(`item-${n}`, `secret-value-${n}`);
    clusterId = (await active.ask('GET', 'sys/seal-status')).cluster_id;
    nowhere = `http://127.0.0.1:${await freePort()}`;
  });
  afterAll(() => Promise.all([active.stop(), old.stop()]));

  const through = (url: string) => ({ product: 'Vault' as const, url, token: 'known-to-both' });
  const startStandby = (more: StandIn) => startOpenBao(old, { standbyOf: clusterId, ...more });
  const transfers = ({ seen }: { readonly seen: readonly { readonly path: string }[] }) =>
    seen.filter(({ path }) => path.includes('/raft/snapshot'));
  const countSecrets = async (url: string) => {
    const { kinds, error } = await save(through(url));
    return error?.message ?? kinds?.find(({ kind }) => kind === 'logical')?.entries;
  };

  async function expectSaveAndRestore(url: string): Promise<void> {
    expect(await countSecrets(url)).toBe(await countSecrets(active.url));
    const then = await active.all();
    const { key } = await save(active);
    await active.put('item-0', 'wrong');
    expect(await job({ verb: 'send', key, ...at(through(url)) })).toMatchObject({ key });
    expect((await old.ask('GET', 'sys/seal-status')).sealed).toBe(false);
    await until('the data', async () => expect(await active.all()).toEqual(then) ?? true);
  }

  test('is recognised, and Vault of the same major version is not taken for it', async () => {
    using bao = await startOpenBao(active);
    for (const identities of [[], [{ token: active.token }]])
      expect(await status('Vault', [bao.url], identities)).toMatchObject({ led: { version: '2.6.2+openbao' } });
    expect(await status('Vault', [active.url])).toMatchObject({ led: { version: '2.0.1' } });
    expect(await save(through(bao.url))).toMatchObject({ engine: 'Vault', engineVersion: openBaoVersion });
    expect((await save({ product: 'Vault', url: bao.url })).error.message).toMatch(/^OpenBao needs a token/);
  });

  test('a standby gets neither request: they go to the active server that it names', async () => {
    using bao = await startOpenBao(active);
    using standby = await startStandby({ leaderUrl: bao.url });
    await expectSaveAndRestore(standby.url);
    expect(transfers(standby)).toEqual([]);
  });

  test('a standby whose active server cannot be reached gets nothing, and the message names the Service', async () => {
    using standby = await startStandby({ leaderUrl: nowhere });
    expect(await countSecrets(standby.url)).toMatch(/is a standby, .* Service NAME-active/);
    const { key } = await save(active);
    expect((await job({ verb: 'send', key, ...at(through(standby.url)) })).error.code).toBe('ARCHIVE_NOT_SENT');
    expect(transfers(standby)).toEqual([]);
  });

  test('a standby that names the active server of another cluster leads nowhere', async () => {
    using bao = await startOpenBao(active);
    using standby = await startStandby({ leaderUrl: bao.url, standbyOf: 'another' });
    expect(await countSecrets(standby.url)).toContain('it belongs to another cluster');
  });

  test.each(['active standby', 'standby standby active', 'standby active standby standby standby'])(
    'behind a load balancer that takes %s in turn for each connection, only the active server is asked',
    async (order) => {
      using bao = await startOpenBao(active, { leaderUrl: nowhere });
      using standby = await startStandby({ leaderUrl: nowhere });
      using balancer = await startBalancer(order.split(' ').map((one) => (one === 'active' ? bao : standby).url));
      await expectSaveAndRestore(balancer.url);
      expect(transfers(standby)).toEqual([]);
      expect(await status('Vault', [balancer.url])).toMatchObject({ members: [{ role: 'Leader' }], lack: undefined });
    },
  );

  test('the request does not take a new connection if the one of the question is closed', async () => {
    using bao = await startOpenBao(active, { leaderUrl: nowhere });
    using standby = await startStandby({ leaderUrl: nowhere });
    let questions = 0;
    // As a proxy ends a connection after some number of requests: here, just after the last question.
    using ending = await startFront({
      next: () => bao.url,
      change: (one) =>
        one.path.endsWith('/leader') && ++questions === 21 ? { ...one, headers: { connection: 'close' } } : one,
    });
    using balancer = await startBalancer([ending.url, standby.url]);
    expect(await countSecrets(balancer.url)).toBe(await countSecrets(active.url));
    expect([questions, transfers(standby)]).toEqual([42, []]);
  });

  test('a proxy that keeps no connection is used if it leads only to the active server', async () => {
    using bao = await startOpenBao(active, { leaderUrl: nowhere, closes: true });
    await expectSaveAndRestore(bao.url);
  });

  test.each([2, 3, 9])('a proxy that gives one request of %d to a standby gets no transfer', async (servers) => {
    using bao = await startOpenBao(active, { leaderUrl: nowhere });
    using standby = await startStandby({ leaderUrl: nowhere });
    let turn = 0;
    using proxy = await startFront({ next: () => (++turn % servers === 0 ? standby : bao).url });
    expect(await countSecrets(proxy.url)).toContain('Service NAME-active');
    expect(transfers(proxy)).toEqual([]);
  });

  test('when it is sealed, messages have its name and its command', async () => {
    await using vault = await RealServer.begun('Vault');
    using bao = await startOpenBao(vault);
    await vault.ask('PUT', 'sys/seal');
    const message = `OpenBao at ${bao.url} is sealed: unseal it (bao operator unseal)`;
    expect(await status('Vault', [bao.url])).toEqual({ obstacle: { reason: 'Sealed', message } });
    const { stderr } = await run(['archive', 'save', '--engine=openbao', join(folder, 'none')], { BAO_ADDR: bao.url });
    expect(stderr).toContain(message);
  });
});

describe('a Vault that has lost its quorum in a crash', () => {
  let active: RealServer;
  let standby: RealServer;

  beforeAll(async () => {
    [active, standby] = await Promise.all([RealServer.begun('Vault'), RealServer.start('Vault')]);
    await standby.follow(active);
  });
  afterAll(() => Promise.all([active.stop(), standby.stop()]));

  /** As OpenBao, and Vault before 1.19: it does not say whether it hears the active server. */
  const startTaciturn = () =>
    startFront({
      next: () => standby.url,
      change: (one) =>
        one.path.endsWith('/health') ? changeJson(one, (said) => ({ ...said, ha_connection_healthy: undefined })) : one,
    });
  const lost = (why: RegExp) => ({ obstacle: { reason: 'QuorumLost', message: expect.stringMatching(why) } });

  test('before the crash, a standby alone shows a leader, also behind a load balancer with a sealed server', async () => {
    await using sealed = await RealServer.start('Vault');
    await until('an answer', () => sealed.ask('GET', 'sys/seal-status'));
    using balancer = await startBalancer([sealed.url, standby.url, active.url]);
    for (const url of [standby.url, balancer.url])
      expect(await status('Vault', [url])).toMatchObject({ members: [{ role: 'Leader', state: 'Serving' }] });
  });

  test('is not available while the last leader is down', async () => {
    await active.crash();
    using taciturn = await startTaciturn();
    expect(await status('Vault', [taciturn.url, active.url])).toEqual(lost(/still names .* ECONNREFUSED/));
    await until('the heartbeats', async () => {
      const said = await (await fetch(`${standby.url}/v1/sys/health`)).json();
      return (said as { ha_connection_healthy?: boolean }).ha_connection_healthy === false;
    });
    expect(await status('Vault', [standby.url])).toEqual(lost(/gets no answer from that server/));
    expect(await status('Vault', [taciturn.url])).toMatchObject({
      lack: expect.stringContaining('only a standby says who leads'),
    });
  });

  test('is not available when the last leader is back and sealed, whether or not it is among the endpoints', async () => {
    active.startAgain();
    await until('an answer', () => active.ask('GET', 'sys/seal-status'));
    expect((await standby.ask('GET', 'sys/leader')).leader_address).toBe(active.url);
    using taciturn = await startTaciturn();
    for (const endpoints of [[standby.url, active.url], [standby.url], [taciturn.url, active.url], [taciturn.url]])
      expect(await status('Vault', endpoints, [{ token: active.token }])).toEqual(
        lost(/^no server is active: .* is sealed: unseal it/),
      );
    expect((await save({ ...active, url: standby.url })).error.message).toContain('it is sealed');
  });

  test('a Service without endpoints gets the advice to unseal', async () => {
    const service = `http://127.0.0.1:${await freePort()}`;
    const message = expect.stringMatching(/NAME-active .* all are sealed. Run vault status in each pod/);
    expect(await status('Vault', [service])).toEqual({ obstacle: { reason: 'NoAnswer', message } });
    expect((await save({ ...active, url: service })).error.message).toEqual(message);
  });
});
