/**
 * Runs one experiment in the simulator, on a protocol or program that stores keys and values. Each connection is a client
 * node of the simulated world. The plan holds only the Byzantine nodes: the experiment adds the operations and the other faults.
 */
import { getOrCreate, type NodeId } from '../../../base/core/index.ts';
import { RetryingClient } from '../../../base/ordering/index.ts';
import { type AnyNode, oneServer, type Plan, type Subject } from '../../../simulator/index.ts';
import type { Fault, FaultAction } from '../../../verdicts/scenario/index.ts';
import type { Answer, Connection, Driver, Request } from './experiment/driver.ts';
import { Experiment, type ExperimentOptions } from './experiment/experiment.ts';
import { start, type Task, wait } from './experiment/tasks.ts';
import { runPlan, type ScriptControls, type SimulatedRun } from './simulated-run.ts';
import type { TargetRun } from './target.ts';

/** The experiment begins when the servers have started and elected a leader. */
const START_MS = 1000;
/** The time that waits for failovers and read-backs may add to a scenario. */
const OVERTIME_MS = 900_000;
const LOCAL_READERS = 5;
/** The connections of a node beside those of the load. */
const SPARE_CONNECTIONS = 6;

export interface SimulatedExperimentOptions extends ExperimentOptions {
  readonly placement: Driver['placement'];
  /** True if the servers answer stale reads of any client. Otherwise the protocol's own client reads the values back. */
  readonly hasLocalReads: boolean;
  /** The simulator's plan for the scenario, with these faults instead of its own. */
  readonly planWith: (faults: readonly Fault[]) => Plan;
}

/** Asks one replica for its own state. The clients of some consensus protocols would order every read like a write. */
function replicaReader(id: NodeId, server: NodeId, incarnation: number): AnyNode {
  const config = { servers: [server], attemptUs: 300_000, giveUpUs: 1_000_000, backoffUs: 20_000, incarnation, duplicates: false };
  const client = new RetryingClient(id, config, oneServer(id, config)) as unknown as AnyNode;
  const step = client.step.bind(client);
  client.step = (input, out) => step(input.kind === 'request' ? { ...input, request: { ...input.request, mode: 'stale' } } : input, out);
  return client;
}

function concurrencyOf({ scenario }: ExperimentOptions, node: string | null, local: boolean): number {
  const [nodes, { clients }] = [scenario.nodes.length, scenario.workload];
  if (local) return LOCAL_READERS;
  return node === null ? clients + SPARE_CONNECTIONS * nodes : Math.ceil(clients / nodes) + SPARE_CONNECTIONS;
}

/** All connections that the experiment may use, in the order of the world's clients. */
function connectionsOf(options: SimulatedExperimentOptions): Connection[] {
  const { scenario, placement, hasLocalReads } = options;
  const nodes = scenario.nodes.map(({ name }) => name);
  const pool = (node: string | null, local: boolean): Connection[] =>
    Array.from({ length: concurrencyOf(options, node, local) + 1 }, (_, number) => ({ node, local, number }));
  return [
    ...(placement === 'pinned' ? [] : pool(null, false)),
    ...(placement === 'roaming' ? [] : nodes.flatMap((node) => pool(node, false))),
    ...(hasLocalReads ? nodes.flatMap((node) => pool(node, true)) : []),
  ];
}

class SimulatedDriver implements Driver {
  readonly placement: Driver['placement'];
  readonly hasLocalReads: boolean;
  readonly slowdown: number;
  readonly failoverMs = 10_000;
  readonly aborted = false;
  readonly #options: SimulatedExperimentOptions;
  readonly #controls: ScriptControls;
  readonly #connections: readonly Connection[];
  readonly #clients = new Map<Connection, number>();
  #ends: (() => void)[] = [];

  constructor(options: SimulatedExperimentOptions, connections: readonly Connection[], controls: ScriptControls) {
    this.placement = options.placement;
    this.hasLocalReads = options.hasLocalReads;
    // The built-in consensus protocols are expensive to simulate, and their invariants are checked at every step.
    this.slowdown = options.profile.strict ? 3 : 1;
    this.#options = options;
    this.#connections = connections;
    this.#controls = controls;
  }

  nowMs(): number {
    return this.#controls.nowMs();
  }

  after(ms: number, work: () => void): void {
    this.#controls.after(ms, work);
  }

  concurrency(node: string | null, local: boolean): number {
    return concurrencyOf(this.#options, node, local);
  }

  keyName(key: number): number {
    return key;
  }

  send(connection: Connection, { f, key, value = 0 }: Request, done: (answer: Answer) => void): void {
    const isSame = ({ node, local, number }: Connection): boolean =>
      node === connection.node && local === connection.local && number === connection.number;
    const client = getOrCreate(this.#clients, connection, () => this.#connections.findIndex(isSame));
    this.#controls.ask({ atUs: 0, client, f, key, value, expected: null }, done);
  }

  leader(): string | null {
    return this.#controls.leader();
  }

  *inject(faults: readonly Fault[]): Task<null> {
    const actions = this.#options.planWith(faults).faults.map(({ atMs: _atMs, forMs: _forMs, ...action }) => action as FaultAction);
    this.#ends = actions.map((action) => this.#controls.begin(action));
    yield* this.#settle();
    return null;
  }

  *heal(): Task {
    for (const end of this.#ends.splice(0)) end();
    yield* this.#settle();
  }

  /** Faults begin and end a few microseconds after they are asked for. */
  #settle(): Task {
    return wait((resume) => this.after(0.1, resume));
  }
}

export function runSimulated(subject: Subject, options: SimulatedExperimentOptions): Omit<TargetRun, 'violation'> & SimulatedRun {
  const { scenario, planWith } = options;
  const nodes = scenario.nodes.map(({ name }) => name);
  const connections = connectionsOf(options);
  const planned = planWith(scenario.faults.filter(({ fault }) => fault === 'adversary'));
  const plan: Plan = {
    ...planned,
    clients: connections.length,
    durationMs: 2 * (planned.durationMs + (options.request.readBackMs ?? 0)) + OVERTIME_MS,
    workload: { ...planned.workload, planned: [], staleReads: subject.model === null, placement: 'roaming' },
  };
  const client: Subject['client'] = (id, servers, settings, incarnation) => {
    const { node, local } = connections[id - plan.nodes - 1] as Connection;
    if (node === null) return subject.client(id, servers, settings, incarnation);
    const server = nodes.indexOf(node) + 1;
    return local ? replicaReader(id, server, incarnation) : subject.client(id, [server], settings, incarnation);
  };
  const state: { experiment?: Experiment; end?: { readonly error?: unknown } } = {};
  const { result, mute, effective } = runPlan({ ...subject, client }, plan, nodes, (controls) => {
    const experiment = new Experiment(new SimulatedDriver(options, connections, controls), controls.log, options);
    const end = (how: { readonly error?: unknown }): void => {
      state.end = how;
      controls.stop();
    };
    state.experiment = experiment;
    const failed = (error: unknown): void => end({ error });
    controls.after(START_MS, () => start(experiment.run(), () => end({}), failed));
  });
  if (state.end !== undefined && 'error' in state.end) throw state.end.error;
  const run = (state.experiment as Experiment).result();
  const unfinished = state.end === undefined && result.violation === null ? 'the simulation ended before the test did' : null;
  return { ...run, undecided: run.undecided ?? unfinished, effective, result, mute };
}
