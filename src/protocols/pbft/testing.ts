/**
 * Replicas and clients of PBFT in the hand of a test (`TestCluster` of core): virtual time, signatures that say what they
 * stand for, links that tests cut, and words that they put into the mouths of replicas.
 */
import {
  contentHash,
  type HostKeys,
  type Node,
  type NodeId,
  type Proof,
  type Reply,
  type Request,
  type RequestMode,
  type StateMachine,
  type Value,
  Writer,
} from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { batchDigest, type PbftRequest, requestContent } from './batch.ts';
import { PbftClient, type PbftClientConfig } from './client.ts';
import { defaultPbftConfig, type PbftConfig } from './config.ts';
import { messageContent, messageTypes, type PbftMessage } from './message.ts';
import { Pbft } from './pbft.ts';
import type { PbftIndication } from './pbft-base.ts';
import type { PbftRecord } from './record.ts';
import {
  checkpointContent,
  GENESIS,
  type NewView,
  newViewContent,
  type StableProof,
  type ViewChange,
  viewChangeContent,
} from './view-change.ts';

/** Appends what it is asked, and answers how many there are. */
export class ListMachine implements StateMachine {
  items: Value[] = [];
  apply(op: Value): Value {
    this.items.push(op);
    return this.items.length;
  }
  query(): Value {
    return this.items.length;
  }
  snapshot(): Value {
    return [...this.items];
  }
  restore(snapshot: Value): void {
    this.items = [...(snapshot as readonly Value[])];
  }
  clone(): ListMachine {
    const copy = new ListMachine();
    copy.items = [...this.items];
    return copy;
  }
  encode(w: Writer): void {
    w.value(this.items);
  }
}

/** A proof that nobody else could have made, as far as this laboratory goes. */
export const proofOf = (signer: NodeId, content: Value, proof: Proof): Value => `${proof} ${signer} ${contentHash(content)}`;

/** What signs and verifies for a node, at once or later. */
export interface LabProver {
  sign(node: NodeId, content: Value, proof: Proof): Value | Promise<Value>;
  verify(node: NodeId, signer: NodeId, content: Value, signature: Value, proof: Proof): boolean | Promise<boolean>;
}

const instantProver: LabProver = {
  sign: (node, content, proof) => proofOf(node, content, proof),
  verify: (_node, signer, content, signature, proof) => signature === proofOf(signer, content, proof),
};

export interface Sent {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: PbftMessage;
}

export type PbftMaker = (id: NodeId, peers: readonly NodeId[], config: PbftConfig) => Pbft;

/** Leaves its view when it is told to. */
export class Impatient extends Pbft {
  leaves(): void {
    this.startViewChange(this.view + 1);
  }
}

export const impatient: PbftMaker = (id, peers, config) => new Impatient(id, peers, config, new ListMachine());

const LINK_US = 1000;

export class Lab {
  readonly config: PbftConfig;
  readonly peers: readonly NodeId[];
  readonly cluster: TestCluster<PbftMessage, PbftRecord, PbftIndication>;
  readonly replicas = new Map<NodeId, Pbft>();
  readonly clients = new Map<NodeId, PbftClient>();
  /** All messages that were sent. */
  readonly sent: Sent[] = [];
  readonly replies: { readonly client: NodeId; readonly reply: Reply; readonly atUs: number }[] = [];
  readonly indications: { readonly node: NodeId; readonly indication: PbftIndication }[] = [];
  /** How long a signature takes, a proof that is looked at, a write. */
  signUs = 0;
  verifyUs = 0;
  diskUs = 0;
  prover: LabProver = instantProver;
  /** Proofs that are being made or checked elsewhere. */
  readonly #elsewhere: Promise<void>[] = [];
  /** False: the message is lost. */
  passes: (sent: Sent) => boolean = () => true;

  constructor(
    count: number,
    config: Partial<PbftConfig> = {},
    make: PbftMaker = (id, peers, own) => new Pbft(id, peers, own, new ListMachine()),
  ) {
    this.config = { ...defaultPbftConfig, authentication: 'mac', ...config };
    this.peers = Array.from({ length: count }, (_, i) => i + 1);
    const create = (id: NodeId): Node<PbftMessage, PbftRecord, PbftIndication> => {
      const client = this.clients.get(id);
      if (client !== undefined) return client as unknown as Node<PbftMessage, PbftRecord, PbftIndication>;
      const replica = make(id, this.peers, this.config);
      this.replicas.set(id, replica);
      return replica;
    };
    this.cluster = new TestCluster(this.peers, create, {
      linkUs: (from, to, payload, kind) => {
        if (kind !== 'message') return [LINK_US];
        const sent = { from, to, message: payload as PbftMessage };
        this.sent.push(sent);
        return this.passes(sent) ? [LINK_US] : [];
      },
      diskUs: () => this.diskUs,
      keys: (node) => this.#keys(node),
      reply: (client, _to, reply) => void this.replies.push({ client, reply, atUs: this.now }),
      indication: (node, indication) => void this.indications.push({ node, indication }),
    });
    for (const id of this.peers) this.start(id);
  }

  get now(): number {
    return this.cluster.nowUs;
  }

  replica(id: NodeId): Pbft {
    return this.replicas.get(id) as Pbft;
  }

  /** What a replica has written since its newest checkpoint. */
  written(id: NodeId): readonly PbftRecord[] {
    const { kept, written } = this.cluster.journal(id);
    const newest = written.findLastIndex(({ checkpoint }) => checkpoint);
    return [...(newest < 0 ? kept : []), ...written.slice(Math.max(0, newest)).map(({ record }) => record)];
  }

