import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { addressesOf, freeSlot, SLOTS } from '../../../hack/kubernetes/addresses.ts';
import { pathOf } from '../../../hack/kubernetes/api.ts';
import { parseLdd, placeLibraries } from '../../../hack/kubernetes/base-image.ts';
import { startTimeOf } from '../../../hack/kubernetes/command.ts';
import { compileSettings, diskComplaint, goComplaint } from '../../../hack/kubernetes/go-settings.ts';
import {
  etcdPart,
  etcdPrograms,
  etcdVersions,
  type GoPart,
  goParts,
  oldestEtcd,
  partOf,
} from '../../../hack/kubernetes/parts.ts';
import { isClusterName } from '../../../hack/kubernetes/places.ts';
import { progressTo } from '../../../hack/kubernetes/progress.ts';
import { machineComplaint } from '../../../hack/kubernetes/sandbox.ts';

describe('missing requirements are named, with what to do', () => {
  const all = () => true;

  test('a machine that has everything gets no complaint', () => {
    expect(machineComplaint(0, 'linux', all)).toBeUndefined();
  });

  test('not Linux', () => {
    expect(machineComplaint(0, 'darwin', all)).toMatchObject({
      code: 'NOT_LINUX',
      message: expect.stringContaining('darwin'),
    });
  });

  test('not root', () => {
    expect(machineComplaint(1000, 'linux', all)).toMatchObject({
      code: 'NOT_ROOT',
      message: expect.stringContaining('root'),
    });
  });

  test('missing commands are all named at once', () => {
    const has = (command: string) => command !== 'ip' && command !== 'mount';
    const complaint = machineComplaint(0, 'linux', has);
    expect(complaint?.code).toBe('MISSING_COMMAND');
    expect(complaint?.message).toContain('ip, mount');
    expect(complaint?.message).toContain('iproute2');
  });

  test('no Go, a Go that is too old, a Go that is new enough', () => {
    expect(goComplaint(undefined)?.code).toBe('NO_GO');
    expect(goComplaint('go version go1.26.8 linux/amd64\n')).toMatchObject({
      code: 'GO_TOO_OLD',
      message: expect.stringContaining('go1.26.8'),
    });
    expect(goComplaint('go version go1.27.0 linux/amd64')).toBeUndefined();
    expect(goComplaint('go version go2.0 linux/amd64')).toBeUndefined();
  });

  test('too little disk: how much there is, how much is needed, and which variables move it', () => {
    const complaint = diskComplaint('/cache', 1.5 * 2 ** 30, 7 * 2 ** 30);
    expect(complaint?.code).toBe('NO_DISK');
    expect(complaint?.message).toContain('1.5 GiB');
    expect(complaint?.message).toContain('7.0 GiB');
    expect(complaint?.message).toContain('XDG_CACHE_HOME');
    expect(diskComplaint('/cache', 7 * 2 ** 30, 7 * 2 ** 30)).toBeUndefined();
  });
});

describe('clusters side by side', () => {
  test.each([
    ['198.18.0.0/15', true, /^198\.1[89]\.\d+\.0\/22$/],
    ['fd00:2544::/32, where there is no IPv4', false, /^fd00:2544:[0-9a-f]+::\/48$/],
  ])('no two slots share an address, and all lie in %s', (_, isIPv4, range) => {
    const seen = new Set<string>();
    for (let slot = 0; slot < SLOTS; slot += 1) {
      const { whole, services, pods, link, node } = addressesOf(slot, isIPv4);
      for (const each of [whole, services, pods, link, node]) {
        expect(seen.has(each)).toBe(false);
        seen.add(each);
      }
      expect(whole).toMatch(range);
      // An interface name has at most 15 characters.
      expect(link.length).toBeLessThanOrEqual(15);
    }
    expect(() => addressesOf(SLOTS)).toThrow(RangeError);
  });

  test('a new cluster gets the lowest free slot, and none when all are taken', () => {
    expect(freeSlot(new Set([0, 1, 3]))).toBe(2);
    expect(freeSlot(new Set(Array.from({ length: SLOTS }, (_, slot) => slot)))).toBeUndefined();
  });

  test('names that could leave the folder, or break a cgroup or a context, are refused', () => {
    for (const good of ['a', 'demo', 'it-4711', 'x'.repeat(40)]) expect(isClusterName(good)).toBe(true);
    for (const bad of ['', '..', 'a/b', '-a', 'a-', 'A', 'a b', 'x'.repeat(41)]) expect(isClusterName(bad)).toBe(false);
  });
});

