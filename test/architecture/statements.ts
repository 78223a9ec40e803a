/**
 * Every statement that a test of this repository must prove: what the five sources of the project say about snapshots,
 * logs and elections, their defects, and what other trusted systems promise. The wording is Raftsman's own.
 * `differences` says where the engine deliberately does something else. Then a test proves what the engine does.
 * test/architecture/conformance.md has both.
 *
 * A test proves a statement if its title names the ID, or the title of a describe around it, or the first line of a
 * story in test/member/raft/testdata. `conformance.ts` compares the two.
 */

/** The prefixes of the IDs, and the source of each. */
export const sources = {
  HR: 'hashicorp/raft, snapshot.go: when a snapshot is taken, how it is stored, how the log is compacted',
  ES: 'etcd, snapshot_store.go (2015): one snapshot at a time, streamed, saved whole or not at all',
  RA: 'etcd raftexample: log compaction, snapshot, recovery',
  GR: 'goraft, server.go: states, elections, snapshots and their recovery between peers',
  NS: 'Nomad, helper/snapshot: the portable archive',
  D: 'Defects of the sources, which are not reproduced',
  RS: 'Beyond the sources: what trusted systems and the thesis promise',
} as const;

export type Source = keyof typeof sources;

export const statements = {
  'HR-01':
    'The metadata of a snapshot has a version of its own, id, index, term, peers, configuration with its index, and size.',
  'HR-02': 'The id of a snapshot is opaque, and is all that it takes to open it.',
  'HR-03': 'Index and term of a snapshot are those of the last entry in its state, not of the last entry in the log.',
  'HR-04': 'A snapshot has the configuration with its index, and still the older list of peers.',
  'HR-05':
    'A snapshot is created from version, index, term, configuration and its index; an unknown version is refused.',
  'HR-06': 'Snapshots are listed newest first, by term, index and id, and no more than are retained.',
  'HR-07': 'Opening a snapshot gives its metadata and a reader; once that is closed the snapshot may be deleted.',
  'HR-08': 'A snapshot being written can be closed, which keeps it, or cancelled, which any error does.',
  'HR-09': 'The store of snapshots can be replaced: from a shared one a new member restores without the leader.',
  'HR-10': 'Taking a snapshot does not block normal operation.',
  'HR-11': 'The next automatic check comes after a new random delay from [I, 2I); an interval of 0 means never.',
  'HR-12': 'A snapshot is due when the log is ahead of the last one by the threshold or more.',
  'HR-13': 'When the last index of the log cannot be read, no snapshot is taken; it is logged, and checks go on.',
  'HR-14': 'A failed automatic snapshot is logged, and checks go on.',
  'HR-15': 'A snapshot on demand is taken at once, whatever threshold and timer say, and the caller gets the error.',
  'HR-16': 'One snapshot is taken at a time; a request during one waits for its turn.',
  'HR-17': 'Stopping a member ends the checks, and callers that wait for a snapshot are told.',
  'HR-18': 'An error of the state machine is wrapped; "nothing to snapshot" is passed on as it is.',
  'HR-19': 'A snapshot stores the committed configuration with its index, not the newest one.',
  'HR-20': 'A snapshot is refused, before anything is created, while the committed configuration is not applied yet.',
  'HR-21': 'When a snapshot cannot be created, nothing is recorded and nothing compacted.',
  'HR-22': 'When writing a snapshot fails it is cancelled, and no partial snapshot is listed.',
  'HR-23': 'When closing a snapshot fails, the last one stays what it was, and the log is not compacted.',
  'HR-24': 'The frozen view of the state is released exactly once, however a snapshot ends.',
  'HR-25': 'A snapshot is written, made durable, recorded as the last one, and only then the log is compacted.',
  'HR-26': 'A failed compaction is reported, and the snapshot stays valid and recorded.',
  'HR-27': 'The log is not compacted while it is no longer than the trailing entries.',
  'HR-28':
    'The log is compacted up to the snapshot, or up to its last index less the trailing entries if that is lower.',
  'HR-29': 'After a compaction at least the trailing entries are left, and everything behind the snapshot.',
  'HR-30': 'When the log begins after the position to compact to, nothing happens: no inverted range is ever deleted.',
  'HR-31': 'Snapshot, creation, writing and compaction are timed; start, end and compaction are logged.',
  'HR-32': 'The settings have defaults, an interval below 5 ms is refused, and a change reaches running clusters.',
  'HR-33':
    'A snapshot is a folder named by term, index and time, with meta.json and state.bin. It is built under a name that ends in .tmp, and leftovers are skipped.',
  'HR-34':
    'Files and folder are synced, opening checks a checksum, a number of snapshots is retained, and the start tests the rights.',
  'HR-35':
    'At its start a member takes the newest snapshot that loads; when there are some and none loads, the start fails.',
  'HR-36': 'A log that ends before the last snapshot asks for no new one: the difference does not wrap.',

  'ES-01': 'A snapshot that was made for a follower and not fetched is dropped after 5 seconds.',
  'ES-02': 'No more than one snapshot is held for sending at a time.',
  'ES-03': 'While the snapshot is being sent, another follower is told that it is unavailable for now.',
  'ES-04':
    'A follower that asks when there is no snapshot starts one, and is told at once that it is unavailable for now.',
  'ES-05': 'However often a snapshot is asked for before it exists, it is made once.',
  'ES-06': 'A snapshot that is ready and free is handed out, and is in use from then on.',
  'ES-07': 'Of two lagging followers, the second gets its snapshot after the first was sent and cleared.',
  'ES-08': 'The 5 seconds clear only the snapshot that they were counted for, and only when it is not in use.',
  'ES-09': 'A snapshot in use is not cleared by the timer, however slow the sending is.',
  'ES-10':
    'After sending, the snapshot is cleared and closed, and the next can be made. To clear one that is not in use is a bug.',
  'ES-11': 'A snapshot that is no newer than a given index can be closed; the answer says whether it was.',
  'ES-12': 'Errors of closing and clearing a snapshot are logged, not returned.',
  'ES-13': 'Once the snapshot is cleared, none is held, none is in use, and the next can be made.',
  'ES-14': 'The state and its metadata describe the same index.',
  'ES-15':
    'The state is streamed, not copied whole; an error while it is produced reaches the reader, and the view is closed.',
  'ES-16':
    'A received snapshot goes into a temporary file in the same folder; an error is returned and leaves no snapshot.',
  'ES-17': 'The final name of a snapshot is made of term and index, so that names give the order.',
  'ES-18': 'A snapshot that exists already stays untouched: the new one is dropped, and the caller is told.',
  'ES-19':
    'A received snapshot is renamed when it is complete; if that fails, the temporary file is deleted and the error returned.',
  'ES-20': 'A snapshot is saved whole or not at all, even if the process is killed.',
  'ES-21':
    'A snapshot is saved whole or not at all, even if the power fails: the file is synced before the rename, the folder after.',
  'ES-22': 'Looking for a snapshot gives its place, or that there is none; temporary files never count.',
  'ES-23': 'The clock can be replaced, and the 5 seconds are tested with one that the test controls.',

  'RA-01': 'A snapshot holds the state, the index and term of its last entry, and the configuration.',
  'RA-02':
    'A snapshot is due when more entries than the threshold were applied since the last one, not at the threshold.',
  'RA-03': 'Whether a snapshot is due is checked whenever entries were applied.',
  'RA-04': 'A snapshot waits until all that was handed out is applied; if the member stops meanwhile there is none.',
  'RA-05': 'When making or saving a snapshot fails, nothing is compacted.',
  'RA-06': 'Index and term of a snapshot are those of what is applied.',
  'RA-07':
    "A snapshot's file is saved before its mark in the log: there may be a file without a mark, never a mark without a file.",
  'RA-08': 'Making a snapshot does not compact the log; that is a step of its own.',
  'RA-09': 'The log is compacted up to what is applied, less the entries kept for followers that lag, or up to 1.',
  'RA-10': 'To compact what is compacted already is no error. Any other error is one, and success is logged.',
  'RA-11': 'A snapshot is recorded as the last one whether the log was compacted or not.',
  'RA-12': 'A follower that lags by no more than the kept entries catches up from the log, not from a snapshot.',
  'RA-13': 'A received snapshot is saved, marked in the log, and replaces first the log and then the state.',
  'RA-14': 'An empty snapshot counts as none, everywhere.',
  'RA-15': 'A received snapshot replaces the state; nothing of the old one is merged in.',
  'RA-16':
    "A snapshot at or behind what is applied is never installed; after an install, index and configuration are the snapshot's.",
  'RA-17': 'At its start a member loads the snapshot, reads the log from there, and goes on with both.',
  'RA-18': 'A log that cannot be read fails the start; having no snapshot is no error.',
  'RA-19': 'Only a snapshot that has a mark in the log is loaded; newer ones that cannot be read are skipped.',
  'RA-20': 'At its start a member takes configuration and positions from the snapshot.',
  'RA-21':
    'At its start a member restores the state before it applies the log, and ends with the state that it had. A state that does not load fails the start.',
  'RA-22': 'Every key and value comes back from a snapshot.',
  'RA-23': 'A snapshot is also due after a number of bytes in the log, as the authors of Raft propose.',
  'RA-24': 'Entries are applied without a gap and never twice; a snapshot is sent with its configuration.',
  'RA-25':
    'Ticks of 100 ms, 10 ticks to an election, messages of 1 MiB, 256 unanswered ones, and a bound on uncommitted bytes.',

  'GR-01':
    'A member is a follower, a candidate or a leader, before an election also a pre-candidate, and nothing in between.',
  'GR-02': 'A request carries a bounded number of entries, and 200 can be kept after a snapshot.',
  'GR-03': 'Timeouts for heartbeats and elections have defaults and can be set, also to 50 and 150 ms.',
  'GR-04': 'A member that does not lead, a duplicate peer and a timeout each have an error; queues are bounded.',
  'GR-05': 'A member needs a name and a transport to be created, and does nothing until it is started.',
  'GR-06': 'Log and snapshots have their places in the data folder, which only the owner may read.',
  'GR-07': 'Starting a member twice is refused, and a log that cannot be opened fails the start.',
  'GR-08': 'A quorum is more than half of all members, including oneself.',
  'GR-09':
    'The election timeout is drawn from [T, 2T). It is drawn again at each message of the current leader and each vote granted, and at nothing else.',
  'GR-10': 'A member that does not lead does not take proposals as its own.',
  'GR-11': 'A candidate raises the term, votes for itself, asks all others, and stands again if no candidate wins.',
  'GR-12': 'A cluster of one elects itself without messages.',
  'GR-13': 'A new leader starts each peer at its own last entry, sends heartbeats, and proposes an empty entry.',
  'GR-14': 'A member that sees a higher term becomes a follower in it, with no vote cast.',
  'GR-15':
    'A member has one vote in a term: the same candidate gets it again, no other does, and a stale term gets none.',
  'GR-16':
    'An append of a stale term is refused with the current one. Otherwise the previous entry is checked, then entries are appended, then committed.',
  'GR-17': 'A committed entry is never cut off; an append that does not fit the log is refused.',
  'GR-18': 'A leader commits by counting members only for entries of its own term.',
  'GR-19': 'Every caller that waits for an entry is told its outcome once; entries without a caller block nothing.',
  'GR-20': 'A command has a time limit. After it the outcome is unknown, and the caller is told exactly that.',
  'GR-21':
    'Adding a known member changes nothing, removing an unknown one is an error, and the caller is told either way.',
  'GR-22': 'A snapshot can be attempted as often as every second.',
  'GR-23': 'One snapshot is taken at a time, none before anything is committed, and a failed one leaves no file.',
  'GR-24': 'The members recorded in a snapshot include oneself; an empty state can be a snapshot.',
  'GR-25': 'With 200 trailing entries, a log of 200 stays as it is, and one of 201 loses one entry.',
  'GR-26':
    'The previous snapshot is deleted only when the new one is saved; without a new one there is nothing to save.',
  'GR-27': 'A .ss file is eight hex digits of CRC-32, a newline, and JSON.',
  'GR-28': 'A follower that has the last entry of an offered snapshot does not need it; any other takes it.',
  'GR-29':
    'A snapshot from the leader replaces state, configuration, commit index, own snapshot and log; the leader is told of a failure.',
  'GR-30': "A follower that needs entries from before the log's start gets a snapshot.",
  'GR-31': 'A .ss file is refused for a missing folder, a bad checksum line, a wrong checksum or bad JSON.',
  'GR-32': 'A last record that cannot be decoded is cut off, back to the last good one.',

  'NS-01': 'An archive is a gzip of a tar of meta.json, state.bin and SHA256SUMS.',
  'NS-02': 'The state is never held in memory as a whole.',
  'NS-03': 'A failure while an archive is written leaves no temporary file.',
  'NS-04': 'An archive can be read only after it is written, its gzip closed, and the file synced.',
  'NS-05': 'The checksum of an archive is `sha-256=` and base64, over the compressed bytes.',
  'NS-06': 'A snapshot that is nil reads as empty and closes without an error.',
  'NS-07': 'Each step that can fail says which step failed.',
  'NS-08': 'Verifying reads everything, keeps nothing, returns the metadata, and needs no cluster.',
  'NS-09': 'The gzip is read to its end: errors there count, and so do bytes behind the tar.',
  'NS-10': 'An archive that is cut anywhere is refused.',
  'NS-11': 'A restore verifies the whole archive before it touches the target.',
  'NS-12': 'A restore that fails leaves the target as it was.',
  'NS-13': 'An error while reading says after how many bytes it came.',
  'NS-14':
    'The files of an archive have a fixed order, mode 0600 and one time; its JSON is compact and ends with a newline.',
  'NS-15': 'The state has exactly the size that the metadata say, or writing fails.',
  'NS-16': 'SHA256SUMS has a line for each file, in any order.',
  'NS-17': 'The files of an archive may come in any order, and a file that does not belong there is refused.',
  'NS-18': 'The hash of meta.json covers all its bytes, also those after the JSON.',
  'NS-19': 'A hash that differs, is missing, or is for a file that is not there is refused, with the name of the file.',
  'NS-20':
    'A restore keeps the configuration of the target, goes on after its last index, and is proven by an empty entry.',
  'NS-21': 'An unknown version of the metadata is refused by its number.',
  'NS-22': 'meta.json and SHA256SUMS are bounded in size when they are read.',

  D1: 'Term and vote were kept in memory only. Here they are durable before an answer tells of them.',
  D2: 'A longer log of an older term won an election. Here the last term is compared first, then the length.',
  D3: 'In clusters of even size half of the members could commit. Here it takes a majority.',
  D4: 'The newest snapshot was found by comparing text. Here numbers are compared.',
  D5: 'Recovery could lower the term. Here it is the highest of hard state, log and snapshot.',
  D6: 'A member could wait for a snapshot for ever. Here waiting ends.',
  D7: 'The log was compacted although the snapshot could not be saved. Here nothing is compacted before it is durable.',
  D8: 'Files were written in place. Here they are written aside, synced and renamed, and the folder is synced.',
  D9: 'Several members could change at once. Here there is one change at a time, by the rules of RS-13 to RS-17.',
  D10: 'A leader counted itself before an entry was on its disk. Here it counts itself after.',
  D11: 'Reads were answered by any member that believed it led. Here a majority confirms the leader.',
  D12: 'A threshold could wrap, and a range to delete be inverted. Here neither can happen.',
  D13: 'After a change of members an idle cluster could not take a snapshot. Here that change is applied like any other entry.',
  D14: 'A received file was not synced. Here it is, and so is its folder.',
  D15: 'A closed snapshot could be handed out again. Here it is forgotten when it is closed.',
  D16: 'Between the look for a file and the rename, another one could appear. Here the file system decides which is first.',
  D17: 'Raft stood still while the whole state was serialised. Here it is written slice by slice, and Raft goes on.',
  D18: 'Errors in saving a received snapshot were ignored. Here they stop the member.',
  D19: 'Sizes were unbounded, leftovers read into memory, and a wrong size went unnoticed. Here sizes are bounded and checked, and leftovers dropped.',

  'RS-01':
    'Election Safety, Leader Append-Only, Log Matching, Leader Completeness and State Machine Safety hold (thesis §3).',
  'RS-02': "Entries of older terms are committed only together with a later entry of the leader's own term (§3.6.2).",
  'RS-03': 'Term, vote and entries are durable before the answers that tell of them leave (§3.8).',
  'RS-04': 'A leader sends entries before its own write is durable, and counts itself only after (§10.2.1).',
  'RS-05': 'A write of an older term that completes late makes nothing stable.',
  'RS-06': 'A pre-vote raises no term, needs an up-to-date log, and is answered even when its term is lower (§9.6).',
  'RS-07':
    'A leader without a quorum steps down. No member votes while a leader lives, unless it hands over (§6.2, §4.2.3).',
  'RS-08': 'When only some links are cut there is still a leader, and it stays: PreVote and CheckQuorum work together.',
  'RS-09':
    "A linearizable read needs a commit of the leader's own term, a quorum that answers after the read came, and a state applied that far (§6.4).",
  'RS-10': 'Reads by lease are an option that is off by default, and need CheckQuorum (§6.4.1).',
  'RS-11': 'A retried write can be told from a new one: by a transaction that compares and puts, as in etcd (§6.3).',
  'RS-12': 'A write that timed out has an unknown outcome; the client is not told that it failed.',
  'RS-13':
    "Members change one at a time. A change needs a commit of the leader's own term, counts once it is in the log, and is undone if it is cut off.",
  'RS-14': 'A joint configuration elects and commits by both majorities, and ends by itself (§4.3).',
  'RS-15': 'Learners count in no quorum, still answer votes, and are promoted when they have caught up (§4.2.1).',
  'RS-16': 'A leader replicates its own removal without counting itself, and steps down when it is committed (§4.2.2).',
  'RS-17': 'A removed member cannot raise the term of the others (§4.2.3).',
  'RS-18':
    'While leadership is transferred no proposals are taken. The target catches up and stands at once, or the transfer is given up (§3.10).',
  'RS-19':
    'A snapshot is received in checked chunks, can be resumed, and counts whole or not at all, while heartbeats go on (§5).',
  'RS-20':
    "The log behind a follower's snapshot is still there when the follower has installed it, however long that takes.",
  'RS-21': 'Log records have a checksum and a bounded length. A torn tail is cut; damage before it refuses the start.',
  'RS-22': 'Cutting the tail of the log is unambiguous, whenever a crash comes.',
  'RS-23': 'A failed fsync stops the member and is never tried again.',
  'RS-24': 'Space that runs out is noticed before a write is taken: puts are refused, reads and deletes go on.',
  'RS-25': 'No safety rests on clocks. Time is monotonic, and a leader that was suspended checks before it acts.',
  'RS-26':
    'Uncommitted bytes and unanswered messages are bounded in number and size, and clients are told when they are refused.',
  'RS-27': 'Heartbeats do not wait for the disk, and nothing holds the event loop for long.',
  'RS-28':
    'No lease ends before the time that its owner was told, whichever member leads and whatever a deposed leader decides. A lease that is not kept alive ends.',
  'RS-29':
    'A watcher is told every change of its keys from its revision on, in order and once, when it is committed; or that a part is compacted.',
  'RS-30':
    'A write is held against the users as they are when it is applied: a member that has not heard of a change cannot be used to get round it.',
} as const;

