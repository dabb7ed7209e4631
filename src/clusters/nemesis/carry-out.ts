/**
 * Carries out a fault schedule on a real system, in real time, as the simulator would. Symbolic targets are resolved
 * when a fault begins, and faults may overlap. Each change is verified and then reported as a fault record. At the end,
 * also after an abort or an error, all faults are removed.
 */
import { checkFields, LightconeError, type OptionFields, type Value } from '../../base/core/index.ts';
import { within } from '../../base/node/timeout.ts';
import { type Fault, type FaultKind, faultTargets, type Link, resolveFault, targetResolver } from '../../verdicts/scenario/index.ts';
import { ActiveLinkFaults, isLinkFault, type LinkFault } from './active-link-faults.ts';
import { refuseUnsupported, supportedFaults, unsupported } from './capabilities.ts';
import type { Links } from './contract.ts';
import { LinkVerifier } from './link-verification.ts';
import { type NodeFault, type NodeFaultOptions, NodeFaults } from './node-faults.ts';

/** The time that the schedule waits for an answer about the current leader. */
const LEADER_MS = 1000;
/** The time that a fault for the leader waits for one to be elected. During an election it would have no target. */
const ELECTION_MS = 6000;
const LOOK_MS = 50;

/** The fault record for the trace. The recorder adds its number and time. */
export interface FaultEvent {
  readonly phase: 'start' | 'end';
  readonly fault: string;
  /** The resolved fault. `carriedOut` in it tells what was really done: a `CarriedOut` as plain data. */
  readonly detail: Value;
}

export interface CarriedOut {
  /** The time on the schedule's clock at which the change began. */
  readonly beganMs: number;
  /** The time from then until the change was in effect, as far as this can be measured. */
  readonly inForceMs: number;
  /** False if the verification found that the change is not in effect. null if it cannot be verified. */
  readonly verified: boolean | null;
  /** The number of links that were probed. */
  readonly probed?: number;
  /**
   * At the end of a link fault: how often it had an effect, if this is counted. For a reset: the number of connections
   * that it ended.
   */
  readonly met?: number;
  /**
   * For a link fault: the connections that the system has opened over the affected links so far, in either direction, if
   * this is counted.
   */
  readonly connections?: number;
  /** The links or nodes that were not in the expected state. */
  readonly wrong?: readonly string[];
  readonly why?: string;
}

export interface CarryOutOptions extends NodeFaultOptions {
  readonly faults: readonly Fault[];
  /** The clients. A `loss` or `delay` that names no links also affects their links to the nodes. */
  readonly clients?: readonly string[];
  readonly links: Links;
  /** False if the traffic between nodes bypasses our links. Link faults then affect only the links of clients. */
  readonly peerLinks?: boolean;
  /** The faults that the system declares. Default: all that are possible on this machine. */
  readonly capabilities?: readonly FaultKind[];
  /** The current leader, as far as it is known. */
  readonly leader: () => string | null | Promise<string | null>;
  /** Milliseconds since the start of the workload. */
  readonly clock: { nowMs(): number };
  /** The time at which all faults are removed. */
  readonly durationMs: number;
  /** The final heal waits for this, so that operations in progress do not meet a system that was just repaired. */
  readonly beforeHeal?: () => Promise<void>;
  readonly record: (event: FaultEvent) => void;
  readonly note?: (text: string) => void;
  /** When aborted, all faults are removed at once. */
  readonly signal?: AbortSignal;
}

const CARRY_OUT_FIELDS: OptionFields<CarryOutOptions> = {
  faults: 'refuse',
  nodes: 'refuse',
  clients: 'refuse',
  links: 'refuse',
  peerLinks: 'refuse',
  processes: 'refuse',
  system: 'refuse',
  capabilities: 'refuse',
  leader: 'refuse',
  clock: 'refuse',
  durationMs: 'refuse',
  beforeHeal: 'refuse',
  record: 'refuse',
  note: 'warn',
  signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' },
  logFile: 'refuse',
};

export interface ScheduleResult {
  /** The faults that began, with names instead of symbolic targets. This schedule can be repeated. */
  readonly resolved: readonly Fault[];
  /** The number of changes, and how many of the verifiable ones were verified. */
  readonly changes: number;
  readonly verified: number;
  readonly refuted: number;
}

interface TimedStep {
  readonly atMs: number;
  readonly index: number;
  readonly phase: 'start' | 'end';
}

/** The remaining steps. Ends come before beginnings of the same time. The end of a fault is added when the fault begins. */
class Timeline {
  readonly #durationMs: number;
  readonly #steps: TimedStep[] = [];

  constructor(faults: readonly Fault[], durationMs: number) {
    this.#durationMs = durationMs;
    faults.forEach(({ atMs }, index) => {
      this.put({ atMs, index, phase: 'start' });
    });
  }

