/**
 * The one procedure by which every test runs a scenario, on real and simulated clusters alike. Clients at every node write
 * new and shared keys before, during and after each fault. Then the writes stop, and every acknowledged one is read back
 * through every node. A fault is healed whatever happens. `judge.ts` turns the record into findings.
 */
import { type Fault, resolveFault, type Scenario, targetResolver } from '../../../../verdicts/scenario/index.ts';
import type { Convergence } from '../convergence.ts';
import { type Cut, nextToCut } from '../leader-cut.ts';
import { changedBehaviour, leak, type Window } from '../partition-evidence.ts';
import { dataNodesOf, mustAcknowledge, type RunRequest, type TargetProfile, type TargetRun } from '../target.ts';
import { Clients } from './clients.ts';
import { type Driver, sleep } from './driver.ts';
import { CLOCK_SKEW_MS, type Expected, Ledger, SAME_NODE_GAP_MS } from './ledger.ts';
import { PartitionProbe } from './partition-probe.ts';
import { ReadBack } from './read-back.ts';
import { all, Background, type Task } from './tasks.ts';
import type { TraceLog } from './trace-log.ts';
import { LEAD_MS, Transition } from './transition.ts';
import { Workloads } from './workloads.ts';

const times = {
  /** Writes continue without a break for this long after a fault has begun. */
  afterCutMs: 100,
  /** A partition lasts at least this long after the majority's first write, so that both sides are asked again. */
  afterFailoverMs: 500,
  /** The same after a heal. It is also the shortest time between two faults. */
  recoveryMs: 1000,
  /** The length of a partition that is added to cut a node off. */
  addedCutMs: 1000,
  /** The wait for a majority that need not acknowledge writes, because too few of its nodes hold data. */
  optionalFailoverMs: 20_000,
  /** The limit of a read-back that the test does not time. */
  readBackMs: 60_000,
} as const;
/** Of the keys without an acknowledged write, this many are read back. Nodes must agree about those too. */
const REFUSED_KEYS = 30;
/** The number of keys that the next run on the same cluster reads back again. */
const INHERITED_KEYS = 150;
const OVERWRITES = 6;
const CONFLICTS = 3;

type Groups = readonly (readonly string[])[];

/** What a run leaves on a cluster that keeps running. A later fault may destroy it, or a delayed effect of an earlier one. */
export interface EarlierWrites {
  readonly nextKey: number;
  readonly expected: Expected;
}

export interface ExperimentOptions {
  readonly earlier?: EarlierWrites | undefined;
  readonly scenario: Scenario;
  readonly request: RunRequest;
  readonly profile: TargetProfile;
  /** True if a read-back is complete once one node has answered it, and the others refuse. */
  readonly mayRefuseReads: boolean;
  /** The time after the start of a partition in which earlier messages may still arrive. */
  readonly graceMs: number;
}

interface Partition extends Cut {
  readonly groups: Groups;
  readonly startMs: number;
  readonly window: Window;
  readonly lagMs: number;
}

/** At most `count` entries, evenly spaced. */
const spread = <T>(list: readonly T[], count: number): T[] => list.filter((_, i) => i % Math.ceil(list.length / count) === 0);

export class Experiment {
  readonly #driver: Driver;
  readonly #log: TraceLog;
  readonly #options: ExperimentOptions;
  readonly #nodes: readonly string[];
  readonly #clients: Clients;
  readonly #workloads: Workloads;
  readonly #background = new Background();
  readonly #partitions: Partition[] = [];
  /** True if the test times the convergence. The writes then stop before the heal, which has to work without their help. */
  readonly #isTimed: boolean;
  #load: 'waiting' | 'running' | 'done' = 'waiting';
  #undecided: string | null = null;
  #readBacks: Pick<TargetRun, 'convergence' | 'overwriteConvergence'> = {};

  constructor(driver: Driver, log: TraceLog, options: ExperimentOptions) {
    const { scenario, request, profile } = options;
    this.#driver = driver;
    this.#log = log;
    this.#options = options;
    this.#nodes = scenario.nodes.map(({ name }) => name);
    this.#isTimed = request.readBackMs !== undefined;
    const liars = scenario.faults.flatMap((fault) => (fault.fault === 'adversary' ? [fault.node] : []));
    const honest = dataNodesOf(profile, this.#nodes).filter((node) => !liars.includes(node));
    this.#clients = new Clients(driver, new Ledger(profile.consistency === 'linearizable'), log, honest, options.earlier?.nextKey ?? 0);
    this.#workloads = new Workloads(this.#clients, scenario);
  }

  get #isOver(): boolean {
    return this.#driver.aborted || this.#undecided !== null;
  }

