/** Three replicas that count likes, and send their whole state when asked. A setting chooses how they merge. */
import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, smallProtocol } from './small-protocol.ts';

/** Each rule merges two counts. Only `max per node` keeps a count for each node. */
export const mergeRules = {
  sum: (mine, theirs) => mine + theirs,
  overwrite: (_mine, theirs) => theirs,
  average: (mine, theirs) => (mine + theirs) / 2,
  max: Math.max,
  'max per node': Math.max,
} as const satisfies { readonly [name: string]: (mine: number, theirs: number) => number };

export type MergeRule = keyof typeof mergeRules;
type Message = { type: 'state'; counts: number[] };

class Counter extends StateNode<{ counts: number[] }, Message> {
  readonly id: NodeId;
  readonly rule: MergeRule;

  constructor(id: NodeId, rule: MergeRule) {
    super({ counts: rule === 'max per node' ? [0, 0, 0] : [0] });
    this.id = id;
    this.rule = rule;
  }

  get counts(): readonly number[] {
    return this.state.counts;
  }

  step(input: Input<Message, never>, out: Effects<Message, never, never>): void {
    const { counts } = this.state;
    if (input.kind === 'message') this.state.counts = counts.map((own, i) => mergeRules[this.rule](own, input.message.counts[i] ?? 0));
    if (input.kind !== 'request') return;
    const { likes = 0, to = [] } = input.request.op as { readonly likes?: number; readonly to?: readonly NodeId[] };
    this.state.counts = counts.map((count, i) => count + (i === (this.id - 1) % counts.length ? likes : 0));
    for (const node of to) if (node !== this.id) out.send(node, { type: 'state', counts }, 0);
    answer(out, input);
  }
}

export default smallProtocol<Message, never, never, { rule: MergeRule }, object>(
  {
    name: 'like-counter',
    settings: { rule: 'max per node' },
    create: (id, _peers, { settings }) => new Counter(id, settings.rule),
    describe(node) {
      const { id, counts } = node as unknown as Counter;
      const value = String(Math.round(100 * counts.reduce((sum, count) => sum + count, 0)) / 100);
      return { role: counts.length > 1 ? `[${counts.join(' ')}]` : 'likes', epoch: id, value, belief: `counts ${value}` };
    },
    describeMessage: () => ({ epoch: 1 }),
    actions: {
      like: { takes: { value: 'number' }, request: ({ value }) => ({ likes: value }) },
      tell: { takes: { key: 'string' }, request: ({ key }) => ({ to: [1, 2, 3].filter((node) => key === 'all' || key === `n${node}`) }) },
    },
  },
  {
    sizes: [3],
    linkUs: [250_000, 600_000],
    speed: 0.33,
    controls: [{ setting: 'rule', label: 'Merge by', choices: Object.keys(mergeRules) }],
    operations: () => [
      { label: 'Like', f: 'like', value: 1 },
      { label: 'Tell all', f: 'tell', key: 'all' },
    ],
    hint: 'A good merge gives the same count, however often and in whatever order the nodes tell each other.',
    experiment: {
      label: 'Try a sum',
      change: ({ operations }) => ({
        settings: { rule: 'sum' },
        operations: [...operations, { atMs: 500, node: 'n1', f: 'tell', key: 'all' }, { atMs: 1200, node: 'n2', f: 'tell', key: 'all' }],
      }),
      atMs: 2000,
    },
    opening: { nodes: 3, operations: [{ atMs: 200, node: 'n1', f: 'like', value: 4 }], atMs: 500, selected: 1 },
  },
);