  /** Ignores steps after the final heal. */
  put(step: TimedStep): void {
    if (step.atMs >= this.#durationMs) return;
    this.#steps.push(step);
    this.#steps.sort((a, b) => a.atMs - b.atMs || (a.phase === b.phase ? a.index - b.index : a.phase === 'end' ? -1 : 1));
  }

  next(): TimedStep | undefined {
    return this.#steps.shift();
  }
}

/** Returns null if the leader is not known in time, so that the schedule continues. */
async function soonOrNull(leader: CarryOutOptions['leader']): Promise<string | null> {
  const asked = Promise.resolve()
    .then(leader)
    .catch(() => null);
  return within(asked, LEADER_MS, () => null);
}

class Schedule {
  readonly #options: CarryOutOptions;
  readonly #faults: readonly Fault[];
  readonly #onLinks: ActiveLinkFaults;
  readonly #onNodes: NodeFaults;
  readonly #verifier: LinkVerifier;
  /** The resolved faults of each active fault in the schedule. */
  readonly #active = new Map<number, readonly Fault[]>();
  readonly #timeline: Timeline;
  readonly #underWay = new Set<Promise<void>>();
  readonly #resolved: Fault[] = [];
  #changes = 0;
  #verified = 0;
  #refuted = 0;

  constructor(options: CarryOutOptions, faults: readonly Fault[]) {
    this.#options = options;
    this.#faults = faults;
    this.#timeline = new Timeline(faults, options.durationMs);
    this.#onLinks = new ActiveLinkFaults(options.nodes, options.clients ?? [], options.peerLinks ?? true);
    this.#onNodes = new NodeFaults(options);
    this.#verifier = new LinkVerifier(options.links);
  }

  async run(): Promise<ScheduleResult> {
    try {
      for (let step = this.#timeline.next(); step !== undefined; step = this.#timeline.next()) {
        if (!(await this.#waitUntil(step.atMs))) break;
        if (step.phase === 'start') await this.#begin(step);
        else this.#end(step.index);
      }
      await this.#waitUntil(this.#options.durationMs);
      await this.#options.beforeHeal?.();
    } finally {
      await this.#healAll();
    }
    return { resolved: this.#resolved, changes: this.#changes, verified: this.#verified, refuted: this.#refuted };
  }

  /**
   * A fault for the leader is postponed while there is no leader. It keeps its duration. Other faults continue in the
   * meantime.
   */
  async #begin({ atMs, index }: TimedStep): Promise<void> {
    const { nodes, note, durationMs } = this.#options;
    const planned = this.#faults[index] as Fault;
    const leads = await soonOrNull(this.#options.leader);
    const wanted = faultTargets(planned).some(({ target }) => target === 'leader');
    const lookMs = this.#now() + LOOK_MS;
    if (leads === null && wanted && lookMs < Math.min(planned.atMs + ELECTION_MS, durationMs)) {
      this.#timeline.put({ atMs: lookMs, index, phase: 'start' });
      return;
    }
    const faults = resolveFault(planned, nodes, targetResolver(nodes, leads));
    if (faults.length === 0) note?.(`fault ${index + 1} skipped: no node is its target now`);
    if (planned.forMs !== undefined) this.#timeline.put({ atMs: atMs + planned.forMs, index, phase: 'end' });
    this.#active.set(index, faults);
    this.#resolved.push(...faults);
    for (const fault of faults) this.#change('start', fault);
  }

  #end(index: number): void {
    for (const fault of this.#active.get(index) ?? []) this.#change('end', fault);
    this.#active.delete(index);
  }

  /** Changes that take time run beside the schedule. */
  #change(phase: 'start' | 'end', fault: Fault): void {
    const change = (isLinkFault(fault) ? this.#changeLinks(phase, fault) : this.#changeNode(phase, fault as NodeFault)).catch((error) => {
      this.#tell(phase, fault, { beganMs: this.#now(), inForceMs: 0, verified: false, why: String((error as Error).message) });
    });
    this.#underWay.add(change);
    void change.finally(() => this.#underWay.delete(change));
  }

  async #changeLinks(phase: 'start' | 'end', fault: LinkFault): Promise<void> {
    if (fault.fault === 'reset') return phase === 'start' ? this.#reset(fault) : undefined;
    const beganMs = this.#now();
    const links = phase === 'start' ? this.#onLinks.begin(fault) : this.#onLinks.end(fault);
    if (fault.fault === 'half-open' && phase === 'start') await this.#verifier.prepare(this.#probed(links));
    const traffic = phase === 'end' ? await this.#traffic(links) : undefined;
    const setMs = this.#now();
    await this.#setLinks(links);
    const inForceMs = this.#now() - setMs;
    const { verified, probed, wrong } = await this.#verifier.verify(this.#probed(links), (link) => this.#onLinks.condition(link));
    this.#tell(phase, fault, { beganMs, inForceMs, verified, probed, ...traffic, ...(wrong.length === 0 ? {} : { wrong }) });
  }

  /** A reset is momentary, so only its start is recorded. */
  async #reset(fault: LinkFault): Promise<void> {
    const beganMs = this.#now();
    const links = this.#onLinks.begin(fault);
    this.#onLinks.end(fault);
    // A connection carries both directions: each pair is asked for once.
    const pairs = new Map(links.map(([from, to]) => [[from, to].sort().join('\n'), [from, to] as const]));
    const counts = await Promise.all([...pairs.values()].map(([one, other]) => this.#options.links.reset?.(one, other) ?? 0));
    const met = counts.reduce((sum, count) => sum + count, 0);
    this.#tell('start', fault, { beganMs, inForceMs: this.#now() - beganMs, verified: null, met });
  }

  /**
   * Counts how often the conditions of `links` had an effect since they were last set, and the connections of the system
   * (without our probes) over them. A connection carries both directions.
   */
  async #traffic(links: readonly Link[]): Promise<Pick<CarriedOut, 'met' | 'connections'>> {
    const traffic = await this.#options.links.traffic?.();
    if (traffic === undefined) return {};
    const asked = new Set(links.map((link) => link.join('->')));
    let met = 0;
    let connections = 0;
    for (const link of traffic) {
      const there = asked.has(`${link.from}->${link.to}`);
      if (there) met += link.met;
      if (there || asked.has(`${link.to}->${link.from}`)) connections += link.connections;
    }
    return { met, connections };
  }

  async #setLinks(links: readonly Link[]): Promise<void> {
    this.#verifier.changed(links);
    await Promise.all(links.map(([from, to]) => this.#options.links.set(from, to, this.#onLinks.condition([from, to]))));
  }

  /** Of many clients, only two are probed, because one order sets the links of all. */
  #probed(links: readonly Link[]): Link[] {
    const { nodes, clients = [] } = this.#options;
    const known = new Set([...nodes, ...clients.slice(0, 2)]);
    return links.filter((link) => link.every((name) => known.has(name)));
  }

  async #changeNode(phase: 'start' | 'end', fault: NodeFault): Promise<void> {
    const beganMs = this.#now();
    const verified = await (phase === 'start' ? this.#onNodes.begin(fault) : this.#onNodes.end(fault));
    this.#tell(phase, fault, { beganMs, inForceMs: this.#now() - beganMs, verified });
  }

  #tell(phase: 'start' | 'end', fault: Fault, done: CarriedOut): void {
    this.#changes++;
    if (done.verified === true) this.#verified++;
    if (done.verified === false) this.#refuted++;
    const round = { ...done, beganMs: Math.round(done.beganMs), inForceMs: Math.round(done.inForceMs * 10) / 10 };
    this.#options.record({ phase, fault: fault.fault, detail: { ...fault, carriedOut: round } as unknown as Value });
  }

