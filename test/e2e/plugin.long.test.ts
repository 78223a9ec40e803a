/**
 * Types each command of `kubectl raftsman`, with the one file that the manual takes out of the operator's image. The
 * tests go on from each other.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { leafOf } from '../../src/operator/tls/certificate-names.ts';
import { issueLeaf, newAuthority } from '../../src/operator/tls/x509.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace } from './namespace.ts';
import { commandsOf, pageOf, Reader, recipe } from './pages.ts';

const hidden = 'a-password-in-a-variable';
let kubectl: Kubectl;
let reader: Reader;
const started: ChildProcess[] = [];

const type = (block: string) => reader.type(`PATH=$PWD/bin:$PATH\n${block}`);
/** With standard error, and the exit status as the last line. */
const tried = (line: string) => type(`${line} 2>&1 && echo 0 || echo $?`);
/** In a terminal of 60 columns. `keys`: what the user types. */
const inTerminal = async (line: string, keys = '') =>
  (await type(`printf '${keys}' | script -qec "stty cols 60 rows 50; ${line}" /dev/null || true`))
    // biome-ignore lint/suspicious/noControlCharactersInRegex: colours and movements of the cursor
    .replace(/\x1b\[[\d;]*[A-Za-z]/g, '')
    .split(/[\r\n]+/);
const json = async (line: string) => JSON.parse(await type(`${line} -o json`));
/** A busy machine can cost a cluster its leader at any moment. */
const etcdctl = (words: string) => until(words, () => type(`kubectl raftsman connect demo -- etcdctl ${words}`));
const healthy = () =>
  until('a healthy cluster', async () => {
    const { state, summary, members } = await json('kubectl raftsman status demo');
    return state === 'Healthy' || (summary === 'No backup' && members === '3/3');
  });

/** A command that goes on, and all that it has printed so far. */
function begin(...args: string[]): { readonly child: ChildProcess; said(): string } {
  const env = {
    ...process.env,
    KUBECONFIG: reader.kubeconfig,
    PATH: `${dirname(process.env['RAFTSMAN_E2E_KUBECTL']!)}:${process.env['PATH']}`,
  };
  const child = spawn(join(reader.folder, 'bin/kubectl-raftsman'), args, { env, stdio: ['ignore', 'pipe', 'ignore'] });
  started.push(child);
  let said = '';
  child.stdout.on('data', (chunk) => (said += chunk));
  return { child, said: () => said };
}

beforeAll(async () => {
  kubectl = await newNamespace('e2e-plugin');
  await kubectl.apply(
    example('cluster.yaml', { 'spec:\n': `spec:\n  podTemplate: {env: [{name: HIDDEN, value: ${hidden}}]}\n` }),
  );
  await kubectl.apply(example('store-volume.yaml'));
  reader = await Reader.of(kubeconfig(), { '~/.local/bin': 'bin' });
  await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
  await reader.type(recipe('copy-plugin'));
  await ready(kubectl, 'demo', patienceMs);
}, 2 * patienceMs);

afterAll(async () => {
  for (const child of started) child.kill();
  reader?.leave();
  await removeNamespace(kubectl);
}, patienceMs);

test('status shows a cluster in 60 columns, lists all, and names what does not exist', async () => {
  await healthy();
  const lines = await inTerminal('kubectl raftsman status demo');
  expect(lines.join('\n')).toMatch(
    /^e2e-plugin\/demo {2}Needs you: No backup\nEmbedded, .*Members \d\/3\n {2}demo-0 .*Snapshots\n {2}none\n/s,
  );
  expect(lines.filter((line) => line.length > 60 && !line.includes('kubectl'))).toEqual([]);
  expect(await type('kubectl raftsman status -A')).toMatch(/^NAME +STATE .*^e2e-plugin\/demo +\w+/ms);
  expect(await tried('kubectl raftsman status dmeo')).toContain(
    'does not exist in namespace "e2e-plugin" (did you mean "demo"?). "kubectl raftsman status -A" lists all namespaces\n1',
  );
  expect(await tried('kubectl raftsman status --context elsewhere')).toMatch(/has no context elsewhere.*\n1/);
  const { plugin, operator } = await json('kubectl raftsman version');
  expect(operator).toEqual({ name: 'raftsman-system/raftsman', version: plugin.version });
  expect(await type("kubectl __complete raftsman restore ''")).toBe('demo\n:4\n');
});

test('connect gives etcdctl, or a small client that prints the same, and leaves no key behind', async () => {
  await etcdctl('put /shop/a 1');
  await etcdctl('put /shop/b "two words"');
  expect(await type('kubectl raftsman status demo')).toMatch(/^Embedded, .*, 2 keys, /m);
  await type('mkdir few; ln -s $(command -v kubectl node sh) few');
  const path = '$PWD/bin:$PWD/few';
  const small = (words: string) =>
    until(words, () => type(`PATH=${path} kubectl raftsman connect demo -- etcdctl ${words}`));
  expect(await type(`PATH=${path} kubectl raftsman connect demo -- sh -c 'command -v etcdctl'`)).toContain(
    'raftsman-connect-',
  );
  expect(await small('put /shop/c 3')).toBe('OK\n');
  for (const words of [
    'get /shop/ --prefix',
    'get /shop/a /shop/c --keys-only',
    'get /shop/b --print-value-only',
    'member list',
  ])
    expect(await small(words)).toBe(await etcdctl(words));
  expect(await small('del /shop/c')).toBe('1\n');
  const [key = '', status] = (
    await type(`echo 'echo $ETCDCTL_KEY; exit 7' | SHELL=sh kubectl raftsman connect demo || echo $?`)
  ).split('\n');
  expect([key, status, existsSync(key)]).toEqual([expect.stringMatching(/tls\.key$/), '7', false]);
});

test('connect reaches a cluster whose own certificates lack the name localhost', async () => {
  const lifetime = { notBefore: Date.now() - 60_000, notAfter: Date.now() + 90 * 86_400_000 };
  const ca = newAuthority('an issuer of ours', lifetime);
  const secrets = { server: 'server', peer: 'peer', client: 'client' } as const;
  for (const name of Object.values(secrets)) {
    const leaf = leafOf(name, 'own', kubectl.namespace);
    const hosts = leaf.hosts.filter((host) => host !== 'localhost');
    const { certificate, key } = issueLeaf(ca, { ...leaf, hosts }, lifetime);
    const stringData = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate };
    await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }));
  }
  const spec = { replicas: 1, storage: { size: '1Gi' }, tls: { mode: 'Secrets', secrets } };
  await kubectl.apply(
    JSON.stringify({ apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftCluster', metadata: { name: 'own' }, spec }),
  );
  await ready(kubectl, 'own', patienceMs);
  expect(await type('kubectl raftsman connect own -- etcdctl put a 1')).toBe('OK\n');
  expect(await type('PATH=$PWD/bin:$PWD/few kubectl raftsman connect own -- etcdctl get a')).toBe('a\n1\n');
  await type('kubectl delete raftcluster own');
});

