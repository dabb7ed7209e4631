/** A stock database, n1, and shops that sell from it. A setting says how a shop makes sure that an item is left. */
import { type Effects, fail, type Input, type NodeId, type Reply, StateNode } from '../../../base/core/index.ts';
import { defineProtocol, Invariants } from '../../../simulator/index.ts';
import type { NodeState } from '../../../verdicts/report/index.ts';
import { answer, type Call, callOf, scriptedClient } from './scripted-client.ts';

export type ShopSettings = {
  readonly stock: number;
  /** `cache` and `fresh-read` check first and subtract later. `conditional-write` lets the database do both in one step. */
  readonly check: 'cache' | 'fresh-read' | 'conditional-write';
};

type Message =
  | { type: 'stock'; left: number }
  | { type: 'read'; call: Call }
  | { type: 'found'; call: Call; left: number }
  | { type: 'subtract'; call: Call; onlyIfLeft: boolean }
  | { type: 'result'; call: Call; sold: boolean; left: number };

type Out = Effects<Message, never, never>;

const DATABASE = 1;
export const CACHE_REFRESH_MS = 2000;

class Shop extends StateNode<{ left: number }, Message> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly check: ShopSettings['check'];

  constructor(id: NodeId, peers: readonly NodeId[], { stock, check }: ShopSettings) {
    super({ left: stock });
    this.id = id;
    this.peers = peers;
    this.check = check;
  }

  step(input: Input<Message, never>, out: Out): void {
    if (input.kind === 'request') this.buy(callOf(input.from, input.request), out);
    else if (input.kind === 'message') this.receive(input.from, input.message, out);
    else if (this.id === DATABASE) {
      for (const shop of this.peers.slice(1)) out.send(shop, { type: 'stock', left: this.state.left }, 0);
      out.timer(0, input.now + CACHE_REFRESH_MS * 1000);
    }
  }

  buy(call: Call, out: Out): void {
    if (this.check === 'cache') this.sellIfLeft(call, out);
    else out.send(DATABASE, this.check === 'fresh-read' ? { type: 'read', call } : { type: 'subtract', call, onlyIfLeft: true }, 0);
  }

  sellIfLeft(call: Call, out: Out): void {
    if (this.state.left > 0) out.send(DATABASE, { type: 'subtract', call, onlyIfLeft: false }, 0);
    else answer(out, call, 'sold out');
  }

  receive(from: NodeId, message: Message, out: Out): void {
    const { state } = this;
    if ('left' in message) state.left = message.left;
    if (message.type === 'read') out.send(from, { type: 'found', call: message.call, left: state.left }, 0);
    else if (message.type === 'found') this.sellIfLeft(message.call, out);
    else if (message.type === 'result') answer(out, message.call, message.sold ? 'sold' : 'sold out');
    else if (message.type === 'subtract') {
      const sold = !message.onlyIfLeft || state.left > 0;
      if (sold) state.left--;
      out.send(from, { type: 'result', call: message.call, sold, left: state.left }, 0);
    }
  }

  describe(): NodeState {
    const isDatabase = this.id === DATABASE;
    return { role: isDatabase ? 'database' : 'shop', leads: isDatabase, epoch: 1, value: `${this.state.left} left` };
  }
}

class StockLimit extends Invariants {
  readonly #stock: number;
  #sold = 0;

  constructor(stock: number) {
    super();
    this.#stock = stock;
  }

  override answered(_id: NodeId, _to: NodeId, { value }: Reply): void {
    if (value === 'sold' && ++this.#sold > this.#stock) fail('stock-limit', `more items were sold than the ${this.#stock} in stock`);
  }
}

export const shop = defineProtocol<Message, never, never, ShopSettings>({
  name: 'shop',
  timers: ['refresh'],
  settings: { stock: 1, check: 'conditional-write' },
  survives: ['delay'],
  create: (id, peers, { settings }) => new Shop(id, peers, settings),
  client: scriptedClient,
  model: null,
  invariants: (_reach, _world, { stock }) => new StockLimit(stock),
  actions: { buy: { request: () => ({ f: 'buy' }), result: String } },
  describe: (node) => (node as unknown as Shop).describe(),
  describeMessage(message) {
    const { type } = message as Message;
    return { type, routine: type === 'stock', answer: type === 'found' || type === 'result', epoch: type === 'subtract' ? 2 : 1 };
  },
});
