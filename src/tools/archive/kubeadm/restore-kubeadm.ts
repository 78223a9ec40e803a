/**
 * `raftsman archive restore-kubeadm`: brings the etcd of a kubeadm cluster back on one of its nodes, without
 * Kubernetes.
 */
import { hostname, tmpdir } from 'node:os';
import { openNameless, withPlace } from '../../../archives/format/file.ts';
import { chooseRaisedRevision } from '../../../archives/format/raised-revision.ts';
import { escapeControls } from '../change-lines.ts';
import { listRevisions, openExported, writeMoment } from '../history/export.ts';
import { describePast } from '../history/looking.ts';
import { type HistoryAtMoment, type OpenedSource, withSource } from '../history/open-source.ts';
import type { KubeadmCommand } from '../kubeadm-flags.ts';
import type { Terminal } from '../terminal.ts';
import { type EarlierRun, findEarlierRun, lockFolder, type RestoreRecord, stageData } from './data-folder.ts';
import { type Examined, examine, findDataFolder } from './examine.ts';
import { findReplacedNode, formatInitConfiguration } from './init-configuration.ts';
import { pkiFolderOf } from './kubeadm-defaults.ts';
import { KubeadmError } from './kubeadm-error.ts';
import { expectSpaceForLog, rehearseSpace } from './log-space.ts';
import { listCopied } from './machine-needs.ts';
import { describeMoveAside, describeNeeds } from './machine-words.ts';
import { checkOthers, hostOf, rehearseOthers } from './old-members.ts';
import { describeMoveAway } from './other-nodes.ts';
import { adviseMoveBack, finishRestore, type NodeRun } from './replace-data.ts';
import { describeFinish } from './restore-words.ts';
import { isAnyParked, parkedFolder, readStaticPods, type StaticPods } from './static-pods.ts';
import { formatVerdict, type Verdict } from './verdict.ts';

/** A slow disk, or an image that has to be pulled. */
const LIMIT_MS = 300_000;
/** Later than this, the same words probably mean a new disaster. */
const SAME_NIGHT_MS = 3_600_000;
const NEVER_CONFIGURED =
  "this machine has kubeadm's manifests, but its kubelet was never configured, and would not start them";

export async function restoreKubeadm(
  command: KubeadmCommand,
  io: Terminal,
  signal: AbortSignal,
  limitMs = LIMIT_MS,
): Promise<void> {
  const say = (...lines: readonly string[]) => io.stdout(lines.map((line) => `${escapeControls(line)}\n`).join(''));
  const run = { command, pods: await readStaticPods(command.kubernetesFolder), signal, limitMs, say };
  try {
    await rehearseOrRestore(run, io);
  } catch (error) {
    throw command.isConfirmed && signal.aborted && !(error instanceof KubeadmError)
      ? await explainInterruption(run)
      : error;
  }
}

async function rehearseOrRestore(run: NodeRun, io: Terminal): Promise<void> {
  const { command, pods, signal, say } = run;
  const copied = pods.etcd && command.isConfirmed ? await listCopied(command) : [];
  if (copied.length > 0)
    throw new KubeadmError('KUBEADM_UNSUITED', NEVER_CONFIGURED, [
      'kubeadm makes these files again. Move yours away, and run this command again:',
      ...describeMoveAside(command.kubernetesFolder, copied),
    ]);
  // The store is not needed to finish a run.
  if (command.isConfirmed && (await continueEarlier(run, findDataFolder(command, pods)))) return;
  await withSource(command, io, signal, async (source) => {
    const past = await openExported(source, command);
    say(`the moment: ${describePast(past)}`);
    const examined = await examine(command, pods, past, signal);
    if (!command.isConfirmed) await rehearse(run, past, examined);
    // Only the backup may have named the folder of a new machine.
    else if (!(await continueEarlier(run, examined.dataFolder))) await restore(run, source, past, examined);
  });
}

