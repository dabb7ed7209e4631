/**
 * The controls for a seed at an edge of the calendar. The data of `setup` is months old there, so whatever goes wrong is compared with the
 * same plan on an ordinary day after the edge, and at the usual date. Only the edge can explain what happens at neither.
 */

import { acceptedReason } from '../../../comparison/index.ts';
import { LightconeError } from '../../../core/index.ts';
import { refusesLogin } from '../../../experiments/index.ts';
import { evidenceIn, type Plan, type RunResult, runSeed, type Subject, simulate } from '../../../simulation/index.ts';
import { NONE, OK } from '../../../trace/index.ts';
import { statusOfCode } from '../../../traffic/index.ts';
import { effectGoal } from '../../faults/fault-coverage.ts';
import { CALENDAR, type CalendarIncident, calendarOf, meetEdge } from '../../faults/kinds/calendar.ts';
import { ordinaryDayAfter } from '../../faults/kinds/calendar-edges.ts';
import type { PeriodicWork } from '../../faults/periodic/periodic-work.ts';
import { isServerFailure } from '../../run/operations/probe.ts';
import { withSettings } from '../../run/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { factsOf, surviving, violationsOf } from '../../run/violations.ts';
import { EPOCH_MS } from '../../runtime/time/wall-clock.ts';
import { nameOfViolation } from '../findings/seed-findings.ts';
import { untilJobsHaveRun } from '../plans/jobs-at-edge.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { withLatestPlan } from './latest-plan.ts';

/** A race may give a server error by chance. So the ordinary day is also tried with these other latencies. */
const OTHER_SEEDS = [0x4000_0000, 0x2000_0000];
const JOBS_AT_EDGES = 'periodic work at edges of the calendar';
const TESTS_NOTHING = 'a run tests nothing';

const finds = (name: string): string => `a run finds ${name}`;

export type SeedRun = ReturnType<typeof runSeed> & { readonly plan: Plan };

/** Requests still wait for the moment at which the edge was, so the timing stays the same. A plan without an edge stays as it is. */
function atDate(plan: Plan, name: string, dateOf: (options: CalendarIncident['options']) => number): Plan {
  const calendar = calendarOf(plan.faults);
  if (calendar === undefined) return plan;
  const { node, options } = calendar;
  const moved = meetEdge(node, { name, zone: options.zone, dateMs: dateOf(options) }, options.inMs);
  return { ...plan, faults: plan.faults.map((fault) => (fault === (calendar as unknown) ? moved : fault)) };
}

const onOrdinaryDay = (plan: Plan): Plan => atDate(plan, 'an ordinary day', ({ zone, date }) => ordinaryDayAfter(zone, Date.parse(date)));
export const atUsualDate = (plan: Plan): Plan => atDate(plan, 'the usual date', ({ inMs }) => EPOCH_MS + inMs);

/** For each operation, how its calls ended: null for a success. */
function endingsOf({ history: { f, functions, status, code, codes } }: RunResult): ReadonlyMap<string, readonly (string | null)[]> {
  const endings = new Map<string, (string | null)[]>();
  for (const row of f.keys()) {
    const name = functions[f[row] as number] as string;
    endings.set(name, [...(endings.get(name) ?? []), status[row] === OK ? null : (codes?.[code?.[row] ?? NONE] ?? '')]);
  }
  return endings;
}

const failingOperations = (run: RunResult): readonly string[] =>
  [...endingsOf(run)].flatMap(([name, endings]) => (endings.some(isServerFailure) ? [name] : []));

/** What has gone wrong in a run, in words. */
interface Symptoms {
  /** These decide the verdict of the run. */
  readonly grave: readonly string[];
  readonly all: readonly string[];
}

