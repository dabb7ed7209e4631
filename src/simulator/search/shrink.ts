/**
 * Makes a failing run small: it removes faults, operations, servers, clients and messages as long as the run still
 * fails. The run is cut at the violation. Chunks of faults and operations are deleted (ddmin, Zeller 2002). What follows
 * a deleted chunk is moved forward if the run then still fails; otherwise it keeps its time. Finally gaps are closed and
 * the network is made calm. `smallerSchedules` of `scenario` reduces only faults: a run on a real system takes too long
 * for more, and is never the same again.
 */
import { type AddedField, checkFields, type OptionFields } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import { simplerBehaviours } from '../adversaries/behaviour.ts';
import type { Subject } from '../definition/subject.ts';
import { historyInvariants } from '../judging/judge.ts';
import type { Plan, PlannedOperation } from '../plans/plan.ts';
import { type ReplayFile, replayOf } from '../plans/replay-file.ts';
import { type RunControls, type RunOptions, type RunResult, simulate } from '../run/simulate.ts';
import type { LinkPlan } from '../world/network.ts';

/** Returns whether this result shows the failure that is being reduced. */
export type Fails = (result: RunResult) => boolean;

export interface ShrinkOptions {
  /** The maximum number of steps of all attempts together. Two million steps take about a second. */
  readonly maxSteps?: number;
  /** Asked before each attempt and during it. Once it returns true, shrinking ends with the smallest run so far. */
  readonly shouldStop?: () => boolean;
  /**
   * The result of the failing run, for a subject whose runs are slow. No plan is then run twice, and shrinking begins with the cuts
   * that remove the most. Planned operations with the same key count as one round.
   */
  readonly found?: RunResult;
  /**
   * Returns the plan that an attempt runs instead, without the parts that have no effect on the subject. Those parts then need no
   * attempts of their own. Null skips an attempt that cannot show the failure.
   */
  readonly simplify?: (plan: Plan) => Plan | null;
  /** Asked about each attempt that fails. False rejects it, as when a control run shows that it fails for another reason. */
  readonly confirm?: (plan: Plan, result: RunResult) => boolean;
}

export const SHRINK_FIELDS: OptionFields<ShrinkOptions> = {
  maxSteps: 'warn',
  shouldStop: 'warn',
  found: 'warn',
  simplify: 'warn',
  confirm: 'refuse',
};

export interface Shrunk extends AddedField<'operations', number | null> {
  readonly replay: ReplayFile;
  readonly attempts: number;
  readonly steps: number;
}

export interface ShrinkResult extends Shrunk {
  /** The number of client operations in the reduced run, or null if it did not fail again. */
  readonly operations: number | null;
}

const LATE_MS = 1;

/** The usual meaning of "still fails": the same invariant is broken. */
export const failsAlike =
  (invariant: string): Fails =>
  ({ violation }) =>
    violation?.invariant === invariant;

/** Reduces a failing replay. A replay that does not fail is returned unchanged. */
export function shrink(subject: Subject, replay: ReplayFile, fails?: Fails, options: ShrinkOptions = {}): ShrinkResult {
  checkFields('shrink', options, SHRINK_FIELDS);
  return new Shrinker(subject, replay, fails ?? failsAlike(replay.violation?.invariant ?? ''), options).run();
}

class Shrinker {
  readonly #subject: Subject;
  readonly #replay: ReplayFile;
  readonly #fails: Fails;
  readonly #maxSteps: number;
  readonly #options: ShrinkOptions;
  /** The plans that were run, if runs are slow. */
  readonly #tried = new Set<string>();
  #isStopped = false;
  #plan: Plan;
  #result: RunResult | null = null;
  #attempts = 0;
  #steps = 0;

  constructor(subject: Subject, replay: ReplayFile, fails: Fails, options: ShrinkOptions) {
    this.#subject = subject;
    this.#replay = replay;
    this.#fails = fails;
    this.#maxSteps = options.maxSteps ?? 2_000_000;
    this.#options = options;
    this.#plan = replay.plan;
  }

