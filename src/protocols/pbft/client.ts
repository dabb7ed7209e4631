/**
 * The client of PBFT (OSDI 1999, 4.1). It asks the primary first, and all replicas if no answers come. It accepts a
 * result that enough replicas report. A write or an ordered read needs f + 1 equal replies. If reads need no ordering
 * (TOCS 2002, 5.1.3), every request needs a quorum. With only f + 1 replies, one honest replica could be ahead of all
 * others, and a read could then miss an acknowledged write (Berger, Reiser, Bessani 2021).
 */
import { equalValues, type NodeId, type Reply, type Request, type Value } from '../../base/core/index.ts';
import {
  type Asking,
  boundRules,
  type ClientRule,
  clientTimers,
  type Next,
  type RetryConfig,
  RetryingClient,
  refuseOverrides,
} from '../../base/ordering/index.ts';
import { type PbftRequest, requestContent } from './batch.ts';
import { type Authentication, quorumOf, weakOf } from './config.ts';
import { envelope } from './pbft-requests.ts';
import { noRoom } from './service.ts';

export interface PbftClientConfig extends RetryConfig {
  /** All replicas, ascending. */
  readonly servers: readonly NodeId[];
  readonly authentication: Authentication;
  /** Read without ordering the read first. */
  readonly readOnly: boolean;
  /** The time after which the client asks all replicas, and then repeats the request. */
  readonly attemptUs: number;
  /** The number of this client's start. It is at least 1 more than at the last start, and below 2^20. */
  readonly incarnation: number;
}

export const pbftClientTimers: readonly string[] = clientTimers;
/** The timestamps of one start. */
const LIFE = 2 ** 32;

type How = 'read' | 'stale' | 'ordered' | 'admin';

/** The decisions that make a result safe to believe. Mutants replace one of them. */
export interface PbftDecisions {
  /** The number of replicas that must give the same answer. */
  repliesNeeded(how: How, config: PbftClientConfig): number;
  /**
   * Returns whether two replicas give the same answer. For ordered requests, the position of the execution must be
   * equal, too.
   */
  isSameReply(how: How, a: Reply, b: Reply): boolean;
  /**
   * Returns whether the next attempt goes to all replicas: on a repetition, or if the channel is the proof. Otherwise it
   * goes to the primary alone.
   */
  asksAll(how: How, tries: number, config: PbftClientConfig): boolean;
}

export const pbftDecisions: PbftDecisions = {
  repliesNeeded(how, { servers, readOnly }) {
    if (how === 'admin') return 1;
    return how !== 'stale' && readOnly ? quorumOf(servers.length) : weakOf(servers.length);
  },
  isSameReply: (how, a, b) => equalValues(a.value ?? null, b.value ?? null) && (how !== 'ordered' || a.revision === b.revision),
  asksAll: (how, tries, { authentication }) => how === 'read' || how === 'stale' || tries > 0 || authentication === 'channel',
};

interface Memory {
  how: How;
  /** The rank of the replica that the client takes for the primary. */
  primary: number;
}

/** `{ bundle: [...] }` asks for several operations under one proof. */
function unproven(client: NodeId, timestamp: number, op: Value): PbftRequest {
  const bundle = op !== null && typeof op === 'object' && Object.hasOwn(op, 'bundle');
  return { client, timestamp, op: bundle ? (op as { readonly bundle: Value }).bundle : op, bundle, proof: null };
}

function ordered(client: NodeId, timestamp: number, asked: Value, proof: Value): Request {
  const { op, bundle } = unproven(client, timestamp, asked);
  return { id: timestamp, session: client, op: envelope(op, bundle, proof), mode: 'write' };
}

/** What the replicas say, as the answer to the caller. */
function answer(reply: Reply, { mode }: Request, how: How): Next {
  const { value = null, revision } = reply;
  if (equalValues(value, noRoom)) return { believe: { ...reply, outcome: 'fail', code: 'LC_OVERLOADED' } };
  if (how !== 'ordered') return { believe: { outcome: 'ok', value, mode: how === 'read' ? 'linearizable' : 'stale' } };
  // Each replica names its own position for an unordered read: none of them is known to be right.
  const done = { outcome: 'ok', value, mode } as const;
  return { believe: revision === undefined ? done : { ...done, revision } };
}

/** A malformed operation fails alike on all correct replicas, so f + 1 equal failures are final. */
function failed(answers: Map<NodeId, Reply>, from: NodeId, reply: Reply, replicas: number): Next {
  if (reply.code !== 'LC_VALUE' && reply.code !== 'LC_STATE_MACHINE') return 'wait';
  answers.set(from, reply);
  const alike = [...answers.values()].filter(({ outcome, code }) => outcome === reply.outcome && code === reply.code);
  return alike.length >= weakOf(replicas) ? { believe: reply } : 'wait';
}

