/**
 * Runs a scenario on the simulator. Node names are mapped to the simulator's, the workload becomes a plan, and the
 * result is a trace with the scenario's own names. Settings that the scenario leaves open get the defaults below, which
 * describe a cluster in one region.
 */
import type { AddedField, NodeId, Value } from '../../base/core/index.ts';
import { type FaultBite, NO_TARGET, RUN_OVER } from '../../verdicts/report/index.ts';
import { cutLinks, type Fault, type Scenario } from '../../verdicts/scenario/index.ts';
import { FINAL_QUESTIONS, type Header, TRACE_VERSION, type TraceView, ViewBuilder } from '../../verdicts/trace/index.ts';
import { workloads } from '../../verdicts/workloads/index.ts';
import { renamedReceivers } from '../adversaries/behaviour.ts';
import type { Settings, Subject } from '../definition/subject.ts';
import type { Distances, Plan } from '../plans/plan.ts';
import { withScript } from '../plans/script.ts';
import { Recorder } from '../run/recorder.ts';
import { type JudgedRun, type RunResult, simulate } from '../run/simulate.ts';
import type { Observer, OperationHalf, WatchedWorld } from '../world/observer.ts';

/** One-way delay inside the cluster, in milliseconds. */
export const delayMs = { min: 0.2, max: 5 } as const;
/** Time until a write is durable, in milliseconds. */
export const syncMs = { min: 0.5, max: 4 } as const;

const us = (ms: number): number => Math.round(ms * 1000);
const links = { minUs: us(delayMs.min), maxUs: us(delayMs.max), tailPpm: 0, tailUs: 0, lossPpm: 0, duplicatePpm: 0, reorderPpm: 0 };

/** Renames every node in `value`: texts that are a node's name, and both ends of links. */
function renamed(value: Value, names: ReadonlyMap<string, string>): Value {
  if (typeof value === 'string') {
    const rename = (name: string): string => names.get(name) ?? name;
    return names.get(value) ?? value.split('->').map(rename).join('->');
  }
  if (Array.isArray(value)) return value.map((item) => renamed(item as Value, names));
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, renamed(inner as Value, names)]));
}

/** Renames only the targets of a fault, because its keywords (`partition`, `groups`) are never names of nodes. */
function renameFault(fault: Fault, names: ReadonlyMap<string, string>): Fault {
  const { fault: kind, ...rest } = fault as Fault & { readonly shape?: string; readonly behaviour?: string };
  const { shape, behaviour, ...targets } = rest;
  return {
    fault: kind,
    ...(shape === undefined ? {} : { shape }),
    ...(behaviour === undefined ? {} : { behaviour: renamedReceivers(behaviour, names) }),
    ...(renamed(targets as unknown as Value, names) as object),
  } as Fault;
}

/** A round trip within a region, where nothing else is said. */
const WITHIN_REGION_MS = 1;

/** One-way delays in microseconds; undefined: nobody stands in a region. */
function distancesOf({ nodes, workload: { clients, regions }, roundTrips }: Scenario): Distances | undefined {
  if (roundTrips === undefined) return undefined;
  const known = new Map(roundTrips.flatMap(({ between: [a, b], ms }) => [[`${a}\n${b}`, ms] as const, [`${b}\n${a}`, ms] as const]));
  const places = nodes.map((node) => node.region as string);
  const wayUs = (a: string, b: string): number => us((known.get(`${a}\n${b}`) ?? WITHIN_REGION_MS) / 2);
  return {
    servers: places.map((a) => places.map((b) => wayUs(a, b))),
    clients: Array.from({ length: clients }, (_, i) =>
      places.map((b) => (regions === undefined ? us(delayMs.min) : wayUs(regions[i % regions.length] as string, b))),
    ),
  };
}

/**
 * The simulator's plan for a scenario. `names` maps the scenario's nodes to the simulator's `n1`, `n2`, ... With `generated`
 * the operations are those that a real system is asked, else they are drawn by the simulator.
 */
