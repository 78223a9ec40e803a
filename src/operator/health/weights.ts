/**
 * What each reader does with each finding. A finding without a row does not compile, so no reader is green by default.
 * `make generate` writes docs/run/findings.md from this table.
 *
 * Causes come before their consequences: a finding can only be a repeat of one in a higher row.
 */

/** Where `status` and the web UI show it. `headline`: only beside the state. `notice`: under its own title. */
export type Place = 'trouble' | 'headline' | 'notice' | 'goingOn' | 'run' | 'members' | 'clients' | 'backups' | 'none';

export interface Weight {
  readonly health: 'Down' | 'NeedsYou' | 'Changing' | 'Hibernated' | 'none';
  readonly stopsHeartbeat: boolean;
  readonly place: Place;
  /** The line of `check` that reports it. */
  readonly check:
    | 'health'
    | 'keys'
    | 'history'
    | 'clients'
    | 'member'
    | 'data'
    | 'heartbeat'
    | 'archives'
    | 'agreement'
    | 'none';
  /** Runs and backups wait for a cluster that is down, and would only repeat its trouble. */
  readonly followsOutage: boolean;
  /** The column WHY has its title even while the cluster is healthy. */
  readonly isInWhy?: boolean;
  /** For the manual. It may have Markdown, with links from docs/run. */
  readonly meaning: string;
}

const row =
  (usual: Omit<Weight, 'meaning'>) =>
  (meaning: string, more?: Partial<Weight>): Weight => ({ ...usual, meaning, ...more });

const down = row({ health: 'Down', stopsHeartbeat: true, place: 'trouble', check: 'member', followsOutage: false });
const needsYou = row({
  health: 'NeedsYou',
  stopsHeartbeat: true,
  place: 'trouble',
  check: 'health',
  followsOutage: true,
});
const changing = row({
  health: 'Changing',
  stopsHeartbeat: true,
  place: 'headline',
  check: 'none',
  followsOutage: false,
});
const note = row({ health: 'none', stopsHeartbeat: false, place: 'notice', check: 'none', followsOutage: false });

const always = { followsOutage: false } as const;
const ofBackups = { check: 'data' } as const;

