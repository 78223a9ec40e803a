/**
 * The commands that only read, against a real API server. No kubelet runs, so logs are empty: `log-sources.test.ts` has
 * their lines.
 */
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse, parseAllDocuments } from 'yaml';
import {
  configMaps,
  events,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  services,
} from '../../../../src/kube/kinds.ts';
import { CLUSTER, followerLabels, VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { complete } from '../../../../src/tools/plugin/completion.ts';
import { momentIn } from '../../../../src/tools/plugin/flags/moment-words.ts';
import { checkClusters } from '../../../../src/tools/plugin/inspect/check.ts';
import { type Concerned, concerned } from '../../../../src/tools/plugin/inspect/log-sources.ts';
import { logs } from '../../../../src/tools/plugin/inspect/logs.ts';
import { snapshots } from '../../../../src/tools/plugin/inspect/snapshots.ts';
import { status } from '../../../../src/tools/plugin/inspect/status.ts';
import { supportBundle } from '../../../../src/tools/plugin/inspect/support-bundle.ts';
import { tokensOf, ui } from '../../../../src/tools/plugin/inspect/ui.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { type Served, servePage } from '../../../operator/web-ui/served.ts';
import { type Account, condition, LONG_AGO, Place, small } from '../../../operator/web-ui/world.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { type Command, KeptScreen, kubeconfigWith, serving, start, type Typing } from '../typing.ts';

let server: Plane;
let here: Place;
/** May read clusters, and nothing else. */
let narrow: Account;
let asNarrow: Typing;

const commands: Record<string, Command> = {
  status,
  check: checkClusters,
  snapshots,
  logs,
  ui,
  'support-bundle': supportBundle,
};
const begin = (line: string, typing?: Typing) => start(here, commands[line.split(' ')[0]!]!, line, typing);
const typed = (line: string, typing?: Typing) => begin(line, typing).ended;

const pod = (name: string, labels: object, state: object) => {
  const env = [{ name: 'TOKEN', value: 'value-of-a-variable' }];
  const containers = ['main', 'side'].map((one) => ({ name: one, image: 'raftsman:test', env }));
  const initContainers = [{ name: 'first', image: 'raftsman:test' }];
  return here.put(pods, name, { serviceAccountName: narrow.name, initContainers, containers }, state, { labels });
};
const container = (name: string, state: object, restartCount = 0) => ({
  name,
  image: 'raftsman:test',
  imageID: '',
  ready: false,
  restartCount,
  state,
  lastState: restartCount > 0 ? { terminated: { exitCode: 1 } } : {},
});
const event = (reason: string, about: string, minutesAgo: number, note = 'it happened') =>
  here.create(events, reason.toLowerCase(), {
    eventTime: new Date(Date.now() - minutesAgo * 60_000).toISOString().replace('Z', '000Z'),
    regarding: { kind: 'Thing', ...here.ref(about) },
    ...{ type: 'Normal', reason, note, action: 'Test', reportingController: 'test', reportingInstance: 'test' },
  });

beforeAll(async () => {
  server = await plane('plugin-looking');
  here = await Place.in(server, 'plugin-looking');
  narrow = await here.account('narrow');
  asNarrow = { kubeconfig: await kubeconfigWith(server, narrow.token) };
  const running = { containerStatuses: [container('main', { running: {} })] };
  const labels = { [CLUSTER]: 'orders' };
  const operator = `${here.namespace}/boss`;
  await Promise.all([
    here.allow(narrow, { resources: ['raftclusters'], verbs: ['list', 'get'] }),
    here.put(kinds.cluster, 'orders', small, { ...serving('orders'), operator }, { labels: { team: 'shop' } }),
    here.put(kinds.cluster, 'orders-b', small, { quorumLoss: { message: 'two are gone', members: [] } }),
    here.put(kinds.cluster, 'throw-away', small, undefined, { labels: { [VERIFIED_SNAPSHOT]: 'one' } }),
    ...['near', 'unused'].map((name) => here.put(kinds.store, name, { volume: { claimName: name } })),
    here.put(kinds.snapshot, 'mine', { clusterName: 'orders', storeName: 'near' }),
    here.put(kinds.snapshot, 'foreign', { clusterName: 'orders-b', storeName: 'unused' }),
    pod('orders-0', labels, {
      initContainerStatuses: [container('first', { terminated: { exitCode: 0 } })],
      containerStatuses: [container('main', { running: {} }, 2), container('side', { waiting: {} })],
    }),
    pod('orders-1', labels, { containerStatuses: [container('main', { waiting: {} }, 4)] }),
    pod('orders-b-0', { [CLUSTER]: 'orders-b' }, running),
    pod('near-changes', { ...followerLabels('orders'), ...followerLabels('orders-b') }, running),
    pod('far-changes', followerLabels('orders-b'), running),
    pod('boss-pod', { 'raftsman.dev/operator': 'boss' }, running),
    here.create(secrets, 'orders-keys', { metadata: { labels }, stringData: { key: 'value-of-a-secret' } }),
    here.create(configMaps, 'orders-flags', {
      metadata: { labels, annotations: { 'kubectl.kubernetes.io/last-applied-configuration': 'value-as-applied' } },
      data: { proxy: 'http://me:value-of-a-password@proxy.invalid' },
    }),
    event('Ancient', 'orders', 180),
    event('Earlier', 'mine', 40),
    event('Disk', 'data-orders-2', 30),
    event('Anew', 'orders-0', 1, 'a \u001b[2J b'),
    event('Foreign', 'orders-b-0', 1),
  ]);
});
afterAll(() => server?.stop());

describe('status', () => {
  test('lists the cluster that is down first, and none that only tests a backup', async () => {
    const rows = JSON.parse((await typed('status -o json')).printed);
    expect(rows).toMatchObject([{ name: 'orders-b', state: 'Down' }, { name: 'orders' }]);
  });

  test('shows the snapshots of one cluster, or says that the user may not list them', async () => {
    const { printed } = await typed('status orders');
    expect(printed).toContain('mine');
    expect(printed).not.toMatch(/foreign|may not list/);
    const limited = await typed('status orders', asNarrow);
    expect(limited.printed).toMatch(/may not list them: .*raftsnapshots/);
    expect(limited.printed).not.toMatch(/mine|none/);
  });
});

describe('lists', () => {
  const cells = (text: string) => text.split('\n').map((line) => line.split(/ {2,}/));
  const names = async (line: string) =>
    cells((await typed(line)).printed)
      .slice(1)
      .map(([name]) => name);
  const nightly = Array.from({ length: 5 }, (_, at) => `gone-nightly-20261222-${at}`);

  beforeAll(async () => {
    const taken = (name: string, at: number) => {
      const conditions = [
        condition('Complete', 'True', 'Done'),
        ...(at === 3 ? [condition('Verified', 'False', 'Damaged', 'a block is damaged')] : []),
      ];
      const state = {
        completionTime: LONG_AGO.replace('01T', `0${at + 1}T`),
        conditions,
        revision: 100 + at,
        keys: 40,
        sizeBytes: 2048,
      };
      return here.put(kinds.snapshot, name, { clusterName: 'gone', storeName: 'far' }, state, {
        labels: { night: `${at}` },
      });
    };
    await Promise.all(nightly.map(taken));
  });

  test.each(['status', 'status orders', 'snapshots'])('%s -o yaml has what -o json has', async (line) => {
    const [yaml, json] = await Promise.all([typed(`${line} -o yaml`), typed(`${line} -o json`)]);
    expect(yaml.printed).toMatch(/^[- ]*name: /m);
    expect(parse(yaml.printed, { version: '1.1' })).toEqual(JSON.parse(json.printed));
  });

  test('-l selects by labels, and says so if none has them, or if they cannot be read', async () => {
    expect(await names('status -l team=shop')).toEqual(['orders']);
    expect(await names('status -l team!=shop')).toEqual(['orders-b']);
    expect(await names('snapshots -l night=2')).toEqual([nightly[2]]);
    expect((await typed('status -l team=bank')).printed).toContain('no RaftCluster with the labels team=bank');
    for (const verb of ['status', 'snapshots'])
      await expect(typed(`${verb} -l a=b=c`)).rejects.toThrow('--selector is "a=b=c"');
  });

  test('snapshots lists all of a cluster, also of one that is gone, the newest first', async () => {
    const [head, ...rows] = cells((await typed('snapshots raft/gone')).printed);
    expect(head).toEqual(['NAME', 'STATE', 'WHEN', 'REVISION', 'SIZE', 'STORE', 'KEYS']);
    expect(rows.map(([name]) => name)).toEqual(nightly.toReversed());
    expect(rows[1]).toEqual([nightly[3], 'bad', expect.stringMatching(/ ago$/), '103', '2.0 KiB', 'far', '40']);
    expect((await names('snapshots')).sort()).toEqual(['foreign', ...nightly, 'mine']);
    expect(await names('snapshots gone -A')).toContain(`${here.namespace}/${nightly[0]}`);
  });

  test('snapshots never takes a wrong name or a missing right for an empty list', async () => {
    await expect(typed('snapshots ordres')).rejects.toThrow('did you mean "orders"?');
    await expect(typed('snapshots orders', asNarrow)).rejects.toThrow('cannot list resource "raftsnapshots"');
  });

  test('-o wide has more columns, and a narrow terminal loses none of them', async () => {
    expect((await typed('status -o wide')).printed).toMatch(
      /ENGINE +VERSION +LEADER .*^orders .*Embedded +orders-1 +1000/ms,
    );
    expect((await typed('status -o wide', { columns: 60 })).printed).toMatch(/^orders\n.*^ {2}LEADER +orders-1$/ms);
    expect((await typed('snapshots gone -o wide', { columns: 60 })).printed).toMatch(
      /^ {2}MESSAGE +a block is damaged$/m,
    );
  });

  test.each(['status', 'status -A -o wide', 'snapshots', 'snapshots gone -A', 'snapshots -o wide', 'logs orders'])(
    '%s fits 60 columns',
    async (line) => {
      const lines = (await typed(line, { columns: 60 })).printed.split('\n');
      expect(lines.length).toBeGreaterThan(2);
      expect(lines.filter(({ length }) => length > 60)).toEqual([]);
    },
  );
});

test.each([
  ['status raftcluster/or', ['raftcluster/orders', 'raftcluster/orders-b']],
  ['restore raft/orders snapshot ', ['mine']],
  ['status ', ['orders', 'orders-b', 'throw-away']],
  ['snapshot orders --store n', ['near']],
  ['move-leader orders ', ['orders-0', 'orders-1', 'orders-2']],
  ['restore orders snapshot ', ['mine']],
])('"%s" is completed with names from Kubernetes', async (line, offers) => {
  const words = [`--kubeconfig=${server.kubeconfig}`, '-n', here.namespace, ...line.split(' ')];
  // Completion gives up after three seconds, and then offers nothing.
  const printed = await until('an offer', async () => {
    const screen = new KeptScreen();
    await complete(words, screen);
    return screen.printed.length > 1 && screen.printed;
  });
  expect(printed).toEqual([...offers, ':4']);
});

describe('what concerns a cluster', () => {
  let found: Concerned;
  beforeAll(async () => {
    const look: Command = async (session) => {
      found = await concerned(session, await session.cluster('orders'));
    };
    await start(here, look, 'logs orders').ended;
  });

  test('are its own runs, and the stores that they use', () => {
    expect(found.objects.map(({ metadata }) => metadata.name)).toEqual(['orders', 'near', 'mine']);
  });

  test('are the runs of containers that have a log, also the one before a crash', () => {
    expect(found.logs.map(({ source, id, isPrevious }) => [source, id.split(' ').at(-1), isPrevious])).toEqual([
      ['orders-0/first', '0', false],
      ['orders-0', '1', true],
      ['orders-0', '2', false],
      ['orders-1', '4', true],
      ['near-changes', '0', false],
      ['boss-pod', '0', false],
    ]);
  });

  test('are not the lines about other clusters of the pod that archives its changes', () => {
    const lines = ['{"cluster":"orders"}', '{"message":"the store is away"}', '{"cluster":"orders-b"}'];
    expect(lines.map((line) => found.logs.at(-2)!.only!.test(line))).toEqual([true, true, false]);
  });

  test.each([
    ['key=HERE/orders done', true],
    ['"HERE/mine"', true],
    ['HERE/orders-b', false],
    ['other-HERE/orders', false],
    ['elsewhere/orders', false],
  ])("of the operator's lines, %s is one: %s", (line, is) => {
    expect(found.logs.at(-1)!.only!.test(line.replace('HERE', here.namespace))).toBe(is);
  });
});

describe('logs', () => {
  const reasonsIn = (lines: readonly string[]) => lines.map((line) => JSON.parse(line).text.split(' ')[1]);

  test.each([
    ['', ['Earlier', 'Disk', 'Anew']],
    [' --since 4h', ['Ancient', 'Earlier', 'Disk', 'Anew']],
    [' --since 25m', ['Anew']],
  ])('has the events of the cluster, its runs, pods and disks in the order of time%s', async (flags, reasons) => {
    expect(reasonsIn((await typed(`logs orders -o json${flags}`)).printed.split('\n'))).toEqual(reasons);
  });

  test('prints times that restore takes for the same moment, in any zone', async () => {
    const [first] = parseAllDocuments((await typed('logs orders -o yaml')).printed).map((one) => one.toJS());
    const [time = '', ...words] = (await typed('logs orders')).printed.split('\n')[0]!.split(' ');
    expect(time).toMatch(/^[\d-]{10}T[\d:]{8}Z$/);
    expect(words.join(' ')).toBe('event Normal Earlier Thing/mine: it happened');
    expect(momentIn([time], Date.now())).toMatchObject({ time: Math.floor(Date.parse(first.time) / 1000) * 1000 });
  });

  test('passes no control character on to the terminal', async () => {
    expect((await typed('logs orders')).printed).toMatch(/a �\[2J b$/);
  });

  test('says what the user may not list', async () => {
    expect((await typed('logs orders', asNarrow)).told).toMatch(/you may not list: events\.events\.k8s\.io, pods, /);
  });

  test.each(['--since soon', '--tail all'])('refuses %s', async (flag) => {
    await expect(typed(`logs orders ${flag}`)).rejects.toThrow(`${flag.replace(' ', ' is "')}"`);
  });

  test('--follow prints what is new, and nothing twice', async () => {
    const { screen, ended, interrupt } = begin('logs orders-b -f -o json');
    await until(() => screen.printed.length > 0);
    await event('Later', 'orders-b', 0);
    await until(() => screen.printed.length > 1).finally(interrupt);
    await ended.catch(() => {});
    expect(reasonsIn(screen.printed)).toEqual(['Foreign', 'Later']);
  });
});

describe('check', () => {
  test('gives no tick for what the user may not see, and names the right', async () => {
    expect(JSON.parse((await typed('check orders -o json', asNarrow)).printed).lines).toMatchObject({
      zone: { result: 'Unknown', message: 'you may not list nodes' },
      data: { result: 'Unknown', message: expect.stringContaining('raftsnapshots') },
      disks: { result: 'Unknown', message: expect.stringContaining('pods/proxy') },
    });
  });

  test('a narrow terminal loses no column', async () => {
    const { printed } = await typed('check', { columns: 80 });
    expect(printed).toMatch(/^orders\n {2}PROBLEMS +a member;.*^ {2}NOT KNOWN +disks; network/ms);
    expect(printed.split('\n').filter(({ length }) => length > 80)).toEqual([]);
  });

  test('it judges the volume that a member has', async () => {
    const [name, capacity] = [`${here.namespace}-small`, { storage: '5Mi' }];
    const common = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
    const volume = {
      ...common,
      capacity,
      csi: { driver: 'none.invalid', volumeHandle: name },
      claimRef: here.ref('data-orders-1'),
    };
    await server.client.create(persistentVolumes, {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: volume,
    });
    const spec = { ...common, volumeName: name, resources: { requests: capacity } };
    await here.put(persistentVolumeClaims, 'data-orders-1', spec, undefined, { labels: { [CLUSTER]: 'orders' } });
    await until(
      'the claim to be bound',
      async () => (await server.client.get(persistentVolumeClaims, here.ref('data-orders-1')))?.status?.capacity,
    );
    expect(JSON.parse((await typed('check orders -o json')).printed).lines.size).toMatchObject({
      message: expect.stringContaining('a volume of 5Mi'),
      command: expect.stringMatching(/replace orders .* orders-1$/),
    });
  });

  test('without a name, it lists the problems of each cluster that lasts', async () => {
    const { printed } = await typed('check');
    expect(printed).toMatch(
      /^NAME +PROBLEMS +NOTES +NOT KNOWN\norders +a member; a node; a zone; all disks;.* disks; network.*\norders-b +health; all disks;/,
    );
    expect(printed).not.toContain('throw-away');
  });
});

describe('support-bundle', () => {
  test('has the objects and events of one cluster and nothing secret, in a file that only the user can read', async () => {
    const file = join(newFolder(), 'bundle.tar.gz');
    await typed(`support-bundle orders --file ${file}`);
    const text = gunzipSync(readFileSync(file)).toString();
    for (const part of [
      'name: mine',
      'name: orders-flags',
      'name: boss-pod',
      'name: TOKEN',
      'proxy.invalid',
      'Ancient',
      '✗ all disks',
      'name: near-changes',
    ])
      expect(text).toContain(part);
    expect(text.match(/value-(of|as)-[a-z-]+|orders-keys|managedFields|orders-b/g)).toBeNull();
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  test('names what is missing, and overwrites no file', async () => {
    const line = `support-bundle orders -o json --file ${join(newFolder(), 'bundle.tar.gz')}`;
    expect(JSON.parse((await typed(line, asNarrow)).printed).missing).toContain('pods that you may not list');
    await expect(typed(line, asNarrow)).rejects.toThrow('exists already');
  });
});

describe('ui', () => {
  let page: Served;
  let reader: Account;

  // The real page, behind the real proxy of the API server. That proxy leads only to pods, so one has the address of
  // this process.
  beforeAll(async () => {
    const socket = connect(Number(server.connection.server.port), server.connection.server.hostname);
    await once(socket, 'connect');
    const { address } = socket.address() as AddressInfo;
    socket.destroy();
    reader = await here.account('boss-reader');
    await here.allow(reader, { resources: ['raftclusters'] });
    page = await servePage(server.connection, [here.namespace], address);
    const ports = [{ name: 'http', port: Number(new URL(page.url).port) }];
    const addresses = [{ ip: address, targetRef: { kind: 'Pod', ...here.ref('page') } }];
    await Promise.all([
      pod('page', {}, { podIP: address, podIPs: [{ ip: address }] }),
      here.put(services, 'boss-page', { ports }),
      here.create({ ...services, kind: 'Endpoints', plural: 'endpoints' }, 'boss-page', {
        subsets: [{ addresses, ports }],
      }),
      page.fill(),
    ]);
  });
  afterAll(() => page?.stop());

  async function opened(flags: string, look: (url: string) => Promise<void>): Promise<void> {
    const { screen, ended, interrupt } = begin(`ui --no-browser${flags}`);
    try {
      await look(await until('the address', () => screen.printed[0]));
    } finally {
      interrupt();
      await ended;
    }
  }
  const answerAt = async (url: string) => (await fetch(`${url}api/clusters`)).json();

  test("finds the operator by a cluster's status, and reads as its reader, not as the user", () =>
    opened('', async (url) => {
      expect(await answerAt(url)).toMatchObject({ reader: reader.user, data: { total: 2 } });
      const response = await fetch(url);
      expect(await response.text()).toBe('index.html');
      expect(response.headers.get('content-security-policy')).toContain("default-src 'none'");
    }));

  test('reads as the ServiceAccount that --account names', () =>
    opened(' --account narrow', async (url) => {
      expect(await answerAt(url)).toMatchObject({ reader: narrow.user });
    }));

  test('passes on only requests to read the page, and only below its secret path', () =>
    opened('', async (url) => {
      expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/[\w-]{22}\/$/);
      const { origin } = new URL(url);
      const responses = await Promise.all([
        fetch(`${origin}/api/clusters`),
        fetch(`${origin}/${'a'.repeat(22)}/api/clusters`),
        fetch(`${url}metrics`),
        fetch(`${url}api/..%2Fmetrics`),
        fetch(`${url}api/clusters`, { method: 'POST' }),
      ]);
      for (const response of responses)
        expect([response.status, await response.text()]).toEqual([404, expect.stringContaining('Open the address')]);
    }));

  test('says why it cannot show the page', async () => {
    await expect(typed('ui --operator boss')).rejects.toThrow('use NAMESPACE/NAME');
    await expect(typed(`ui --operator ${here.namespace}/absent`)).rejects.toThrow('serves no page');
    await expect(typed('ui', asNarrow)).rejects.toThrow('you may not use the proxy');
    await here.allow(narrow, { group: '', resources: ['services/proxy'], verbs: ['get'] });
    await expect(typed('ui', asNarrow)).rejects.toThrow('--account');
  });

  test('asks for tokens of ten minutes, and for the next one after five', async () => {
    let now = 0;
    const tokens: string[] = [];
    const ask: Command = async (session) => {
      const token = tokensOf(session, reader, () => now);
      for (now of [0, 299_999, 300_000]) tokens.push(await token());
    };
    await start(here, ask, 'ui').ended;
    expect(tokens.map((token) => token === tokens[0])).toEqual([true, true, false]);
    const { iat, exp } = JSON.parse(Buffer.from(tokens[0]!.split('.')[1]!, 'base64url').toString());
    expect(exp - iat).toBe(600);
  });
});
