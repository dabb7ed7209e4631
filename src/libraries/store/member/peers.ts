/**
 * The connections to the other members. Either side dials while there is none, and both send on the same one, so a member can
 * answer a leader whose address it does not know yet. A connection counts only after both hellos and the peer's first status.
 * Frames to a peer without a connection are dropped: Raft repeats what matters.
 */

import type { Socket } from 'node:net';
import type { Reader, Writer } from '../../../base/core/index.ts';
import { nextTick, performance } from '../../../base/node/real-time.ts';
import { Connection, type FrameHandler, frameKinds } from './connection.ts';
import { type Hello, helloSchema, helloTo, judgeHello, type Refusal, refusalSchema, removal } from './handshake.ts';
import { ask, askOn, type PeerAnswer, type Question, readQuestion, STATUS, sendAnswer } from './inquiry.ts';
import type { PeerPort } from './peer-port.ts';
import { findMember, parsePeerUrl, type Roster } from './roster.ts';
import type { MemberStorage } from './storage.ts';

export interface PeerEvents {
  roster(): Roster;
  /** An exception ends the connection. */
  frame(from: number, kind: number, body: Reader): void;
  connected(id: number): void;
  /** Returns the handler of a connection that brings a snapshot. */
  snapshotConnection(from: number, connection: Connection): FrameHandler;
  removed(): void;
  staleFolder(why: string): void;
  answer(question: Question): Promise<PeerAnswer>;
  /** What a caller from another cluster has said about that cluster. `dismiss`: the caller is told that it was removed. */
  calledBy(answer: PeerAnswer): 'refuse' | 'dismiss';
  log(line: string): void;
}

/** A tick is a tenth of the election time-out. */
const STATUS_EVERY_TICKS = 5;
const SILENT_TICKS = 50;
const MAX_REDIAL_TICKS = 5;
const CALLER_TIMEOUT_MS = 5000;
const MAX_LOGGED_PROBLEMS = 64;
const RELOG_AFTER_MS = 60_000;
const QUIET_ERRORS: readonly unknown[] = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'];

class Peer {
  /** The one that the member with the lower id dialled comes first. Frames are sent on the first. */
  connections: Connection[] = [];
  dialling: Connection | null = null;
  failedDials = 0;
  dialAtTick = 0;
  heardAtMs = Number.NEGATIVE_INFINITY;
  diskFull = false;
  /** The own durable writes that it was last told. */
  toldWrites = -1;
  /** Where it was found, while the roster has an address that it has left. */
  moved: { readonly from: string; readonly to: string } | null = null;
}

export class Peers {
  /** Set before connections are served. */
  #storage!: MemberStorage;
  #events!: PeerEvents;
  readonly #port: PeerPort;
  readonly #peers = new Map<number, Peer>();
  readonly #connections = new Set<Connection>();
  readonly #logged = new Map<string, number>();
  #ticks = 0;
  #running = false;

  /** Connections are turned away until `start`. */
  constructor(port: PeerPort) {
    this.#port = port;
  }

  start(storage: MemberStorage, events: PeerEvents): void {
    this.#storage = storage;
    this.#events = events;
    this.#running = true;
    this.#port.onConnection = (socket) => this.#open(socket, socket.remoteAddress ?? 'an unknown address', false, null);
    this.#port.onProblem = (line) => this.#report(line);
    this.tick();
  }

  ask(peerUrl: string, question: Question, timeoutMs: number): Promise<PeerAnswer> {
    const connect: PeerPort['connect'] = (address) => this.#port.connect(address).unref();
    return ask(connect, peerUrl, question, timeoutMs);
  }