export function planOf(scenario: Scenario, names: ReadonlyMap<string, string>, generated = false): Plan {
  const { workload, faults, seed, nodes, script = [], settings = {} } = scenario;
  const { durationMs = 30_000 + Math.ceil(script.reduce((last, { atMs }) => Math.max(last, atMs), 0)) } = scenario;
  const { clients, operations, ratePerSecond, keys = 1, readShare = 0.5, kind } = workload;
  const pauseUs = ratePerSecond === undefined ? 1 : Math.max(1, Math.round((clients * 1_000_000) / ratePerSecond));
  const changing = Math.round((1 - readShare) * 1_000_000);
  const distances = distancesOf(scenario);
  return {
    seed,
    nodes: nodes.length,
    clients,
    durationMs,
    settings: (workload.timeoutMs === undefined ? settings : { ...settings, giveUpMs: workload.timeoutMs }) as Settings,
    links,
    clientLinks: links,
    ...(distances === undefined ? {} : { distances }),
    disk: { syncMinUs: us(syncMs.min), syncMaxUs: us(syncMs.max) },
    clockOffsetUs: 0,
    clockDriftPpm: 0,
    workload: {
      ...(generated ? { kind } : {}),
      keys,
      thinkMinUs: Math.ceil(pauseUs / 2),
      thinkMaxUs: Math.ceil((pauseUs * 3) / 2),
      readPpm: 1_000_000 - changing,
      casPpm: kind === 'cas-register' ? Math.floor(changing / 2) : 0,
      staleReads: workload.readMode === 'stale',
      adminPpm: 0,
      operations,
      placement: workload.placement ?? 'roaming',
      keyOrder: workload.keyOrder ?? 'uniform',
    },
    faults: faults.map((fault) => renameFault(fault, names)),
    encoded: false,
    liveness: null,
  };
}

/** Link faults whose effect shows in the messages that they met. */
const losing: readonly string[] = ['partition', 'loss'];
const changing: readonly string[] = ['delay', 'duplicate', 'reorder'];

/** One resolved fault and its effect. */
interface CarriedOut {
  readonly fault: Fault;
  readonly startMs: number;
  endMs: number | null;
  /** The affected links, as `n1->n2`. null: all links, or the fault does not affect links. */
  readonly links: ReadonlySet<string> | null;
  /** The number of messages that the fault held back or changed. null if it does not affect links. */
  met: number | null;
}

/** Finds out which faults took effect, and passes on to the recorder what a scenario's trace holds. */
class FaultEffects implements Observer {
  readonly #recorder: Recorder;
  /** The scenario's name of each server, by the simulator's. */
  readonly #back: ReadonlyMap<string, string>;
  #world: { readonly now: number } = { now: 0 };
  readonly #carriedOut: CarriedOut[] = [];
  /** The last time at which a client sent a request or got an answer. The final questions come after the test. */
  #lastAskedMs = Number.NEGATIVE_INFINITY;
  #final = false;

  constructor(recorder: Recorder, back: ReadonlyMap<string, string>) {
    this.#recorder = recorder;
    this.#back = back;
  }

  begin(world: WatchedWorld): void {
    this.#world = world;
    this.#recorder.begin(world);
  }

  believed(node: NodeId, kind: string, value: Value, epoch: number): void {
    this.#recorder.believed(node, kind, value, epoch);
  }

  fault(phase: 'start' | 'end', fault: string, detail: Value): void {
    this.#recorder.fault(phase, fault, renamed(detail, this.#back));
    const resolved = detail as unknown as Fault;
    if (phase === 'start') this.#carriedOut.push(this.#begun(resolved));
    else {
      const ended = this.#carriedOut.find((one) => one.fault === resolved && one.endMs === null);
      if (ended !== undefined) ended.endMs = this.#world.now / 1000;
    }
  }

  #begun(fault: Fault): CarriedOut {
    const servers = [...this.#back.keys()];
    const cut = fault.fault === 'partition' ? cutLinks(fault, servers).map(([from, to]) => `${from}->${to}`) : null;
    const links = cut ?? ('links' in fault ? (fault.links ?? null) : null);
    const ofLinks = losing.includes(fault.fault) || changing.includes(fault.fault);
    return {
      fault,
      startMs: this.#world.now / 1000,
      endMs: null,
      links: links === null ? null : new Set(links),
      met: ofLinks ? 0 : null,
    };
  }