  run(): ShrinkResult {
    if (this.#begin()) {
      for (let round = 0; round < 4; round++) {
        const before = this.#size();
        this.#reduceFaults();
        this.#reduceLies();
        this.#reduceOperations();
        this.#closeGaps();
        this.#calm();
        this.#reduceNodes();
        if (this.#size() === before) break;
      }
      this.#shorten();
    }
    const { subject, mutant } = this.#replay;
    const replayed = this.#result === null ? this.#replay : replayOf(subject, this.#plan, this.#result, mutant);
    return { replay: replayed, attempts: this.#attempts, steps: this.#steps, operations: this.#result?.invoked ?? null };
  }

  /** Returns whether the run fails again. */
  #begin(): boolean {
    const { found } = this.#options;
    if (found !== undefined && this.#plan.workload.planned !== undefined) {
      this.#adopt(this.#plan, found);
      this.#cutRounds();
      this.#truncate();
      return true;
    }
    if (!this.#try(this.#plan)) return false;
    this.#truncate();
    this.#fixOperations();
    return true;
  }

  /**
   * Most races need one round and no fault. Dropping later rounds leaves the timing of the earlier ones as it was, so the
   * shortest failing prefix is found by bisection. Its last round is then the one that matters.
   */
  #cutRounds(): void {
    const { planned = [] } = this.#plan.workload;
    const rounds = [...new Set(planned.map(({ key }) => key))];
    const only = (from: number, to: number): Plan => this.#withPlanned(planned.filter(({ key }) => rounds.slice(from, to).includes(key)));
    if (this.#try({ ...only(0, 1), faults: [] })) return;
    if (this.#plan.faults.length > 0) this.#try({ ...this.#plan, faults: [] });
    let [passing, failing] = [0, rounds.length];
    while (failing - passing > 1) {
      const middle = (passing + failing) >> 1;
      if (this.#try(only(0, middle))) failing = middle;
      else passing = middle;
    }
    if (failing > 1) this.#try(only(failing - 1, failing));
  }

  #size(): number {
    const lies = this.#plan.faults.reduce((sum, fault) => sum + (fault.fault === 'adversary' ? fault.behaviour.length : 0), 0);
    return lies + this.#plan.faults.length + (this.#plan.workload.planned?.length ?? this.#plan.workload.operations);
  }

  /** Adopts the plan if it still fails. */
  #try(proposed: Plan): boolean {
    if (this.#steps >= this.#maxSteps || this.#mustStop()) return false;
    const { simplify } = this.#options;
    const plan = simplify === undefined ? proposed : simplify(proposed);
    if (plan === null) return false;
    if (this.#options.found !== undefined) {
      const key = JSON.stringify(plan);
      if (this.#tried.has(key)) return false;
      this.#tried.add(key);
    }
    this.#attempts++;
    const result = simulate(this.#subject, plan, {
      ...this.#interruptible(),
      recordOperations: true,
      skipHistory: this.#replay.violation !== null && !historyInvariants(this.#subject).has(this.#replay.violation.invariant),
      // An attempt that takes much longer than what is known to fail is no progress.
      maxSteps: this.#result === null ? this.#maxSteps : 2 * this.#result.steps + 1000,
    });
    this.#steps += result.steps;
    // A run that was stopped halfway would not repeat.
    if (!this.#fails(result) || this.#options.confirm?.(plan, result) === false || this.#isStopped) return false;
    this.#adopt(plan, result);
    return true;
  }

  #adopt(plan: Plan, result: RunResult): void {
    this.#plan = { ...plan, faults: result.resolved };
    this.#result = result;
  }

  #mustStop(): boolean {
    this.#isStopped ||= this.#options.shouldStop?.() === true;
    return this.#isStopped;
  }

  /** The options with which `shouldStop` ends an attempt at its next message. */
  #interruptible(): RunOptions {
    if (this.#options.shouldStop === undefined) return {};
    let controls: RunControls | undefined;
    const ignore = (): void => undefined;
    const delivered = (): void => void (this.#mustStop() && controls?.stop());
    return {
      control(given) {
        controls = given;
      },
      observer: { delivered, sent: ignore, dropped: ignore, believed: ignore, indicated: ignore, fault: ignore, note: ignore },
    };
  }

  get #endUs(): number {
    return this.#result?.violation?.timeUs ?? 0;
  }

  /** Nothing after the violation matters; before the heal there is no liveness phase. */
  #truncate(): void {
    const endMs = Math.floor(this.#endUs / 1000) + LATE_MS;
    if (endMs < this.#plan.durationMs) this.#try({ ...this.#plan, durationMs: endMs, liveness: null, faults: this.#before(endMs) });
    else if (this.#plan.liveness !== null) this.#try({ ...this.#plan, liveness: null });
  }

  #before(ms: number): readonly Fault[] {
    return this.#plan.faults.filter((fault) => fault.atMs <= ms);
  }

  /** From drawn operations to exactly those that were invoked, at their times. */
  #fixOperations(): void {
    const { invocations } = this.#result as RunResult;
    const planned = invocations.filter((operation) => operation.atUs <= this.#endUs);
    this.#try({ ...this.#plan, workload: { ...this.#plan.workload, planned } });
  }

  #withPlanned(planned: readonly PlannedOperation[]): Plan {
    return { ...this.#plan, workload: { ...this.#plan.workload, planned } };
  }

  #reduceFaults(): void {
    this.#reduce(
      () => this.#plan.faults.length,
      (from, to) => {
        const faults = this.#plan.faults.filter((_, i) => i < from || i >= to);
        // How much time the deleted chunk leaves empty.
        const [first, next] = [this.#plan.faults[from], this.#plan.faults[to]];
        const gapMs = first === undefined || next === undefined ? 0 : next.atMs - first.atMs;
        // Moving the rest forward first: a shorter run makes all later attempts cheaper.
        return (gapMs > 0 && this.#try(shifted(this.#plan, faults, from, gapMs))) || this.#try({ ...this.#plan, faults });
      },
    );
  }

  /** Fewer behaviours of liars, fewer receivers, types and fewer epochs. */
  #reduceLies(): void {
    for (let i = 0; i < this.#plan.faults.length; i++) {
      for (;;) {
        const fault = this.#plan.faults[i];
        if (fault === undefined || fault.fault !== 'adversary') break;
        const smaller = simplerBehaviours(fault.behaviour).some((behaviour) => {
          const faults = this.#plan.faults.map((each, at) => (at === i ? { ...fault, behaviour } : each));
          return this.#try({ ...this.#plan, faults });
        });
        if (!smaller) break;
      }
    }
  }

  #reduceOperations(): void {
    const operations = (): readonly PlannedOperation[] => this.#plan.workload.planned ?? [];
    this.#reduce(
      () => operations().length,
      (from, to) => this.#try(this.#withPlanned(operations().filter((_, i) => i < from || i >= to))),
    );
  }

