import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { connect } from '../../src/kube/api-connection.ts';
import { newFolder } from '../setup/folder.ts';

let folder: string;
beforeEach(() => {
  folder = newFolder();
});

const write = (name: string, text: string | Buffer): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

const kubeconfig = (user: string, server = 'https://127.0.0.1:6443') =>
  write(
    'kubeconfig',
    `apiVersion: v1
kind: Config
current-context: one
contexts:
- {name: one, context: {cluster: c, user: u, namespace: team}}
- {name: two, context: {cluster: c, user: u}}
clusters:
- {name: c, cluster: {server: '${server}', insecure-skip-tls-verify: true}}
users:
- name: u
  user: ${user}
`,
  );

describe('several kubeconfigs in one variable', () => {
  const second = (context: string) => `apiVersion: v1
kind: Config
${context}
contexts:
- {name: one, context: {cluster: c, user: u, namespace: not-this}}
- {name: three, context: {cluster: d, user: v, namespace: third}}
clusters:
- {name: c, cluster: {server: 'https://127.0.0.1:1'}}
- {name: d, cluster: {server: 'https://127.0.0.1:2'}}
users:
- {name: v, user: {token: v}}
`;

  test('are read as kubectl does: the first value counts, and missing files are skipped', async () => {
    const files = [
      join(folder, 'missing'),
      kubeconfig('{token: t}'),
      write('second', second('current-context: three')),
    ];
    const env = { KUBECONFIG: files.join(delimiter) };
    const connection = await connect({ env });
    expect([connection.server.href, connection.namespace]).toEqual(['https://127.0.0.1:6443/', 'team']);
    const other = await connect({ env, context: 'three' });
    expect([other.server.href, other.namespace]).toEqual(['https://127.0.0.1:2/', 'third']);
  });

  test('are named if none of them exists', async () => {
    const env = { KUBECONFIG: ['/missing/a', '/missing/b'].join(delimiter) };
    await expect(connect({ env })).rejects.toThrow('the kubeconfig /missing/a:/missing/b cannot be read');
  });
});

describe('in a pod', () => {
  const env = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '6443' };

  test('server, namespace, token and CA come from the service account', async () => {
    write('token', 'secret\n');
    write('ca.crt', 'CA');
    write('namespace', 'raftsman-system');
    const connection = await connect({ env, serviceAccount: folder });
    expect(connection.server.href).toBe('https://[fd00::1]:6443/');
    expect(connection.namespace).toBe('raftsman-system');
    expect(await connection.credentials()).toEqual({ headers: { authorization: 'Bearer secret' }, tls: { ca: 'CA' } });
  });

  test('a rotated token is read again when the server refuses the old one', async () => {
    write('token', 'first');
    write('ca.crt', 'CA');
    write('namespace', 'ns');
    const connection = await connect({ env, serviceAccount: folder });
    await connection.credentials();
    write('token', 'second');
    expect((await connection.credentials()).headers['authorization']).toBe('Bearer first');
    connection.forget();
    expect((await connection.credentials()).headers['authorization']).toBe('Bearer second');
  });

  test('a pod without a mounted service account gets advice', async () => {
    await expect(connect({ env, serviceAccount: join(folder, 'none') })).rejects.toThrow(
      'automountServiceAccountToken: true',
    );
    await expect(connect({ env: { KUBERNETES_SERVICE_HOST: '' } })).rejects.toThrow('point KUBECONFIG at a kubeconfig');
  });
});

describe('with a kubeconfig', () => {
  const typed = () => readFileSync(kubeconfig('{token: abc}'), 'utf8');
  test.each<[string, (text: string) => string | Buffer, string | undefined]>([
    ['from Windows', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`, undefined],
    ['in UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le'), undefined],
    ['in UTF-16, big-endian', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(), undefined],
    ['with bare carriage returns', (text) => text.replaceAll('\n', '\r'), undefined],
    ['with a token of digits', (text) => text.replace('abc', '0123'), undefined],
    ['in a code fence', (text) => `\`\`\`yaml\n${text}\`\`\`\n`, 'line 1 is a code fence'],
    ['with a no-break space', (text) => text.replace('context: ', 'context:\u00a0'), 'has a no-break space'],
    ['that is empty', () => '', 'has no current-context'],
    ['without a current context', (text) => text.replace(/current-context.*/, ''), 'has no current-context'],
    ['with an unknown one', (text) => text.replace(/current-context.*/, 'current-context: x'), 'has no context x'],
    ['whose server is no URL', (text) => text.replace('https://', ''), 'is no URL such as https://10.0.0.1:6443'],
  ])('%s: it works, or is refused by name', async (_, change, words) => {
    const file = write('typed', change(typed()));
    const connecting = connect({ env: { KUBECONFIG: file } });
    if (words === undefined) expect((await connecting).server.port).toBe('6443');
    else {
      await expect(connecting).rejects.toThrow(`the kubeconfig ${file}`);
      await expect(connecting).rejects.toThrow(words);
    }
  });

  test('a token, the namespace of a context and TLS settings are used', async () => {
    const connection = await connect({ kubeconfig: kubeconfig('{token: abc}') });
    expect(connection.namespace).toBe('team');
    expect(await connection.credentials()).toEqual({
      headers: { authorization: 'Bearer abc' },
      tls: { rejectUnauthorized: false },
    });
    expect((await connect({ kubeconfig: kubeconfig('{token: abc}'), context: 'two' })).namespace).toBe('default');
  });

  test('an exec plugin is called for a token, which is kept while it is valid, and again when the server refuses it', async () => {
    const count = join(folder, 'runs');
    const plugin = write(
      'plugin',
      `#!/bin/sh
echo run >> '${count}'
n=$(wc -l < '${count}')
echo "{\\"apiVersion\\":\\"client.authentication.k8s.io/v1\\",\\"kind\\":\\"ExecCredential\\",\\"status\\":{\\"token\\":\\"t$((n))\\"}}"
`,
    );
    chmodSync(plugin, 0o755);
    const user = `{exec: {apiVersion: client.authentication.k8s.io/v1, command: '${plugin}', interactiveMode: Never}}`;
    const connection = await connect({ kubeconfig: kubeconfig(user) });
    const token = async () => (await connection.credentials()).headers['authorization'];
    expect([await token(), await token()]).toEqual(['Bearer t1', 'Bearer t1']);
    connection.forget();
    expect(await token()).toBe('Bearer t2');
  });

  test('other errors have one line: no file, no context, a broken plugin', async () => {
    await expect(connect({ kubeconfig: join(folder, 'none') })).rejects.toMatchObject({ code: 'KUBE_CONFIGURATION' });
    const file = kubeconfig('{token: abc}');
    await expect(connect({ kubeconfig: file, context: 'three' })).rejects.toThrow('no context three');
    const broken = await connect({
      kubeconfig: kubeconfig(`{exec: {apiVersion: v1, command: '${join(folder, 'absent')}'}}`),
    });
    await expect(broken.credentials()).rejects.toThrow('cannot be authenticated');
  });
});