export type StatementId = keyof typeof statements;

/**
 * Deliberate differences from a statement's source. src/member/raft/README.md has those from the thesis, and
 * docs/internals/divergence.md those from today's etcd.
 */
export const differences: Partial<Record<StatementId, string>> = {
  'HR-01':
    "`Peers` is null in a snapshot on a member's own disk, which only that member reads. An archive has what hashicorp/raft writes for the same members.",
  'HR-04':
    'As HR-01. `raftsman archive convert` reads metadata of version 0, which have peers only, as hashicorp/raft does: peers are voters whose ids are their addresses, and the configuration has the index of the snapshot.',
  'HR-09':
    'Members of a new cluster begin with an archive from a shared store, without a leader. A member of a running cluster gets its snapshot from the leader, which alone knows that it is newer than what the member has.',
  'HR-16':
    'Requests that come while a snapshot is taken share the next one, which begins after all of them: a hundred requests cost two snapshots.',
  'HR-18':
    'The refusals (nothing applied, configuration not applied yet, an install under way) are one kind of error. They are passed on unwrapped, logged as information, and not counted as failures.',
  'HR-31': 'One histogram with a label for each step, in place of four metrics. Steps that fail are measured too.',
  'HR-32': 'A member reads its flags once. For new settings the operator replaces members one by one.',
  'HR-33':
    'Stricter when `raftsman archive convert` reads: `Size` must be right, and nothing may follow the JSON in `meta.json` (D19).',
  'HR-34':
    '`meta.json` has a checksum as well (`MetaCRC`; other readers ignore it, older files lack it), so that a damaged configuration is noticed.',

  'ES-04':
    'A stored snapshot that reaches far enough is opened instead; if it is damaged, a new one is taken. The wish of the first follower stands meanwhile and its log is kept. A failed attempt is logged once and repeated after 5 s at the earliest, since each reads a whole snapshot.',
  'ES-06': 'The caller that gets the snapshot streams it; the transport is not told.',
  'ES-07': 'The next follower also gets its turn when a broken connection has made no progress for 5 s.',
  'ES-10': 'Clearing a snapshot that is not in use throws; etcd panics.',
  'ES-11':
    'One that is being sent is not closed (ES-09): the log behind it is kept (RS-20), so that it is still of use.',
  'ES-16':
    'After a broken connection what arrived is kept for 60 s, and a stream of the same snapshot goes on there. Each frame has a checksum, and the whole is checked at the end.',

  'RA-04': 'A snapshot is of what is applied, with the index of that (ES-14): there is nothing to wait for.',
  'RA-10':
    'raftexample ends when the log cannot be compacted. Here HR-26 holds, and the next compaction makes up for it.',
  'RA-18':
    'An empty disk in a cluster that has formed is a lost member, not a new one, and does not start: it may have voted.',
  'RA-24': 'A snapshot is sent with the configuration of its own index; newer ones follow as entries.',

  'GR-01': 'There is no state for "waits for a snapshot": such a member is a follower, with its timer and its vote.',
  'GR-04':
    'Every member takes commands and forwards them; only moving the leader is refused. 50,000 proposals or 128 MiB wait, then clients are told `too many requests` (goraft: 256 commands).',
  'GR-05': 'The transport is part of the member: one that cannot listen, or has no name, does not start.',
  'GR-06':
    'The folder is that of HR-33. goraft has `log` and `snapshot/<term>_<index>.ss`, which `raftsman archive convert` reads and nothing writes.',
  'GR-07': 'A lock on the data directory, which the kernel drops with the process.',
  'GR-20': '5 s and two election timeouts, as in etcd; goraft has 1 s.',
  'GR-21':
    'Addresses in use are refused, and an unknown member is `member not found`. A member that removes itself answers, hands over and stops.',
  'GR-22': 'With a period of 1 s it is every one to two seconds, and only past the threshold.',
  'GR-24': 'There always is a state machine; goraft writes the byte 0 where there is none.',
  'GR-26': 'Two are kept: when a snapshot is durable, the one before last goes.',
  'GR-27':
    'Read and never written: base64 in JSON can be neither streamed nor resumed, and a checksum in front has to be written before the content is known.',
  'GR-29': "What a follower received is the leader's snapshot, byte for byte; it saves none of its own.",
  'GR-31':
    'Stricter than goraft. The newest file is found by number, not by text. A damaged one fails with file and reason and names the older ones, none of which is taken unasked. One whose name and content disagree on term and index is refused, and so is index 0; term 0 is accepted, which goraft writes before its first election.',
  'GR-32':
    'Only the unfinished last write is cut, which was never acknowledged. Damage before it, and a missing, swapped or shortened segment, stop the start with file and offset.',

  'NS-04': 'Written under another name, synced, then renamed; a reader opens the file.',
  'NS-06':
    'There is no snapshot that is nil: what could not be taken is an error. Reading past the end gives nothing, and ending twice is no error.',
  'NS-07': 'The error has a code (`ARCHIVE_…`), and a sentence with file and position.',
  'NS-09': "What Go's readers let pass is refused: a second, empty gzip member, and a wrong `Size` (D19).",
  'NS-20':
    "A new cluster begins with the archive. Index and configuration are the new cluster's own, revisions of keys are the archive's. The old cluster and its disks stay.",
  'NS-22':
    '`meta.json` is read up to 1 MiB, since Consul and Nomad write it without a limit. Ours are smaller than 8 KiB, except those converted from Consul and Nomad.',

  D1: 'See also RA-18.',
  D6: 'See GR-01.',
  D8: 'A good `.ss` file with the tail of a longer one behind it is refused, and the error says where the good part ends.',
  D10: 'Followers may have the entry on disk, and so commit it, before the leader has.',
  D11: 'A client may ask for a local read (`serializable`).',
  D17: 'A slice is 64 KiB; `make bench ARGS=pause` prints the longest pause.',
};

