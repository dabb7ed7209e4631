/**
 * Which quorum to ask how often (Naor and Wool 1998; Whittaker et al. 2021). The load of a strategy is what its busiest node
 * bears of one operation a second; the best strategy is the solution of a linear program with a column for each quorum.
 * There are too many quorums to list, so columns are generated: the prices of a solution say which quorum would improve it
 * most, until none does.
 */
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import { CheapestQuorum } from './cheapest-quorum.ts';
import type { LinearProgram, LinearSolver } from './linear-program.ts';
import { nodesOf, type QuorumSystem, quorumError } from './quorums.ts';

export interface Demand {
  /** Which share of the operations reads, from 0 to 1. */
  readonly readShare: number;
  /** Operations a second that a node can take part in. 1 where it is missing. */
  readonly capacities?: { readonly [node: string]: number | { readonly reads: number; readonly writes: number } };
  /** Round trip from the client to each node. A quorum answers as fast as the slowest of its nodes. */
  readonly latenciesMs?: { readonly [node: string]: number };
}

const DEMAND_FIELDS: OptionFields<Demand> = {
  readShare: 'refuse',
  capacities: { otherNames: ['capacity'] },
  latenciesMs: { otherNames: ['latencyMs'] },
};

export interface Strategy {
  readonly reads: readonly QuorumShare[];
  readonly writes: readonly QuorumShare[];
  /** The share of the busiest node's capacity that one operation per second uses. */
  readonly load: number;
  /** Operations a second at which the busiest node has no time left: 1 / load. */
  readonly capacity: number;
  /** Mean over all operations; null without latencies. */
  readonly latencyMs: number | null;
}

export interface QuorumShare {
  readonly nodes: readonly string[];
  /** In which share of the reads, or of the writes, this quorum is asked. */
  readonly share: number;
}

/** The strategy that serves the most operations a second. */
export function leastLoad(system: QuorumSystem, demand: Demand, solve: LinearSolver): Strategy {
  checkFields('leastLoad', demand, DEMAND_FIELDS);
  return new Task(system, demand, solve).leastLoad();
}

/** The fastest strategy that serves the given number of operations a second. */
export function leastLatency(system: QuorumSystem, demand: Demand, solve: LinearSolver, operationsPerSecond = 0): Strategy {
  checkFields('leastLatency', demand, DEMAND_FIELDS);
  if (demand.latenciesMs === undefined) throw quorumError('no latencies are given: name the round trip to each node');
  const task = new Task(system, demand, solve);
  const { capacity } = task.leastLoad();
  if (!(operationsPerSecond <= capacity * (1 + PRECISION))) {
    const most = Number(capacity.toPrecision(4));
    throw quorumError(`these quorums serve at most ${most} operations a second, not ${operationsPerSecond}`, { capacity });
  }
  return task.leastLatency(operationsPerSecond);
}

/** Reads or writes. */
interface Side {
  readonly share: number;
  readonly cheapest: CheapestQuorum;
  /** By node: how much of it one operation a second takes if this side always asks it. */
  readonly loads: readonly number[];
}

/** A quorum of one side, as numbers of nodes. */
interface Column {
  readonly side: number;
  readonly nodes: readonly number[];
}

/** What is to be smallest: the load, or the latency while no load is above `mostLoad`. */
interface Goal {
  readonly mostLoad: number | null;
  /** By node; 0 where only the load counts. */
  readonly latencies: readonly number[];
}

/** What it costs to load each node, and what follows from that. */
interface Pricing {
  readonly prices: readonly number[];
  /** No strategy reaches less than this, whatever the prices are. */
  readonly atLeast: number;
  /** The cheapest quorums, one for each latency. */
  readonly columns: readonly Column[];
}

/** How close to the optimum is close enough, as a share of it. */
const PRECISION = 1e-9;
/** How far to go from the best prices so far towards those of the solver. */
const STEPS = [0.1, 0.3, 1];
const MOST_NODES = 250;
const MOST_LATENCIES = 100;