  /** Decides for each fault of the schedule whether it took effect while a client could notice. */
  bites({ faults, durationMs }: Pick<Plan, 'faults' | 'durationMs'>): readonly FaultBite[] {
    const told = new Set<CarriedOut>();
    return faults.flatMap((planned): FaultBite[] => {
      const optional = planned.optional === true ? { optional: true as const } : {};
      const begun = this.#carriedOut.filter(({ fault }) => fault.fault === planned.fault && fault.atMs === planned.atMs);
      if (begun.length === 0 && planned.optional !== true) {
        const endMs = Math.min(durationMs, this.#world.now / 1000);
        const why = planned.atMs >= endMs ? RUN_OVER : NO_TARGET;
        return [{ fault: planned.fault, startMs: planned.atMs, endMs: planned.atMs, bit: false, why }];
      }
      // Faults of one kind and moment are told once each, whichever of them they came from.
      const fresh = begun.filter((one) => !told.has(one));
      for (const one of fresh) told.add(one);
      return fresh.map((one) => ({
        fault: planned.fault,
        startMs: one.startMs,
        endMs: one.endMs ?? durationMs,
        ...this.#effect(one),
        ...optional,
      }));
    });
  }

  #effect({ startMs, met }: CarriedOut): { readonly bit: boolean; readonly why: string } {
    if (startMs > this.#lastAskedMs) return { bit: false, why: 'no client asked anything after it began' };
    if (met === 0) return { bit: false, why: 'it affected no message' };
    return { bit: true, why: met === null ? 'it was carried out' : `it affected ${met} messages` };
  }

  #meet(from: NodeId, to: NodeId, kinds: readonly string[]): void {
    for (const one of this.#carriedOut) {
      if (one.endMs !== null || one.met === null || !kinds.includes(one.fault.fault)) continue;
      if (one.links === null || one.links.has(`n${from}->n${to}`)) one.met++;
    }
  }

  operation(half: OperationHalf): void {
    this.#recorder.operation(half);
    if (!this.#final) this.#lastAskedMs = this.#world.now / 1000;
  }

  sent(from: NodeId, to: NodeId): void {
    this.#meet(from, to, changing);
  }

  dropped(from: NodeId, to: NodeId): void {
    this.#meet(from, to, losing);
  }

  delivered(): void {}
  indicated(): void {}
  note(text: string): void {
    this.#final ||= text === FINAL_QUESTIONS;
    this.#recorder.note(text);
  }
}

export interface SimulatedScenario extends AddedField<'bites', readonly FaultBite[]> {
  readonly trace: TraceView;
  readonly result: RunResult;
  readonly plan: Plan;
}

export interface ScenarioRun extends SimulatedScenario {
  /** The effect of each fault in the schedule. */
  readonly bites: readonly FaultBite[];
}

const isAnswered = ({ workload }: Scenario, { service }: Subject): boolean => service?.workloads.includes(workload.kind) === true;

/**
 * Runs `scenario` on `subject`. The trace holds operations, beliefs and faults, all with the simulated time. If `generated`,
 * the operations are those that a real system gets from the same scenario, with its preparation and its final questions.
 */
export function runScenario(
  scenario: Scenario,
  subject: Subject,
  generated = isAnswered(scenario, subject),
): ScenarioRun & { readonly result: JudgedRun } {
  const own = scenario.nodes.map((node) => node.name);
  const names = new Map(own.map((name, i) => [name, `n${i + 1}`]));
  const back = new Map(own.map((name, i) => [`n${i + 1}`, name]));
  const pinned = generated && scenario.workload.placement === 'pinned' ? subject.pinnedSettings : {};
  const drawn = planOf({ ...scenario, settings: { ...pinned, ...scenario.settings } }, names, generated);
  const script = scenario.script?.map((operation) => ({ ...operation, node: names.get(operation.node) ?? operation.node }));
  const plan = script === undefined ? drawn : withScript(subject, drawn, script);
  const { model = 'kv', initial = null } = generated ? (workloads[scenario.workload.kind] ?? {}) : {};
  const header: Header = {
    type: 'header',
    trace: TRACE_VERSION,
    seed: scenario.seed,
    model,
    nodes: own,
    initial,
    ...(subject.epochs === undefined ? {} : { epochs: subject.epochs }),
  };
  const builder = new ViewBuilder({ source: 'simulation', checked: true });
  const observer = new FaultEffects(new Recorder(subject, plan, (record) => builder.add(record), { scenario: header }), back);
  const result = simulate(subject, plan, { observer, skipHistory: true });
  const view = builder.build();
  // Beliefs and faults count as recorded even if there were none.
  const trace: TraceView = { ...view, present: new Set([...view.present, 'op', 'belief', 'fault']) };
  return { trace, result, plan, bites: observer.bites(plan) };
}