  /** Throws what the driver's `heal` throws. */
  *run(): Task {
    const { scenario, request } = this.#options;
    const faults = scenario.faults.filter(({ fault }) => fault !== 'adversary');
    // The time of a burst of writes is measured without other clients.
    const isBurst = this.#isTimed && faults.length === 0;
    try {
      if (!isBurst) for (const node of this.#clients.nodes) this.#background.add(this.#workloads.pinnedClient(node));
      if (!this.#isTimed) this.#background.add(this.#workloads.missingKeys());
      if (!this.#isTimed || isBurst) this.#startLoad();
      const plannedMs = yield* this.#carryOut(faults);
      if (request.cutLeader === true) yield* this.#cutEveryRole();
      yield* sleep(this.#driver, (scenario.durationMs ?? 30_000) - plannedMs, () => this.#load === 'done' || this.#isOver);
    } finally {
      yield* this.#stopWriting();
    }
    if (this.#isOver) return;
    const convergence = yield* this.#readBack(this.#expected(this.#isTimed ? [] : (this.#options.earlier?.expected ?? [])));
    this.#readBacks = { convergence };
    if (this.#isTimed && convergence.convergedMs !== null && convergence.acknowledged > 0)
      this.#readBacks = {
        convergence,
        overwriteConvergence: yield* this.#readBack(this.#clients.ledger.expected(yield* this.#writeAgain(!isBurst))),
      };
  }

  /** What was recorded so far. A simulation may end in the middle of the procedure. */
  result(): Omit<TargetRun, 'violation'> {
    const log = this.#log;
    const trace = log.build();
    // A client that asks all servers carries values between the sides.
    const separate = this.#driver.placement === 'pinned' ? this.#partitions : [];
    const leaked = separate.map(({ groups, window }) => leak(trace, groups, window)).find((found) => found !== null);
    const unread: Convergence = { acknowledged: 0, lastAckMs: 0, convergedMs: null, staleMs: 0, lastNode: null, undecided: null };
    const { userPartitions } = this.#options.profile;
    const hasEffect = ({ groups, startMs, window, lagMs }: Partition): boolean => changedBehaviour(trace, groups, startMs, window, lagMs);
    return {
      trace,
      undecided: this.#undecided ?? leaked ?? null,
      convergence: unread,
      ...this.#readBacks,
      ...(this.#isTimed ? { overwrites: this.#clients.ledger.overwrites() } : {}),
      cuts: this.#partitions.map(({ leader, minority, majorityWrote }) => ({ leader, minority, majorityWrote })),
      ...(userPartitions === true ? { effective: this.#partitions.some(hasEffect) } : {}),
      load: this.#workloads.acknowledged,
      traceOf: (operations) => log.build(operations === 'all' ? ['ordinary', 'single-writer', 'local'] : ['single-writer']),
    };
  }

  /** A sample of the acknowledged writes. It is empty after a failed read-back, so that one loss is not reported twice. */
  leftBehind(): EarlierWrites {
    const { convergence, overwriteConvergence = convergence } = this.#readBacks;
    const hasConverged = typeof convergence?.convergedMs === 'number' && typeof overwriteConvergence?.convergedMs === 'number';
    const written = hasConverged
      ? [...this.#expected(this.#options.earlier?.expected ?? [])].filter(([, values]) => !values.has(null))
      : [];
    return { nextKey: this.#clients.newKey(), expected: new Map(spread(written, INHERITED_KEYS)) };
  }

  #startLoad(): void {
    if (this.#load !== 'waiting' || this.#options.request.withoutLoad === true) return;
    this.#load = 'running';
    this.#background.add(this.#runLoad());
  }

  *#runLoad(): Task {
    yield* this.#workloads.load();
    this.#load = 'done';
  }

  *#stopWriting(): Task {
    this.#workloads.stopped = true;
    yield* this.#background.join();
  }

  /** Carries out the faults, keeping the gaps between them. Returns the planned time that has passed. */
  *#carryOut(faults: readonly Fault[]): Task<number> {
    let plannedMs = 0;
    for (const [turn, atMs] of [...new Set(faults.map((fault) => fault.atMs))].entries()) {
      yield* sleep(this.#driver, atMs - plannedMs);
      if (this.#isOver || (turn > 0 && this.#load === 'done')) break;
      const group = faults.filter((fault) => fault.atMs === atMs);
      const leader = this.#driver.leader();
      // Without a known leader, the faults go round the nodes, beginning with one that accepts writes.
      const writer = Math.max(0, this.#nodes.indexOf(this.#clients.ledger.acknowledged.at(-1)?.node ?? ''));
      const resolver = targetResolver(this.#nodes, leader ?? (this.#nodes[(writer + turn) % this.#nodes.length] as string));
      const forMs = group[0]?.forMs ?? 0;
      yield* this.#fault(
        group.flatMap((fault) => resolveFault(fault, this.#nodes, resolver)),
        forMs,
      );
      plannedMs = atMs + forMs + times.recoveryMs;
    }
    return plannedMs;
  }

  *#cutEveryRole(): Task {
    if (this.#partitions.length === 0) yield* sleep(this.#driver, times.recoveryMs);
    while (!this.#isOver) {
      const [node] = nextToCut(this.#partitions, this.#nodes, this.#driver.leader());
      if (node === undefined) return;
      const [atMs, forMs] = [Math.round(this.#driver.nowMs()), this.#options.profile.fixedCutMs ?? times.addedCutMs];
      yield* this.#fault([{ fault: 'partition', shape: 'isolate', node, atMs, forMs }], forMs);
    }
  }

  /** Null for anything but a partition into separate groups. */
  #groupsOf(fault: Fault | undefined): Groups | null {
    if (fault?.fault !== 'partition') return null;
    if (fault.shape === 'isolate') return [[fault.node], this.#nodes.filter((node) => node !== fault.node)];
    return fault.shape === 'groups' ? fault.groups : null;
  }

  *#fault(faults: readonly Fault[], forMs: number): Task {
    const driver = this.#driver;
    const groups = this.#groupsOf(faults[0]);
    const probe = new PartitionProbe(this.#clients);
    yield* probe.prepare(this.#options.mayRefuseReads);
    if (driver.aborted) return;
    const onset = new Transition(this.#clients, this.#background);
    yield* sleep(driver, LEAD_MS);
    const [leader, startMs] = [driver.leader(), driver.nowMs()];
    let [recovery, window]: [Transition | null, Window] = [null, { fromMs: 0, untilMs: 0 }];
    try {
      this.#undecided = yield* driver.inject(faults);
      if (this.#isOver) return;
      const fromMs = driver.nowMs() + this.#options.graceMs;
      onset.writesEndMs = driver.nowMs() + times.afterCutMs;
      onset.startReading();
      this.#startLoad();
      const sides = yield* this.#hold(probe, onset, groups, forMs, fromMs);
      onset.end();
      if (this.#isTimed) yield* this.#stopWriting();
      else recovery = new Transition(this.#clients, this.#background);
      yield* sleep(driver, LEAD_MS);
      window = { fromMs, untilMs: driver.nowMs() };
      if (groups !== null) this.#partitions.push({ ...sides, leader, groups, startMs, window, lagMs: probe.lagMs });
    } finally {
      onset.end();
      try {
        yield* driver.heal();
      } finally {
        if (recovery !== null) recovery.writesEndMs = recovery.readsEndMs = driver.nowMs() + times.recoveryMs;
      }
    }
    if (recovery === null || driver.aborted) return;
    recovery.startReading();
    yield* all([probe.overwriteAfterHeal(window), probe.readThroughAll(probe.keys), sleep(driver, times.recoveryMs)]);
  }

  /** Keeps a fault in force for `forMs`, or until the majority has taken over and all sides have been asked. */
  *#hold(probe: PartitionProbe, onset: Transition, groups: Groups | null, forMs: number, fromMs: number): Task<Omit<Cut, 'leader'>> {
    const driver = this.#driver;
    const endMs = driver.nowMs() + forMs;
    const majority = groups?.find((group) => group.length * 2 > this.#nodes.length) ?? [];
    // Without a majority, the last group takes its place. If the nodes are not separated, any node may.
    const first = majority.length > 0 ? majority : (groups?.at(-1) ?? this.#nodes);
    const [asked, others] = [true, false].map((is) => this.#clients.nodes.filter((node) => first.includes(node) === is)) as [
      string[],
      string[],
    ];
    yield* sleep(driver, Math.min(forMs, CLOCK_SKEW_MS));
    const wrote = yield* probe.awaitMajority(asked, Math.max(endMs, fromMs + this.#failoverMs(majority)));
    onset.readsEndMs = driver.nowMs() + times.afterFailoverMs;
    const lingerMs = wrote && groups !== null ? onset.readsEndMs : 0;
    yield* probe.writeOnAllSides(wrote ? asked : [], others);
    yield* sleep(driver, Math.max(endMs, lingerMs) - driver.nowMs());
    if (groups !== null && driver.placement === 'pinned') yield* probe.lookForCrossings({ fromMs, untilMs: driver.nowMs() });
    return { minority: this.#nodes.filter((node) => !majority.includes(node)), majorityWrote: wrote && majority.length > 0 };
  }

  /** How long a partition may be extended for this majority. After one has failed to take over, the run does not wait again. */
  #failoverMs(majority: readonly string[]): number {
    const { request, profile } = this.#options;
    const hasStalled = this.#partitions.some(({ minority, majorityWrote }) => !majorityWrote && minority.length < this.#nodes.length);
    if (request.awaitFailover !== true || majority.length === 0 || hasStalled) return 0;
    return Math.min(this.#driver.failoverMs, mustAcknowledge(profile, this.#nodes, majority) ? Infinity : times.optionalFailoverMs);
  }

  #expected(earlier: Expected | []): Expected {
    const { ledger } = this.#clients;
    const refused = ledger.keys().filter((key) => !ledger.isAcknowledged(key));
    const keys = [...ledger.keys().filter((key) => ledger.isAcknowledged(key)), ...spread(refused, REFUSED_KEYS)];
    return new Map([...ledger.expected(keys), ...earlier]);
  }

  #readBack(expected: Expected): Task<Convergence> {
    const { request, profile, mayRefuseReads } = this.#options;
    const limitMs = request.readBackMs ?? times.readBackMs;
    const waitsForReplicas = this.#isTimed || this.#driver.hasLocalReads || profile.consistency !== 'linearizable';
    return new ReadBack(this.#clients, expected, { limitMs, waitsForReplicas, mayRefuseReads }).run();
  }

  /** Writes to a cluster that has converged: overwrites, conflicting writes and new keys. Returns the keys. */
  *#writeAgain(withNewKeys: boolean): Task<number[]> {
    const clients = this.#clients;
    const { ledger, nodes } = clients;
    const { operations } = this.#options.scenario.workload;
    const newest = ledger.acknowledged.filter(
      ({ key, value }) => ledger.countOf(key) <= nodes.length && ledger.possibleValues(key).has(value),
    );
    const writers = [...new Set(newest.map(({ node }) => node))];
    const each = Math.ceil(OVERWRITES / writers.length);
    const chosen = writers.flatMap((writer) => newest.filter(({ node }) => node === writer).slice(-each)).slice(0, operations);
    // A node that refuses writes may do so by a time-out, which would delay the read-back.
    const rivals = writers.length > 1 ? writers : nodes.map(() => writers[0] ?? null);
    const conflicts = Array.from({ length: Math.min(CONFLICTS, operations) }, () => clients.newKey());
    function* overwrite(node: string | null, key: number): Task {
      if ((yield* clients.write(node, key)).outcome !== 'ok') yield* clients.writeThroughAny(nodes, key);
    }
    // Every node is first asked for these keys, and may remember that they were missing.
    const missing = writers.slice(0, 2).map((node) => ({ node, key: clients.newKey() }));
    yield* all(missing.flatMap(({ key }) => nodes.map((node) => clients.read(node, key, 'local'))));
    yield* sleep(this.#driver, 2 * SAME_NODE_GAP_MS);
    const known = ledger.keys().length;
    yield* all<unknown>([
      ...conflicts.flatMap((key) => rivals.map((node) => clients.write(node, key))),
      ...[...chosen, ...missing].map(({ node, key }) => overwrite(node, key)),
      ...(withNewKeys ? nodes : []).map((node) => clients.write(node, clients.newKey())),
    ]);
    return [...new Set([...chosen.map(({ key }) => key), ...ledger.keys().slice(known)])];
  }
}
