/**
 * The controls for a seed at an edge of the calendar. The data of `setup` is months old there, so whatever goes wrong is compared with the
 * same plan on an ordinary day after the edge, and at the usual date. Only the edge can explain what happens at neither.
 */

import { LightconeError } from '../../../../base/core/index.ts';
import type { Plan } from '../../../../simulator/index.ts';
import { refusesLogin } from '../../../experiments/index.ts';
import { acceptedReason } from '../../../race-search/index.ts';
import { statusOfCode } from '../../../wire/index.ts';
import { effectGoal } from '../../faults/fault-coverage.ts';
import { CALENDAR, type CalendarIncident, calendarOf, meetEdge } from '../../faults/kinds/calendar.ts';
import { ordinaryDayAfter } from '../../faults/kinds/calendar-edges.ts';
import type { PeriodicWork } from '../../faults/periodic/periodic-work.ts';
import { isServerFailure } from '../../run/operations/probe.ts';
import { withSettings } from '../../run/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { violationsOf } from '../../run/violations.ts';
import { EPOCH_MS } from '../../runtime/time/wall-clock.ts';
import { failingOperations, operationsWhere } from '../endings.ts';
import { nameOfViolation } from '../findings/seed-findings.ts';
import { untilJobsHaveRun } from '../plans/jobs-at-edge.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { ControlRuns, type SeedRun } from './control-runs.ts';

/** A race may give a server error by chance. So the ordinary day is also tried with other latencies. */
const SEED_MASKS = [0, 0x4000_0000, 0x2000_0000];
const JOBS_AT_EDGES = 'periodic work at edges of the calendar';
const TESTS_NOTHING = 'a run tests nothing';

const finds = (name: string): string => `a run finds ${name}`;

/** Requests still wait for the moment at which the edge was, so the timing stays the same. A plan without an edge stays as it is. */
function atDate(plan: Plan, name: string, dateOf: (options: CalendarIncident['options']) => number): Plan {
  const calendar = calendarOf(plan.faults);
  if (calendar === undefined) return plan;
  const { node, options } = calendar;
  const moved = meetEdge(node, { name, zone: options.zone, dateMs: dateOf(options) }, options.inMs);
  return { ...plan, faults: plan.faults.map((fault) => (fault === (calendar as unknown) ? moved : fault)) };
}

export const onOrdinaryDay = (plan: Plan): Plan =>
  atDate(plan, 'an ordinary day', ({ zone, date }) => ordinaryDayAfter(zone, Date.parse(date)));
export const atUsualDate = (plan: Plan): Plan => atDate(plan, 'the usual date', ({ inMs }) => EPOCH_MS + inMs);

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
  if (run.violation === null && results.evidence.passed === 0) grave.push(TESTS_NOTHING);
  const refused = operationsWhere(run, (codes) => codes.every((code) => refusesLogin(statusOfCode(code))));
  const logins = refused.map((name) => `the login of ${name} is refused`);
  return { grave, all: [...grave, ...logins, ...failingOperations(run).map((name) => `${name} gets a server error`)] };
}

const becauseOfAge = (what: string, symptom: string): string =>
  `${what}, because on an ordinary later day too ${symptom}: has data of \`setup\`, or a fixed date, expired?`;

function withLimit(ran: SeedRun, limit: string): SeedRun {
  const { evidence } = ran.results;
  return { ...ran, results: { ...ran.results, evidence: { ...evidence, limits: [...evidence.limits, limit] } } };
}

function withoutCalendarGoals(ran: SeedRun): SeedRun {
  const coverage = new Map([...ran.results.coverage].filter(([goal]) => !goal.startsWith(effectGoal(CALENDAR, ''))));
  return { ...ran, results: { ...ran.results, coverage } };
}

/** Those of `names` that get no server error on an ordinary day. `ordinary` is the plan of that day. */
async function workOnOrdinaryDay(controls: ControlRuns, ordinary: Plan, names: readonly string[]): Promise<readonly string[]> {
  let working = names;
  for (const seed of SEED_MASKS.map((mask) => (ordinary.seed ^ mask) >>> 0)) {
    if (working.length === 0) break;
    const { run } = await controls.run({ ...ordinary, seed });
    working = working.filter((name) => operationsWhere(run, (codes) => !codes.some(isServerFailure)).includes(name));
  }
  return working;
}

