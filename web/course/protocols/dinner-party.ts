/** Five friends who phone each other about dinner. After a call, both have the newer of their two plans. */
import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, friends, smallProtocol } from './small-protocol.ts';

type Plan = { place: string; version: number };
type Message = Plan & { type: 'call' | 'reply' };
type Asked = { choose: string } | { call: NodeId };

const places = ['pizza', 'sushi', 'tacos'];
const guests: readonly string[] = friends.slice(0, 5);
const hueOf = (place: string): number => places.indexOf(place) + 1;

class Friend extends StateNode<Plan, Message> {
  get plan(): Plan {
    return this.state;
  }

  step(input: Input<Message, never>, out: Effects<Message, never, never>): void {
    if (input.kind === 'request') {
      const asked = input.request.op as Asked;
      if ('choose' in asked) this.state = { place: asked.choose, version: this.state.version + 1 };
      else if (asked.call > 0) out.send(asked.call, { type: 'call', ...this.state }, 0);
      answer(out, input);
    } else if (input.kind === 'message') {
      const { type, place, version } = input.message;
      if (version > this.state.version) this.state = { place, version };
      if (type === 'call') out.send(input.from, { type: 'reply', ...this.state }, 0);
    }
  }
}

export default smallProtocol<Message, never, never, object, object>(
  {
    name: 'dinner-party',
    create: () => new Friend({ place: 'pizza', version: 1 }),
    describe(node) {
      const { place, version } = (node as Friend).plan;
      return { value: place, role: `plan ${version}`, epoch: hueOf(place), belief: `believes that the plan is ${place}` };
    },
    describeMessage(message) {
      const { type, place, version } = message as Message;
      return { type, text: `plan ${version} is ${place}`, epoch: hueOf(place), answer: type === 'reply' };
    },
    speech: {
      proved: () => null,
      withProof: (message) => message,
      lie: (_random, message) => ({ ...(message as Message), place: (message as Message).place === 'tacos' ? 'pizza' : 'tacos' }),
    },
    actions: {
      choose: { takes: { key: 'string' }, request: ({ key }) => ({ choose: key }) },
      call: { takes: { key: 'string' }, request: ({ key }) => ({ call: guests.indexOf(String(key)) + 1 }), result: () => 'rings' },
    },
  },
  {
    names: guests,
    sizes: [5],
    linkUs: [200_000, 240_000],
    speed: 0.33,
    operations: () => [
      { label: 'Choose tacos', f: 'choose', key: 'tacos' },
      ...guests.map((name) => ({ label: `Call ${name}`, f: 'call', key: name })),
    ],
    hint: 'A plan with a higher number replaces an older one. Two new plans with the same number never settle.',
    experiment: {
      label: 'Make a rival plan',
      change: ({ operations }) => ({
        operations: [...operations, { atMs: 300, node: 'n2', f: 'choose', key: 'tacos' }, { atMs: 700, node: 'n1', f: 'call', key: 'Ben' }],
      }),
      atMs: 1400,
    },
    opening: { operations: [{ atMs: 200, node: 'n1', f: 'choose', key: 'sushi' }], atMs: 600, selected: 1 },
  },
);
