/** What the members of one engine run, as pure functions: no connection, no clock, no request. */
import type { EngineType, RaftClusterSpec } from '../api/cluster.ts';
import type { KeepAside, Lineage } from '../base/lineage.ts';
import type { Container, ContainerWith, EnvVar, SecurityContext, Volume, VolumeMount } from '../kube/shapes.ts';

/** The operator's settings for the images of pods. */
export interface EngineSettings {
  /** The operator's own image: Jobs, helping containers and members of the embedded engine run it. */
  readonly image: string;
  readonly imagePullPolicy: 'Always' | 'IfNotPresent' | 'Never';
  /** Replaces the profile's `repository`. */
  readonly repositories?: Readonly<Partial<Record<EngineType, string>>>;
}

/** The archive from which members start until the cluster has formed, and how a container of our image reaches it. */
export interface MemberArchive {
  readonly key: string;
  /** SHA-256 in hex. */
  readonly checksum?: string;
  /** The revision that its data are taken back to. Absent: they stay as they are. */
  readonly until?: number;
  /** The folder of the archived changes that lead from the archive to `until`. */
  readonly changes?: string;
  /** The index at which the log of a new etcd begins (`indexAt`). All members must get the same. */
  readonly index?: number | undefined;
  /** A new cluster begins without the archive's leases of at most so many seconds. All members must get the same. */
  readonly leaseLimit?: number | undefined;
  /** The revision at which a new cluster begins. Absent: `restoredRevision`. */
  readonly firstRevision?: number | undefined;
  /** The Secret whose password root gets in the restored data. Absent: root keeps its own. */
  readonly rootSecret?: string | undefined;
  /** It is restored after the loss of all disks. */
  readonly isForEmptyDisks?: boolean | undefined;
  readonly env: readonly EnvVar[];
  readonly volumeMounts: readonly VolumeMount[];
  readonly volumes: readonly Volume[];
}

export interface MemberInput {
  readonly spec: RaftClusterSpec;
  readonly settings: EngineSettings;
  /** The member's stable address: a host name with `$(POD_NAME)` in it. */
  readonly host: string;
  readonly token: string;
  /** The name of the ConfigMap that holds the result of `writeConfig`. */
  readonly config: string;
  /** The name of the disk's volume. */
  readonly disk: string;
  readonly containerSecurityContext: SecurityContext;
  /** Absent: plain text. */
  readonly tls?: MemberTls;
  readonly archive?: MemberArchive;
  /** Which history the members' data are of. Absent: the cluster's first. */
  readonly lineage?: Lineage;
  /** A survivor starts only to apply its log (`appliesLogFirst`). Its pod is replaced after that. */
  readonly onlyApplies?: boolean;
}

/** The folders where certificates (tls.crt, tls.key, ca.crt) are mounted. The caller adds the mounts. */
export interface MemberTls {
  readonly server: string;
  readonly peer: string;
  /** A host name in every peer's certificate. Present where the issuer also issues certificates to others. */
  readonly peerHost?: string;
}

/** What members have to know of their cluster whenever they start. */
export interface ClusterConfig {
  /** All members have once served together: from then on an empty disk is a lost member. */
  readonly formed: boolean;
  /** All members. A member without data asks the others who it is. */
  readonly members: readonly { readonly name: string; readonly host: string }[];
  /** The names of members that may start on an empty disk although the cluster has formed. */
  readonly joining: readonly string[];
  /** Members speak TLS. */
  readonly secured: boolean;
  readonly lineage?: Lineage;
  /** Members may begin that lineage on empty disks. */
  readonly mayBeginEmpty?: boolean | undefined;
  /** Which data of earlier lineages members keep. */
  readonly keepAside?: KeepAside;
}

/** What the ConfigMap of a cluster says. */
export interface StoredConfig {
  readonly formed: boolean;
  /** Their names, if there are any. */
  readonly members?: readonly string[];
  /** Absent if there is none, or none that this version understands. */
  readonly lineage?: Lineage;
  readonly keepAside?: KeepAside;
  /**
   * A stored ConfigMap may have this in place of `keepAside`: until when all data of earlier lineages are kept. RFC
   * 3339.
   */
  readonly keepAsideUntil?: string;
}

/** Parts of a member's pod template. */
export interface MemberParts {
  /** The member's container, without what `restore` adds. */
  readonly container: ContainerWith<'args'>;
  /**
   * More arguments and variables for that container. They alone are no reason to replace a member: it gets them when it
   * is replaced for another reason. Variables that the container already has do not change. A flag replaces one of the
   * same name.
   */
  readonly late: {
    readonly args: readonly string[];
    readonly env?: readonly EnvVar[];
    /** Unlike `env`, these replace variables of the same name from the pod's template. */
    readonly overrides?: readonly EnvVar[];
  };
  readonly initContainers: readonly Container[];
  /** Only with `archive`: what is added until the cluster has formed. Its init containers replace the others. */
  readonly restore?: {
    readonly args: readonly string[];
    readonly env?: readonly EnvVar[];
    readonly initContainers: readonly Container[];
    readonly volumes: readonly Volume[];
  };
}

export type VersionChange =
  | { readonly kind: 'same' }
  | { readonly kind: 'patch' | 'minor' }
  /**
   * To the previous minor version, `to`, such as `3.6`. All members first convert their data to its format: see
   * Engine.downgrade. A member of the older version can start only after every status reports that format.
   */
  | { readonly kind: 'downgrade'; readonly to: string }
  /** Members do not tell their release: only their image does. */
  | { readonly kind: 'unknown' }
  /** `reason`: a sentence for people, with what to do instead. */
  | { readonly kind: 'refused'; readonly reason: string };

