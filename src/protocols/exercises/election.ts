/** The exercise of a leader election by terms and majorities (Ongaro and Ousterhout 2014, section 5.2). */
import { type Effects, fail, type Input, type NodeId, StateNode } from '../../base/core/index.ts';
import { defineProtocol } from '../../simulator/index.ts';
import { emptyOutbox, markDurable, type Outbox, submit } from './election-outbox.ts';
import { ElectionRules, type Status } from './election-rules.ts';
import { type ElectionSettings, electionStages } from './election-stages.ts';
import { copyData, type Exercise, requireFunctions } from './exercise.ts';

/** What a node of the election can do. */
export interface ElectionNode<Message, Saved> {
  readonly id: number;
  readonly others: readonly number[];
  /** The message leaves once everything that was saved before is on the disk. */
  send(to: number, message: Message): void;
  /** Replaces what `start` gets after a restart. */
  save(saved: Saved): void;
  /** Calls `onTimeout` once, after this time but at least 1 ms. It replaces the timer that was running. */
  setTimer(afterMs: number): void;
  /** A whole number from `min` to `max`. Unlike `Math.random`, it lets a run be repeated. */
  random(min: number, max: number): number;
}

/** The functions of a leader election. `State` is plain data, which the handlers change in place. A restart loses it. */
export interface ElectionSolution<State extends Status, Message, Saved> {
  start(node: ElectionNode<Message, Saved>, saved: Saved | null): State;
  onTimeout(node: ElectionNode<Message, Saved>, state: State): void;
  onMessage(node: ElectionNode<Message, Saved>, state: State, from: number, message: Message): void;
}

type Solution = ElectionSolution<Status, unknown, unknown>;
type Out = Effects<unknown, unknown, never>;

const LARGEST_TIE_RANGE = 10_000;

const quoted = (value: unknown): string => (typeof value === 'string' ? JSON.stringify(value) : String(value));

class Voter extends StateNode<{ own: Status; outbox: Outbox; isTie: boolean }, unknown, unknown> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly solution: Solution;

  constructor(id: NodeId, peers: readonly NodeId[], solution: Solution, isTie: boolean) {
    super({ own: { term: 0, leader: null }, outbox: emptyOutbox(), isTie });
    this.id = id;
    this.peers = peers;
    this.solution = solution;
  }

  get status(): Status {
    return { term: this.state.own.term, leader: this.state.own.leader };
  }

  step(input: Input<unknown, unknown>, out: Out): void {
    const { state, solution, id, status: before } = this;
    const node = this.capabilities(input.now, out);
    if (input.kind === 'start')
      state.own = copyData(solution.start(node, copyData(input.records.at(-1) ?? null, 'the saved value')), 'the result of `start`');
    else if (input.kind === 'timer') this.checkState('onTimeout', solution.onTimeout(node, state.own));
    else if (input.kind === 'message')
      this.checkState('onMessage', solution.onMessage(node, state.own, input.from, copyData(input.message, 'a message')));
    else if (input.kind === 'persisted') markDurable(state.outbox, input.token, out);
    else if (input.kind === 'request')
      out.reply(input.from, { id: input.request.id, session: input.request.session, outcome: 'ok', value: before.leader });
    const { term, leader } = this.status;
    if (!Number.isFinite(term) || (leader !== null && !this.peers.includes(leader)))
      fail(
        'plain-data',
        `n${id} has the term ${quoted(term)} and the leader ${quoted(leader)}: use a number, and the id of a node or null`,
      );
    if (term !== before.term || leader !== before.leader) this.reportRole(out);
  }

  /** An epoch of the simulator is a whole number from 0 up. A coordinator needs none, and is also what a fault of the leader hits. */
  reportRole(out: Out): void {
    const { term, leader } = this.status;
    const isEpoch = Number.isSafeInteger(term) && term >= 0;
    const leading = isEpoch ? 'leader' : 'coordinator';
    out.belief('role', leader === this.id ? leading : 'follower', isEpoch ? term : 0);
  }

  checkState(handler: string, returned: unknown): void {
    if (returned instanceof Object && returned !== this.state.own && 'term' in returned && 'leader' in returned)
      fail('bad-answer', `\`${handler}\` returns a new state, which would be ignored: change \`state\` in place`);
    copyData(this.state.own, `the state after \`${handler}\``);
  }

  capabilities(nowUs: number, out: Out): ElectionNode<unknown, unknown> {
    const { id, peers, state } = this;
    return {
      id,
      others: peers.filter((peer) => peer !== id),
      send(to, message) {
        if (!peers.includes(to)) fail('bad-argument', `n${id} sends to ${JSON.stringify(to)}: the ids are ${peers.join(', ')}`);
        submit(state.outbox, { to, message: copyData(message, 'a message') }, out);
      },
      save: (saved) => submit(state.outbox, { saved: copyData(saved, 'the saved value') }, out),
      setTimer(afterMs) {
        if (!(afterMs >= 0)) fail('bad-argument', `n${id} calls setTimer(${afterMs}): give milliseconds, from 0 up`);
        out.timer(0, nowUs + Math.round(Math.max(afterMs, 1) * 1000));
      },
      random(min, max) {
        if (![min, max].every(Number.isInteger) || min > max)
          fail('bad-argument', `n${id} calls random(${min}, ${max}): give two whole numbers, the smaller first`);
        const isTie = state.isTie && max - min <= LARGEST_TIE_RANGE;
        state.isTie = false;
        return min + (isTie ? Math.floor((max - min) / 2) : out.choose(max - min + 1));
      },
    };
  }
}

/** Makes a leader election gradable by `lightcone simulate`. `npx lightcone init exercise election` writes a starter. */
export function electionExercise<State extends Status, Message, Saved>(solution: ElectionSolution<State, Message, Saved>): Exercise {
  requireFunctions('electionExercise', solution, ['start', 'onTimeout', 'onMessage']);
  const protocol = defineProtocol<unknown, unknown, never, ElectionSettings>({
    name: 'election-exercise',
    epochs: 'term',
    timers: ['timer'],
    settings: { agreeing: 0, splitMs: 0, isTie: false },
    survives: ['partition', 'loss', 'delay', 'duplicate', 'reorder', 'kill', 'restart', 'pause'],
    model: null,
    create: (id, peers, { settings }) => new Voter(id, peers, solution as Solution, settings.isTie),
    invariants: (_reach, world, settings) => new ElectionRules(world, settings),
    actions: {
      ask: { reads: true, request: () => null, result: (leader) => (leader === null ? 'no leader' : `n${String(leader)} leads`) },
    },
    describe(node) {
      const { id, status } = node as unknown as Voter;
      const { term, leader } = status;
      const role = leader === id ? 'leader' : leader === null ? 'no leader' : `follows n${leader}`;
      return { role, leads: leader === id, leader: leader ?? 0, epoch: term, epochText: `T${term}`, timer: 'timer' };
    },
  });
  return { ...protocol, stages: electionStages };
}
