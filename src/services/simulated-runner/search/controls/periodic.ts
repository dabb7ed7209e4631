/**
 * The control for a seed that has waited for periodic work. `check` was often written for a run of a minute: after a day, a job may
 * have deleted old rows by design, and keys have expired. So before such a seed blames the service, the same operations and the same
 * time have to pass with one instance of each service, without faults, and without operations that meet the job.
 */
import type { Plan } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { oneLine } from '../../../wire/index.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';
import { instancesOf } from '../../run/start-command.ts';
import { factsOf, surviving, violationsOf } from '../../run/violations.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { ControlRuns, type SeedRun } from './control-runs.ts';

/** What each violation relies on. A crash needs no control. */
const JUDGES: { readonly [invariant: string]: string | undefined } = {
  check: '`check`',
  assertion: 'an assertion of an operation',
  broken: 'the final probe',
};
const SET_SETTLE_MS = 'If the job is wrong, a `settleMs` above its period shows the finding. If data may expire by then, set a shorter one';
const LONGEST_MESSAGE = 200;
/** Operations that met the job come this long before the heal. */
const BEFORE_HEAL_MS = 5000;

function controlPlan({ program }: SearchedProgram, plan: Plan, tickMs: number): Plan {
  const instances = instancesOf(program, plan.nodes - (plan.backends?.length ?? 0));
  const atMs = plan.readyMs ?? settingsOf(plan).startMs;
  const faults = instances
    .filter(({ service }, i) => instances.findIndex((other) => other.service === service) < i)
    .map(({ name }): Fault => ({ fault: 'kill', node: name, atMs }));
  const lateUs = (plan.durationMs - BEFORE_HEAL_MS) * 1000;
  const planned = (plan.workload.planned ?? []).map((one) => (one.atUs < tickMs * 1000 ? one : { ...one, atUs: lateUs }));
  return surviving({ ...plan, faults, workload: { ...plan.workload, planned } });
}

/** Returns the run that counts. If the control fails too, that has the same plan, in which only crashes count. */
export async function controlPeriodicWork(simulated: SearchedProgram, ran: SeedRun): Promise<SeedRun> {
  const { plan } = ran;
  const { periodic } = settingsOf(plan);
  const seen = violationsOf(ran.run).flatMap(({ invariant }) => (JUDGES[invariant] === undefined ? [] : [invariant]));
  if (periodic?.tickMs === undefined || seen.length === 0) return ran;
  const controls = new ControlRuns(simulated.subject);
  const control = await controls.run(controlPlan(simulated, plan, periodic.tickMs));
  const alike = violationsOf(control.run).find(({ invariant }) => seen.includes(invariant));
  if (alike === undefined) return ran;
  const facts = factsOf(alike);
  const judge = `${JUDGES[alike.invariant]}${'sourceLine' in facts ? ` (${facts.sourceLine})` : ''}`;
  // Only the user knows whether the job or `check` is wrong, and says so with `settleMs`. Until then the search is no pass.
  const isOpen = alike.invariant === 'check' && ownOperationsOf(simulated)?.settleMs === undefined;
  const notJudged = isOpen
    ? `\`check\` fails after periodic work in seed ${plan.seed}, even with one instance and no fault (${oneLine(alike.message, LONGEST_MESSAGE)}). ${SET_SETTLE_MS}`
    : `${judge} fails after periodic work even with one instance and no fault, so only crashes counted`;
  return controls.run(withSettings(plan, { periodic: { ...periodic, notJudged, ...(isOpen && { mayHideViolation: true }) } }));
}