function symptomsOf(simulated: SearchedProgram, { run, results }: SeedRun): Symptoms {
  const accept = ownOperationsOf(simulated)?.accept ?? {};
  const grave = violationsOf(run)
    .map(nameOfViolation)
    .flatMap((name) => (acceptedReason(accept, name) === undefined ? [finds(name)] : []));
  if (run.violation === null && evidenceIn(results).passed === 0) grave.push(TESTS_NOTHING);
  const isRefusal = (ending: string | null): boolean => refusesLogin(statusOfCode(ending));
  const refused = [...endingsOf(run)].flatMap(([name, endings]) => (endings.every(isRefusal) ? [`the login of ${name} is refused`] : []));
  return { grave, all: [...grave, ...refused, ...failingOperations(run).map((name) => `${name} gets a server error`)] };
}

const becauseOfAge = (what: string, symptom: string): string =>
  `${what}, because on an ordinary later day too ${symptom}: has data of \`setup\`, or a fixed date, expired?`;

function withLimit(ran: SeedRun, limit: string): SeedRun {
  const evidence = evidenceIn(ran.results);
  return { ...ran, results: { ...ran.results, evidence: { ...evidence, limits: [...evidence.limits, limit] } } };
}

function withoutCalendarGoals(ran: SeedRun): SeedRun {
  const coverage = new Map([...ran.results.coverage].filter(([goal]) => !goal.startsWith(effectGoal(CALENDAR, ''))));
  return { ...ran, results: { ...ran.results, coverage } };
}

/** Those of `names` that get no server error on an ordinary day. `ordinary` is the first such run. */
async function workOnOrdinaryDay(subject: Subject, ordinary: SeedRun, names: readonly string[]): Promise<readonly string[]> {
  const worksIn = (run: RunResult) => (name: string) => endingsOf(run).get(name)?.some(isServerFailure) === false;
  let working = names.filter(worksIn(ordinary.run));
  for (const other of OTHER_SEEDS) {
    const plan = { ...ordinary.plan, seed: (ordinary.plan.seed ^ other) >>> 0 };
    if (working.length > 0) working = working.filter(worksIn(await inTurn(() => simulate(subject, plan))));
  }
  return working;
}

const runPlan = (subject: Subject, plan: Plan): Promise<SeedRun> =>
  inTurn(() => ({ plan, ...runSeed({ subject, draw: () => plan }, plan.seed) }));

/** Returns the run that counts. It costs nothing unless something has gone wrong. */
async function judgeEdge(simulated: SearchedProgram, atEdge: SeedRun): Promise<SeedRun> {
  const { subject } = simulated;
  const symptoms = symptomsOf(simulated, atEdge);
  if (symptoms.all.length === 0) return atEdge;
  const run = (plan: Plan): Promise<SeedRun> => runPlan(subject, plan);
  const ordinary = await run(onOrdinaryDay(atEdge.plan));
  const later = symptomsOf(simulated, ordinary).all;
  const usual = later.length === 0 ? null : await run(atUsualDate(atEdge.plan));
  const [aged] = usual === null ? [] : later.filter((symptom) => !symptomsOf(simulated, usual).all.includes(symptom));
  if (usual !== null && aged !== undefined && symptoms.grave.length > 0)
    return withLimit(withoutCalendarGoals(usual), becauseOfAge('some edges of the calendar', aged));
  const failing = failingOperations(atEdge.run);
  // The probe only sees that such an operation goes on failing. Any other finding is a better explanation.
  const consequences = [TESTS_NOTHING, ...failing.map((name) => finds(`broken:${name}`))];
  const suspects = ownOperationsOf(simulated) !== null && symptoms.grave.every((symptom) => consequences.includes(symptom)) ? failing : [];
  const blamed = await workOnOrdinaryDay(subject, ordinary, suspects);
  // The probe would find these operations again.
  const counted = blamed.length === 0 ? atEdge : await run(withSettings(atEdge.plan, { probe: undefined, failAtEdge: blamed }));
  return aged === undefined ? counted : withLimit(counted, becauseOfAge('some operations at edges of the calendar', aged));
}