/** Goes by what is on the disk now, since an earlier run may have left its part. */
async function explainInterruption({ command }: NodeRun): Promise<KubeadmError> {
  const pods = await readStaticPods(command.kubernetesFolder);
  const data = findDataFolder(command, pods);
  const unfinished = await findUnfinished(command, pods, data);
  if (unfinished)
    return new KubeadmError('KUBEADM_INTERRUPTED', `interrupted, and ${unfinished.message}`, unfinished.details);
  const details = await adviseMoveBack(command, data);
  return new KubeadmError('KUBEADM_INTERRUPTED', "cancelled. etcd's data are as they were", details);
}

async function findUnfinished(command: KubeadmCommand, pods: StaticPods, data: string) {
  const earlier = await findEarlierRun(data).catch(() => undefined);
  const stopped = `the control plane is stopped, with its manifests in ${parkedFolder(command.kubernetesFolder)}`;
  if (earlier === undefined || earlier.hasEnded)
    return isAnyParked(pods) ? { message: stopped, details: [] } : undefined;
  const { record } = earlier;
  return {
    message: `the restore of ${record.startedAt} is unfinished${isAnyParked(pods) ? `, so ${stopped}` : ''}`,
    details: isOpen(record, pods, Date.now()) ? describeFinish(command, record) : [],
  };
}

function expectNoRefusal(
  { say }: NodeRun,
  verdicts: readonly Verdict[],
  code: KubeadmError['code'],
  details?: string[],
): void {
  say(...verdicts.map(formatVerdict));
  if (verdicts.some(({ result }) => result === 'Refused'))
    throw new KubeadmError(code, "a check has failed: see the lines with ✗. etcd's data are as they were", details);
}

async function rehearse(run: NodeRun, past: HistoryAtMoment, examined: Examined) {
  const { command, pods, signal, say } = run;
  const { backup, needs, verdicts, dataFolder, peerUrl, others } = examined;
  const unfinished = await findUnfinished(command, pods, dataFolder);
  if (unfinished)
    say(formatVerdict({ label: 'earlier run', result: 'Warning', message: unfinished.message }), ...unfinished.details);
  await using file = await openNameless(tmpdir());
  const { keys } = await writeMoment(
    past,
    file,
    chooseRaisedRevision([{ revision: past.revision, time: 0 }], Date.now(), true),
    signal,
  ).catch((error: unknown) => Promise.reject(withPlace(error, `the data in ${tmpdir()}`)));
  const built: Verdict = {
    label: 'data',
    result: 'Good',
    message: `${keys} keys were built, and compared with the backup`,
  };
  const { size } = await file.stat();
  const ofNode =
    peerUrl === undefined
      ? []
      : [...(await rehearseSpace(dataFolder, size)), await rehearseOthers(others, command.areOthersMoved)];
  expectNoRefusal(run, [built, ...verdicts, ...ofNode], 'KUBEADM_FILES_DIFFER');
  const own = peerUrl === undefined ? undefined : findReplacedNode(backup, peerUrl);
  say(...describeNeeds(needs, own ? [own] : backup.nodes, pkiFolderOf(backup.configuration)));
  say(`Nothing was changed. ${await describeWithYes(run, examined)}`);
}

async function describeWithYes({ command, pods }: NodeRun, { dataFolder, peerUrl }: Examined): Promise<string> {
  if (peerUrl === undefined)
    return 'To restore, run this command with --yes on a control plane node, or on its replacement';
  if (pods.etcd === undefined)
    return `With --yes, this command writes this moment to ${dataFolder}, and prints the kubeadm init that starts it`;
  if ((await listCopied(command)).length > 0)
    return `With --yes, this command first asks you to move your copied files away: ${NEVER_CONFIGURED}`;
  return `With --yes, this command stops this node's control plane, keeps the old data in ${dataFolder}, and starts it with this moment`;
}