/** Returns the run that counts. It costs nothing unless something has gone wrong. */
async function judgeEdge(simulated: SearchedProgram, controls: ControlRuns, atEdge: SeedRun): Promise<SeedRun> {
  const symptoms = symptomsOf(simulated, atEdge);
  if (symptoms.all.length === 0) return atEdge;
  const ordinary = await controls.run(onOrdinaryDay(atEdge.plan));
  const later = symptomsOf(simulated, ordinary).all;
  const usual = later.length === 0 ? null : await controls.run(atUsualDate(atEdge.plan));
  const [aged] = usual === null ? [] : later.filter((symptom) => !symptomsOf(simulated, usual).all.includes(symptom));
  if (usual !== null && aged !== undefined && symptoms.grave.length > 0)
    return withLimit(withoutCalendarGoals(usual), becauseOfAge('some edges of the calendar', aged));
  const failing = failingOperations(atEdge.run);
  // The probe only sees that such an operation goes on failing. Any other finding is a better explanation.
  const consequences = [TESTS_NOTHING, ...failing.map((name) => finds(`broken:${name}`))];
  const suspects = ownOperationsOf(simulated) !== null && symptoms.grave.every((symptom) => consequences.includes(symptom)) ? failing : [];
  const blamed = await workOnOrdinaryDay(controls, ordinary.plan, suspects);
  // The probe would find these operations again.
  const counted = blamed.length === 0 ? atEdge : await controls.run(withSettings(atEdge.plan, { probe: undefined, failAtEdge: blamed }));
  return aged === undefined ? counted : withLimit(counted, becauseOfAge('some operations at edges of the calendar', aged));
}

/** Lets the periodic work meet the day of the edge. `check` may fail after any long run, so this one counts only if both controls pass. */
async function judgeJobs(simulated: SearchedProgram, controls: ControlRuns, short: SeedRun, work: PeriodicWork): Promise<SeedRun> {
  const longer = untilJobsHaveRun(short.plan, work);
  if (longer === null) return short;
  const long = await controls.run(longer.plan);
  const findingIn = (ran: SeedRun): string | undefined => symptomsOf(simulated, ran).grave.find((symptom) => symptom !== TESTS_NOTHING);
  if (findingIn(long) !== undefined) {
    const alike = await controls.find([atUsualDate(long.plan), onOrdinaryDay(long.plan)], (ran) => findingIn(ran) !== undefined);
    return alike === undefined
      ? long
      : withLimit(short, `${JOBS_AT_EDGES}, because after as long a time at another date ${findingIn(alike)}`);
  }
  const { results } = short;
  const coverage = new Map([...results.coverage, [effectGoal(CALENDAR, 'with periodic work'), 1]]);
  const [steps, simulatedUs] = [results.steps + long.results.steps, results.simulatedUs + long.results.simulatedUs];
  const counted = { ...short, results: { ...results, coverage, steps, simulatedUs } };
  if (long.results.evidence.passed === 0)
    return withLimit(counted, `\`check\` after ${JOBS_AT_EDGES}, which could not decide: a login of \`prepare\` may have expired`);
  if (longer.cutShortAtMs === null) return counted;
  return withLimit(
    counted,
    `${JOBS_AT_EDGES} that is due over ${Math.round(longer.cutShortAtMs / 60_000)} min later: the budget of steps ended`,
  );
}

async function judgeSeed(simulated: SearchedProgram, controls: ControlRuns, ran: SeedRun): Promise<SeedRun> {
  const judged = await judgeEdge(simulated, controls, ran);
  const work = simulated.rollouts === undefined ? simulated.surveyed?.(ran.plan.nodes - (ran.plan.backends?.length ?? 0)) : undefined;
  const hasPassed = judged.plan === ran.plan && ran.run.violation === null && symptomsOf(simulated, ran).grave.length === 0;
  return work !== undefined && hasPassed ? judgeJobs(simulated, controls, judged, work) : judged;
}

/**
 * Returns the run that counts for the seed that `runSeed` runs and `drawPlan` draws. A job that only an edge starts, such as a nightly
 * backup, may use what is not simulated.
 */
export async function controlCalendar(simulated: SearchedProgram, runSeed: () => Promise<SeedRun>, drawPlan: () => Plan): Promise<SeedRun> {
  const controls = new ControlRuns(simulated.subject);
  try {
    const ran = await runSeed();
    return calendarOf(ran.plan.faults) === undefined ? ran : await judgeSeed(simulated, controls, ran);
  } catch (error) {
    if (!(error instanceof LightconeError) || error.code !== 'LC_NOT_SIMULATED') throw error;
    const plan = await inTurn(drawPlan);
    if (calendarOf(plan.faults) === undefined) throw error;
    const usual = withoutCalendarGoals(await controls.run(atUsualDate(plan)));
    return withLimit(usual, `some edges of the calendar, at which ${error.message}`);
  }
}
