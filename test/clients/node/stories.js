/**
 * Runs one story with the client `etcd3` for Node, and exits with an error if it fails.
 *
 *   node stories.js FOLDER-WITH-PACKAGES STORY URL,URL,...
 *
 * A story can kill and restart members: it prints `kill 0` or `start 0`, and continues when it gets a line back.
 */
import { deepStrictEqual as expect } from 'node:assert';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

const [folder, story, urls] = process.argv.slice(2);
const { Etcd3 } = createRequire(join(folder, 'package.json'))('etcd3');
const hosts = urls.split(',');
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

async function ask(what, member) {
  process.stdout.write(`${what} ${member}\n`);
  await answers.next();
}

function connect() {
  const { STORY_TLS: files, STORY_USER: username, STORY_PASSWORD: password } = process.env;
  const read = (name) => readFileSync(join(files, name));
  return new Etcd3({
    // With TLS, the library passes the host as the server's name, and Node refuses an address there.
    hosts: files ? hosts.map((url) => url.replace('127.0.0.1', 'localhost')) : hosts,
    credentials: files && { rootCertificate: read('ca.crt'), certChain: read('tls.crt'), privateKey: read('tls.key') },
    auth: username && { username, password },
  });
}

const stories = {
  async keys(client) {
    await client.put('js/a').value('1');
    await client.put('js/b').value('2');
    expect(await client.getAll().prefix('js/').strings(), { 'js/a': '1', 'js/b': '2' });
    expect(await client.getAll().prefix('js/').sort('Key', 'Descend').limit(1).keys(), ['js/b']);
    const swap = () =>
      client
        .if('js/a', 'Value', '==', '1')
        .and('js/none', 'Create', '==', 0)
        .then(client.put('js/a').value('3'))
        .else(client.get('js/a'))
        .commit();
    expect((await swap()).succeeded, true);
    const { succeeded, responses } = await swap();
    expect([succeeded, responses[0].response_range.kvs[0].value.toString()], [false, '3']);
    const inner = client.namespace('js/');
    expect(await inner.get('a').string(), '3');
    expect((await inner.delete().all()).deleted, '2');
  },

  async watches(client) {
    const history = [];
    const watcher = await client.watch().prefix('js-watch/').withPreviousKV().create();
    watcher.on('put', (kv, before) => history.push(`${kv.key}=${kv.value} (${before?.value ?? ''})`));
    watcher.on('delete', (kv, before) => history.push(`${kv.key} gone (${before?.value ?? ''})`));
    const single = await Promise.all(
      Array.from({ length: 20 }, (_, at) => client.watch().key(`js-watch/${at}`).create()),
    );
    const seen = single.map(async (each) => (await once(each, 'put'))[0].value.toString());
    for (let at = 0; at < 20; at++) await client.put(`js-watch/${at}`).value(at);
    expect(
      await Promise.all(seen),
      Array.from({ length: 20 }, (_, at) => String(at)),
    );
    await Promise.all(single.map((each) => each.cancel()));
    const last = once(watcher, 'delete');
    await client.put('js-watch/0').value('again');
    await client.delete().key('js-watch/0');
    await last;
    expect(history.slice(-3), ['js-watch/19=19 ()', 'js-watch/0=again (0)', 'js-watch/0 gone (again)']);
    await watcher.cancel();
  },

  async 'busy-watch'(client) {
    const seen = [];
    const watcher = await client.watch().prefix('js-busy/').create();
    watcher.on('put', (kv) => seen.push(Number(kv.mod_revision)));
    const written = [];
    const write = async (_, name) => {
      const writer = connect();
      for (let at = 0; at < 25; at++) {
        const { header } = await writer.put(`js-busy/${name}/${at}`).value('1');
        written.push(Number(header.revision));
      }
    };
    await Promise.all(Array.from({ length: 8 }, write));
    while (seen.length < written.length) await once(watcher, 'put');
    expect(
      seen,
      written.toSorted((a, b) => a - b),
    );
  },

  async snapshot(client) {
    const blobs = [];
    for await (const { blob } of await client.maintenance.snapshot()) blobs.push(blob);
    writeFileSync(process.env.STORY_SNAPSHOT, Buffer.concat(blobs));
  },

  async leases(client) {
    const lease = client.lease(3);
    await lease.put('js-lease').value('1');
    await delay(5000);
    expect(await client.get('js-lease').string(), '1');
    const watcher = await client.watch().key('js-lease').create();
    const gone = once(watcher, 'delete');
    // The lease is no longer kept alive.
    lease.release();
    await gone;
    const revoked = client.lease(60);
    await revoked.put('js-revoked').value('1');
    await revoked.revoke();
    expect(await client.get('js-revoked').string(), null);
  },

  async locks(client) {
    let count = 0;
    const hold = async () => {
      for (;;) {
        try {
          return await client.lock('js-lock').do(async () => {
            const before = count;
            await delay(10);
            count = before + 1;
          });
        } catch (error) {
          if (error.constructor.name !== 'EtcdLockFailedError') throw error;
          await delay(20);
        }
      }
    };
    await Promise.all(Array.from({ length: 10 }, hold));
    expect(count, 10);
    const stm = () =>
      client.stm({ retries: 100 }).transact(async (tx) => {
        const value = Number(await tx.get('js-stm').string());
        await tx.put('js-stm').value(value + 1);
      });
    await Promise.all(Array.from({ length: 10 }, stm));
    expect(await client.get('js-stm').string(), '10');
  },

  async elections(client) {
    const election = client.election('js-chair', 5);
    const first = election.campaign('one');
    await first.wait();
    const observer = await election.observe();
    const changes = [observer.leader()];
    observer.on('change', (leader) => changes.push(leader));
    const second = election.campaign('two');
    // wait() misses an election that came before the call.
    const elected = second.wait();
    expect(await election.leader(), 'one');
    await first.resign();
    await elected;
    while (changes.at(-1) !== 'two') await once(observer, 'change');
    expect(changes[0], 'one');
    await second.resign();
    await observer.cancel();
  },

  async 'killed-members'(client) {
    const seen = [];
    const watcher = await client.watch().prefix('js-killed/').create();
    watcher.on('put', (kv) => seen.push(kv.value.toString()));
    const put = async (value) => {
      for (;;) {
        try {
          return await client.put(`js-killed/${value}`).value(value);
        } catch {
          await delay(50);
        }
      }
    };
    await put('before');
    for (const member of hosts.keys()) {
      await ask('kill', member);
      await put(`without-${member}`);
      await ask('start', member);
    }
    await put('after');
    while (seen.at(-1) !== 'after') await once(watcher, 'put');
    // The client may have repeated a put.
    expect([...new Set(seen)], ['before', ...[...hosts.keys()].map((member) => `without-${member}`), 'after']);
    await watcher.cancel();
  },
};

const client = connect();
await stories[story](client);
client.close();
process.exit(0);