class Task {
  readonly #solve: LinearSolver;
  readonly #nodes: readonly string[];
  readonly #sides: readonly Side[];
  readonly #latencies: readonly number[] | null;
  /** Loads are counted in this unit, so that the solver sees numbers near 1. */
  readonly #unit: number;
  readonly #columns: Column[] = [];
  readonly #known = new Set<string>();

  constructor(system: QuorumSystem, demand: Demand, solve: LinearSolver) {
    const nodes = [...new Set([...nodesOf(system.reads), ...nodesOf(system.writes)])];
    const numbers = new Map(nodes.map((node, i) => [node, i]));
    if (nodes.length > MOST_NODES) throw quorumError(`${nodes.length} nodes are too many for a best strategy: at most ${MOST_NODES}`);
    const { readShare } = demand;
    if (!(readShare >= 0 && readShare <= 1)) throw quorumError(`a share of ${readShare} reads: give a number from 0 to 1`);
    const capacities = nodes.map((node) => capacityOf(node, demand));
    const unit = 1 / Math.max(...capacities.flatMap(({ reads, writes }) => [reads, writes]));
    const side = (kind: 'reads' | 'writes', share: number): Side => ({
      share,
      cheapest: new CheapestQuorum(system[kind], numbers),
      loads: capacities.map((capacity) => share / capacity[kind] / unit),
    });
    this.#solve = solve;
    this.#nodes = nodes;
    this.#unit = unit;
    this.#sides = [side('reads', readShare), side('writes', 1 - readShare)];
    this.#latencies = demand.latenciesMs === undefined ? null : nodes.map((node) => latencyOf(node, demand.latenciesMs ?? {}));
  }

  leastLoad(): Strategy {
    this.#spread();
    return this.#best({ mostLoad: null, latencies: this.#nodes.map(() => 0) });
  }

  leastLatency(operationsPerSecond: number): Strategy {
    const latencies = this.#latencies ?? [];
    const different = new Set(latencies).size;
    if (different > MOST_LATENCIES)
      throw quorumError(`${different} different latencies are too many for a best strategy: round them, to at most ${MOST_LATENCIES}`);
    const highest = this.#sides.reduce((sum, { loads }) => sum + Math.max(...loads), 0);
    // The capacity itself is reached only within the precision.
    return this.#best({ mostLoad: Math.min(highest, (1 + PRECISION) / operationsPerSecond / this.#unit), latencies });
  }