export const weights = {
  OperatorAway: needsYou(
    '[No operator has worked for it](status.md#an-old-status) for two minutes. Only the plugin finds this.',
    always,
  ),
  NamespaceCopy: needsYou('It is [a duplicate from another namespace](../recover/velero.md#into-a-second-namespace).'),
  RestoreStuck: down('A restore keeps clients out for too long.'),
  MajorityLost: down('[A majority of the members](../recover/lost-majority.md) does not answer.'),
  AllDisksLost: down(
    '[No member has its data](../recover/lost-majority.md#all-disks-are-lost), or those of the only member are damaged.',
  ),
  OutOfResources: down('Members have run out of memory or disk space.'),
  OnlyMemberDown: down('Its only member does not answer.'),
  Full: down('The alarm `NoSpace` refuses writes.'),
  Alarm: down('Another alarm refuses clients.'),
  ServesNoClient: down('Too few members serve.'),
  MembersUnseen: needsYou('The operator cannot ask the members.'),
  // An outage makes it worse: a person may delete pods to end that.
  ClaimDeleted: needsYou("[A running member's claim is being deleted](disks.md#a-claim-that-is-being-deleted).", {
    ...always,
    check: 'member',
  }),
  Diverged: needsYou(
    'A member has stopped, since [it has writes that the others lack](equal-data.md#volumes-from-different-times).',
    {
      check: 'agreement',
    },
  ),
  NoOperator: needsYou('It has had no status for a minute.', always),
  CertificatesFaulty: needsYou('[Certificates](connect.md#certificate-problems) are not in order.', always),
  UsersFaulty: needsYou('[Users](users.md) are not in order.', always),
  WrongUnit: needsYou('`spec.podTemplate` has a quantity with a wrong unit, such as `memory: 512m`.', always),
  Stalled: needsYou('A change is refused, or waits for you.', always),
  PausedNotReady: needsYou('It is paused, and not ready.', always),
  MembersNotServing: needsYou('A member does not serve, or cannot start.'),
  Recorded: needsYou('The operator has found a trouble in an object that you may not list.'),
  Standstill: needsYou('A change makes no progress.'),
  MissedData: needsYou(
    'A store has [data that the cluster has not started with](../recover/rebuild.md#data-that-appear-later).',
  ),
  DataDiffer: needsYou('[Members have different data](equal-data.md).', { check: 'agreement' }),
  UnprovenStart: needsYou('The restore of its first data has failed.'),
  ClientsRefused: needsYou("Embedded members keep [refusing a client's certificate](connect.md#refused-certificates)."),
  NearQuota: needsYou('It is [near its quota](compaction.md#near-the-quota), and compaction cannot make room.'),
  TightSpread: needsYou('`spec.podTemplate` has [too few `minDomains`](pods.md).', always),
  Undersized: needsYou("The data have outgrown the members' [memory or disks](../start/production.md#sizing)."),
  SettingIgnored: needsYou('A field of the cluster or of a policy has no effect.'),
  RunNeedsYou: needsYou('A restore, recovery or compaction waits for you, or is stuck.'),
  EncryptionKeyGone: needsYou(
    '[No encryption key opens some archives](../back-up/encryption.md#a-replaced-or-removed-key).',
    {
      ...ofBackups,
      ...always,
    },
  ),
  BackupLost: needsYou('The newest backup cannot be restored.', ofBackups),
  StoreReadOnly: needsYou(
    "Its policy's store has `readOnly`. With a suspended policy, this counts only if the cluster has backed up there, and was written to since.",
    ofBackups,
  ),
  BackupsFail: needsYou('The snapshots of a policy fail.', ofBackups),
  BackupOverdue: needsYou(
    'It has no snapshot, or one is an hour overdue. Without a policy, one is due every 24 hours. If a cluster needs none, annotate it with `raftsman.dev/skip-snapshots=true`.',
    ofBackups,
  ),
  ArchiveBad: needsYou('An archive has failed [verification](../back-up/verification.md).', {
    ...ofBackups,
    ...always,
  }),
  // HEALTH reports a lost archive until a person accepts the loss. A silence that long would hide the operator's death.
  ArchiveMissing: needsYou('[An archive is missing](../back-up/missing-archives.md).', {
    ...ofBackups,
    ...always,
    stopsHeartbeat: false,
  }),
  PolicyFails: needsYou(
    'Copies, retention or compaction fail, or [a verification cannot run](../back-up/verification.md#a-test-that-cannot-run).',
  ),
  ChangesNotArchived: needsYou('[Changes](../back-up/changes.md) are not archived.', ofBackups),
  SnapshotNeedsYou: needsYou('A snapshot waits for you, or is stuck.'),
  // Backups of this cluster still work, and a silence that long would hide the operator's death.
  SecondWriter: needsYou('[A second cluster](../recover/histories.md) writes to its store.', {
    ...always,
    stopsHeartbeat: false,
    check: 'archives',
  }),
  // Only another call can end this.
  HeartbeatFails: needsYou('[Its heartbeat](heartbeat.md) has failed for 15 minutes.', {
    stopsHeartbeat: false,
    check: 'heartbeat',
  }),
  Changing: changing('It is starting, or being changed or restored.'),
  AwaitsSilence: changing('`autoRestore` waits for the old cluster, and you can shorten that.', { place: 'notice' }),
  TakingBackup: changing('It is taking a missing snapshot, or a policy is about to.'),
  Hibernated: changing('`spec.replicas` is 0.', { health: 'Hibernated', place: 'none' }),
  NotBackedUpYet: note('No policy has a good snapshot of it yet.', { stopsHeartbeat: true, place: 'none' }),
  KeysDropped: note('[Many keys are gone](../back-up/key-drops.md).', { check: 'keys', isInWhy: true }),
  HeartbeatNotSent: note('[Its heartbeat](heartbeat.md) is withheld, or has just failed.', {
    place: 'backups',
    check: 'heartbeat',
  }),
  // `status` and the web UI list each RaftClient with its reason.
  NoClientReady: note('It has [RaftClients](clients.md), and none is ready.', {
    place: 'none',
    check: 'clients',
    followsOutage: true,
  }),
  RootPassword: note("Root's Secret is [missing or wrong](users.md#changing-roots-password).", { place: 'clients' }),
  LostHistory: note('A store has [the data of an earlier cluster](../recover/histories.md) with its name.', {
    check: 'history',
  }),
  OldEncryptionKeyGone: note(
    'Older archives lack [an encryption key](../back-up/encryption.md#a-replaced-or-removed-key) that was removed before the upgrade to 0.9.0.',
  ),
  CertificatesEnd: note("A client's certificate ends within a week.", { place: 'clients' }),
  Crowded: note('Members share a node, and writes stop if that node fails.', { place: 'members', followsOutage: true }),
  MemberRemark: note('A member says why it is not ready.', { place: 'members' }),
  RunOpen: note('A snapshot, restore, recovery or compaction has not ended.', { place: 'run' }),
  Progress: note('The operator changes the members, or waits to.', { place: 'goingOn' }),
  LeaderAsked: note('An annotation names the leader.', { place: 'goingOn' }),
  PolicyRemark: note('A policy has a problem that may end by itself.', { place: 'backups', followsOutage: true }),
  BurstSchedule: note('A schedule such as `* 3 * * *` runs every minute of some hours.'),
  StoreRemark: note('A store is not ready.', { place: 'backups' }),
  SnapshotRemark: note('One of the newest snapshots has failed, or has a remark.', { place: 'backups' }),
} as const satisfies Record<string, Weight>;

export type FindingId = keyof typeof weights;

export const weigh = ({ id }: { readonly id: FindingId }): Weight => weights[id];

export const isOutage = (finding: { readonly id: FindingId }): boolean => weigh(finding).health === 'Down';

export const isTrouble = (finding: { readonly id: FindingId }): boolean =>
  isOutage(finding) || weigh(finding).health === 'NeedsYou';
