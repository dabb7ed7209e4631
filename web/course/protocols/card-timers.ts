/**
 * Raft's election as a card game. Each player draws a card from 1 to 5 and waits that many seconds. Whoever has heard of no leader by
 * then starts a new round and asks for votes. Each player has one vote in a round, and a majority of all players wins.
 */
import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, smallProtocol } from './small-protocol.ts';

type Message = { type: 'ask' | 'vote' | 'lead'; round: number };
type State = { round: number; hasVoted: boolean; votes: NodeId[]; leader: NodeId; card: number; saves: number };
/** The newest round in which the player has voted. */
type Saved = number;
type Out = Effects<Message, Saved, never>;

export const SAME_CARD = 3;
const HEARTBEAT_US = 600_000;

class Player extends StateNode<State, Message, Saved> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly shuffles: boolean;

  constructor(id: NodeId, peers: readonly NodeId[], shuffles: boolean) {
    super({ round: 0, hasVoted: false, votes: [], leader: 0, card: 0, saves: 0 });
    this.id = id;
    this.peers = peers;
    this.shuffles = shuffles;
  }

  get shown(): Readonly<State> {
    return this.state;
  }

  step(input: Input<Message, Saved>, out: Out): void {
    const { state } = this;
    if (input.kind === 'start') {
      this.enter(input.records.at(-1) ?? 0);
      state.hasVoted = input.records.length > 0;
      this.draw(input.now, out);
    } else if (input.kind === 'request') answer(out, input, state.leader === 0 ? 'nobody' : `n${state.leader}`);
    else if (input.kind === 'message') this.receive(input.from, input.message, input.now, out);
    else if (input.kind === 'timer' && state.leader === this.id) this.lead(input.now, out);
    else if (input.kind === 'timer') {
      this.enter(state.round + 1);
      state.votes = [this.id];
      this.vote(input.now, out);
      this.tellOthers('ask', out);
    }
  }

  receive(from: NodeId, { type, round }: Message, now: number, out: Out): void {
    const { state } = this;
    if (round > state.round) this.enter(round);
    if (round < state.round) return;
    if (type === 'lead') {
      state.leader = from;
      state.votes = [];
      out.timer(0, now + state.card * 1_000_000);
    } else if (type === 'ask' && !state.hasVoted) {
      this.vote(now, out);
      out.send(from, { type: 'vote', round }, state.saves);
    } else if (type === 'vote' && state.votes.length > 0 && !state.votes.includes(from)) {
      state.votes.push(from);
      if (state.leader === 0 && state.votes.length * 2 > this.peers.length) this.lead(now, out);
    }
  }

  enter(round: number): void {
    Object.assign(this.state, { round, hasVoted: false, votes: [], leader: 0 });
  }

  vote(now: number, out: Out): void {
    this.state.hasVoted = true;
    out.persist(++this.state.saves, this.state.round);
    this.draw(now, out);
  }

  draw(now: number, out: Out): void {
    this.state.card = this.shuffles ? 1 + out.choose(5) : SAME_CARD;
    out.timer(0, now + this.state.card * 1_000_000);
  }

  lead(now: number, out: Out): void {
    this.state.leader = this.id;
    this.tellOthers('lead', out);
    out.timer(0, now + HEARTBEAT_US);
  }

  tellOthers(type: Message['type'], out: Out): void {
    for (const peer of this.peers) if (peer !== this.id) out.send(peer, { type, round: this.state.round }, this.state.saves);
  }
}

export default smallProtocol<Message, Saved, never, { shuffle: boolean }, object>(
  {
    name: 'card-timers',
    timers: ['wait'],
    settings: { shuffle: true },
    create: (id, peers, { settings }) => new Player(id, peers, settings.shuffle),
    describe(node) {
      const { id, shown } = node as unknown as Player;
      const { round, votes, leader, card } = shown;
      const counted = `${votes.length} ${votes.length === 1 ? 'vote' : 'votes'}`;
      const common = { epoch: round, epochText: `R${round}`, leader, leads: leader === id };
      if (leader === id) return { ...common, role: 'leader', value: counted };
      if (votes.length > 0) return { ...common, role: 'candidate', value: counted, timer: 'wait' };
      return { ...common, role: leader === 0 ? 'waiting' : 'follower', value: `card ${card}`, timer: 'wait' };
    },
    describeMessage(message) {
      const { type, round } = message as Message;
      return { epoch: round, routine: type === 'lead', answer: type === 'vote' };
    },
    actions: { ask: { reads: true, request: () => null } },
  },
  {
    linkUs: [200_000, 280_000],
    speed: 1,
    usPerPixel: 9000,
    controls: [{ setting: 'shuffle', label: 'Random cards', choices: [false, true] }],
    operations: () => [{ label: 'Who leads?', f: 'ask' }],
    legend: { hues: 'R1, R2: rounds, a colour each' },
    hint: 'A ring counts down the seconds on the card. Kill the leader, and watch the next round.',
    experiment: { label: 'Kill the leader', change: () => ({ faults: [{ fault: 'kill', node: 'n1', atMs: 7000 }] }), atMs: 15000 },
    opening: { durationMs: 20_000, atMs: 500, selected: 1 },
  },
);