async function restore(run: NodeRun, source: OpenedSource, past: HistoryAtMoment, examined: Examined): Promise<void> {
  const { command, pods, signal } = run;
  const { backup, carried, needs, dataFolder, peerUrl, others } = examined;
  expectNoRefusal(run, examined.verdicts, 'KUBEADM_FILES_DIFFER');
  if (peerUrl === undefined) {
    const cure = pods.etcd
      ? 'Run this command on the node itself'
      : 'Give it the address of an old node, or name its own with --address';
    const addresses = [...new Set(others.map(hostOf))].join(', ');
    throw new KubeadmError(
      'KUBEADM_UNSUITED',
      `this machine has no address of the old etcd${addresses && ` (${addresses})`}. ${cure}`,
    );
  }
  expectNoRefusal(
    run,
    [await checkOthers(others, command.areOthersMoved)],
    'KUBEADM_OTHER_MEMBERS',
    describeMoveAway(dataFolder),
  );
  const now = Date.now();
  const known = [...(await listRevisions(source, past)), { revision: examined.presentRevision, time: now }];
  const record: RestoreRecord = {
    format: 1,
    request: command.request,
    moment: describePast(past),
    startedAt: new Date(now).toISOString(),
    revision: chooseRaisedRevision(known, now, true) + 1,
    peerUrl,
    others,
    replaced: examined.replaced,
    momentRevision: past.revision,
    initConfiguration: formatInitConfiguration(backup, carried, peerUrl, dataFolder, examined.nodeAddresses),
    needs,
  };
  const name = pods.etcd?.flags.get('name') ?? findReplacedNode(backup, peerUrl)?.name ?? hostname().toLowerCase();
  await whileLocked(dataFolder, async () => {
    await stageData(dataFolder, record, name, (file) => writeMoment(past, file, record.revision - 1, signal));
    await finishRestore(run, dataFolder, { record, isInPlace: false });
  });
}

/** Resolves to false if the command asks for a new restore. */
async function continueEarlier(run: NodeRun, data: string): Promise<boolean> {
  const findContinued = async () => {
    const earlier = await findEarlierRun(data).catch((error: unknown) => {
      if (!(run.command.isAgain && error instanceof KubeadmError)) throw error;
    });
    return earlier && isContinued(run, earlier, Date.now()) ? earlier : undefined;
  };
  if ((await findContinued()) === undefined) return false;
  return whileLocked(data, async () => {
    // Another run may have gone on until it gave up the lock.
    const earlier = await findContinued();
    if (earlier === undefined) return false;
    const { record, isInPlace, hasEnded } = earlier;
    run.say(
      `continuing the restore of ${record.startedAt}: ${record.moment}`,
      ...(hasEnded ? ['It is not restored a second time. For that, add --again'] : []),
    );
    if (!isInPlace) {
      expectNoRefusal(run, [await checkOthers(record.others, true)], 'KUBEADM_OTHER_MEMBERS', describeMoveAway(data));
      await expectSpaceForLog(data);
    }
    await finishRestore(run, data, earlier);
    return true;
  });
}

const isRecent = ({ startedAt }: RestoreRecord, now: number) => Math.abs(now - Date.parse(startedAt)) < SAME_NIGHT_MS;

/** Whether the same words would finish a run that has not ended. */
const isOpen = (record: RestoreRecord, pods: StaticPods, now: number) => isRecent(record, now) || isAnyParked(pods);

/** Throws if only the user can tell. */
function isContinued({ command, pods }: NodeRun, { record, isInPlace, hasEnded }: EarlierRun, now: number): boolean {
  const { request, isAgain } = command;
  const isSame = record.request === request;
  if (isSame && (hasEnded ? isRecent(record, now) && !isAgain : isOpen(record, pods, now))) return true;
  if (isAgain || (!isSame && isInPlace)) return false;
  const earlier = isInPlace ? 'has restored' : 'began to restore';
  throw new KubeadmError(
    'KUBEADM_EARLIER_RESTORE',
    `at ${record.startedAt}, this command ${earlier} ${record.moment}. To begin a new restore, add --again`,
    !isSame && isOpen(record, pods, now) ? describeFinish(command, record) : [],
  );
}

async function whileLocked<T>(data: string, work: () => Promise<T>): Promise<T> {
  const lock = await lockFolder(data);
  try {
    return await work();
  } finally {
    lock.release();
  }
}