  /** Continues after an error, so that every fault is removed. Then throws the first error. */
  async #healAll(): Promise<void> {
    const { links } = this.#options;
    for (const index of [...this.#active.keys()]) this.#end(index);
    const results = await Promise.allSettled([links.heal(), ...this.#underWay]);
    results.push(...(await Promise.allSettled([links.heal(), this.#onNodes.heal()])));
    const failed = results.find((result) => result.status === 'rejected');
    if (failed === undefined) return;
    throw failed.reason instanceof LightconeError
      ? failed.reason
      : new LightconeError('LC_ENVIRONMENT', `not all could be healed: ${(failed.reason as Error).message}`, {}, failed.reason);
  }

  #now(): number {
    return this.#options.clock.nowMs();
  }

  /** Returns false if the schedule was aborted. */
  #waitUntil(atMs: number): Promise<boolean> {
    const { signal } = this.#options;
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', done);
        resolve(signal?.aborted !== true);
      };
      const wait = atMs - this.#now();
      const timer = setTimeout(done, Math.min(Math.max(0, wait), 2 ** 31 - 1));
      if (signal?.aborted === true || wait <= 0) done();
      else signal?.addEventListener('abort', done);
    });
  }
}

/**
 * Throws LC_FAULT_UNSUPPORTED before anything is done, and LC_ENVIRONMENT if a node cannot be restarted. If an optional
 * fault is left out, a note gives the reason.
 */
export async function carryOut(options: CarryOutOptions): Promise<ScheduleResult> {
  checkFields('carryOut', options, CARRY_OUT_FIELDS);
  const { faults, system, links, capabilities, note } = options;
  const lacks: readonly FaultKind[] = [...(links.lacks ?? []), ...(links.reset === undefined ? (['reset'] as const) : [])];
  const possibleHere = supportedFaults(system).filter((kind) => !lacks.includes(kind));
  const supported = possibleHere.filter((kind) => capabilities === undefined || capabilities.includes(kind));
  const missing = unsupported(faults, supported, Object.keys(system.actions ?? {}));
  const possible = refuseUnsupported(faults, missing);
  for (const { index, fault, why } of missing) note?.(`fault ${index + 1} (${fault.fault}) left out: ${why}`);
  return new Schedule(options, possible).run();
}