/** Why a container ended, read from its last words. */
export interface Crash {
  /** One line for people. */
  readonly text: string;
  /**
   * Why the member cannot start again as it is. lost: its data are gone. empty: its disk holds nothing, and no other
   * member could say whether it ever did. corrupt: its data cannot be used. removed: the cluster has removed this
   * member.
   */
  readonly verdict?: 'lost' | 'empty' | 'corrupt' | 'removed';
  /**
   * It ended as a removed member does. But it ends in the same way when Kubernetes stops it, so this alone proves
   * nothing.
   */
  readonly mayBeRemoved?: boolean;
  /** The last words do not tell why it ended, but the disk may. The init container examines the disk. */
  readonly unexplained?: boolean;
  /** It could not write, because its volume is mounted read-only. */
  readonly isReadOnly?: boolean;
  /**
   * Its committed entries contradict its leader's. This is no verdict: its disk may have the only copy of acknowledged
   * writes.
   */
  readonly isDiverged?: boolean;
}

export interface EngineProfile {
  /** The ports of members. The container's ports have these names, for Services and probes. */
  readonly ports: { readonly client: number; readonly peer: number; readonly metrics: number };
  /** What members run when the spec names neither version nor image. */
  readonly defaultVersion: string;
  /** Whether the text has the form of this engine's versions. */
  isVersion(text: string): boolean;
  /** Where the public image of its members comes from, without a tag. Absent: they run the operator's own. */
  readonly repository?: string;
  /** The image that members run. */
  image(engine: RaftClusterSpec['engine'], settings: EngineSettings): string;
  /** The problems of the spec for this engine that the API server could not see, one sentence each. */
  problems(engine: RaftClusterSpec['engine']): readonly string[];
  /**
   * Warnings about a spec that members can run, one sentence each: a field has no effect, or the release has a known
   * fault.
   */
  warnings(engine: RaftClusterSpec['engine']): readonly string[];
  /**
   * The known fault of a release that members run, and what to do: a text for people. `users`: whether users are on.
   */
  faultIn(release: string, users: boolean): string | undefined;
  /**
   * Whether a member of version `from` may run `to`. `running`: the versions of all members, where they differ: as long
   * as one runs the old version, the others can go back to it.
   */
  versionChange(from: string, to: string, running?: readonly string[]): VersionChange;
  /**
   * The version for a cluster that is restored from an archive of members of version `archived`, when its spec names
   * neither version nor image. Undefined: the default.
   */
  restoredVersion(archived: string): string | undefined;
  /**
   * Why members of version `target` cannot start with data of members of version `archived`, and what to do: for
   * people.
   */
  cannotRestore(archived: string, target: string): string | undefined;
  member(input: MemberInput): MemberParts;
  /** Whether the container that `member` once made serves clients without TLS. */
  speaksPlainText(container: Pick<Container, 'args'>): boolean;
  /**
   * The data of the cluster's ConfigMap, in the engine's own words. Members read it through their environment, so that
   * a restarted container sees new values although its pod stays as it is.
   */
  writeConfig(config: ClusterConfig): Readonly<Record<string, string>>;
  readConfig(data: Readonly<Record<string, string>>): StoredConfig;
  /** Whether running members reload the CAs that they trust. Members of every engine reload their own certificates. */
  readonly reloadsTrust: boolean;
  /**
   * Whether the survivor of a lost majority needs a start of its own to apply its log. Before its next start, it then
   * compares its new data with the old ones on its disk. Otherwise one start does all, and the operator compares the
   * data.
   */
  readonly appliesLogFirst: boolean;
  /**
   * How many learners a cluster may have at once when all its members run this version. Each member checks the limit
   * when it applies a change of members, so that all must have the same one.
   */
  maxLearners(version: string): number;
  /** The size of a member that its quota limits. */
  readonly quotaBounds: 'sizeBytes' | 'sizeInUseBytes';
  /**
   * The free bytes that a member's volume needs to make and start the data of a new lineage. `sizeBytes`: the size of
   * the state that they are made of, as `MemberStatus.sizeBytes` or an archive's facts give it. A state of the embedded
   * engine grows when it becomes one of etcd, mostly to less than twice its size: that is not counted here.
   */
  bytesToRenew(sizeBytes: number, fromArchive: boolean): number;
  /**
   * What a member needs to start and to get its leader's snapshot, as `make sizing` measures it: memory for each of
   * `Engine.countVersions`, and a multiple of its data on the disk.
   */
  readonly needs: {
    readonly bytesPerVersion: number;
    readonly copiesOnDisk: number;
    /** The member crashes on a full disk, and raises no alarm before. */
    readonly endsOnFullDisk?: true;
    /** How many entries the log has in memory, and what they take. Absent if the member limits its log by bytes. */
    sizeLog?(
      spec: Pick<RaftClusterSpec, 'engine' | 'log'>,
      valueBytes: number,
    ): { readonly entries: number; readonly memoryBytes: number; readonly diskBytes: number };
  };
  /**
   * The revision at which a restored cluster holds exactly the archive's data. `archive`: the archive's own revision.
   */
  restoredRevision(archive: number): number;
  /**
   * The hash that members give at the revision `raised`, where their data were taken back, and everything before it is
   * compacted. `records`: the `recordsHash` of the state that they were made of.
   */
  raisedHash(records: number, raised: number): number;
  /** Reads why a container ended. `message`: its termination message or the end of its log. */
  crash(message: string | undefined, exitCode?: number): Crash;
}