  /** Delete chunks, large ones first, from the end: `remove` tries [from, to). */
  #reduce(length: () => number, remove: (from: number, to: number) => boolean): void {
    if (length() > 0) remove(0, length());
    for (let chunk = Math.ceil(length() / 2); chunk >= 1; chunk = chunk === 1 ? 0 : Math.ceil(chunk / 2)) {
      for (let to = length(); to > 0; ) {
        const from = Math.max(0, to - chunk);
        const before = length();
        if (remove(from, to)) to = Math.min(from, length());
        else to = from;
        if (length() > before || this.#steps >= this.#maxSteps) return;
      }
    }
  }

  /** Pull what comes after a quiet stretch forward. */
  #closeGaps(): void {
    for (let i = this.#plan.faults.length - 1; i >= 0; i--) {
      const { faults } = this.#plan;
      const fault = faults[i];
      if (fault === undefined) continue;
      const quietMs = fault.atMs - (faults[i - 1]?.atMs ?? 0);
      for (const part of [1, 2, 4]) {
        const byMs = Math.floor(quietMs / part) - 1;
        if (byMs > 20 && this.#try(shifted(this.#plan, faults, i, byMs))) break;
      }
    }
  }

  /** No loss, no duplicates, no odd clocks, no swarm of features, no faults at the heal, where it fails without. */
  #calm(): void {
    const plan = this.#plan;
    const quiet = (links: LinkPlan): LinkPlan => ({ ...links, lossPpm: 0, duplicatePpm: 0, reorderPpm: 0, tailPpm: 0 });
    const calmer: Partial<Plan>[] = [
      { links: quiet(plan.links), clientLinks: quiet(plan.clientLinks) },
      { links: { ...plan.links, lossPpm: 0 }, clientLinks: { ...plan.clientLinks, lossPpm: 0 } },
      { links: { ...plan.links, duplicatePpm: 0 }, clientLinks: { ...plan.clientLinks, duplicatePpm: 0 } },
      { clockDriftPpm: 0, clockOffsetUs: 0 },
      { encoded: false },
    ];
    for (const change of calmer) {
      const next = { ...this.#plan, ...change };
      if (JSON.stringify(next) !== JSON.stringify(this.#plan)) this.#try(next);
    }
    for (const change of [{ restart: false }, { freeze: 'nobody' }] as const) {
      const { liveness } = this.#plan;
      if (liveness === null) return;
      const next = { ...liveness, ...change };
      if (JSON.stringify(next) !== JSON.stringify(liveness)) this.#try({ ...this.#plan, liveness: next });
    }
  }

  /** Fewer servers (the last one that clients ask goes, where no fault names it) and fewer clients. */
  #reduceNodes(): void {
    for (;;) {
      const asked = this.#plan.nodes - (this.#plan.backends?.length ?? 0);
      if (asked <= 1 || this.#plan.names !== undefined) break;
      // A liar's receivers stand within its text.
      const name = new RegExp(`\\bn${asked}\\b`);
      const faults = this.#plan.faults.filter((fault) => !name.test(JSON.stringify(fault)));
      if (!this.#try({ ...this.#plan, nodes: this.#plan.nodes - 1, faults })) break;
    }
    for (let client = this.#plan.clients - 1; client >= 0; client--) {
      const planned = this.#plan.workload.planned ?? [];
      const others = planned.filter((operation) => operation.client !== client);
      const last = client === this.#plan.clients - 1;
      if (others.length === planned.length && last) this.#try({ ...this.#plan, clients: client });
      else if (others.length < planned.length) this.#try({ ...this.#withPlanned(others), ...(last ? { clients: client } : {}) });
    }
  }

  /** Fewer messages: shorter faults, and every message equally fast. */
  #shorten(): void {
    for (let i = 0; i < this.#plan.faults.length; i++) {
      const fault = this.#plan.faults[i] as Fault;
      if (fault.forMs === undefined || fault.forMs < 10) continue;
      const faults = [...this.#plan.faults];
      faults[i] = { ...fault, forMs: Math.floor(fault.forMs / 2) };
      this.#tryFewerSteps({ ...this.#plan, faults });
    }
    const steady = (links: LinkPlan): LinkPlan => ({ ...links, maxUs: links.minUs });
    // A service sends no fewer messages on fast links, and its race becomes harder to see.
    if (this.#options.found === undefined)
      this.#tryFewerSteps({ ...this.#plan, links: steady(this.#plan.links), clientLinks: steady(this.#plan.clientLinks) });
    const { liveness, durationMs, faults: left } = this.#plan;
    if (liveness !== null) {
      // What is stuck after the heal may be so from the start, and for a single operation.
      const healMs = Math.max(0, ...left.map(({ atMs, forMs = 0 }) => atMs + forMs)) + LATE_MS;
      if (healMs < durationMs) this.#try({ ...this.#plan, durationMs: healMs });
      const less = { ...liveness, commits: 1 };
      if (!this.#try({ ...this.#plan, liveness: { ...less, restart: false } })) this.#try({ ...this.#plan, liveness: less });
      return;
    }
    const endMs = Math.floor(this.#endUs / 1000) + LATE_MS;
    if (endMs < durationMs) this.#try({ ...this.#plan, durationMs: endMs, faults: this.#before(endMs) });
  }

  #tryFewerSteps(plan: Plan): void {
    const { faults } = this.#plan;
    const kept = { plan: this.#plan, result: this.#result };
    if (this.#try(plan) && ((this.#result?.steps ?? 0) > (kept.result?.steps ?? 0) || this.#plan.faults.length > faults.length)) {
      this.#plan = kept.plan;
      this.#result = kept.result;
    }
  }
}

/** `faults` in place of the plan's, those from `index` on `byMs` earlier, and so the operations and the end. */
function shifted(plan: Plan, faults: readonly Fault[], index: number, wantedMs: number): Plan {
  const start = faults[index]?.atMs ?? plan.durationMs;
  const byMs = plan.readyMs === undefined ? wantedMs : Math.max(0, Math.min(wantedMs, start - plan.readyMs));
  const moved = faults.map((fault, i) => (i < index ? fault : { ...fault, atMs: Math.max(0, fault.atMs - byMs) }));
  const { planned } = plan.workload;
  const workload =
    planned === undefined
      ? plan.workload
      : { ...plan.workload, planned: planned.map((o) => (o.atUs < start * 1000 ? o : { ...o, atUs: Math.max(0, o.atUs - byMs * 1000) })) };
  return { ...plan, faults: moved, workload, durationMs: Math.max(1, plan.durationMs - byMs) };
}
