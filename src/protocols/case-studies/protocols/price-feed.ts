/**
 * Services in a line, each of which hands its copy of a price to the next. The publisher's checksum travels with the price. With
 * cells, the first service of each cell verifies it, and keeps its last good copy if it does not match.
 */
import { type Effects, fail, type Input, mix32, type NodeId, StateNode } from '../../../base/core/index.ts';
import { type AnyNode, defineProtocol, Invariants } from '../../../simulator/index.ts';
import type { NodeState } from '../../../verdicts/report/index.ts';
import { answer, callOf, scriptedClient } from './scripted-client.ts';

/** `cellSize` 0: there are no boundaries. */
export type PriceFeedSettings = { readonly cellSize: number };

type Message = { type: 'price'; price: number; checksum: number };

export const PRICE = 100;
export const DAMAGED_PRICE = 1;
export const SYNC_MS = 2000;

class Service extends StateNode<{ price: number; checksum: number; refused: boolean }, Message> {
  readonly id: NodeId;
  readonly services: number;
  readonly cellSize: number;

  constructor(id: NodeId, services: number, cellSize: number) {
    super({ price: PRICE, checksum: mix32(PRICE), refused: false });
    this.id = id;
    this.services = services;
    this.cellSize = cellSize;
  }

  step(input: Input<Message, never>, out: Effects<Message, never, never>): void {
    const { state } = this;
    if (input.kind === 'request') {
      const call = callOf(input.from, input.request);
      if (call.f === 'damage') state.price = DAMAGED_PRICE;
      answer(out, call, state.price);
    } else if (input.kind === 'message') {
      const { price, checksum } = input.message;
      const isBoundary = this.cellSize > 0 && (this.id - 1) % this.cellSize === 0;
      state.refused = isBoundary && mix32(price) !== checksum;
      if (!state.refused) Object.assign(state, { price, checksum });
    } else if (this.id < this.services) {
      if (input.kind === 'timer') out.send(this.id + 1, { type: 'price', price: state.price, checksum: state.checksum }, 0);
      out.timer(0, input.now + SYNC_MS * 1000);
    }
  }

  get isRight(): boolean {
    return this.state.price === PRICE;
  }

  describe(): NodeState {
    const { price, refused } = this.state;
    const cell = this.cellSize === 0 ? 'service' : `cell ${Math.ceil(this.id / this.cellSize)}`;
    const epoch = this.isRight ? 1 : 3;
    return {
      role: refused ? 'refuses' : cell,
      value: `$${price}`,
      belief: `believes that the price is $${price}`,
      epoch,
      entries: [{ id: String(price), text: `$${price}`, epoch, settled: true }],
    };
  }
}

/** Damage reaches less than half of the services. */
class Containment extends Invariants {
  readonly #wrong = new Set<NodeId>();

  override stepped(id: NodeId, node: AnyNode): void {
    const { isRight, services } = node as unknown as Service;
    if (isRight || this.#wrong.has(id)) return;
    this.#wrong.add(id);
    if (this.#wrong.size * 2 >= services) fail('containment', `the wrong price has reached ${this.#wrong.size} of ${services} services`);
  }
}

export const priceFeed = defineProtocol<Message, never, never, PriceFeedSettings>({
  name: 'price-feed',
  timers: ['sync'],
  settings: { cellSize: 0 },
  survives: ['delay'],
  create: (id, peers, { settings }) => new Service(id, peers.length, settings.cellSize),
  client: scriptedClient,
  model: null,
  invariants: () => new Containment(),
  actions: {
    damage: { request: () => ({ f: 'damage' }), result: (price) => `$${String(price)}` },
    read: { reads: true, request: () => ({ f: 'read' }), result: (price) => `$${String(price)}` },
  },
  describe: (node) => (node as unknown as Service).describe(),
  describeMessage: (message) => ({ type: 'price', epoch: (message as Message).price === PRICE ? 1 : 3 }),
});
