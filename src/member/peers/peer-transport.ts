/** Messages to and from the other members. What comes in is checked. What is not valid is counted, and logged once. */
import { randomUUID } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { Log } from '../../base/log.ts';
import { listenOn } from '../../etcd/listening.ts';
import { NodeError } from '../flags/node-error.ts';
import { hostAndPort, isSecure } from '../flags/urls.ts';
import type { MemberId } from '../raft/types.ts';
import {
  dial,
  type Hello,
  type HelloAnswer,
  type JoinAnswer,
  type JoinRequest,
  type Meeting,
  type No,
  parseHello,
  protocolVersion,
  type Welcome,
} from './hello.ts';
import { type Caller, IdClaims } from './id-claims.ts';
import type { Party } from './judge-claim.ts';
import type { ReloadingCertificates } from './member-certificates.ts';
import { decodeMessage, encodeMessage, type WireMessage } from './message-codec.ts';
import { NameLookups } from './name-lookups.ts';
import { OnceLog } from './once-log.ts';
import { Channel, controlOf } from './peer-channel.ts';
import { FrameError } from './peer-frames.ts';
import { Lanes } from './peer-lanes.ts';
import type { Link } from './peer-link.ts';
import { secureServer } from './tls-connections.ts';

export interface TransportHandlers {
  readonly onMessage: (message: WireMessage) => void;
  /** Messages now go both ways. */
  readonly onUp: (peer: MemberId, welcome: Welcome) => void;
  /** Messages do not go both ways any more. May be called more than once. */
  readonly onDown: (peer: MemberId) => void;
  /** No process listens any more where the peer did. May be called more than once. */
  readonly onEnded: (peer: MemberId) => void;
  /** A member wants to send a snapshot on this channel. */
  readonly onSnapshot: (from: MemberId, channel: Channel) => void;
  /** A member wants to ask about leases on this channel. */
  readonly onLeases: (channel: Channel) => void;
  /** Whether the replicated member list shows that this member has taken part. */
  readonly knows: (member: MemberId) => boolean;
  readonly wasRemoved: (member: MemberId) => boolean;
  /** Another member says that this one was removed. */
  readonly onRemoved: (by: MemberId) => void;
  /** A member without data asks for its id. */
  readonly onJoin: (request: JoinRequest) => Promise<JoinAnswer>;
}

export interface TransportSelf {
  readonly clusterId: string;
  readonly memberId: MemberId;
  /** Where the other members reach it. */
  readonly peerUrls: readonly string[];
  /** Needed to listen at https URLs. */
  readonly certificates?: ReloadingCertificates | undefined;
}

export type Peers = ReadonlyMap<MemberId, readonly string[]>;

export interface TransportCounters {
  badFrames: number;
  droppedMessages: number;
  refusedConnections: number;
  /** Connections that were refused because another process is the member whose ID they claim. */
  idConflicts: number;
}

interface Outgoing {
  readonly lanes: Lanes;
  readonly urls: readonly string[];
  readonly lookups: NameLookups;
  /** These never use the address from which a process has connected: that may be a copy. */
  readonly strictLookups: NameLookups;
}

const greetingWithinMs = 5000;
const probeWithinMs = 1500;
/** How many members that this one does not know yet may send to it: more than can join between two appends. */
const maxStrangers = 16;

const count = (bytes: Map<MemberId, number>, member: MemberId, more: number): void =>
  void bytes.set(member, (bytes.get(member) ?? 0) + more);