test('snapshot and compact print their object, or create it and wait', async () => {
  const manifest = parse(await type('kubectl raftsman snapshot demo --name no --dry-run'));
  expect(manifest).toMatchObject({
    kind: 'RaftSnapshot',
    metadata: { name: 'no' },
    spec: { clusterName: 'demo', storeName: 'backups' },
  });
  expect(await kubectl.list('raftsnapshots')).toEqual([]);
  const lines = await inTerminal('kubectl raftsman snapshot demo --name first');
  expect(lines).toContainEqual(expect.stringMatching(/^[█░]{16} /));
  expect(lines).toContainEqual(expect.stringMatching(/^RaftSnapshot first: /));
  expect(lines.filter((line) => line.length > 60)).toEqual([]);
  expect((await kubectl.get('raftsnapshot', 'first'))?.status).toMatchObject({ keys: 2, progress: { percent: 100 } });
  await healthy();
  const { status } = await json('kubectl raftsman compact demo --keep 1');
  expect(status.compactedRevision).toBeGreaterThanOrEqual(status.revision - 1);
});

test('move-leader lets another member lead, which status --watch follows', async () => {
  await healthy();
  const watch = begin('status', 'demo', '--watch', '-o', 'json');
  const { leader, previousLeader } = await until('a move', () => json('kubectl raftsman move-leader demo'));
  expect(leader).not.toBe(previousLeader);
  await until('the watch', async () => watch.said().includes(`"leader":"${leader}"`));
  watch.child.kill();
  expect(await type('kubectl get raftcluster demo -o yaml')).not.toContain('raftsman.dev/leader');
  expect(await tried('kubectl raftsman move-leader demo 7')).toContain(
    'demo has no member demo-7: it has demo-0, demo-1, demo-2',
  );
});