test('a process is identified by id and start time together', () => {
  expect(startTimeOf(process.pid)).toMatch(/^\d+$/);
  expect(startTimeOf(process.pid)).toBe(startTimeOf(process.pid));
  expect(startTimeOf(4_194_304)).toBeUndefined();
});

test('API paths', () => {
  const metadata = { name: 'x', namespace: 's3' };
  expect(pathOf({ apiVersion: 'apps/v1', kind: 'Deployment', metadata })).toBe(
    '/apis/apps/v1/namespaces/s3/deployments/x',
  );
  expect(pathOf({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'x' } })).toBe('/api/v1/namespaces/x');
  expect(pathOf({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'x' } })).toBe(
    '/apis/storage.k8s.io/v1/storageclasses/x',
  );
});

test('every tool name leads to the part that contains it', () => {
  expect(partOf('kubectl')).toBe('kubernetes');
  expect(partOf('etcdctl')).toBe('etcdctl');
  expect(partOf('etcd')).toBe('etcd');
  expect(partOf('docker')).toBeUndefined();
  expect(partOf('etcd-3.5.37')).toBeUndefined();
});

test('each etcd is a part of its own, built at its version, and changes no tool of the common part', () => {
  for (const version of etcdVersions) {
    for (const program of etcdPrograms) {
      const part: GoPart = goParts[etcdPart(program, version)];
      expect(part).toMatchObject({ version, names: [program] });
      const { sources } = compileSettings(part);
      expect(readFileSync(join(sources, 'go.mod'), 'utf8')).toMatch(
        new RegExp(`${part.package} v${version.replaceAll('.', '\\.')}\\b`),
      );
    }
  }
  expect(new Set(etcdVersions.map((version) => etcdPart('etcd', version))).size).toBe(etcdVersions.length);
  for (const program of etcdPrograms) {
    const part: GoPart = goParts[etcdPart(program, oldestEtcd)];
    expect(part.names).toContain(program);
    expect(readFileSync(join(compileSettings(part).sources, 'go.mod'), 'utf8')).toContain(`${part.package}\n`);
  }
});

test('shared libraries are read from what ldd prints', () => {
  const text = [
    '\tlinux-vdso.so.1 (0x00007fff)',
    '\tlibm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x00007f01)',
    '\t/lib64/ld-linux-x86-64.so.2 (0x00007f02)',
  ].join('\n');
  expect(parseLdd(text)).toEqual(['/lib/x86_64-linux-gnu/libm.so.6', '/lib64/ld-linux-x86-64.so.2']);
});

test('a library that the machine finds only through its cache goes where the loader of an image looks', () => {
  const paths = ['/opt/gcc/lib/libatomic.so.1', '/lib/x86_64-linux-gnu/libc.so.6', '/lib64/ld-linux-x86-64.so.2'];
  expect(placeLibraries(paths).map(({ path }) => path)).toEqual(paths.with(0, '/lib/x86_64-linux-gnu/libatomic.so.1'));
});

test('a step logs when it is done and how long it took, and when it fails', async () => {
  let now = 0;
  const lines: string[] = [];
  const progress = progressTo(
    (line) => lines.push(line),
    () => now,
  );
  await progress.step('first', async () => {
    now = 1500;
  });
  await expect(
    progress.step('second', async () => {
      now = 2500;
      throw new Error('no');
    }),
  ).rejects.toThrow('no');
  expect(lines).toEqual(['[   1.5 s] first: done in 1.5 s\n', '[   2.5 s] second: FAILED after 1.0 s\n']);
});