export class PeerTransport {
  readonly counters: TransportCounters = { badFrames: 0, droppedMessages: 0, refusedConnections: 0, idConflicts: 0 };
  /** Bytes of messages to and from each member. */
  readonly sentBytes = new Map<MemberId, number>();
  readonly receivedBytes = new Map<MemberId, number>();
  #self: TransportSelf;
  readonly #handlers: TransportHandlers;
  readonly #log: Log;
  /** To `#peers`, and to members that dialled this one but are not known to it yet. */
  readonly #links = new Map<MemberId, Outgoing>();
  #peers: Peers = new Map();
  readonly #used = new Set<Link>();
  /** What each peer answered when this member connected to it. */
  readonly #welcomes = new Map<MemberId, Welcome>();
  /** Connections on which a peer sends. */
  readonly #hearing = new Map<MemberId, Caller>();
  /** Connections on which a peer sends urgent messages. Each ends with the one in `#hearing`. */
  readonly #hearingUrgent = new Map<MemberId, Channel>();
  /** The address from which each peer last connected. */
  readonly #seen = new Map<MemberId, string>();
  /** The URLs that each peer has named in its greeting, while its connection lasts. */
  readonly #announced = new Map<MemberId, readonly string[]>();
  readonly #servers: Server[] = [];
  readonly #incoming = new Set<Channel>();
  readonly #complaints: OnceLog;
  readonly #process = randomUUID();
  readonly #claims = new IdClaims({
    holderOf: (id) => this.#hearing.get(id),
    linkedOf: (id) => this.#linked(id),
    askUrl: (id, givenUp) => this.#askUrl(id, givenUp),
  });

  constructor(self: TransportSelf, handlers: TransportHandlers, log: Log) {
    this.#self = self;
    this.#handlers = handlers;
    this.#log = log;
    this.#complaints = new OnceLog(log);
  }

  /** Listens. Rejects with NODE_LISTEN_FAILED. */
  async start(listenUrls: readonly string[]): Promise<void> {
    for (const url of listenUrls) {
      try {
        const [servers] = await listenOn(() => this.#server(url), hostAndPort(url));
        this.#servers.push(...servers);
      } catch (error) {
        const why = `cannot listen for members on ${url}: ${(error as Error).message}`;
        throw new NodeError('NODE_LISTEN_FAILED', why, 1, error);
      }
    }
  }

  /** Sets where the others reach this member. If that has changed, the next `connect` greets them again. */
  announce(peerUrls: readonly string[]): void {
    if (peerUrls.toSorted().join() === this.#self.peerUrls.toSorted().join()) return;
    this.#self = { ...this.#self, peerUrls };
    for (const id of this.#links.keys()) if (this.#peers.has(id)) this.#unlink(id);
  }

  /**
   * Sets who the other members are. Dials those that are new or have moved, and closes the links to those that are
   * gone.
   */
  connect(peers: Peers): void {
    this.#peers = peers;
    for (const id of this.#links.keys()) {
      const visits = this.#hearing.has(id) && !this.#handlers.wasRemoved(id);
      if (!peers.has(id) && !visits) this.#unlink(id);
    }
    for (const [id, urls] of peers) this.#link(id, urls);
  }

  /** Sent with the next `flush`. False: the message is dropped, because there is no connection or it is stuck. */
  send(message: WireMessage): boolean {
    const link = this.#links.get(message.to)?.lanes.linkFor(message.type);
    if (!link?.takes) {
      this.counters.droppedMessages++;
      return false;
    }
    const frame = encodeMessage(message);
    link.send(frame);
    count(this.sentBytes, message.to, frame.length);
    this.#used.add(link);
    return true;
  }

  flush(): void {
    for (const link of this.#used) link.flush();
    this.#used.clear();
  }

  /** Members with which messages go both ways. */
  connected(): MemberId[] {
    return [...this.#hearing.keys()].filter((id) => this.#welcomes.has(id));
  }

  /** A connection of its own for one snapshot. */
  openSnapshotChannel(to: MemberId): Promise<Channel> {
    return this.#open(to, 'snapshot');
  }

  /** A connection of its own for questions about leases. Fails at once for a member that is out of reach. */
  async openLeaseChannel(to: MemberId): Promise<Channel> {
    if (!this.#welcomes.has(to)) throw new Error(`there is no connection to member ${to}`);
    return this.#open(to, 'leases');
  }

  async #open(to: MemberId, purpose: Meeting['purpose']): Promise<Channel> {
    const outgoing = this.#links.get(to);
    if (!outgoing?.lanes.url) throw new Error(`it is not known where member ${to} is reached`);
    const { lanes, lookups } = outgoing;
    const { channel } = await dial(lanes.url, this.#meeting(to, purpose), 5000, this.#self.certificates, lookups);
    return channel;
  }

  async close(): Promise<void> {
    for (const { lanes } of this.#links.values()) lanes.close();
    for (const channel of this.#incoming) channel.close();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #meeting(to: MemberId, purpose: Meeting['purpose']): Meeting {
    const { clusterId, memberId: from, peerUrls } = this.#self;
    return { purpose, clusterId, from, to, peerUrls, process: this.#process };
  }

  #linked(id: MemberId): Party | undefined {
    const welcome = this.#welcomes.get(id);
    const address = this.#links.get(id)?.lanes.address;
    return welcome && address !== undefined ? { address, process: welcome.process } : undefined;
  }

  #askUrl(id: MemberId, givenUp: AbortSignal): Promise<Party> {
    const { urls = [], strictLookups } = this.#links.get(id) ?? {};
    const meeting = this.#meeting(id, 'probe');
    const { certificates } = this.#self;
    return Promise.any(
      urls.map(async (url) => {
        const { channel, welcome } = await dial(url, meeting, probeWithinMs, certificates, strictLookups, givenUp);
        const { address } = channel;
        channel.close();
        return { address, process: welcome.process };
      }),
    );
  }

  #link(id: MemberId, urls: readonly string[]): void {
    const known = this.#links.get(id);
    if (known?.urls.join() === urls.join()) return;
    if (known) this.#unlink(id);
    const lookups = new NameLookups(() => this.#seen.get(id));
    const lanes = new Lanes({
      meeting: this.#meeting(id, 'messages'),
      urls,
      announced: () => this.#announced.get(id),
      certificates: this.#self.certificates,
      log: this.#log,
      lookups,
      onUp: (welcome) => {
        this.#welcomes.set(id, welcome);
        // A copy may have connected while there was nothing to compare it with. It dials again, and is judged then.
        const holder = this.#hearing.get(id);
        if (holder && holder.process !== welcome.process) holder.channel.close();
        else this.#bothWays(id);
      },
      onDown: () => this.#down(id),
      onEnded: () => this.#handlers.onEnded(id),
      onRefused: (error) => {
        if (error.why === 'removed') this.#handlers.onRemoved(id);
      },
    });
    this.#links.set(id, { lanes, urls, lookups, strictLookups: new NameLookups() });
  }

  /** Closes the link. A member that was removed from the cluster is told so first: nothing else may ever tell it. */
  #unlink(id: MemberId): void {
    const { lanes } = this.#links.get(id)!;
    this.#links.delete(id);
    this.#seen.delete(id);
    if (!this.#peers.has(id)) this.#claims.forget(id);
    if (this.#handlers.wasRemoved(id)) lanes.closeWith({ removed: true });
    else lanes.close();
    if (this.#welcomes.has(id)) this.#down(id);
  }

  #down(id: MemberId): void {
    this.#welcomes.delete(id);
    this.#handlers.onDown(id);
  }

  #server(url: string): Server {
    const onConnection = (socket: Socket): void => this.#accept(socket);
    const { certificates } = this.#self;
    if (!isSecure(url) || !certificates) return createServer(onConnection);
    const onRefused = (address: string, reason: string): void => {
      this.counters.refusedConnections++;
      this.#complaints.warn('refused a connection', { address, reason });
    };
    return secureServer({ certificates, onConnection, onRefused });
  }

  #accept(socket: Socket): void {
    const from = `${socket.remoteAddress}`;
    // A stranger has to greet in time: its signs of life alone do not keep the connection open.
    const timer = setTimeout(() => channel.close(new FrameError('no greeting came')), greetingWithinMs);
    const channel = new Channel(socket, {
      onPayload: (payload) => {
        clearTimeout(timer);
        this.#greet(channel, parseHello(controlOf(payload)), from);
      },
      onClose: (error) => {
        clearTimeout(timer);
        this.#closed(channel, error, from);
      },
    });
    this.#incoming.add(channel);
  }

  #greet(channel: Channel, hello: Hello, address: string): void {
    // Nothing that it sends counts until it is welcome.
    channel.handOver({ onPayload: () => {}, onClose: (error) => this.#closed(channel, error, address) });
    const answer = (last: HelloAnswer | JoinAnswer): void => {
      channel.sendControl(last);
      channel.end();
    };
    const objection = this.#objection(hello);
    if (objection !== undefined) {
      this.counters.refusedConnections++;
      const from = hello.purpose === 'join' ? hello.name : hello.from;
      this.#complaints.warn('refused a connection', { address, from, reason: objection.reason });
      answer(objection);
      return;
    }
    if (hello.purpose === 'join') {
      void this.#handlers.onJoin(hello).then(answer);
      return;
    }
    const { from, purpose, process = '' } = hello;
    const caller = { channel, address: channel.address, process };
    const refuse = (keptAddress: string): void => answer(this.#conflict(from, keptAddress, caller.address));
    if (purpose === 'messages') {
      const admit = (atUrl: Party | undefined): void => {
        if (atUrl) this.#leaveOtherProcess(from, atUrl);
        this.#welcome(caller, hello);
      };
      this.#claims.judge(from, caller, { admit, refuse });
      return;
    }
    const keptAddress = purpose === 'probe' ? undefined : this.#claims.findKeptAgainst(from, caller);
    if (keptAddress !== undefined) refuse(keptAddress);
    // The main connection has just ended, and the peer will dial both again.
    else if (purpose === 'urgent' && !this.#hearing.has(from)) channel.close();
    else this.#welcome(caller, hello);
  }

  #conflict(member: MemberId, keptAddress: string, refusedAddress: string): No {
    this.counters.idConflicts++;
    this.#complaints.warn(
      'two processes claim the ID of one member: stop the refused one, which may run on a duplicate of its disk',
      { member, keptAddress, refusedAddress },
    );
    return { ok: false, reason: `another process is member ${member}, at ${keptAddress}` };
  }

  /**
   * Dials again if the link leads to another process than the peer's URL does: to one that has vanished, or to a copy.
   */
  #leaveOtherProcess(id: MemberId, atUrl: Party): void {
    const linked = this.#linked(id);
    const urls = this.#links.get(id)?.urls;
    if (!linked || !urls || linked.process === atUrl.process) return;
    this.#unlink(id);
    this.#link(id, urls);
  }

  #welcome(caller: Caller, { from, purpose, peerUrls }: Meeting): void {
    const { channel } = caller;
    const onClose = (error: Error | undefined): void => {
      if (this.#hearing.get(from) === caller) this.#silent(from);
      if (this.#hearingUrgent.get(from) === channel) this.#hearingUrgent.delete(from);
      this.#closed(channel, error, from);
    };
    const onPayload = (payload: Buffer): void => this.#hear(payload, from);
    channel.handOver({ onClose, onPayload: purpose === 'messages' || purpose === 'urgent' ? onPayload : () => {} });
    const welcome: HelloAnswer = { ok: true, knowsYou: this.#handlers.knows(from), process: this.#process };
    // Without these two, a member of 0.11.0 would refuse leases and users, and open no link for heartbeats.
    channel.sendControl({ ...welcome, level: 3, takesUrgent: true });
    switch (purpose) {
      case 'messages':
        // A member has one connection for each purpose, so its earlier ones are of no use any more.
        this.#hearing.get(from)?.channel.close();
        this.#hearingUrgent.get(from)?.close();
        this.#hearing.set(from, caller);
        this.#seen.set(from, caller.address);
        this.#announced.set(from, peerUrls);
        // A member that this one does not know yet may be its leader, or want its vote.
        if (!this.#peers.has(from) && peerUrls.length > 0) this.#link(from, peerUrls);
        this.#bothWays(from);
        break;
      case 'urgent':
        this.#hearingUrgent.get(from)?.close();
        this.#hearingUrgent.set(from, channel);
        break;
      case 'snapshot':
        this.#handlers.onSnapshot(from, channel);
        break;
      case 'leases':
        this.#handlers.onLeases(channel);
        break;
      case 'probe':
        channel.end();
        break;
    }
  }

  #hear(payload: Buffer, from: MemberId): void {
    count(this.receivedBytes, from, payload.length);
    const control = controlOf(payload);
    if (control === undefined) this.#handlers.onMessage(decodeMessage(payload, from, this.#self.memberId));
    else if (control['removed'] === true) this.#handlers.onRemoved(from);
    else throw new FrameError('an unknown control frame');
  }

  /** The connection on which `from` sends has ended. All that came on it has been handled. */
  #silent(from: MemberId): void {
    this.#hearing.delete(from);
    // A late heartbeat would make a leader that has ended look alive.
    this.#hearingUrgent.get(from)?.close();
    this.#announced.delete(from);
    this.#handlers.onDown(from);
    if (!this.#peers.has(from) && this.#links.has(from)) this.#unlink(from);
  }

  #bothWays(peer: MemberId): void {
    const welcome = this.#welcomes.get(peer);
    if (welcome && this.#hearing.has(peer)) this.#handlers.onUp(peer, welcome);
  }

  #objection(hello: Hello): No | undefined {
    const { clusterId, memberId } = this.#self;
    const no = (reason: string): No => ({ ok: false, reason });
    if (hello.protocol !== protocolVersion)
      return no(`protocol ${hello.protocol}; this member speaks ${protocolVersion}`);
    if (hello.purpose === 'join') return undefined;
    if (hello.clusterId !== clusterId)
      return no(`cluster ${hello.clusterId}; this is a member of cluster ${clusterId}`);
    if (hello.to !== memberId) return no(`member ${hello.to} was meant; this is member ${memberId}`);
    // Without that ID, a copy of a member could take its place.
    if (hello.purpose !== 'probe' && !hello.process)
      return no(`Raftsman ${hello.version} is too old: it names no process ID`);
    if (hello.from === memberId) return no('it claims to be this very member');
    if (this.#handlers.wasRemoved(hello.from))
      return { ...no(`member ${hello.from} was removed from this cluster`), why: 'removed' };
    if (this.#isOneTooMany(hello.from)) return no(`${maxStrangers} members unknown here are connected already`);
    return undefined;
  }

  #isOneTooMany(from: MemberId): boolean {
    if (this.#peers.has(from) || this.#hearing.has(from)) return false;
    let strangers = 0;
    for (const id of this.#hearing.keys()) if (!this.#peers.has(id)) strangers++;
    return strangers >= maxStrangers;
  }

  #closed(channel: Channel, error: Error | undefined, from: string): void {
    this.#incoming.delete(channel);
    if (!(error instanceof FrameError)) return;
    this.counters.badFrames++;
    this.#complaints.warn('closed a connection that sent what no member sends', { from, reason: error.message });
  }
}

/** The part of a transport that the driver needs. */
export type PeerSender = Pick<PeerTransport, 'send' | 'flush' | 'openSnapshotChannel'>;