test('restore says what it will do, asks, takes the cluster back, and undoes that', async () => {
  await etcdctl('del /shop/a');
  await etcdctl('put /later 1');
  const listed = await until('the changes', async () => {
    const lines = await inTerminal('kubectl raftsman changes raftcluster/demo --prefix /shop/a');
    return lines.some((one) => / delete +\/shop\/a$/.test(one)) && lines;
  });
  expect(listed.filter((one) => one.length > 60 && !one.includes('kubectl'))).toEqual([]);
  expect(await type('kubectl raftsman snapshots demo')).toMatch(/^first +(complete|verified) /m);
  const line = 'kubectl raftsman restore demo before deletion of /shop/a';
  expect(await tried(line)).toMatch(/right before "\/shop\/a" was last deleted.*Add --yes to go on\n1\n$/s);
  expect((await inTerminal(line, 'n\\n')).join(' ')).toContain('nothing was changed');
  expect(await kubectl.list('raftrestores')).toEqual([]);
  const ending = await inTerminal(line, 'y\\n');
  expect(ending).toContain('  kubectl raftsman restore demo -n e2e-plugin undo');
  expect(ending.join(' ')).not.toContain('undoOf');
  expect(await etcdctl('get / --prefix')).toBe('/shop/a\n1\n/shop/b\ntwo words\n');
  expect(await tried('kubectl raftsman restore demo -n e2e-plugin undo --yes')).toMatch(
    /^RaftRestore \S+: Restored the data of 20.* UTC\. .*^The cluster has 2 keys now\.$.*\n0\n$/ms,
  );
  expect(await etcdctl('get / --prefix')).toBe('/later\n1\n/shop/b\ntwo words\n');
  for (const moment of [
    '10 minutes ago',
    'revision 2 --into copy',
    'snapshot first',
    'newest backup before 1m ago --into copy',
  ])
    await type(`kubectl raftsman restore demo ${moment} --dry-run | kubectl apply --dry-run=server -f -`);
  await healthy();
  expect(await tried('kubectl raftsman restore demo before deletion of /never --yes')).toMatch(
    /has failed: .*\/never.*\n1\n$/s,
  );
  // This Job has mounted a disk that the last test deletes. The recovery must not wait until the Job expires.
  await type(
    `kubectl patch $(kubectl get jobs -o name | grep verify-3) -p '{"spec":{"ttlSecondsAfterFinished":3600}}'`,
  );
});

test('restore --into makes a second cluster, and one that is gone needs a size', async () => {
  const gone = 'kubectl raftsman restore gone snapshot first';
  expect(await tried(gone)).toMatch(/"gone" does not exist .* --size 10Gi\n1\n$/s);
  expect((await json(`${gone} --size 1Gi --dry-run`)).spec.target).toEqual({
    newCluster: { name: 'gone', spec: { engine: { type: 'Embedded' }, storage: { size: '1Gi' } } },
  });
  expect((await json('kubectl raftsman restore demo newest backup --into copy')).status.restored).toMatchObject({
    keys: 2,
  });
  const read = () => type('kubectl raftsman connect copy -- etcdctl get / --prefix');
  expect(await until('the copy', read)).toBe('/shop/a\n1\n/shop/b\ntwo words\n');
  await type('kubectl delete raftcluster copy');
});

