/** Gossip among people in a hallway. Every ten seconds, each one who knows the news tells some others, chosen at random. */
import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, friends, smallProtocol } from './small-protocol.ts';

type Message = { type: 'news'; round: number };
/** `heardIn` is the round in which the person heard the news: 0 for its source, and null before. */
type State = { round: number; heardIn: number | null };
type Rules = { fanout: number; relay: boolean };

export const ROUND_MS = 10_000;
export const FIRST_ROUND_MS = 3000;

class Person extends StateNode<State, Message> {
  readonly others: readonly NodeId[];
  readonly rules: Rules;

  constructor(others: readonly NodeId[], rules: Rules) {
    super({ round: 0, heardIn: null });
    this.others = others;
    this.rules = rules;
  }

  get heardIn(): number | null {
    return this.state.heardIn;
  }

  step(input: Input<Message, never>, out: Effects<Message, never, never>): void {
    const { state, rules } = this;
    if (input.kind === 'start') out.timer(0, input.now + FIRST_ROUND_MS * 1000);
    else if (input.kind === 'message') state.heardIn ??= input.message.round;
    else if (input.kind === 'request') {
      state.heardIn ??= 0;
      answer(out, input);
    } else if (input.kind === 'timer') {
      out.timer(0, input.now + ROUND_MS * 1000);
      state.round++;
      if (state.heardIn === null || (state.heardIn > 0 && !rules.relay)) return;
      const untold = [...this.others];
      for (let i = 0; i < rules.fanout; i++)
        for (const to of untold.splice(out.choose(untold.length), 1)) out.send(to, { type: 'news', round: state.round }, 0);
    }
  }
}

export default smallProtocol<Message, never, never, Rules, object>(
  {
    name: 'hallway',
    timers: ['round'],
    settings: { fanout: 2, relay: true },
    create: (id, peers, { settings }) =>
      new Person(
        peers.filter((peer) => peer !== id),
        { ...settings },
      ),
    describe(node) {
      const { heardIn } = node as unknown as Person;
      if (heardIn === null) return { role: 'no news', belief: 'has heard nothing' };
      return { value: 'the news', role: heardIn === 0 ? 'the source' : `round ${heardIn}`, epoch: 2, belief: 'knows the news' };
    },
    describeMessage: () => ({ epoch: 2 }),
    actions: { learn: { request: () => null, result: () => 'the news' } },
  },
  {
    names: friends,
    sizes: [8],
    linkUs: [3_500_000, 5_000_000],
    speed: 1,
    usPerPixel: 42_000,
    controls: [
      { setting: 'fanout', label: 'Fan-out', choices: [1, 2, 3] },
      { setting: 'relay', label: 'Pass it on', choices: [false, true] },
    ],
    operations: () => [{ label: 'Learn the news', f: 'learn' }],
    hint: 'Kill the source after the first round: the news no longer needs it.',
    experiment: { label: 'Kill the source', change: () => ({ faults: [{ fault: 'kill', node: 'n1', atMs: 10000 }] }), atMs: 50_000 },
    opening: { nodes: 8, durationMs: 55_000, operations: [{ atMs: 1000, node: 'n1', f: 'learn' }], atMs: 15_000, selected: 1 },
  },
);
