/** Voters and askers in the hand of a test (`TestCluster` of core). Liars sign by `signAs`. */
import type { NodeId, Reply, Value } from '../../base/core/index.ts';
import { type Parcel as AnyParcel, TestCluster, testSignature } from '../../base/core/testing.ts';
import {
  type Answer,
  contentOf,
  type Occasion,
  type Question,
  type Verdict,
  type VoteConfig,
  type VoteIndication,
  type VoteMessage,
  VoteNode,
  type VoteRecord,
} from './index.ts';

export interface Parcel {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: VoteMessage;
}

export const question: Question = { id: 'deploy', subject: 'version 2.3', strategy: 'majority_ready_or_abort' };

export const signAs = testSignature;

/** A statement of `voter`, validly signed. */
export function said(
  voter: NodeId,
  occasion: Occasion,
  says: Answer | Verdict,
): Extract<VoteMessage, { readonly type: 'answer' | 'vote' }> {
  const { nonce, expiryUs } = occasion;
  const step = says === 'go' || says === 'abort' ? 'vote' : 'answer';
  const signature = signAs(voter, contentOf(step, occasion, says));
  return { type: step, question: occasion.question, nonce, expiryUs, says, signature } as Extract<VoteMessage, { type: 'answer' | 'vote' }>;
}

type Make = (id: NodeId, config: VoteConfig) => VoteNode;

const parcelOf = ({ from, to, payload }: AnyParcel): Parcel => ({ from, to, message: payload as VoteMessage });

/** Disks, keys and services answer at once, unless they are slow. */
export class Voters {
  readonly cluster: TestCluster<VoteMessage, VoteRecord, VoteIndication, VoteNode>;
  readonly replies: Reply[] = [];
  readonly indications: VoteIndication[] = [];
  /** What each service says: null is a service that fails. Absent: ready. */
  readonly ready = new Map<NodeId, boolean | null>();
  slowDisks = false;
  slowChecks = false;
  /** Services without an entry in `ready` answer when told (`tell`). */
  slowServices = false;
  #told: boolean | null = true;

  constructor(config: VoteConfig, ids: readonly NodeId[], make: Make = (id, own) => new VoteNode(id, own)) {
    this.cluster = new TestCluster(ids, (id) => make(id, config), {
      atOnce: (id, kind) => {
        if (kind === 'record') return !this.slowDisks;
        return kind === 'verify' ? !this.slowChecks : kind === 'sign' || this.ready.has(id) || !this.slowServices;
      },
      load: (id) => (this.ready.has(id) ? this.ready.get(id) : this.#told),
      reply: (_from, _to, reply) => void this.replies.push(reply),
      indication: (_node, indication) => void this.indications.push(indication),
    });
    this.cluster.nowUs = 1_000_000;
    for (const id of ids) this.start(id);
  }

  get nowUs(): number {
    return this.cluster.nowUs;
  }

  get net(): readonly Parcel[] {
    return this.cluster.net.map(parcelOf);
  }

  /** A new life of `id` with what its disk has. */
  start(id: NodeId): void {
    this.cluster.start(id);
  }

  node(id: NodeId): VoteNode {
    return this.cluster.node(id) as VoteNode;
  }

  request(asker: NodeId, op: Value): void {
    this.cluster.ask(asker, { id: 1, session: 1, op, mode: 'write' }, 99);
  }

  /** A client asks `asker` under `nonce`. */
  ask(asker: NodeId, nonce = `nonce-${asker}`, { id, subject, strategy }: Question = question): void {
    this.request(asker, { f: 'decide', question: { id, subject, strategy }, nonce });
  }

  /** Out of the blue. */
  bring(from: NodeId, to: NodeId, message: VoteMessage): void {
    this.cluster.host(to).message(from, message);
  }

  /** Delivers what is under way and `which` lets pass, until nothing of it is left. The rest stays. */
  settle(which: (parcel: Parcel) => boolean = () => true): void {
    this.cluster.deliverAll((parcel) => which(parcelOf(parcel)));
  }

  pass(us: number): void {
    this.cluster.nowUs += us;
    for (const id of this.cluster.ids) this.cluster.host(id).fire(0);
  }

  sync(id: NodeId): void {
    while (this.cluster.pending(id) > 0) this.cluster.sync(id);
  }

  /** The services that have not said anything yet. */
  get consulted(): readonly NodeId[] {
    return this.cluster.work.flatMap(({ kind, node }) => (kind === 'load' ? [node] : []));
  }

  /** The next service that was asked says this. */
  tell(ready: boolean | null): void {
    this.#told = ready;
    for (const work of this.cluster.work.filter(({ kind }) => kind === 'load').slice(0, 1)) this.cluster.answer(work);
  }

  /** All signatures that were to be checked are. */
  checked(): void {
    for (const work of this.cluster.work.filter(({ kind }) => kind === 'verify')) this.cluster.answer(work);
  }
}
