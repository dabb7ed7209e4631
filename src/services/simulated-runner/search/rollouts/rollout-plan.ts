/** Puts the steps of a rollout and its waves of operations on one timeline. */

import type { Random } from '../../../../base/core/index.ts';
import type { Plan, PlannedOperation } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { MIGRATION_NODE, type RolloutSettings, type RolloutStep, type StepName } from '../../run/rollout/settings.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';
import { invocationOf } from '../plans/invocation.ts';
import { type Call, WAVES, type Waves } from './workloads.ts';

/** What undisturbed runs have shown. */
export interface Timing {
  /** The longest time of each operation. */
  readonly operationsMs: ReadonlyMap<string, number>;
  /** The time of the migrations, and of the replacement of each instance, by the name of the node. */
  readonly stepsMs: ReadonlyMap<string, number>;
}

export interface InstanceGroups {
  /** They are replaced first and in this order, and are rolled back last: jobs that may migrate, and new services. */
  readonly leading: readonly string[];
  /** The instances of the other services. */
  readonly services: readonly (readonly string[])[];
  /** The services start only in this order. */
  readonly isOrdered: boolean;
}

type Step = Pick<RolloutStep, 'name' | 'node'>;
/** The steps that come before each wave. */
export type Slots = readonly (readonly Step[])[];

/** The first client runs `check`. */
const OVERLAPPING_CLIENTS = 6;
const USUAL_STEP_MS = 1000;
/** Lets the services do the work that a wave has left in their queues. */
const GAPS_MS = [20, 100, 600, 2500];
const FIRST_UPGRADE_SLOT = 3;

const stepsOf = (name: StepName, nodes: readonly string[]): readonly Step[] => nodes.map((node) => ({ name, node }));

/** One service after the other, or all at the same time, as when a chart is upgraded. */
function drawOrder(random: Random, { services, isOrdered }: InstanceGroups): readonly string[] {
  if (isOrdered) return services.flat();
  return random.below(2) === 0 ? random.shuffle([...services]).flat() : random.shuffle(services.flat());
}

/** Cuts `steps` into `count` slots, so that the first slot never has them all. */
function spread(random: Random, steps: readonly Step[], count: number): Slots {
  const cuts = Array.from({ length: count - 1 }, () => random.between(1, Math.max(1, steps.length - 1))).sort((a, b) => a - b);
  return [0, ...cuts].map((from, i) => steps.slice(from, cuts[i] ?? steps.length));
}

export function drawSlots(random: Random, groups: InstanceGroups, rollsBack: boolean): Slots {
  const order = drawOrder(random, groups);
  // A rollback also ends a rollout that has got only halfway.
  const upgraded = rollsBack && random.below(3) === 0 ? order.slice(0, random.between(1, order.length)) : order;
  const [first = [], ...later] = spread(random, stepsOf('upgrade', upgraded), rollsBack ? 3 : WAVES - FIRST_UPGRADE_SLOT - 1);
  const back = rollsBack
    ? spread(random, stepsOf('roll-back', groups.isOrdered ? upgraded.toReversed() : random.shuffle([...upgraded])), 2)
    : [[]];
  return [[], stepsOf('migrate', [MIGRATION_NODE]), [], [...stepsOf('upgrade', groups.leading), ...first], ...later, ...back];
}

/** All instances in the order of the definition, with a wave between the first and the others. */
export function plainSlots({ leading, services }: InstanceGroups): Slots {
  const [first, ...others] = stepsOf('upgrade', services.flat());
  return [[], stepsOf('migrate', [MIGRATION_NODE]), [], [...stepsOf('upgrade', leading), ...(first ? [first] : [])], [], others];
}

const asFault = (step: Step, atMs: number): Fault => ({ fault: 'action', ...step, atMs: Math.round(atMs) });

/** The same plan with the node of the migrations, and with these steps among its faults. */
function withRollout(plan: Plan, steps: readonly Fault[], rollout: RolloutSettings): Plan {
  return {
    ...withSettings(plan, { rollout }),
    nodes: plan.nodes + 1,
    backends: [...(plan.backends ?? []), MIGRATION_NODE],
    faults: [...plan.faults, ...steps].sort((a, b) => a.atMs - b.atMs),
  };
}

export interface TimelineRequest {
  /** A plan of the release that starts, without faults. */
  readonly base: Plan;
  readonly random: Random;
  readonly timing: Timing;
  readonly waves: Waves;
  readonly slots: Slots;
  readonly rollout: RolloutSettings;
  /** Absent: the operations of a wave overlap. Otherwise one client runs them, with pauses of about this length. */
  readonly pauseMs?: number;
}

class Timeline {
  readonly planned: PlannedOperation[] = [];
  readonly steps: Fault[] = [];
  nowMs: number;
  readonly #request: TimelineRequest;
  #stepsEndMs = 0;