/** Questions on which the sources disagree: what each of them says, and what Raftsman does. */
export const disagreements: readonly (readonly [question: string, sources: string, here: string])[] = [
  [
    'when is a snapshot due',
    'HR-12: log ≥ threshold; RA-02: applied > threshold',
    'With a period (`log.snapshotPeriodSeconds`, default 120) the rule of HR-12, looked at every one to two periods. With a period of 0 that of RA-02, looked at whenever entries were applied (RA-03). Beside both, once the log has grown by as much as the last snapshot had, from 16 to 128 MiB, or by a quarter of a larger state (RA-23)',
  ],
  ['threshold', 'hashicorp/raft 8192, raftexample 10000', 'operator 8192, flag 10000, as their users expect'],
  ['entries that stay in the log', 'GR-02 200, RA-09 10000, HR-32 10240, etcd 3.6 5000', 'operator 10240, flag 5000'],
  ['shortest period', 'HR-32: 5 ms', 'flag 5 ms, operator 1 s; 0 for "whenever entries were applied"'],
  [
    'name of a snapshot',
    'HR-33 `term-index-milliseconds`, ES-17 `%016x.db`, GR-06 `term_index.ss`',
    'that of HR-33, for received ones as well. Numbers are compared, so that leading zeros do not matter (D4)',
  ],
  [
    'how many are kept',
    "HR-34 `retain`, ES-02 one to send, GR-26 one, etcd's server 5",
    'two on disk, so that a damaged newest one is survived; one held for sending',
  ],
  [
    'a snapshot that is there already',
    'ES-18: an error',
    'cannot be: names have the time in them, and the rename fails rather than replaces (D16)',
  ],
  [
    'a failed snapshot',
    'RA-05: the process ends; HR-14: logged',
    'logged, counted, tried again after a pause. Failing to record one in the log, or to install one from the leader, ends the process (D18)',
  ],
  [
    'a request that makes no sense for the state',
    'ES-10, RA-16: panic',
    'an error with a code. Those that mean a bug of ours stop the member; those that a peer can cause never do',
  ],
  [
    'the words of errors',
    'each its own',
    'those of hashicorp/raft for snapshots (HR-18 to HR-26), those of etcd for whatever a client sees, since clients compare them (GR-04, GR-20)',
  ],
];

