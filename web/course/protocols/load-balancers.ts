/** Three servers report their queues from time to time, and three balancers send them jobs (after Mitzenmacher 2000). */
import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { answer, smallProtocol } from './small-protocol.ts';

export const balancingRules = ['shortest queue', 'better of two', 'in turn'] as const;
export const reportIntervalsMs = [200, 1000, 1500] as const;
export type Balancing = { rule: (typeof balancingRules)[number]; reportMs: number };
type Message = { type: 'job' } | { type: 'report'; queue: number };
type Out = Effects<Message, never, never>;

export const servers = [1, 2, 3];
export const balancers = [4, 5, 6];
/** Jobs a second, of one server and of one balancer. */
export const [CAPACITY, DEMAND] = [10, 8];
export const OVERLOAD = 12;

const names = ['A', 'B', 'C', 'lb1', 'lb2', 'lb3'];
const [WORK, REPORT] = [0, 1];

class Server extends StateNode<{ queue: number }, Message> {
  readonly reportUs: number;

  constructor(reportMs: number) {
    super({ queue: 0 });
    this.reportUs = reportMs * 1000;
  }

  get queue(): number {
    return this.state.queue;
  }

  step(input: Input<Message, never>, out: Out): void {
    const isDue = (timer: number): boolean => input.kind === 'start' || (input.kind === 'timer' && input.timer === timer);
    if (isDue(WORK)) {
      this.state.queue = Math.max(0, this.queue - 1);
      out.timer(WORK, input.now + 1_000_000 / CAPACITY);
    }
    if (isDue(REPORT)) {
      for (const to of balancers) out.send(to, { type: 'report', queue: this.queue }, 0);
      out.timer(REPORT, input.now + this.reportUs);
    }
    if (input.kind === 'message' || input.kind === 'request') this.state.queue++;
    if (input.kind === 'request') answer(out, input);
  }
}

class Balancer extends StateNode<{ queues: number[]; turn: number }, Message> {
  readonly rule: Balancing['rule'];

  constructor(id: NodeId, rule: Balancing['rule']) {
    super({ queues: [0, 0, 0], turn: id });
    this.rule = rule;
  }

  get queues(): readonly number[] {
    return this.state.queues;
  }

  step(input: Input<Message, never>, out: Out): void {
    if (input.kind === 'message' && input.message.type === 'report') this.state.queues[input.from - 1] = input.message.queue;
    if (input.kind === 'start' || input.kind === 'timer') out.timer(WORK, input.now + 1_000_000 / DEMAND);
    if (input.kind === 'timer' || input.kind === 'request') out.send(this.pick(out), { type: 'job' }, 0);
    if (input.kind === 'request') answer(out, input);
  }

  /** Chance decides among equal queues. */
  pick(out: Out): NodeId {
    if (this.rule === 'in turn') return (this.state.turn++ % servers.length) + 1;
    const considered = this.rule === 'better of two' ? servers.toSpliced(out.choose(servers.length), 1) : servers;
    const shortest = Math.min(...considered.map((id) => this.queues[id - 1] ?? 0));
    const best = considered.filter((id) => this.queues[id - 1] === shortest);
    return best[out.choose(best.length)] ?? 1;
  }
}

export default smallProtocol<Message, never, never, Balancing, object>(
  {
    name: 'load-balancers',
    timers: ['work', 'report'],
    settings: { rule: 'shortest queue', reportMs: 1000 },
    create: (id, _peers, { settings }) => (servers.includes(id) ? new Server(settings.reportMs) : new Balancer(id, settings.rule)),
    describe(node) {
      if (node instanceof Balancer)
        return { role: 'balancer', value: node.queues.join(' '), belief: `believes that the queues are ${node.queues.join(', ')}` };
      const { queue } = node as unknown as Server;
      return {
        role: queue > OVERLOAD ? 'overloaded' : 'server',
        epoch: queue > OVERLOAD ? 3 : 1,
        value: `${queue} waiting`,
        belief: `has a queue of ${queue}`,
      };
    },
    describeMessage: (message) => ((message as Message).type === 'job' ? { epoch: 1 } : { epoch: 2, routine: true }),
    actions: { job: { request: () => null, result: () => 'queued' } },
  },
  {
    names,
    sizes: [6],
    legend: { hues: 'A pink server is overloaded. A balancer shows the last reported queues of A, B and C.' },
    isLinked: (a, b) => servers.includes(a) !== servers.includes(b),
    controls: [
      { setting: 'rule', label: 'Choose', choices: balancingRules },
      { setting: 'reportMs', label: 'Report ms', choices: reportIntervalsMs },
    ],
    operations: () => [{ label: 'One more job', f: 'job' }],
    hint: 'A server that dies with an empty queue looks like the best choice for ever.',
    experiment: { label: 'Kill A', change: () => ({ faults: [{ fault: 'kill', node: 'n1', atMs: 200 }] }), atMs: 4500 },
    opening: { nodes: 6, atMs: 2900, selected: 4 },
  },
);
