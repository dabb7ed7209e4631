/** For tests: elections that are built differently from the solution, each with an optional mistake. */
import type { ElectionNode, Exercise } from '../../src/protocols/exercises/index.ts';
import { type Display, displayedElection } from './election-displays.ts';

export const designs = ['plain', 'pre-vote', 'ticks', 'check-quorum'] as const;
type Design = (typeof designs)[number];
type Mistake =
  | 'counts stale votes'
  | 'counts a vote twice'
  | 'takes half for a majority'
  | 'keeps the votes of an earlier term'
  | 'needs only two votes once it has followed a leader'
  | 'votes in an older term'
  | 'saves the term, sends the vote, then saves it'
  | 'does not save its own vote'
  | 'saves its own vote after it asks'
  | 'clears its vote in a pre-vote'
  | 'tells nobody its term in a pre-vote'
  | 'clears its vote when it steps down';

type Saved = { term: number; votedFor: number | null };
type Answer = 'pre-vote' | 'vote' | 'ack';
type State = Saved & {
  leader: number | null;
  awaits: Answer | null;
  answered: number[];
  /** Only mistakes read the next two. */
  allVoters: number[];
  hasFollowed: boolean;
  beats: number;
  leftMs: number;
};
type Message = { type: Answer | 'pre-ask' | 'ask' | 'heartbeat' | 'outdated'; term: number };
type Node = ElectionNode<Message, Saved>;

const TICK_MS = 50;

const save = (node: Node, { term, votedFor }: State): void => node.save({ term, votedFor });
const hasMajority = (node: Node, state: State): boolean => 2 * new Set([node.id, ...state.answered]).size > node.others.length + 1;

function broadcast(node: Node, { term }: State, type: Message['type']): void {
  for (const to of node.others) node.send(to, { type, term });
}

class Election {
  readonly #design: Design;
  readonly #mistake: Mistake | undefined;

  constructor(design: Design, mistake?: Mistake) {
    this.#design = design;
    this.#mistake = mistake;
  }

  start(node: Node, saved: Saved | null): State {
    const state = {
      term: 0,
      votedFor: null,
      ...saved,
      leader: null,
      awaits: null,
      answered: [],
      beats: 0,
      leftMs: 0,
      allVoters: [],
      hasFollowed: false,
    };
    this.#wait(node, state);
    return state;
  }

  onTimeout(node: Node, state: State): void {
    if (this.#design === 'ticks' && state.leftMs > TICK_MS) this.#wait(node, state, state.leftMs - TICK_MS);
    else if (state.leader === node.id) this.#lead(node, state);
    else if (this.#design !== 'pre-vote') this.#stand(node, state);
    else {
      Object.assign(state, { leader: null, awaits: 'pre-vote', answered: [] });
      if (this.#mistake === 'clears its vote in a pre-vote') state.votedFor = null;
      broadcast(node, state, 'pre-ask');
      this.#wait(node, state);
    }
  }

  onMessage(node: Node, state: State, from: number, { type, term }: Message): void {
    if (type === 'pre-ask' && term !== state.term && this.#mistake === 'tells nobody its term in a pre-vote') return;
    if (term > state.term) {
      Object.assign(state, { term, votedFor: null, leader: null, awaits: null });
      save(node, state);
      this.#wait(node, state);
    }
    const skipsCheck =
      (type === 'vote' && this.#mistake === 'counts stale votes') || (type === 'ask' && this.#mistake === 'votes in an older term');
    if (term < state.term && !skipsCheck) node.send(from, { type: 'outdated', term: state.term });
    else if (type === 'pre-ask' && state.leader === null) node.send(from, { type: 'pre-vote', term });
    else if (type === 'ask' && state.votedFor === null) this.#vote(node, state, from, term);
    else if (type === state.awaits) this.#count(node, state, from);
    else if (type === 'heartbeat') {
      Object.assign(state, { leader: from, awaits: null, hasFollowed: true });
      if (this.#design === 'check-quorum') node.send(from, { type: 'ack', term });
      this.#wait(node, state);
    }
  }

  #wait(node: Node, state: State, forMs = node.random(300, 600)): void {
    state.leftMs = forMs;
    node.setTimer(this.#design === 'ticks' ? Math.min(forMs, TICK_MS) : forMs);
  }

  #stand(node: Node, state: State): void {
    Object.assign(state, { term: state.term + 1, votedFor: node.id, leader: null, awaits: 'vote', answered: [] });
    const savesLate = this.#mistake === 'saves its own vote after it asks';
    if (!savesLate && this.#mistake !== 'does not save its own vote') save(node, state);
    broadcast(node, state, 'ask');
    if (savesLate) save(node, state);
    this.#wait(node, state);
  }

  #vote(node: Node, state: State, candidate: number, term: number): void {
    const savesLate = this.#mistake === 'saves the term, sends the vote, then saves it';
    state.votedFor = candidate;
    if (!savesLate) save(node, state);
    node.send(candidate, { type: 'vote', term });
    if (savesLate) save(node, state);
  }

  #count(node: Node, state: State, from: number): void {
    state.answered.push(from);
    if (state.awaits === 'vote') state.allVoters.push(from);
    if (!hasMajority(node, state) && !this.#winsByMistake(node, state)) return;
    if (state.awaits === 'pre-vote') this.#stand(node, state);
    else if (state.awaits === 'vote') this.#lead(node, Object.assign(state, { leader: node.id, awaits: 'ack', answered: [], beats: 0 }));
  }

  #winsByMistake({ others }: Node, { awaits, answered, allVoters, hasFollowed }: State): boolean {
    const nodes = others.length + 1;
    if (this.#mistake === 'needs only two votes once it has followed a leader') return hasFollowed;
    if (awaits !== 'vote') return false;
    if (this.#mistake === 'counts a vote twice') return 2 * (answered.length + 1) > nodes;
    if (this.#mistake === 'takes half for a majority') return 2 * (new Set(answered).size + 1) === nodes;
    return this.#mistake === 'keeps the votes of an earlier term' && 2 * (new Set(allVoters).size + 1) > nodes;
  }

  #lead(node: Node, state: State): void {
    if (this.#design === 'check-quorum' && ++state.beats % 4 === 0) {
      if (!hasMajority(node, state)) state.leader = null;
      state.answered = [];
    }
    if (state.leader === null) {
      if (this.#mistake === 'clears its vote when it steps down') state.votedFor = null;
      this.#wait(node, state);
    } else {
      broadcast(node, state, 'heartbeat');
      this.#wait(node, state, 100);
    }
  }
}

export const createElection = (design: Design, mistake?: Mistake, display: Display = 'as it is'): Exercise =>
  displayedElection(new Election(design, mistake), display);