  /** From its next start on, these are its records. */
  wrote(id: NodeId, records: readonly PbftRecord[]): void {
    this.crash(id);
    this.cluster.journal(id).kept = [...records];
  }

  /** Also a restart: with all that was written. */
  start(id: NodeId): void {
    this.crash(id);
    this.cluster.start(id);
  }

  /** A replica or a client hears nothing and says nothing, until it is started. Its disk has all that was written. */
  crash(id: NodeId): void {
    this.cluster.crash(id, this.cluster.pending(id));
  }

  client(config: Partial<PbftClientConfig> = {}): NodeId {
    const id = this.peers.length + 1 + this.clients.size;
    const times = { attemptUs: 100_000, giveUpUs: 10_000_000, incarnation: 1, readOnly: false };
    this.clients.set(id, new PbftClient(id, { servers: this.peers, authentication: this.config.authentication, ...times, ...config }));
    this.cluster.add(id);
    this.cluster.start(id);
    return id;
  }

  ask(client: NodeId, op: Value, mode: RequestMode = 'write', id = this.replies.length + 1): void {
    this.request(client, 0, { id, session: 0, op, mode });
  }

  request(to: NodeId, from: NodeId, request: Request): void {
    this.cluster.ask(to, request, from);
  }

  deliver(from: NodeId, to: NodeId, message: PbftMessage): void {
    this.cluster.host(to).message(from, message);
  }

  /** Let `us` microseconds pass. */
  run(us: number): void {
    this.cluster.run(us);
  }

  /** As run, with a prover that answers later: time stands still while it works. */
  async settle(us: number): Promise<void> {
    for (const until = this.now + us; this.now < until; ) {
      this.run(LINK_US);
      while (this.#elsewhere.length > 0) {
        await Promise.all(this.#elsewhere.splice(0));
        this.run(0);
      }
    }
  }

  #keys(node: NodeId): HostKeys {
    const later = <T>(kind: 'sign' | 'verify', us: number, made: T | Promise<T>, done: (made: T) => void): void => {
      const add = (answer: T): void => void this.cluster.work.push({ kind, node, atUs: this.now + us, answer: () => done(answer) });
      if (made instanceof Promise) this.#elsewhere.push(made.then(add));
      else add(made);
    };
    return {
      sign: (content, proof, done) => later('sign', this.signUs, this.prover.sign(node, content, proof), done),
      verify: (signer, content, signature, proof, done) =>
        later('verify', this.verifyUs, this.prover.verify(node, signer, content, signature, proof), done),
    };
  }
}

/** What the list of a replica holds. */
export const items = (lab: Lab, id: NodeId): unknown => (lab.replica(id).service.machine as ListMachine).items;

/** A vote as `from` proves it. */
export function vote(type: PbftMessage['type'], view: number, seq: number, digest: string, from: NodeId): PbftMessage {
  const message: PbftMessage = { type, view, seq, digest, batch: null, proof: null, body: null };
  return { ...message, proof: proofOf(from, messageContent(message), 'authenticator') };
}

/** What `client` asks, as `prover` proves it. */
export function requestOf(client: NodeId, timestamp: number, op: Value, prover = client): PbftRequest {
  const request = { client, timestamp, op, bundle: false, proof: null };
  return { ...request, proof: proofOf(prover, requestContent(request), 'authenticator') };
}

/** `requests` proposed, claimed or sent by `from`, with its proof. */
export function withBatch(
  type: PbftMessage['type'],
  view: number,
  seq: number,
  requests: readonly PbftRequest[],
  from: NodeId,
): PbftMessage {
  return { ...vote(type, view, seq, batchDigest(requests), from), batch: requests };
}

/** A message whose body has signatures of its own. */
export function withBody(type: PbftMessage['type'], view: number, seq: number, body: PbftMessage['body']): PbftMessage {
  return { type, view, seq, digest: '', batch: null, proof: null, body };
}

/** That `digest` is stable at `seq`, as `nodes` sign it. */
export function stableProof(seq: number, digest: string, nodes: readonly NodeId[]): StableProof {
  const content = checkpointContent(seq, digest);
  return { seq, digest, signatures: nodes.map((node) => ({ node, signature: proofOf(node, content, 'signature') })) };
}

/** The view change of `node` to `view`, signed; it has nothing to report but `parts`. */
export function leaving(node: NodeId, view: number, parts: Partial<ViewChange> = {}): ViewChange {
  const change = { node, view, stable: GENESIS, prepared: [], prePrepared: [], signature: null, ...parts };
  return { ...change, signature: proofOf(node, viewChangeContent(change), 'signature') };
}

export const leavingMessage = (change: ViewChange): PbftMessage =>
  withBody(messageTypes.viewChange, change.view, 0, { type: 'viewChange', change });

/** The new view that `signer` begins with these view changes. */
export function beginning(signer: NodeId, view: number, viewChanges: readonly ViewChange[], parts: Partial<NewView> = {}): PbftMessage {
  const newView = { view, viewChanges, start: { seq: 0, digest: '' }, chosen: [], signature: null, ...parts };
  const signed = { ...newView, signature: proofOf(signer, newViewContent(newView), 'signature') };
  return withBody(messageTypes.newView, view, 0, { type: 'newView', newView: signed });
}

export function encoded(lab: Lab, id: NodeId): string {
  const w = new Writer();
  // Times are relative: the same moment is compared.
  lab.replica(id).encode(w);
  return w.take().toString();
}
