/** `support-bundle`: one file with what a bug report needs. It reads no Secret and no data of the cluster. */
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { formatYaml } from '../../../archives/kubernetes/object-yaml.ts';
import { version } from '../../../base/version.ts';
import {
  configMaps,
  jobs,
  persistentVolumeClaims,
  podDisruptionBudgets,
  services,
  statefulSets,
} from '../../../kube/kinds.ts';
import type { KubeObject, ResourceType } from '../../../kube/objects.ts';
import { CLUSTER } from '../../../operator/resources/labels.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { formatReport } from '../check/report.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { writeNewFile } from '../new-file.ts';
import { stamp } from '../runs.ts';
import { explained, plain, wrapped } from '../screen.ts';
import { patiently, type Session } from '../session.ts';
import { withoutPasswords, withoutSecrets } from './bundle-secrets.ts';
import { gatherReports } from './check.ts';
import { byTime, concerned, type LogLine, lastLines } from './log-sources.ts';

const MAX_LINES = 10_000;

const LEFT_OUT =
  'It has no Secret, no value of a key, no value of an environment variable, and no password or token in an address or a flag. It does have names, addresses, labels, annotations and flags, and logs may name keys. Read it before you send it.';

interface Part {
  readonly file: string;
  readonly what: string;
  readonly text: string;
}

const plainScreen = { columns: 100, toned: (_: string, text: string) => text, formatCommand: plain };

const yamlOf = (objects: readonly KubeObject[]) =>
  withoutSecrets(objects)
    .map((object) => formatYaml(object, { keepsOrder: true }))
    .join('---\n');
const textOf = (lines: readonly LogLine[]) =>
  withoutPasswords(lines.map(({ time, text }) => `${time} ${text}\n`).join(''));

export async function supportBundle(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<void> {
  const { screen } = session;
  const cluster = await session.cluster(name);
  const [found, [report]] = await Promise.all([concerned(session, cluster), gatherReports(session, [cluster])]);
  const types: readonly ResourceType[] = [
    statefulSets,
    services,
    configMaps,
    podDisruptionBudgets,
    persistentVolumeClaims,
    jobs,
  ];
  const made = (
    await Promise.all(types.map((type) => session.visible(type, { labelSelector: `${CLUSTER}=${name}` })))
  ).flat();
  const { gitVersion } = (await session.transport.json({
    method: 'GET',
    path: '/version',
    ...patiently,
  })) as { gitVersion: string };
  // Their labels and specs name other clusters.
  const followers = found.followers.map(({ apiVersion, kind, metadata: { name }, status }) => ({
    apiVersion,
    kind,
    metadata: { name },
    status,
  }));
  const parts: Part[] = [
    {
      file: 'raftsman.yaml',
      what: 'the cluster, and its policies, stores, snapshots and other runs',
      text: yamlOf(found.objects),
    },
    {
      file: 'kubernetes.yaml',
      what: 'its pods, volumes, Services, configuration and Jobs, and the pods of the operator',
      text: yamlOf([...found.pods, ...followers, ...made, ...found.operators]),
    },
    {
      file: 'check.txt',
      what: 'what the cluster would survive',
      text: withoutPasswords(`${formatReport(report!, plainScreen).join('\n')}\n`),
    },
    { file: 'events.txt', what: counted(found.events.length, 'event'), text: textOf(found.events.toSorted(byTime)) },
  ];
  const missing: string[] = [];
  for (const [at, log] of found.logs.entries()) {
    screen.progress('Reading logs', '', Math.floor((100 * at) / found.logs.length));
    const { lines, error } = await lastLines(session, log, MAX_LINES);
    session.signal.throwIfAborted();
    if (error) missing.push(`the log of ${log.source} (${withoutPasswords(error.message)})`);
    const file = `logs/${log.source.replace('/', '.')}${log.isPrevious ? '.previous' : ''}.txt`;
    if (lines.length > 0)
      parts.push({
        file,
        what: `${counted(lines.length, 'line')}${log.only ? ' about this cluster' : ''}`,
        text: textOf(lines),
      });
  }
  missing.push(...[...session.hidden].sort().map((kind) => `${kind} that you may not list`));
  const about = (columns: number) => [
    ...explained(
      parts.map(({ file, what }) => [file, what]),
      columns,
      '  ',
    ),
    '',
    ...wrapped(`${missing.length === 0 ? '' : `Missing: ${missing.join('; ')}. `}${LEFT_OUT}`, columns),
  ];
  const folder = `${name}-${stamp(session.now)}`;
  const head = `RaftCluster ${session.namespace}/${name} at ${new Date(session.now).toISOString()}\nKubernetes ${gitVersion}, plugin ${version}\n`;
  const tar = pack();
  for (const { file, text } of [{ file: 'README.txt', text: [head, ...about(100), ''].join('\n') }, ...parts])
    tar.entry({ name: `${folder}/${file}` }, text);
  tar.finalize();
  const { file = `raftsman-${folder}.tar.gz` } = flags;
  await writeNewFile(file, gzipSync(await buffer(tar)));
  if (session.flags.output)
    screen.data(
      {
        file,
        contents: parts.map((part) => ({ file: part.file, what: part.what })),
        missing,
        note: LEFT_OUT,
      },
      session.flags.output,
    );
  else screen.print([`${file} has:`, ...about(screen.columns)]);
}