  /** Quorums to begin with: again and again the one whose nodes have been used least. */
  #spread(): void {
    const used = this.#nodes.map(() => 0);
    for (const _ of this.#nodes) {
      this.#sides.forEach(({ cheapest, loads }, side) => {
        const { nodes } = cheapest.find(used.map((use, node) => use * (loads[node] ?? 0)));
        this.#add({ side, nodes });
        for (const node of nodes) used[node] = (used[node] ?? 0) + (loads[node] ?? 0);
      });
    }
  }

  /**
   * The solver's prices jump from one solution to the next. So prices between those and the best so far are tried, too
   * (smoothing, Wentges 1997).
   */
  #best(goal: Goal): Strategy {
    let closest = this.#price(
      this.#nodes.map(() => (goal.mostLoad === null ? 1 / this.#nodes.length : 0)),
      goal,
    );
    for (;;) {
      const program = this.#program(goal);
      const { values, prices } = this.#solve(program);
      const reached = values.reduce((sum, value, i) => sum + value * (program.columns[i]?.cost ?? 0), 0);
      const shares = values.slice(program.columns.length - this.#columns.length);
      const { prices: from } = closest;
      let added = false;
      for (const step of STEPS) {
        const between = from.map((price, node) => (1 - step) * price + step * Math.max(0, -(prices[node] ?? 0)));
        const tried = this.#price(between, goal);
        if (tried.atLeast > closest.atLeast) closest = tried;
        for (const column of tried.columns) added = this.#add(column) || added;
      }
      if (!added || reached - closest.atLeast <= PRECISION * reached) return this.#strategy(shares);
    }
  }

  #price(prices: readonly number[], { mostLoad, latencies }: Goal): Pricing {
    let atLeast = -(mostLoad ?? 0) * prices.reduce((sum, price) => sum + price, 0);
    const columns = this.#sides.flatMap(({ share, loads, cheapest }, side) => {
      const costs = loads.map((load, node) => load * (prices[node] ?? 0));
      const found = [...new Set(latencies)].map((limit) => {
        const within = costs.map((cost, node) => ((latencies[node] ?? 0) > limit ? Number.POSITIVE_INFINITY : cost));
        const { cost, nodes } = cheapest.find(within);
        return { side, nodes, cost: cost + share * limit };
      });
      atLeast += Math.min(...found.map(({ cost }) => cost));
      return found.filter(({ cost }) => cost < Number.POSITIVE_INFINITY);
    });
    return { prices, atLeast, columns };
  }

  /** `given`: how often each column is taken. */
  #strategy(given: readonly number[]): Strategy {
    const loads = this.#nodes.map(() => 0);
    let latency = 0;
    const shares = this.#sides.map((side, i) => {
      const taken = this.#columns
        .map((column, j) => ({ ...column, share: Math.max(0, given[j] ?? 0) }))
        .filter((column) => column.side === i && column.share > PRECISION);
      const total = taken.reduce((sum, { share }) => sum + share, 0);
      return taken.map(({ nodes, share }): QuorumShare => {
        for (const node of nodes) loads[node] = (loads[node] ?? 0) + ((side.loads[node] ?? 0) * share) / total;
        latency += (side.share * slowest(nodes, this.#latencies ?? []) * share) / total;
        return { nodes: nodes.map((node) => this.#nodes[node] ?? ''), share: share / total };
      });
    });
    const load = Math.max(...loads) * this.#unit;
    return {
      reads: shares[0] ?? [],
      writes: shares[1] ?? [],
      load,
      capacity: 1 / load,
      latencyMs: this.#latencies === null ? null : latency,
    };
  }

  /** A row for each node, which must not be overloaded, and one for each side, whose shares sum up to 1. */
  #program({ mostLoad, latencies }: Goal): LinearProgram {
    const least = Number.NEGATIVE_INFINITY;
    const columns = this.#columns.map(({ side, nodes }) => ({
      cost: (this.#sides[side]?.share ?? 0) * slowest(nodes, latencies),
      entries: [
        ...nodes.map((node) => ({ row: node, value: this.#sides[side]?.loads[node] ?? 0 })),
        { row: this.#nodes.length + side, value: 1 },
      ],
    }));
    // The load itself, which all nodes keep within.
    const load = { cost: 1, entries: this.#nodes.map((_, row) => ({ row, value: -1 })) };
    return {
      rows: [...this.#nodes.map(() => ({ least, most: mostLoad ?? 0 })), ...this.#sides.map(() => ({ least: 1, most: 1 }))],
      columns: mostLoad === null ? [load, ...columns] : columns,
    };
  }

  /** False if it is there already. */
  #add(column: Column): boolean {
    const key = `${column.side}: ${column.nodes.join(' ')}`;
    if (this.#known.has(key)) return false;
    this.#known.add(key);
    this.#columns.push(column);
    return true;
  }
}

const slowest = (nodes: readonly number[], latencies: readonly number[]): number => Math.max(...nodes.map((node) => latencies[node] ?? 0));

function capacityOf(node: string, { capacities }: Demand): { readonly reads: number; readonly writes: number } {
  const given = capacities === undefined ? 1 : capacities[node];
  if (given === undefined) throw quorumError(`${node} has no capacity: give one for every node, or none at all`, { node });
  const capacity = typeof given === 'number' ? { reads: given, writes: given } : given;
  const wrong = [capacity.reads, capacity.writes].find((each) => !(each > 0 && each < Number.POSITIVE_INFINITY));
  if (wrong !== undefined)
    throw quorumError(`${node} has a capacity of ${wrong}: give the operations a second that it can serve`, { node });
  return capacity;
}

function latencyOf(node: string, latencies: { readonly [node: string]: number }): number {
  const latency = latencies[node];
  if (latency !== undefined && latency >= 0 && latency < Number.POSITIVE_INFINITY) return latency;
  const what = latency === undefined ? 'no latency' : `a latency of ${latency}`;
  throw quorumError(`${node} has ${what}: give the round trip to every node in milliseconds`, { node });
}