/** A client rule that accepts an answer once enough replicas have given it. */
export function enoughReplies(id: NodeId, config: PbftClientConfig, decisions = pbftDecisions): ClientRule<Memory> {
  const { servers, authentication, readOnly, incarnation } = config;
  const proof = authentication === 'mac' ? 'authenticator' : 'signature';

  /** The primary is the one that f + 1 of the replicas name that are believed. */
  const learnPrimary = (alike: readonly Reply[], memory: Memory): void => {
    for (const { leader } of alike) {
      const rank = leader === undefined ? -1 : servers.indexOf(leader);
      if (rank >= 0 && alike.filter((other) => other.leader === leader).length >= weakOf(servers.length)) memory.primary = rank;
    }
  };

  /** Replicas differ, or one is behind: the order settles it. */
  const order = (asking: Asking, memory: Memory): Next => {
    memory.how = 'ordered';
    asking.tries = 0;
    return 'compose';
  };

  return {
    memory: { how: 'ordered', primary: 0 },
    begin({ request: { mode } }, memory) {
      if (mode === 'admin' || mode === 'stale') memory.how = mode;
      else memory.how = mode === 'linearizable' && readOnly ? 'read' : 'ordered';
    },
    compose(request, { how }, number) {
      const timestamp = incarnation * LIFE + number;
      return how === 'ordered' ? ordered(id, timestamp, request.op, null) : { ...request, id: timestamp, session: id };
    },
    toSign: ({ request, sent }, { how }) =>
      how === 'ordered' && authentication !== 'channel' ? { content: requestContent(unproven(id, sent.id, request.op)), proof } : null,
    withSignature: ({ request, sent }, signature) => ordered(id, sent.id, request.op, signature),
    asks({ request: { op }, tries }, { how, primary }) {
      const first = servers[primary] as NodeId;
      if (how !== 'admin') return decisions.asksAll(how, tries, config) ? servers : [first];
      // The server that `op` names as its `node`; else whichever answers.
      const { node } = (op ?? {}) as { readonly node?: Value };
      return [servers.find((server) => server === node) ?? first];
    },
    changes: ({ request: { mode } }) => mode === 'write' || mode === 'admin',
    answered(asking, memory, { reply, from }) {
      const { answers, request } = asking;
      const { how } = memory;
      if (!servers.includes(from)) return 'wait';
      if (how === 'admin') return { believe: reply };
      if (reply.outcome !== 'ok') return failed(answers, from, reply, servers.length);
      answers.set(from, reply);
      const isAlike = (other: Reply): boolean => other === reply || (other.outcome === 'ok' && decisions.isSameReply(how, reply, other));
      const alike = [...answers.values()].filter(isAlike);
      if (alike.length >= decisions.repliesNeeded(how, config)) {
        learnPrimary(alike, memory);
        return answer(reply, request, how);
      }
      return how === 'read' && answers.size === servers.length ? order(asking, memory) : 'wait';
    },
    late(asking, memory) {
      if (memory.how === 'read') return order(asking, memory);
      if (memory.how === 'admin') memory.primary = (memory.primary + 1) % servers.length;
      return 'repeat';
    },
  };
}

export class PbftClient extends RetryingClient<PbftClientConfig, Memory> {
  /** The default rule is that of `enoughReplies`. */
  constructor(id: NodeId, config: PbftClientConfig, rule?: ClientRule<Memory>) {
    const given = rule === undefined || boundRules.has(rule) ? null : rule;
    const used =
      given ??
      enoughReplies(id, config, {
        repliesNeeded: (how) => this.repliesNeeded(how),
        isSameReply: (how, a, b) => this.isSameReply(how, a, b),
        asksAll: (how, tries) => this.asksAll(how, tries),
      });
    super(id, config, used);
    if (given === null) boundRules.add(used);
    else refuseOverrides(new.target, PbftClient, Object.keys(pbftDecisions), 'pass it to `enoughReplies` as a decision');
  }

  /** @deprecated Pass this decision to `enoughReplies`. */
  protected repliesNeeded(how: How): number {
    return pbftDecisions.repliesNeeded(how, this.config);
  }

  /** @deprecated Pass this decision to `enoughReplies`. */
  protected isSameReply(how: How, a: Reply, b: Reply): boolean {
    return pbftDecisions.isSameReply(how, a, b);
  }

  /** @deprecated Pass this decision to `enoughReplies`. */
  protected asksAll(how: How, tries: number): boolean {
    return pbftDecisions.asksAll(how, tries, this.config);
  }
}
