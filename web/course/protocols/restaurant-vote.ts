/** Five friends text each other their votes for a restaurant. Each leaves as soon as the rules allow, and cannot be called back. */

import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { during, split } from '../../lab/model/story.ts';
import { answer, friends, smallProtocol } from './small-protocol.ts';

export const voteChoices = {
  leave: ['at a deadline', 'with 3 equal votes', 'with all 5 votes'],
  send: ['once', 'again and again'],
  tie: ['keep waiting', 'change your vote', 'go by the alphabet'],
} as const;

type Rules = { readonly [Name in keyof typeof voteChoices]: (typeof voteChoices)[Name][number] };
type Message = { type: 'vote'; place: string };
type Out = Effects<Message, never, never>;

export const DEADLINE_MS = 1200;
const REPEAT_US = 600_000;
const places = ['pizza', 'sushi', 'tacos'];
const group = [1, 2, 3, 4, 5];

class Diner extends StateNode<{ votes: { [voter: number]: string }; goneTo: string | null }, Message> {
  readonly id: NodeId;
  readonly rules: Rules;

  constructor(id: NodeId, rules: Rules) {
    super({ votes: {}, goneTo: null });
    this.id = id;
    this.rules = rules;
  }

  get goneTo(): string | null {
    return this.state.goneTo;
  }

  get heard(): readonly string[] {
    return Object.values(this.state.votes).sort();
  }

  step(input: Input<Message, never>, out: Out): void {
    const { state, rules, id } = this;
    const isLate = input.now >= DEADLINE_MS * 1000;
    if (input.kind === 'start' || input.kind === 'timer') out.timer(0, input.now + REPEAT_US);
    if (input.kind === 'message') state.votes[input.from] = input.message.place;
    if (input.kind === 'request') {
      this.vote(state.votes[id] ?? String(input.request.op), out);
      answer(out, input);
    }
    state.goneTo ??= this.decision(isLate);
    const own = state.votes[id];
    if (input.kind !== 'timer' || own === undefined) return;
    const place = isLate && state.goneTo === null && rules.tie === 'change your vote' ? (this.leading()[0] ?? own) : own;
    if (place !== own || rules.send === 'again and again') this.vote(place, out);
  }

  vote(place: string, out: Out): void {
    this.state.votes[this.id] = place;
    for (const to of group) if (to !== this.id) out.send(to, { type: 'vote', place }, 0);
  }

  votesFor(place: string): number {
    return this.heard.filter((vote) => vote === place).length;
  }

  /** The places with the most votes, in alphabetical order. */
  leading(): readonly string[] {
    return [...new Set(this.heard)].filter((place) => this.heard.every((other) => this.votesFor(other) <= this.votesFor(place)));
  }

  decision(isLate: boolean): string | null {
    const { leave, tie } = this.rules;
    const [first, second] = this.leading();
    if (first === undefined) return null;
    const hasAll = this.heard.length === group.length;
    if (second !== undefined) return hasAll && tie === 'go by the alphabet' ? first : null;
    return { 'at a deadline': isLate, 'with 3 equal votes': this.votesFor(first) >= 3, 'with all 5 votes': hasAll }[leave] ? first : null;
  }
}

export default smallProtocol<Message, never, never, Rules, object>(
  {
    name: 'restaurant-vote',
    timers: ['repeat'],
    settings: { leave: 'at a deadline', send: 'once', tie: 'keep waiting' },
    create: (id, _peers, { settings }) => new Diner(id, { ...settings }),
    describe(node) {
      const { goneTo, heard } = node as unknown as Diner;
      const role = `${heard.length} of 5 votes`;
      if (goneTo === null) return { role, belief: `knows ${role}` };
      return { role, value: goneTo, epoch: places.indexOf(goneTo) + 1, belief: `has left for ${goneTo}` };
    },
    describeMessage: (message) => ({ epoch: places.indexOf((message as Message).place) + 1 }),
    actions: { vote: { takes: { key: 'string' }, request: ({ key }) => key } },
  },
  {
    names: friends,
    sizes: [5],
    controls: [
      { setting: 'leave', label: 'Leave', choices: voteChoices.leave },
      { setting: 'send', label: 'Send', choices: voteChoices.send },
      { setting: 'tie', label: 'In a tie', choices: voteChoices.tie },
    ],
    operations: () => places.map((key) => ({ label: `Vote ${key}`, f: 'vote', key })),
    hint: `Each friend has one vote. The deadline is at ${DEADLINE_MS / 1000} s.`,
    experiment: {
      label: 'Split the group',
      change: () => ({
        faults: during(150, 1500, split([1, 2], 5)),
        operations: group.map((id) => ({ atMs: 200, node: `n${id}`, f: 'vote', key: id <= 2 ? 'pizza' : 'sushi' })),
      }),
      atMs: 1400,
    },
  },
);