test('logs and support-bundle have members, Jobs, events and the operator, and no secret', async () => {
  const lines = (await type('kubectl raftsman logs demo -o json'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const sources = [...new Set(lines.map(({ source }) => source))];
  expect(sources).toEqual(
    expect.arrayContaining([
      'demo-0',
      'demo-2',
      'event',
      expect.stringMatching(/^raftsman-/),
      expect.stringMatching(/-(verify|look|save)-/),
    ]),
  );
  const times = lines.map(({ time }) => Date.parse(time));
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  const readable = await type('kubectl raftsman logs demo');
  for (const source of ['demo-0', 'operator']) expect(readable).toMatch(new RegExp(`^\\S+Z ${source} INFO \\w`, 'm'));
  expect((await inTerminal('kubectl raftsman logs demo --tail 5')).filter((line) => line.length > 60)).toEqual([]);
  expect(
    await type(
      'kubectl raftsman support-bundle demo --file b.tar.gz; mkdir b; tar xzf b.tar.gz -C b --strip-components 1',
    ),
  ).toMatch(/logs\/demo-0\.txt.*It has no Secret/s);
  const files = readdirSync(join(reader.folder, 'b'), { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const all = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8')).join('\n');
  expect(all).toMatch(/kind: RaftCluster.*name: HIDDEN/s);
  expect(all).not.toMatch(new RegExp(`${hidden}|PRIVATE KEY|two words|^kind: Secret`, 'm'));
  expect(await tried('kubectl raftsman support-bundle demo --file b.tar.gz')).toContain('b.tar.gz exists already');
});

test('ui opens the page through the proxy of the API server, for all namespaces or for one', async () => {
  const address = async (...flags: string[]) => {
    const { said } = begin('ui', ...flags);
    return until('the address', async () => /^http\S+(?=\n)/.exec(said())?.[0]);
  };
  const url = await address();
  expect((await fetch(url)).status).toBe(200);
  for (const wrong of [new URL('/api/clusters', url), `${url}metrics`, `${url}api/%2e%2e%2fmetrics`])
    expect((await fetch(wrong)).status).toBe(404);

  // A user with only the rights that the manual names.
  await type(
    'kubectl create serviceaccount ann; kubectl create rolebinding ann --clusterrole=edit --serviceaccount=e2e-plugin:ann',
  );
  await type(
    'cp kubeconfig ann; export KUBECONFIG=$PWD/kubeconfig; kubectl config --kubeconfig ann set-credentials ann --token=$(kubectl create token ann); kubectl config --kubeconfig ann set-context --current --user ann',
  );
  const asAnn = `--kubeconfig=${join(reader.folder, 'ann')}`;
  expect(await tried(`kubectl raftsman ui ${asAnn}`)).toContain('The Role raftsman-page in namespace raftsman-system');
  await type(
    commandsOf(pageOf('docs/reference/web-ui.md'), 'Who sees what')[0]!.replace(
      '--group=on-call',
      '--serviceaccount=e2e-plugin:ann',
    ),
  );
  await until('the right', async () =>
    (
      await tried(
        `kubectl auth can-i create serviceaccounts/raftsman-reader --subresource=token -n raftsman-system ${asAnn}`,
      )
    ).startsWith('yes'),
  );
  const { data } = (await (await fetch(`${await address(asAnn, '--account=ann')}api/clusters`)).json()) as {
    data: { rows: object[] };
  };
  expect(data.rows).toMatchObject([{ namespace: 'e2e-plugin', name: 'demo' }]);
});

test('recover shows the loss, and goes on only with its value. Meanwhile logs --follow and connect stay', async () => {
  await healthy();
  const follow = begin('logs', 'demo', '--follow', '--tail=1');
  const held = begin('connect', 'demo', '-o', 'json');
  const { variables } = await until('the variables', async () => JSON.parse(held.said()));
  await type('kubectl delete pvc data-demo-0 data-demo-2 --wait=false; kubectl delete pod demo-0 demo-2');
  const troubles = async () => (await json('kubectl raftsman status demo')).troubles;
  const line = await until(
    'the advice',
    async () => (await troubles()).find(({ title }: { title: string }) => title === 'The majority is lost')?.command,
  );
  expect(line).toBe('kubectl raftsman recover demo -n e2e-plugin');
  expect(await tried(`${line} --acknowledge lose-1s-abcdef`)).toMatch(
    /demo-1 has .*stands for other facts than these/s,
  );
  // The facts change while the lost members' pods come and go.
  await until('the recovery', async () => {
    const [again] = /kubectl raftsman recover .*--acknowledge \S+/.exec(await tried(line)) ?? [line];
    return /takes writes|has all its/.test(await type(`COLUMNS=500 ${again}`));
  });
  expect(await kubectl.list('raftrecoveries')).toHaveLength(1);
  const env = Object.entries(variables)
    .map((pair) => pair.join('='))
    .join(' ');
  expect(await until('the same port', () => type(`${env} etcdctl get / --prefix`))).toBe(
    '/later\n1\n/shop/b\ntwo words\n',
  );
  await until(
    'the new lines',
    async () => /event .*TakesWrites/.test(follow.said()) && /^\S+ demo-1 /m.test(follow.said()),
  );
  held.child.kill('SIGINT');
  await once(held.child, 'exit');
  expect(existsSync(variables.ETCDCTL_KEY)).toBe(false);
});
