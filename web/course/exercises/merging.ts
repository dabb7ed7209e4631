/**
 * Replicas that accept every write at once and exchange them later, under one of three models. They store a list of names, as
 * `failover` does, so that one script runs on both. Each replica repeats its own writes to the others, and relays none.
 */

import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, callOf, nameActions, scriptedClient } from '../../../src/protocols/case-studies/index.ts';
import { defineProtocol } from '../../../src/simulator/index.ts';
import { labProtocol } from '../../lab/model/lab-protocol.ts';
import { during, split } from '../../lab/model/story.ts';

const models = ['causal', 'eventual', 'last-write-wins'] as const;
type Model = (typeof models)[number];

/** `seen` is what its replica showed when it was written. */
type Write = { name: string; seen: string[]; atUs: number; by: NodeId };
type Message = { writes: Write[]; routine: boolean };
type Out = Effects<Message, never, never>;

const REPEAT_US = 500_000;

class Replica extends StateNode<{ writes: Write[] }, Message> {
  readonly id: NodeId;
  readonly others: readonly NodeId[];
  readonly model: Model;

  constructor(id: NodeId, peers: readonly NodeId[], model: Model) {
    super({ writes: [] });
    this.id = id;
    this.others = peers.filter((peer) => peer !== id);
    this.model = model;
  }

  step(input: Input<Message, never>, out: Out): void {
    const { writes } = this.state;
    if (input.kind === 'message') {
      writes.push(...input.message.writes.filter(({ atUs, by }) => !writes.some((known) => known.atUs === atUs && known.by === by)));
      writes.sort((a, b) => a.atUs - b.atUs || a.by - b.by);
    } else if (input.kind === 'request') {
      const call = callOf(input.from, input.request);
      const seen = this.names();
      if (call.f === 'read') return answer(out, call, seen.join(', ') || 'nothing');
      if (seen.includes(call.key)) return answer(out, call, 'taken');
      writes.push({ name: call.key, seen, atUs: input.now, by: this.id });
      answer(out, call, 'done');
      this.spread(false, input.now, out);
    } else if (input.kind === 'timer') this.spread(true, input.now, out);
  }

  spread(routine: boolean, now: number, out: Out): void {
    const writes = this.state.writes.filter(({ by }) => by === this.id);
    for (const other of this.others) out.send(other, { writes, routine }, 0);
    out.timer(0, now + REPEAT_US);
  }

  /** What a read shows. */
  names(): string[] {
    let shown: string[] = [];
    for (const { name, seen } of this.state.writes) {
      if (this.model === 'last-write-wins') shown = [...seen, name];
      else if (this.model === 'eventual' || seen.every((cause) => shown.includes(cause))) shown.push(name);
    }
    return [...new Set(shown)];
  }
}

const definition = defineProtocol<Message, never, never, { readonly model: Model }>({
  name: 'merging',
  timers: ['repeat'],
  settings: { model: 'causal' },
  survives: ['partition', 'delay'],
  create: (id, peers, { settings }) => new Replica(id, peers, settings.model),
  client: scriptedClient,
  model: null,
  actions: nameActions,
  describe: (node) => ({ role: 'replica', epoch: 1, value: (node as unknown as Replica).names().join(', ') || 'nothing' }),
  describeMessage: (message) => ({ type: 'writes', epoch: 1, routine: (message as Message).routine }),
});

export default labProtocol(definition, {
  sizes: [3, 5],
  controls: [{ setting: 'model', label: 'Model', choices: models }],
  legend: {},
  operations: () => [...['A', 'B', 'C'].map((key) => ({ label: `Add ${key}`, f: 'add', key })), { label: 'Read', f: 'read' }],
  onlyInLab: true,
  hasNoRules: true,
  hint: 'Every replica accepts writes at once. Cut a link, write on both sides, and restore it.',
  experiment: {
    label: 'Write on both sides',
    change: () => ({
      faults: during(200, 1000, split([1], 5)),
      operations: [
        { atMs: 400, node: 'n1', f: 'add', key: 'A' },
        { atMs: 600, node: 'n2', f: 'add', key: 'B' },
      ],
    }),
    atMs: 1800,
  },
});