  constructor(request: TimelineRequest) {
    this.#request = request;
    this.nowMs = (request.base.readyMs ?? settingsOf(request.base).startMs) + 1;
  }

  get endMs(): number {
    return Math.max(this.nowMs, this.#stepsEndMs);
  }

  #durationOf({ name }: Call): number {
    return 1.25 * (this.#request.timing.operationsMs.get(name) ?? 0) + 5;
  }

  #add({ name, round }: Call, atMs: number): void {
    const id = this.planned.length + 1;
    const client = this.#request.pauseMs === undefined ? 1 + (id % OVERLAPPING_CLIENTS) : 1;
    this.planned.push({
      atUs: Math.round(atMs * 1000),
      client,
      f: 'call',
      key: round,
      value: id,
      expected: null,
      op: invocationOf(name, round),
    });
  }

  /** The next wave meets the last of the steps, or follows it. The migrations may begin while operations are in flight. */
  addSteps(steps: readonly Step[]): void {
    const { random, timing } = this.#request;
    if (steps.length === 0) {
      this.nowMs = this.endMs;
      return;
    }
    let [atMs, durationMs] = [this.endMs, 0];
    for (const step of steps) {
      atMs += durationMs;
      this.steps.push(asFault(step, atMs));
      durationMs = 1.1 * (timing.stepsMs.get(step.node) ?? (step.name === 'migrate' ? 0 : USUAL_STEP_MS)) + 100;
    }
    this.#stepsEndMs = atMs + durationMs;
    const meetsStep = steps[0]?.name === 'migrate' || random.below(3) === 0;
    this.nowMs = meetsStep ? atMs + random.below(Math.ceil(durationMs / random.pick([1, 2, 10]))) : this.#stepsEndMs;
  }

  /** With `leadsIntoStep`, the next step begins while the wave is in flight. */
  addWave(calls: readonly Call[], leadsIntoStep: boolean): void {
    const { random, pauseMs } = this.#request;
    const spreadMs = random.pick([0.1, 3, 30]);
    const startMs = this.nowMs;
    for (const [i, call] of calls.entries()) {
      const isTogether = pauseMs === undefined && (i === 0 || i % OVERLAPPING_CLIENTS !== 0);
      const atMs = isTogether && i < OVERLAPPING_CLIENTS ? startMs + (spreadMs * random.below(1000)) / 1000 : this.nowMs;
      this.#add(call, isTogether && i >= OVERLAPPING_CLIENTS ? (this.planned.at(-1) as PlannedOperation).atUs / 1000 : atMs);
      this.nowMs = Math.max(this.nowMs, (this.planned.at(-1) as PlannedOperation).atUs / 1000 + this.#durationOf(call) + (pauseMs ?? 0));
    }
    if (leadsIntoStep) this.nowMs = startMs + random.below(Math.ceil(this.nowMs - startMs) + 1);
    else this.nowMs += random.pick(GAPS_MS);
  }
}

export function planTimeline(request: TimelineRequest): Plan {
  const { base, waves, slots, rollout, pauseMs, random } = request;
  const timeline = new Timeline(request);
  for (let i = 0; i < Math.max(waves.length, slots.length); i++) {
    timeline.addSteps(slots[i] ?? []);
    timeline.addWave(waves[i] ?? [], pauseMs === undefined && slots[i + 1]?.length !== 0 && random.below(2) === 0);
  }
  const planned = timeline.planned.toSorted((a, b) => a.atUs - b.atUs);
  const plan: Plan = {
    ...withSettings(base, { lastRound: 0 }),
    // An operation that is still waiting for its client at the end is left out.
    durationMs: Math.ceil(timeline.endMs + Math.max(1000, ...request.timing.operationsMs.values())),
    workload: { ...base.workload, operations: planned.length, planned },
  };
  return withRollout(plan, timeline.steps, rollout);
}

/** Adds a rollout to an ordinary plan with faults. Its steps begin with the first rounds, so that the faults meet them. */
export function planAmongFaults(plan: Plan, random: Random, groups: InstanceGroups, rollout: RolloutSettings): Plan {
  const planned = plan.workload.planned ?? [];
  const roundsMs = planned.filter(({ key }, i) => key !== planned[i - 1]?.key).map(({ atUs }) => atUs / 1000);
  const steps = drawSlots(random, groups, false).flat();
  const times = steps
    .map(() => Math.min(plan.durationMs - 1, random.pick(roundsMs.slice(0, 3)) + random.between(1, 50)))
    .sort((a, b) => a - b);
  return withRollout(
    plan,
    steps.map((step, i) => asFault(step, times[i] as number)),
    rollout,
  );
}
