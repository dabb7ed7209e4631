/** A chat without a server, in which Ben's clock is slow. A setting chooses the order in which a phone shows the messages. */

import { compareTimestamps, HybridClock, type Timestamp } from '../../../src/base/clocks/index.ts';
import type { NodeId } from '../../../src/base/core/index.ts';
import { during, split } from '../../lab/model/story.ts';
import { describeLogMessage, type Item, type LogMessage, SharedLog } from './shared-log.ts';
import { friends, smallProtocol } from './small-protocol.ts';

type Said = { text: string; wallMs: number; hybrid: { ms: number; count: number } };

const orders = {
  'hybrid clock': (a, b) => compareTimestamps(a.hybrid, b.hybrid) || a.author - b.author,
  'wall clock': (a, b) => a.wallMs - b.wallMs || a.author - b.author,
  arrival: () => 0,
} as const satisfies { readonly [name: string]: (a: Item<Said>, b: Item<Said>) => number };

export type ChatOrder = keyof typeof orders;

export const BEN_IS_SLOW_MS = 30_000;
const NOON_MS = 43_200_000;

function stamp(wallMs: number, seen: readonly Said[]): Timestamp {
  const clock = new HybridClock({ now: () => wallMs });
  for (const { hybrid } of seen) clock.observe(hybrid);
  return clock.tick();
}

class Phone extends SharedLog<Said> {
  readonly order: ChatOrder;

  constructor(id: NodeId, peers: readonly NodeId[], order: ChatOrder) {
    super(id, peers, (seen, { request, now }) => {
      const wallMs = NOON_MS + Math.floor(now / 1000) - (friends[id - 1] === 'Ben' ? BEN_IS_SLOW_MS : 0);
      return { add: { text: String(request.op), wallMs, hybrid: stamp(wallMs, seen) }, result: 'sent' };
    });
    this.order = order;
  }
}

export default smallProtocol<LogMessage<Said>, Item<Said>, never, { order: ChatOrder }, object>(
  {
    name: 'group-chat',
    timers: ['exchange'],
    settings: { order: 'hybrid clock' },
    create: (id, peers, { settings }) => new Phone(id, peers, settings.order),
    describe(node) {
      const { id, items, order } = node as unknown as Phone;
      const shown = items.toSorted(orders[order]).slice(-5);
      const entries = shown.map((item) => ({ id: item.id, text: item.text, epoch: item.author, settled: true }));
      const value = shown.map(({ text }) => text).join(', ') || 'nothing';
      return {
        role: friends[id - 1] === 'Ben' ? 'slow clock' : 'phone',
        value,
        epoch: id,
        entries,
        belief: `sees ${shown.map(({ text }) => `“${text}”`).join(' and then ') || 'an empty chat'}`,
      };
    },
    describeMessage: describeLogMessage,
    actions: { say: { takes: { key: 'string' }, request: ({ key }) => key, result: String } },
  },
  {
    names: friends,
    sizes: [3, 4],
    controls: [{ setting: 'order', label: 'Sort by', choices: Object.keys(orders) }],
    operations: () => ['Where?', 'Here'].map((key) => ({ label: `Say “${key}”`, f: 'say', key })),
    legend: { settled: 'shown', hues: 'a colour for each author' },
    hint: `Ben’s clock is ${BEN_IS_SLOW_MS / 1000} seconds slow. Cut a phone off, write on both sides, and restore the links.`,
    experiment: {
      label: 'Cut Ben off',
      change: ({ operations }) => ({
        faults: during(600, 1000, split([2], 3)),
        operations: [...operations, { atMs: 800, node: 'n1', f: 'say', key: 'Where?' }, { atMs: 1100, node: 'n2', f: 'say', key: 'Here' }],
      }),
      atMs: 3000,
    },
    opening: { nodes: 3, operations: [{ atMs: 300, node: 'n1', f: 'say', key: 'Lunch?' }], atMs: 340, selected: 2 },
  },
);
