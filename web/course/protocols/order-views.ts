/** A log of orders on n1, and two views that poll it: the revenue and the largest order. A setting says what a view keeps on disk. */

import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { during } from '../../lab/model/story.ts';
import { answer, smallProtocol } from './small-protocol.ts';

export const savedParts = ['total', 'position', 'both', 'nothing'] as const;
export type SavedPart = (typeof savedParts)[number];

/** The log uses `orders`, and a view the other two. */
type Data = { orders: number[]; value: number; position: number };
type Message = { type: 'poll'; after: number } | { type: 'events'; after: number; orders: number[] };
type Out = Effects<Message, Partial<Data>, never>;

const [LOG, SALES] = [1, 2];
const POLL_US = 500_000;

class Server extends StateNode<Data & { saves: number }, Message, Partial<Data>> {
  readonly id: NodeId;
  readonly saved: SavedPart;

  constructor(id: NodeId, saved: SavedPart) {
    super({ orders: [], value: 0, position: 0, saves: 0 });
    this.id = id;
    this.saved = saved;
  }

  get data(): Data {
    return this.state;
  }

  step(input: Input<Message, Partial<Data>>, out: Out): void {
    const { state, id } = this;
    if (input.kind === 'start') Object.assign(state, input.records.at(-1));
    if (id !== LOG && (input.kind === 'start' || input.kind === 'timer')) out.timer(0, input.now + POLL_US);
    if (input.kind === 'timer') out.send(LOG, { type: 'poll', after: state.position }, 0);
    if (input.kind === 'message') this.receive(input.from, input.message, out);
    if (input.kind !== 'request') return;
    const { op } = input.request;
    if (op === null) answer(out, input, id === LOG ? 'ask a view' : `$${state.value}`);
    else if (id !== LOG) answer(out, input, 'ask the log');
    else {
      state.orders = [...state.orders, Number(op)];
      out.checkpoint(++state.saves, { orders: state.orders });
      answer(out, input, `#${state.orders.length}`);
    }
  }

  receive(from: NodeId, message: Message, out: Out): void {
    const { state } = this;
    const { after } = message;
    if (message.type === 'poll') {
      if (after < state.orders.length) out.send(from, { type: 'events', after, orders: state.orders.slice(after) }, state.saves);
    } else if (after === state.position) {
      for (const amount of message.orders) state.value = this.id === SALES ? state.value + amount : Math.max(state.value, amount);
      state.position += message.orders.length;
      const { value, position } = state;
      out.checkpoint(++state.saves, { total: { value }, position: { position }, both: { value, position }, nothing: {} }[this.saved]);
    }
  }
}

export default smallProtocol<Message, Partial<Data>, never, { saved: SavedPart }, object>(
  {
    name: 'order-views',
    timers: ['poll'],
    settings: { saved: 'both' },
    create: (id, _peers, { settings }) => new Server(id, settings.saved),
    describe(node) {
      const { id, data } = node as unknown as Server;
      const orders = data.orders
        .slice(-4)
        .map((amount) => `$${amount}`)
        .join(' ');
      if (id === LOG)
        return { role: 'orders', epoch: id, value: orders || 'none', belief: orders === '' ? 'has no orders' : `has the orders ${orders}` };
      const belief = `believes that the ${id === SALES ? 'revenue' : 'largest order'} is $${data.value}`;
      return { role: `position ${data.position}`, epoch: id, value: `$${data.value}`, belief };
    },
    describeMessage: (message) => ({ epoch: 1, routine: (message as Message).type === 'poll' }),
    actions: {
      order: { takes: { value: 'number' }, request: ({ value }) => value, result: String },
      query: { reads: true, request: () => null, result: String },
    },
  },
  {
    names: ['Log', 'Sales', 'Top'],
    sizes: [3],
    isLinked: (a, b) => a === LOG || b === LOG,
    controls: [{ setting: 'saved', label: 'Views save', choices: savedParts }],
    operations: () => [
      { label: 'Order for $50', f: 'order', value: 50 },
      { label: 'Query', f: 'query' },
    ],
    hint: 'Orders go to the log, and queries to a view. A view that restarts has only what it saved.',
    experiment: {
      label: 'Save only the total',
      change: () => ({ settings: { saved: 'total' }, faults: during(1000, 300, [{ fault: 'kill', node: 'n2' }]) }),
      atMs: 2200,
    },
    opening: { nodes: 3, operations: [{ atMs: 200, node: 'n1', f: 'order', value: 10 }], atMs: 400, selected: 2 },
  },
);