/**
 * Files that implement a statement without naming it in a comment. Those that name it are found automatically. Paths
 * are relative to src.
 */
export const places: Partial<Record<StatementId, readonly string[]>> = {
  'HR-07': ['member/storage/snapshots.ts'],
  'HR-09': ['member/state/seed-from-archive.ts', 'archives/stores/store.ts'],
  'HR-10': ['member/snapshots/snapshotter.ts', 'member/mvcc/snapshot.ts'],
  'HR-13': ['member/snapshots/snapshotter.ts'],
  'HR-15': ['member/snapshots/snapshotter.ts'],
  'HR-17': ['member/snapshots/snapshotter.ts'],
  'HR-21': ['member/snapshots/snapshotter.ts'],
  'HR-22': ['member/snapshots/snapshotter.ts', 'member/storage/snapshots.ts'],
  'HR-23': ['member/storage/snapshots.ts'],
  'HR-24': ['member/snapshots/snapshotter.ts'],
  'HR-26': ['member/snapshots/snapshotter.ts'],
  'HR-31': ['member/serve/member-metrics.ts', 'member/snapshots/snapshotter.ts'],
  'ES-02': ['member/snapshots/snapshot-outbox.ts'],
  'ES-05': ['member/snapshots/snapshot-outbox.ts'],
  'ES-06': ['member/snapshots/snapshot-outbox.ts'],
  'ES-07': ['member/raft/replication.ts', 'member/snapshots/snapshot-sender.ts'],
  'ES-15': ['member/snapshots/snapshotter.ts', 'member/snapshots/snapshot-sender.ts'],
  'ES-17': ['member/storage/snapshots.ts'],
  'ES-18': ['member/storage/snapshots.ts'],
  'ES-19': ['member/storage/snapshots.ts'],
  'ES-22': ['member/storage/snapshots.ts'],
  'RA-01': ['member/raft/raft.ts', 'member/storage/snapshots.ts'],
  'RA-04': ['member/run/apply-queue.ts', 'member/snapshots/snapshotter.ts'],
  'RA-05': ['member/snapshots/snapshotter.ts'],
  'RA-06': ['member/raft/raft.ts'],
  'RA-08': ['member/raft/raft.ts'],
  'RA-10': ['member/snapshots/snapshots.ts', 'member/raft/log.ts'],
  'RA-11': ['member/snapshots/snapshotter.ts'],
  'RA-12': ['member/raft/replication.ts'],
  'RA-13': ['member/run/raft-driver.ts', 'member/raft/following.ts'],
  'RA-14': ['member/raft/raft.ts', 'member/raft/validation.ts'],
  'RA-15': ['member/run/apply-queue.ts'],
  'RA-16': ['member/raft/following.ts'],
  'RA-17': ['member/storage/recover.ts', 'member/raft/settings.ts'],
  'RA-20': ['member/raft/settings.ts', 'member/raft/core.ts'],
  'RA-21': ['member/start/bootstrap.ts', 'member/raft/settings.ts'],
  'RA-22': ['member/mvcc/snapshot.ts', 'member/mvcc/restore.ts'],
  'RA-24': ['member/raft/raft.ts', 'member/run/apply-queue.ts'],
  'RA-25': ['member/raft/settings.ts', 'member/raft/progress.ts', 'member/flags/node-options.ts'],
  'GR-01': ['member/raft/types.ts'],
  'GR-02': ['member/raft/settings.ts'],
  'GR-03': ['member/flags/node-options.ts', 'member/raft/settings.ts'],
  'GR-04': ['etcd/errors.ts', 'member/run/proposals.ts'],
  'GR-05': ['member/flags/node-options.ts', 'member/raft/settings.ts'],
  'GR-07': ['member/storage/data-dir.ts', 'member/start/bootstrap.ts'],
  'GR-15': ['member/raft/election.ts'],
  'GR-19': ['member/raft/serving.ts', 'member/run/proposals.ts'],
  'GR-20': ['member/run/proposals.ts'],
  'GR-21': ['member/serve/membership.ts'],
  'GR-22': ['member/snapshots/snapshotter.ts'],
  'GR-23': ['member/raft/raft.ts', 'member/snapshots/snapshotter.ts'],
  'GR-24': ['member/raft/raft.ts', 'member/mvcc/snapshot.ts'],
  'GR-25': ['member/raft/compaction.ts'],
  'GR-26': ['member/storage/snapshots.ts'],
  'GR-29': ['member/raft/following.ts', 'member/raft/raft.ts'],
  'GR-32': ['member/storage/segment.ts', 'member/storage/replay.ts'],
  'NS-02': ['archives/format/write.ts', 'archives/format/verify.ts'],
  'NS-03': ['archives/format/write.ts', 'archives/format/file.ts'],
  'NS-04': ['archives/format/file.ts', 'archives/format/write.ts'],
  'NS-06': ['archives/format/write.ts'],
  'NS-07': ['archives/format/types.ts'],
  'NS-12': ['archives/format/file.ts', 'member/state/seed-from-archive.ts'],
  'NS-18': ['archives/format/verify.ts', 'archives/format/meta.ts'],
  'NS-20': ['member/state/seed-from-archive.ts', 'member/raft/core.ts'],
  D1: ['member/raft/raft.ts', 'member/raft/election.ts', 'member/run/raft-driver.ts'],
  D4: ['member/storage/snapshots.ts'],
  D6: ['member/raft/following.ts'],
  D7: ['member/snapshots/snapshotter.ts'],
  D8: ['member/storage/disk.ts', 'member/storage/snapshots.ts', 'archives/stores/volume/volume.ts'],
  D13: ['member/raft/raft.ts'],
  D14: ['member/storage/snapshots.ts'],
  D17: ['member/snapshots/snapshotter.ts', 'member/mvcc/snapshot.ts'],
  'RS-01': ['member/raft'],
  'RS-02': ['member/raft/replication.ts'],
  'RS-03': ['member/raft/raft.ts', 'member/run/raft-driver.ts'],
  'RS-04': ['member/raft/replication.ts'],
  'RS-05': ['member/raft/persists.ts'],
  'RS-06': ['member/raft/election.ts', 'member/raft/raft.ts'],
  'RS-07': ['member/raft/replication.ts', 'member/raft/election.ts'],
  'RS-08': ['member/raft/election.ts', 'member/raft/replication.ts'],
  'RS-09': ['member/raft/reads.ts', 'member/raft/serving.ts', 'member/run/pending-reads.ts'],
  'RS-10': ['member/raft/reads.ts', 'member/raft/settings.ts'],
  'RS-11': ['member/mvcc/store.ts', 'member/run/proposals.ts'],
  'RS-12': ['member/run/proposals.ts'],
  'RS-13': ['member/raft/membership.ts', 'member/raft/serving.ts'],
  'RS-14': ['member/raft/configuration.ts', 'member/raft/membership.ts'],
  'RS-15': ['member/raft/configuration.ts', 'member/raft/election.ts'],
  'RS-16': ['member/raft/replication.ts'],
  'RS-17': ['member/raft/election.ts'],
  'RS-18': ['member/raft/transfer.ts', 'member/raft/election.ts'],
  'RS-19': ['member/snapshots/snapshot-receiver.ts', 'member/snapshots/snapshot-sender.ts', 'member/raft/following.ts'],
  'RS-20': ['member/raft/replication.ts', 'member/raft/progress.ts'],
  'RS-21': ['member/storage/wal.ts', 'member/storage/segment.ts', 'member/storage/record.ts'],
  'RS-22': ['member/storage/wal.ts', 'member/storage/replay.ts'],
  'RS-23': ['member/storage/wal.ts', 'member/run/raft-driver.ts'],
  'RS-24': ['member/serve/quota.ts', 'member/state/alarms.ts', 'member/serve/disk-space.ts', 'member/storage/wal.ts'],
  'RS-25': ['member/run/raft-driver.ts', 'member/raft/reads.ts'],
  'RS-26': ['member/raft/serving.ts', 'member/raft/progress.ts', 'member/peers/peer-link.ts'],
  'RS-27': ['member/run/raft-driver.ts', 'member/mvcc/snapshot.ts'],
  'RS-28': ['member/serve/lease/lessor.ts', 'member/state/kv.ts'],
  'RS-29': ['member/serve/watch/watch-hub.ts', 'member/mvcc/history.ts'],
  'RS-30': ['member/state/users/users.ts', 'member/state/kv.ts', 'member/state/kv-entries.ts'],
};
