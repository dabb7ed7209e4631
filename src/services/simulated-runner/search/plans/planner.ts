/** Prepares and draws the plans of a program with its own operations. */

import { LightconeError, type NodeId } from '../../../../base/core/index.ts';
import { type Plan, type RunControls, type Subject, simulate } from '../../../../simulator/index.ts';
import { type CheckedOperations, type Instance, needsPreparation, type ProgramFault } from '../../../definition/index.ts';
import type { FaultTargets } from '../../faults/fault-kind.ts';
import { NO_PERIODIC_WORK, type PeriodicWork } from '../../faults/periodic/periodic-work.ts';
import { TimerOrigins } from '../../faults/periodic/timer-origins.ts';
import { errorOfStart } from '../../run/failures/start-failure.ts';
import { NodeOfProgram } from '../../run/node-of-program.ts';
import type { Subjects } from '../../run/operations/subject.ts';
import { prepareFailed } from '../../run/preparation/run-prepare.ts';
import type { RunOfProgram } from '../../run/run-of-program.ts';
import { withSettings } from '../../run/settings.ts';
import { instancesOf } from '../../run/start-command.ts';
import { beginningWith, drawProgramPlan, faultTargetsOf } from '../../run/subject.ts';
import { factsOf } from '../../run/violations.ts';
import { type Life, refusal, stopRun, takeRefusal } from '../../runtime/process/life.ts';
import { cachedStart } from './cached-start.ts';
import { type MeasuredStart, Measurements, type Start } from './measurements.ts';
import { drawOperationsPlan, linksUpTo, type PlanRequest, SLOWEST_LINK_US } from './operations-plan.ts';
import { aimsOftenAtTicks, awaitingJobs, drawPeriodicPlan } from './periodic-plan.ts';
import { runSurvey, type Surveyed } from './survey-run.ts';

export const START_LIMIT_MS = 120_000;
const POLL_US = 10_000;
/** A race between the workers of a cluster is left to the seeds, which report it as a finding. */
const TOLERATED_WORKER_CRASHES = 3;

export interface Planner {
  readonly measurements: Measurements;
  /** Draws the plan of a seed, within a turn. */
  plan(seed: number, nodes: number, faults: readonly ProgramFault[]): Plan;
  /** The plan from which experiments take their settings. They wait for `prepare` themselves, so it is not measured. */
  basePlan(nodes: number): Plan;
  /** The plan that replaces it if the seed is aimed at periodic work. Otherwise null. */
  periodicPlan(seed: number, nodes: number, faults: readonly ProgramFault[]): Plan | null;
  /** Lets `eventually` wait for periodic work in a plan that was drawn without faults. `faults` are those of the search. */
  awaitingJobs(plan: Plan, nodes: number, faults: readonly ProgramFault[]): Plan;
  /** The requests that a search tries to hit. Empty before the first plan with faults. */
  places(nodes: number, faults: readonly ProgramFault[]): readonly string[];
  /** Undefined if no plan has needed a survey yet. */
  surveyed(nodes: number): Surveyed | undefined;
  /** The TZ of each instance. Undefined before the first plan. */
  timeZones(nodes: number): FaultTargets['timeZones'];
}

/** Before the first plan, undisturbed runs show how long the services need to start, and which requests they send. */
export function createPlanner(program: CheckedOperations, { subject, services, currentRun }: Subjects): Planner {
  const { instances = [] } = program;
  const operations = Object.keys(program.operations);
  const workers = instances.filter(({ service }) => service !== instances[0]?.service).map(({ name }) => name);
  const calm = (seed: number, nodes: number, { startMs, serviceOrder, preparedMs, timeZones, clusterWorkers }: Start): PlanRequest => {
    const drawn = drawProgramPlan(subject, seed, nodes, []);
    const base = withSettings(drawn, { seed, awaitsStartUp: true, serviceOrder, clusterWorkers: clusterWorkers || undefined });
    const targets = { ...faultTargetsOf(program, nodes), timeZones };
    return { base, operations, faults: [], places: [], workers, targets, startMs, preparedMs };
  };
  const measurements = new Measurements();
  const { starts, surveys } = measurements;
  const servicesStartOf = (nodes: number): Start => {
    if (program.instances !== undefined && nodes !== program.nodes)
      throw new LightconeError('LC_USAGE', `${program.name} has \`services\`: set the \`nodes\` of each there`, { nodes });
    const measure = (serviceOrder?: readonly string[]): MeasuredStart =>
      measureStart(services, drawOperationsPlan(calm(0, nodes, { startMs: 0, serviceOrder })), currentRun);
    const find = (): Start => findStart([...new Set(instances.map(({ service }) => service as string))], measure, currentRun);
    return starts.get(nodes) ?? measurements.addStart(nodes, cachedStart({ program, nodes, subject, measure: find, currentRun }));
  };
  const startOf = (nodes: number): Start => {
    let start = servicesStartOf(nodes);
    if (needsPreparation(program) && start.preparedMs === undefined)
      start = { ...start, preparedMs: measurePrepare(subject, drawOperationsPlan(calm(0, nodes, start))) };
    return measurements.addStart(nodes, start);
  };
  const surveyOf = (nodes: number): Surveyed =>
    measurements.surveyOf(nodes, () => runSurvey(subject, currentRun, calm(0, nodes, startOf(nodes))));
  /** Without faults, only timers make a survey worth its time. */
  const workOf = (nodes: number, faults: readonly ProgramFault[]): PeriodicWork =>
    faults.length > 0 || startOf(nodes).hasTimers === true ? surveyOf(nodes) : NO_PERIODIC_WORK;
  return {
    measurements,
    plan(seed, nodes, faults) {
      const request = calm(seed, nodes, startOf(nodes));
      if (faults.length === 0) return drawOperationsPlan(request);
      return awaitingJobs(
        drawOperationsPlan(aimedBy(surveyOf(nodes), { ...request, faults }, instancesOf(program, nodes))),
        surveyOf(nodes),
      );
    },
    basePlan: (nodes) =>
      withSettings(
        drawOperationsPlan(calm(1, nodes, servicesStartOf(nodes))),
        program.databases.includes('postgres') ? { computesVirtualColumns: true } : {},
      ),
    periodicPlan: (seed, nodes, faults) => drawPeriodicPlan({ ...calm(seed, nodes, startOf(nodes)), faults }, workOf(nodes, faults)),
    awaitingJobs: (plan, nodes, faults) => awaitingJobs(plan, workOf(nodes, faults)),
    places(nodes, faults) {
      const survey = surveys.get(nodes);
      if (survey === undefined || faults.length === 0) return [];
      const isFrequent = aimsOftenAtTicks(survey, { faults, targets: faultTargetsOf(program, nodes) });
      const places = [...survey.places, ...(isFrequent ? survey.jobs.flatMap((job) => job.places) : [])];
      return [...new Set(places.flatMap(({ key, isOfStart }) => (isOfStart ? [] : [key])))];
    },
    surveyed: (nodes) => surveys.get(nodes),
    timeZones: (nodes) => starts.get(nodes)?.timeZones,
  };
}

