/** A replica of a list that only grows. It sends each new item to all others, and its whole list from time to time. */
import { type Effects, type Input, type NodeId, type RequestInput, StateNode } from '../../../src/base/core/index.ts';
import type { MessageLook } from '../../../src/verdicts/report/index.ts';
import { answer } from './small-protocol.ts';

export type Item<T> = T & { id: string; author: NodeId };
export type LogMessage<T> = { type: 'new' | 'all'; items: Item<T>[] };

/** What a request adds to the list, if anything, and its answer. */
export type Decide<T> = (items: readonly Item<T>[], input: RequestInput) => { readonly add?: T; readonly result: string };

const EXCHANGE_US = 700_000;

export class SharedLog<T extends object> extends StateNode<{ items: Item<T>[] }, LogMessage<T>, Item<T>> {
  readonly id: NodeId;
  readonly others: readonly NodeId[];
  readonly decide: Decide<T>;

  constructor(id: NodeId, peers: readonly NodeId[], decide: Decide<T>) {
    super({ items: [] });
    this.id = id;
    this.others = peers.filter((peer) => peer !== id);
    this.decide = decide;
  }

  /** In the order of their arrival. */
  get items(): readonly Item<T>[] {
    return this.state.items;
  }

  step(input: Input<LogMessage<T>, Item<T>>, out: Effects<LogMessage<T>, Item<T>, never>): void {
    const { items } = this.state;
    const keep = (item: Item<T>): void => {
      if (!items.some(({ id }) => id === item.id)) out.persist(items.push(item), item);
    };
    const tell = (message: LogMessage<T>): void => {
      for (const peer of this.others) out.send(peer, message, 0);
    };
    if (input.kind === 'start') items.push(...input.records);
    if (input.kind === 'start' || input.kind === 'timer') out.timer(0, input.now + EXCHANGE_US);
    if (input.kind === 'timer' && items.length > 0) tell({ type: 'all', items: [...items] });
    if (input.kind === 'message') input.message.items.forEach(keep);
    if (input.kind !== 'request') return;
    const { add, result } = this.decide(items, input);
    if (add !== undefined) {
      const item = { ...add, id: `${this.id}/${input.now}`, author: this.id };
      keep(item);
      tell({ type: 'new', items: [item] });
    }
    answer(out, input, result);
  }
}

export function describeLogMessage(message: unknown): MessageLook {
  const { type, items } = message as LogMessage<object>;
  return { type, routine: type === 'all', epoch: type === 'new' ? (items[0]?.author ?? 0) : 0 };
}