  suggestAddress(id: number, to: string): void {
    const from = findMember(this.#events.roster(), id)?.peerUrl;
    if (from !== undefined) this.#peer(id).moved = { from, to };
  }

  isConnected(id: number): boolean {
    return (this.#peers.get(id)?.connections.length ?? 0) > 0;
  }

  /** Whether the peer has accepted this member since it started. */
  hasMet(id: number): boolean {
    return this.heardAtMs(id) > Number.NEGATIVE_INFINITY;
  }

  heardAtMs(id: number): number {
    return this.#peers.get(id)?.heardAtMs ?? Number.NEGATIVE_INFINITY;
  }

  hasFullDisk(id: number): boolean {
    return this.#peers.get(id)?.diskFull ?? false;
  }

  /** Returns false if the frame was certainly not sent. `mayLeave` is asked once for all frames that share a write. */
  send(to: number, kind: number, writeBody: (w: Writer) => void, mayLeave?: () => boolean): boolean {
    const peer = this.#peers.get(to);
    const connection = peer?.connections[0];
    if (peer === undefined || connection === undefined) return false;
    // Before any vote or acknowledgement, the peer hears of the write that made it durable.
    if (peer.toldWrites !== this.#storage.writes) this.#sendStatus(connection);
    peer.toldWrites = this.#storage.writes;
    connection.mayFlush ??= mayLeave;
    return connection.send(kind, writeBody);
  }

  tick(): void {
    this.#ticks++;
    for (const connection of this.#connections) {
      if (++connection.idleTicks > SILENT_TICKS) connection.destroy();
      else if (connection.established && this.#ticks % STATUS_EVERY_TICKS === 0) this.#sendStatus(connection);
    }
    const { members, removed } = this.#events.roster();
    for (const { id } of members) {
      if (id === this.#storage.identity.id) continue;
      const peer = this.#peer(id);
      if (peer.connections.length > 0 || peer.dialling?.open || this.#ticks < peer.dialAtTick) continue;
      peer.dialAtTick = this.#ticks + Math.min(++peer.failedDials, MAX_REDIAL_TICKS);
      peer.dialling = this.#dial(id, null);
    }
    for (const id of removed) {
      for (const connection of this.#peers.get(id)?.connections ?? []) this.#refuse(connection, removal(id));
      this.#peers.delete(id);
    }
  }

  /** Opens a connection of its own for a snapshot. It rejects if that ends before it is established. */
  dialForSnapshot(to: number, handler: FrameHandler): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const closed = (problem: Error | null): void => reject(problem ?? new Error('no connection'));
      const established = (connection: Connection): FrameHandler => {
        resolve(connection);
        return handler;
      };
      if (!this.#running || this.#dial(to, { established, closed }) === null) closed(null);
    });
  }

  close(): void {
    this.#running = false;
    for (const connection of this.#connections) connection.flush();
    for (const connection of this.#connections) connection.destroy();
    this.#port.close();
  }

  #peer(id: number): Peer {
    const peer = this.#peers.get(id) ?? new Peer();
    this.#peers.set(id, peer);
    return peer;
  }

  #sendStatus(connection: Connection): void {
    connection.send(frameKinds.status, (w) => {
      w.uint(this.#storage.writes);
      w.bool(this.#storage.log.full);
    });
  }

  #sendHello(connection: Connection, to: number, snapshot: boolean): void {
    connection.send(frameKinds.hello, (w) => helloSchema.write(w, helloTo(to, this.#storage, snapshot)));
  }

  #refuse(connection: Connection, refusal: Refusal): void {
    connection.send(frameKinds.refusal, (w) => refusalSchema.write(w, refusal));
    connection.end();
  }

  #dial(id: number, transfer: Transfer | null): Connection | null {
    const listed = findMember(this.#events.roster(), id)?.peerUrl ?? '';
    const { moved } = this.#peer(id);
    const url = moved?.from === listed ? moved.to : listed;
    const address = parsePeerUrl(url);
    if (address === null) return null;
    const connection = this.#open(this.#port.connect(address), url, true, transfer);
    this.#sendHello(connection, id, transfer !== null);
    return connection;
  }

  #open(socket: Socket, where: string, dialled: boolean, transfer: Transfer | null): Connection {
    let hello: Hello | null = null;
    let handler: FrameHandler | null = null;
    const frame = (kind: number, body: Reader): void => {
      if (kind === frameKinds.refusal) this.#refused(connection, where, refusalSchema.read(body), dialled || hello !== null);
      else if (hello === null && kind === frameKinds.question)
        void this.#events.answer(readQuestion(body)).then((answer) => sendAnswer(connection, answer));
      else if (hello === null) {
        if (kind !== frameKinds.hello) throw new Error('it did not start with a hello');
        hello = helloSchema.read(body);
        this.#greeted(connection, where, hello, dialled);
      } else if (kind === frameKinds.status) {
        const peer = this.#peer(hello.from);
        this.#storage.notePeerProgress({ member: hello.from, folderId: hello.folderId, writes: body.uint() });
        peer.diskFull = body.bool();
        peer.heardAtMs = performance.now();
        if (handler !== null) return;
        connection.established = true;
        if (!hello.snapshot) handler = this.#link(connection, hello.from, dialled);
        else handler = transfer?.established(connection) ?? this.#events.snapshotConnection(hello.from, connection);
      } else if (handler === null) throw new Error('it sent a frame before its status');
      else handler.frame(kind, body);
    };
    const closed = (problem: Error | null): void => {
      this.#connections.delete(connection);
      if (problem !== null && !QUIET_ERRORS.includes((problem as NodeJS.ErrnoException).code))
        this.#report(`closed the peer connection with ${where}: ${problem.message}`);
      (handler ?? transfer)?.closed(problem);
    };
    const connection: Connection = new Connection(socket, { frame, closed });
    this.#connections.add(connection);
    return connection;
  }

  #greeted(connection: Connection, where: string, hello: Hello, dialled: boolean): void {
    const verdict = judgeHello(hello, this.#storage, this.#events.roster());
    if (verdict.kind === 'own-folder-is-stale') {
      connection.destroy();
      this.#events.staleFolder(verdict.text);
      return;
    }
    if (!dialled && (verdict.kind === 'accept' || verdict.greet)) this.#sendHello(connection, hello.from, hello.snapshot);
    if (verdict.kind === 'accept') this.#sendStatus(connection);
    else {
      this.#report(`refused the peer at ${where}: ${verdict.refusal.text}`);
      const isStranger = !dialled && hello.clusterId !== this.#storage.identity.clusterId.toString(16);
      if (isStranger) void this.#askStranger(connection, verdict.refusal);
      else this.#refuse(connection, verdict.refusal);
    }
  }

  /** A member of an earlier release does not introduce its store unasked. */
  async #askStranger(connection: Connection, refusal: Refusal): Promise<void> {
    const answer = await askOn(connection, STATUS, CALLER_TIMEOUT_MS);
    const removed = this.#running && this.#events.calledBy(answer) === 'dismiss';
    this.#refuse(connection, { ...refusal, removed });
  }

  /** `believed`: the sender has checked the cluster id of this member. */
  #refused(connection: Connection, where: string, { removed, text }: Refusal, believed: boolean): void {
    connection.destroy();
    if (removed && believed) this.#events.removed();
    else this.#report(`the peer at ${where} refused this member: ${text}`);
  }

  #link(connection: Connection, id: number, dialled: boolean): FrameHandler {
    const peer = this.#peer(id);
    // Of two in the same direction, the older one is probably dead.
    const preferred = dialled === this.#storage.identity.id < id;
    peer.connections = preferred ? [connection, ...peer.connections] : [...peer.connections, connection];
    peer.failedDials = 0;
    peer.dialAtTick = 0;
    nextTick(() => this.#running && this.#events.connected(id));
    return {
      frame: (kind, body) => {
        peer.heardAtMs = performance.now();
        this.#events.frame(id, kind, body);
      },
      closed: () => {
        peer.connections = peer.connections.filter((other) => other !== connection);
      },
    };
  }

  /** A peer that is refused keeps dialling, so each line is logged once a minute. */
  #report(problem: string): void {
    const line = problem.replace(/\p{Cc}/gu, ' ').slice(0, 400);
    const nowMs = performance.now();
    for (const [old, atMs] of this.#logged) if (nowMs - atMs > RELOG_AFTER_MS) this.#logged.delete(old);
    if (this.#logged.has(line) || this.#logged.size >= MAX_LOGGED_PROBLEMS) return;
    this.#logged.set(line, nowMs);
    this.#events.log(line);
  }
}

interface Transfer {
  established(connection: Connection): FrameHandler;
  closed(problem: Error | null): void;
}
