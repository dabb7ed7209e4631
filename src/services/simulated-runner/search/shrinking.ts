/** Shrinks the failing run of a program. */
import { LightconeError } from '../../../base/core/index.ts';
import { makeSmall, type SmallFailure } from '../../../clusters/suites/index.ts';
import { type Failure, type Plan, type RunResult, type Subject, simulate } from '../../../simulator/index.ts';
import { withoutValues } from '../../wire/index.ts';
import { hitsFirstStart } from '../faults/fault-coverage.ts';
import { suspectsIn, symptomsIn } from '../run/rollout/oracle/judge.ts';
import { inTurn, type SimulatedProgram } from '../run/simulation.ts';
import { factsOf, type SeenViolation, surviving } from '../run/violations.ts';
import { takeRefusal } from '../runtime/process/life.ts';
import { onOrdinaryDay } from './controls/calendar.ts';
import { releasesAlone } from './controls/releases.ts';
import { failingOperations } from './endings.ts';
import { nameOfViolation } from './findings/seed-findings.ts';
import { withFewerRedeliveries } from './redelivery/fewer-redeliveries.ts';
import type { SearchedProgram } from './searched-program.ts';

/** All attempts together take at most so many steps, or as many as so many failing runs if that is more. */
const SHRINK_STEPS = 60_000;
const SHRINK_RUNS = 20;

const VARIABLE = 'LIGHTCONE_SHRINK_SECONDS';
const DEFAULT_SECONDS = 30;

/** What a smaller run has to keep of its violation. Of a key-value program that is only the invariant, and the error of a crash. */
function causeOf({ model }: Subject, violation: SeenViolation): string {
  const facts = factsOf(violation);
  const name = model === null ? nameOfViolation(violation) : violation.invariant;
  if (facts.kind === 'program-ended') return `${name} ${withoutValues(facts.text)}`;
  if (facts.kind !== 'check' && facts.kind !== 'assertion') return name;
  // The place of an assertion, and how it went on, say more than its words, which may depend on values.
  const place = [facts.sourceLine, facts.waitedMs, facts.passedLater || undefined].join(' ').trim();
  return place === '' ? name : `${facts.kind} ${place}`;
}

/** Removes what a program cannot notice: the encoding of messages, and the last clients if they are idle. The first client runs `check`. */
function withoutIdleParts(plan: Plan): Plan {
  const { planned } = plan.workload;
  const needed = planned?.reduce((count, { client }) => Math.max(count, client + 1), 1) ?? plan.clients;
  return { ...plan, encoded: false, clients: Math.min(plan.clients, needed) };
}

/** A smaller plan may fail in the same way for a plain reason, as when it reads what it no longer creates. So each has its controls too. */
function isConfirmedByControls(subject: Subject, plan: Plan, { violation, coverage }: RunResult): boolean {
  const facts = violation && factsOf(violation);
  if (facts?.kind === 'calendar') return !failingOperations(simulate(subject, surviving(onOrdinaryDay(plan)))).includes(facts.operation);
  const hasSuspect = (control: Plan): boolean =>
    symptomsIn(simulate(subject, control).coverage).some((key) => suspectsIn(coverage).includes(key));
  return facts?.kind !== 'upgrade' || !releasesAlone(plan, 1).some(hasSuspect);
}

/** A smaller run does not count if it lacks something that the program needs, such as a node named in `env`. */
function shrinkUntil({ subject }: SearchedProgram, failure: Failure, shouldStop: () => boolean): Promise<SmallFailure> {
  const { violation, acknowledged, steps } = failure.result;
  const cause = violation && causeOf(subject, violation);
  const keepsCause = (result: RunResult): boolean => result.violation !== null && causeOf(subject, result.violation) === cause;
  // With no operation left, many a check fails.
  const needsOperation = subject.model === null && violation?.invariant !== 'upgrade' && acknowledged > 0;
  const simplify = (plan: Plan): Plan | null => (needsOperation && plan.workload.planned?.length === 0 ? null : withoutIdleParts(plan));
  // Faults move forward as a run gets shorter. In a migration they would cause another failure.
  const keepsStart = (result: RunResult): boolean => !hitsFirstStart(result.coverage) || hitsFirstStart(failure.result.coverage);
  const fails = (result: RunResult): boolean =>
    takeRefusal() === null && keepsCause(result) && keepsStart(result) && (!needsOperation || result.acknowledged > 0);
  const confirm = (plan: Plan, result: RunResult): boolean => isConfirmedByControls(subject, plan, result);
  const maxSteps = Math.max(SHRINK_STEPS, SHRINK_RUNS * steps);
  return inTurn(() => {
    const small = makeSmall(subject, failure, { maxSteps, shouldStop, found: failure.result, simplify, confirm }, fails);
    return withFewerRedeliveries(subject, small, (plan, result) => fails(result) && confirm(plan, result), shouldStop);
  });
}

/** Shrinks a failing run. It has no time limit, so the result is the same on every machine. */
export const smallFailure = (simulated: SimulatedProgram | SearchedProgram, failure: Failure): Promise<SmallFailure> =>
  shrinkUntil(simulated, failure, () => false);

/** The time that shrinking may take. Throws LC_USAGE. */
export function shrinkLimitMs(): number {
  const value = process.env[VARIABLE] || String(DEFAULT_SECONDS);
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value) * 1000;
  throw new LightconeError('LC_USAGE', `${VARIABLE} must be a number of seconds, such as 120, not ${JSON.stringify(value)}`, { value });
}

export interface ShrinkLimits {
  readonly limitMs: number;
  /** The part of `limitMs` that this failure may use. The default is all of it. */
  readonly shareMs?: number;
  /** The value of `nowMs` at which the time limit of the command ends shrinking. */
  readonly endMs?: number;
  nowMs(): number;
  /** Ctrl-C. */
  readonly signal?: { readonly aborted: boolean };
}

export interface TimedShrinking {
  readonly small: SmallFailure;
  readonly seconds: number;
  /** A sentence that says why shrinking ended early, or null if it did not. */
  readonly cutShort: string | null;
}

export async function shrinkInTime(simulated: SearchedProgram, failure: Failure, limits: ShrinkLimits): Promise<TimedShrinking> {
  const startMs = limits.nowMs();
  let cutShort: string | null = null;
  const small = await shrinkUntil(simulated, failure, () => {
    if (limits.signal?.aborted === true) cutShort = 'Shrinking was interrupted.';
    else if (limits.nowMs() >= (limits.endMs ?? Number.POSITIVE_INFINITY)) cutShort = 'Shrinking stopped because of --time.';
    else if (limits.nowMs() - startMs >= (limits.shareMs ?? limits.limitMs))
      cutShort = `Shrinking stopped at its limit of ${limits.limitMs / 1000} s; ${VARIABLE} sets another.`;
    return cutShort !== null;
  });
  return { small, seconds: (limits.nowMs() - startMs) / 1000, cutShort };
}