/** Adds what the survey has seen: the requests, and the instances that start child processes. */
function aimedBy({ places, parentServices }: Surveyed, request: PlanRequest, instances: readonly Instance[]): PlanRequest {
  const parents = instances.flatMap(({ name, service }) => (parentServices.has(service ?? 'default') ? [name] : []));
  return { ...request, places, targets: { ...request.targets, parents } };
}

/** A service that does not come up may need a later one, so it is tried again behind the others. Throws if it fails there too. */
function findStart(names: readonly string[], measure: (order?: readonly string[]) => MeasuredStart, currentRun: () => RunOfProgram): Start {
  let serviceOrder: readonly string[] | undefined;
  for (const tried = new Set<string>(); ; ) {
    const order = serviceOrder ?? names;
    tried.add(order.join());
    try {
      return { ...measure(serviceOrder), serviceOrder, timeZones: currentRun().timeZones, clusterWorkers: currentRun().hasClusterWorkers };
    } catch (error) {
      if (!(error instanceof LightconeError) || error.code !== 'LC_FILE') throw error;
      takeRefusal();
      const late = currentRun().firstNotUp(order);
      serviceOrder = late === undefined ? order : [...order.filter((name) => name !== late), late];
      if (tried.has(serviceOrder.join())) throw stopRun(error);
    }
  }
}

/** Runs `prepare` once on the slowest links, and returns a time by which it has ended in most seeds. Throws LC_USAGE if it fails. */
function measurePrepare(subject: Subject, plan: Plan): number {
  const links = linksUpTo(SLOWEST_LINK_US);
  const alone = { ...plan, links, clientLinks: links, clients: 1, readyMs: 1, durationMs: 1, workload: { ...plan.workload, planned: [] } };
  const { timeUs, violation } = simulate({ ...subject, healed: () => 0 }, alone);
  const refused = refusal();
  if (refused !== null) throw refused;
  if (violation !== null) throw stopRun(prepareFailed(factsOf(violation).text));
  return Math.ceil((1.1 * timeUs) / 100_000) * 100;
}

/** Starts the services once on the slowest links, and returns a time by which they are up in any seed. */
function measureStart(services: Subject, plan: Plan, currentRun: () => RunOfProgram): MeasuredStart {
  const timers = new TimerOrigins();
  const starting = (): string | null => currentRun().starting()?.why ?? currentRun().deadService();
  let controls: RunControls | undefined;
  const poll = (life: Life): void => void (starting() === null ? controls?.stop() : life.schedule(POLL_US, () => poll(life)));
  const started = (id: NodeId, life: Life) => {
    timers.watch(life, currentRun().serviceOf(id));
    return { passes: () => undefined };
  };
  const subject: Subject = {
    ...beginningWith(services, () =>
      currentRun().production?.watchInstances({ started, toleratedWorkerCrashes: TOLERATED_WORKER_CRASHES }),
    ),
    client: (id) => new NodeOfProgram({ id, name: 'the start', env: {}, names: new Map(), start: poll }),
  };
  const idle = {
    ...plan,
    clients: 1,
    durationMs: START_LIMIT_MS,
    links: linksUpTo(SLOWEST_LINK_US),
    workload: { ...plan.workload, planned: [] },
  };
  const control = (given: RunControls): void => {
    controls = given;
  };
  const { timeUs, violation } = simulate(subject, idle, { control });
  const refused = refusal();
  if (refused !== null) throw refused;
  const problem = violation?.invariant === 'program-ended' ? factsOf(violation).text : (violation?.message ?? starting());
  const hasTimers = timers.all.some(({ role, dueMs }) => role !== 'housekeeping' && Number.isFinite(dueMs));
  if (problem === null) return { startMs: Math.ceil((1.25 * timeUs) / 100_000) * 100 + 100, hasTimers };
  throw stopRun(errorOfStart(services.name, problem, currentRun().failedProcess, currentRun().complaints.missingSetting));
}
