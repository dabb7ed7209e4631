/** Runs a plan in the simulator and records its trace, with the names that the target gives its nodes. */
import type { NodeId, Value } from '../../../base/core/index.ts';
import {
  CAUSED_WORK_DUE,
  type Observer,
  type Plan,
  type PlannedOperation,
  type RunControls,
  type Subject,
  simulate,
} from '../../../simulator/index.ts';
import type { BeliefRecord, TraceView } from '../../../verdicts/trace/index.ts';
import type { Answer } from './experiment/driver.ts';
import { TraceLog } from './experiment/trace-log.ts';
import { leaderAmong } from './live-cluster.ts';
import { MuteServers } from './mute-servers.ts';

/** Keeps the script's timers apart from those of a subject that causes faults, which count from 1. */
const FIRST_TIMER = 1_000_000_000;

/** For code that takes part in the run. It records its operations itself. */
export interface ScriptControls extends Pick<RunControls, 'begin' | 'stop'> {
  readonly log: TraceLog;
  nowMs(): number;
  after(ms: number, work: () => void): void;
  ask(operation: PlannedOperation, done: (answer: Answer) => void): void;
  leader(): string | null;
}

export interface SimulatedRun {
  readonly trace: TraceView;
  readonly result: ReturnType<typeof simulate>;
  /** The servers that were asked and never answered. */
  readonly mute: readonly string[];
  /** True if a partition dropped a message between two servers. */
  readonly effective: boolean;
}

/** Replaces the simulator's `n1`, `n2` ... in the description of a fault. */
const renamed = (detail: Value, nodes: readonly string[]): Value =>
  JSON.parse(JSON.stringify(detail).replace(/(?<=["'>])n(\d+)(?=["-])/g, (whole, number: string) => nodes[Number(number) - 1] ?? whole));

class RunObserver implements Observer {
  readonly log: TraceLog;
  readonly mute = new MuteServers();
  readonly roles = new Map<string, [{ readonly kind: 'role'; readonly value: Value; readonly epoch: number }]>();
  /** The server of the newest answer. */
  server: string | undefined;
  effective = false;
  readonly #nodes: readonly string[];
  readonly #servers: number;
  readonly #recordsOperations: boolean;
  #world = { now: 0 };
  #partitions = 0;

  constructor({ epochs }: Subject, plan: Plan, nodes: readonly string[], recordsOperations: boolean) {
    this.log = new TraceLog({ seed: plan.seed, nodes, ...(epochs === undefined ? {} : { epochs }) }, () => this.nowMs());
    this.#nodes = nodes;
    this.#servers = plan.nodes;
    this.#recordsOperations = recordsOperations;
  }

  nowMs(): number {
    return this.#world.now / 1000;
  }

  begin(world: { readonly now: number }): void {
    this.#world = world;
  }

  believed(id: NodeId, kind: string, value: Value, epoch: number): void {
    const node = this.#nodes[id - 1];
    if (node === undefined) return;
    const named = kind === 'leader' && typeof value === 'number' ? (this.#nodes[value - 1] ?? null) : value;
    // Epoch 0 means that the protocol has none.
    const known = epoch === 0 && kind === 'role' ? {} : { epoch };
    if (kind === 'role') this.roles.set(node, [{ kind, value, epoch }]);
    this.log.add({ type: 'belief', node, subject: 'group', kind: kind as BeliefRecord['kind'], value: named, ...known });
  }

  fault(phase: 'start' | 'end', fault: string, detail: Value): void {
    if (fault === 'partition') this.#partitions += phase === 'start' ? 1 : -1;
    this.log.add({ type: 'fault', phase, fault, detail: renamed(detail, this.#nodes) });
  }

  operation({ server, ...half }: Parameters<NonNullable<Observer['operation']>>[0]): void {
    this.server = this.#nodes[server - 1];
    if (this.#recordsOperations) this.log.add({ type: 'op', ...half, ...(this.server === undefined ? {} : { node: this.server }) });
  }

  sent(...[from, to, kind]: Parameters<Observer['sent']>): void {
    this.mute.sent(from, to, kind);
  }

  dropped(from: NodeId, to: NodeId): void {
    this.effective ||= this.#partitions > 0 && from <= this.#servers && to <= this.#servers;
  }

  delivered(): void {}
  indicated(): void {}
  note(): void {}
}

/** `script` is called before the first step. */
export function runPlan(subject: Subject, plan: Plan, nodes: readonly string[], script?: (controls: ScriptControls) => void): SimulatedRun {
  const observer = new RunObserver(subject, plan, nodes, script === undefined);
  let after: ScriptControls['after'] = () => undefined;
  const reactToFaults: Subject['reactToFaults'] = (parts, reach) => {
    const { world, faults } = parts;
    let timers = FIRST_TIMER;
    after = (ms, work) => {
      const timer = timers++;
      faults.work.set(timer, () => faults.work.delete(timer) && work());
      world.schedule(world.now + Math.ceil(ms * 1000), CAUSED_WORK_DUE, timer);
    };
    return subject.reactToFaults?.(parts, reach) ?? null;
  };
  const control = ({ ask, begin, stop }: RunControls): void =>
    script?.({
      begin,
      stop,
      after,
      log: observer.log,
      nowMs: () => observer.nowMs(),
      ask: (operation, done) => ask?.(operation, (reply) => done({ ...reply, server: observer.server } as Answer)),
      leader: () => leaderAmong(observer.roles),
    });
  // The suite checks linearizability itself. The simulator checks what the protocol promises beyond that.
  const skipHistory = subject.promises === undefined;
  const result = simulate({ ...subject, model: null, reactToFaults }, plan, { observer, skipHistory, control });
  let trace: TraceView | undefined;
  return {
    get trace() {
      trace ??= observer.log.build();
      return trace;
    },
    result,
    mute: observer.mute.among(nodes),
    effective: observer.effective,
  };
}