const findingsIn = (simulated: SearchedProgram, ran: SeedRun): readonly string[] =>
  symptomsOf(simulated, ran).grave.filter((symptom) => symptom !== TESTS_NOTHING);

/** Lets the periodic work meet the day of the edge. `check` may fail after any long run, so this one counts only if both controls pass. */
async function judgeJobs(simulated: SearchedProgram, short: SeedRun, work: PeriodicWork): Promise<SeedRun> {
  const { subject } = simulated;
  const longer = untilJobsHaveRun(short.plan, work);
  if (longer === null) return short;
  const long = await runPlan(subject, longer.plan);
  if (findingsIn(simulated, long).length > 0) {
    for (const control of [atUsualDate, onOrdinaryDay]) {
      const [alike] = findingsIn(simulated, await runPlan(subject, control(longer.plan)));
      if (alike !== undefined) return withLimit(short, `${JOBS_AT_EDGES}, because after as long a time at another date ${alike}`);
    }
    return long;
  }
  const { results } = short;
  const coverage = new Map([...results.coverage, [effectGoal(CALENDAR, 'with periodic work'), 1]]);
  const [steps, simulatedUs] = [results.steps + long.results.steps, results.simulatedUs + long.results.simulatedUs];
  const counted = { ...short, results: { ...results, coverage, steps, simulatedUs } };
  if (evidenceIn(long.results).passed === 0)
    return withLimit(counted, `\`check\` after ${JOBS_AT_EDGES}, which could not decide: a login of \`prepare\` may have expired`);
  if (longer.cutShortAtMs === null) return counted;
  return withLimit(
    counted,
    `${JOBS_AT_EDGES} that is due over ${Math.round(longer.cutShortAtMs / 60_000)} min later: the budget of steps ended`,
  );
}

async function judgeSeed(simulated: SearchedProgram, ran: SeedRun): Promise<SeedRun> {
  const judged = await judgeEdge(simulated, ran);
  const work = simulated.rollouts === undefined ? simulated.surveyed?.(ran.plan.nodes - (ran.plan.backends?.length ?? 0)) : undefined;
  const hasPassed = judged.plan === ran.plan && ran.run.violation === null && symptomsOf(simulated, ran).grave.length === 0;
  return work !== undefined && hasPassed ? judgeJobs(simulated, judged, work) : judged;
}

export interface CalendarSeed {
  /** Runs the seed as if it had no edge to care for. */
  run(): Promise<SeedRun>;
  /** Within a turn. */
  drawPlan(): Plan;
}

/** Returns the run that counts for a seed. A job that only an edge starts, such as a nightly backup, may use what is not simulated. */
export async function controlCalendar(simulated: SearchedProgram, seed: CalendarSeed): Promise<SeedRun> {
  try {
    const ran = await seed.run();
    return calendarOf(ran.plan.faults) === undefined ? ran : await judgeSeed(simulated, ran);
  } catch (error) {
    if (!(error instanceof LightconeError) || error.code !== 'LC_NOT_SIMULATED') throw error;
    const plan = await inTurn(seed.drawPlan);
    if (calendarOf(plan.faults) === undefined) throw error;
    const usual = withoutCalendarGoals(await runPlan(simulated.subject, atUsualDate(plan)));
    return withLimit(usual, `some edges of the calendar, at which ${error.message}`);
  }
}

export interface ShrinkControl {
  /** Shrinking has to run this one. */
  readonly subject: Subject;
  /** Whether the edge is still to blame for the violation of the latest run. */
  holds(result: RunResult): boolean;
}

/** Without the operations that it needs, an operation may get a server error on any day. */
export function controlOfShrinking(subject: Subject, { violation }: RunResult): ShrinkControl {
  const facts = violation && factsOf(violation);
  if (facts?.kind !== 'calendar') return { subject, holds: () => true };
  const watched = withLatestPlan(subject);
  return {
    subject: watched.subject,
    holds: () => !failingOperations(simulate(subject, surviving(onOrdinaryDay(watched.latestPlan())))).includes(facts.operation),
  };
}
