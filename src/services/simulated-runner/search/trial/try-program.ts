/** The trial run of `init program`: starts a program without faults, and then lets a function use it, or runs each operation once. */
import type { NodeId } from '../../../../base/core/index.ts';
import type { Plan, Subject } from '../../../../simulator/index.ts';
import { type CheckedOperations, checkedOperations, type PrepareContext, stubAnswerOf } from '../../../definition/index.ts';
import { type ExperimentReply, rehearseOperations } from '../../../experiments/index.ts';
import { fitToEngines } from '../../databases/databases.ts';
import { setupLinesOf } from '../../run/backends.ts';
import { withRequests } from '../../run/operation.ts';
import { operationsSubjects, type Subjects } from '../../run/operations/subject.ts';
import { adoptSetup, type SharedSetup, shareSetup } from '../../run/setup/shared-setup.ts';
import { inTurn, prepared } from '../../run/simulation.ts';
import { beginningWith } from '../../run/subject.ts';
import { isTelemetryHost } from '../../runtime/container/denials.ts';
import type { Life } from '../../runtime/process/life.ts';
import { SimulatedRunner } from '../comparison/simulated-runner.ts';
import type { Start } from '../plans/measurements.ts';
import { createPlanner } from '../plans/planner.ts';

type Definition = { readonly [field: string]: unknown };

/** An error of the definition or of the run is part of the result. */
export type Trial<T> = ({ readonly value: T } | { readonly error: unknown }) & {
  /** What the steps of `setup` ran and skipped. */
  readonly setupLines: readonly string[];
  /** The outside hosts without a stub that the services called. Each request got `stubAnswerOf` its origin. */
  readonly origins: readonly string[];
};

/** Trials whose definitions differ only in `state`, `prepare` and `operations` may share one. The first fills it in, and saves the others that work. */
export interface Preparation {
  setup?: SharedSetup | undefined;
  start?: Start;
}

interface Started {
  readonly program: CheckedOperations;
  readonly subjects: Subjects;
  /** A plan without faults. */
  readonly plan: Plan;
}

/** These stand for all hosts that have no stub. */
const ANY_HOST = [
  { scheme: 'http', node: 'any-http-host.invalid', port: 80 },
  { scheme: 'https', node: 'any-https-host.invalid', port: 443 },
];
/** Background work may call a host too. */
const SETTLE_MS = 2000;

function createStubs(origins: Set<string>): Definition {
  const createStub =
    (scheme: string) =>
    ({ headers }: Request): Response => {
      const url = URL.parse(`${scheme}://${headers.get('host')}`);
      if (url !== null && !isTelemetryHost(url.hostname)) origins.add(url.origin);
      return Response.json(stubAnswerOf(url?.origin ?? ''));
    };
  return Object.fromEntries(ANY_HOST.map(({ scheme, node }) => [`${scheme}://${node}`, createStub(scheme)]));
}

function withRoutesToStubs({ subject, services, experiments, currentRun }: Subjects): Subjects {
  const routes = ANY_HOST.map(({ node, port }) => ({ node, port, usualPorts: [port] }));
  const withRoutes = (original: Subject): Subject => beginningWith(original, () => currentRun().routes.push(...routes));
  return {
    subject: withRoutes(subject),
    services: withRoutes(services),
    experiments: (source) => withRoutes(experiments(source)),
    currentRun,
  };
}

/** A process that crashes after its start is restarted, so that the trial goes on. */
function survivingCrashes(subjects: Subjects, { onCrash, onPrinted }: Omit<TrialListener, 'onRequest'>): Subjects {
  const started = (_id: NodeId, life: Life) => {
    const { onLine } = life;
    life.onLine = (text) => {
      onLine?.(text);
      onPrinted(text);
    };
    return { passes: () => undefined };
  };
  const watch = (): void => subjects.currentRun().production?.watchInstances({ started, crashed: (_id, error) => onCrash(error) });
  return { ...subjects, subject: beginningWith(subjects.subject, watch) };
}

async function runTrial<T>(
  definition: Definition,
  base: URL,
  preparation: Preparation,
  finish: (started: Started) => T | Promise<T>,
  listener: Omit<TrialListener, 'onRequest'> = { onCrash: () => undefined, onPrinted: () => undefined },
): Promise<Trial<T>> {
  const origins = new Set<string>();
  const fields = { ...definition, hosts: { ...Object(definition.hosts), ...createStubs(origins) } };
  let checked: CheckedOperations | undefined;
  const observed = () => ({ setupLines: checked === undefined ? [] : setupLinesOf(checked), origins: [...origins].toSorted() });
  try {
    const program = prepared(() => fitToEngines(checkedOperations(fields, 'the definition', base)));
    checked = program;
    const subjects = survivingCrashes(withRoutesToStubs(operationsSubjects(program)), listener);
    const planner = createPlanner(program, subjects);
    if (preparation.setup !== undefined) adoptSetup(program, preparation.setup);
    // `finish` needs an earlier run, and without `prepare` the measurement is the only one.
    if (preparation.start !== undefined && program.prepare !== undefined) planner.measurements.addStart(program.nodes, preparation.start);
    // The planner starts the services, and runs `prepare` to measure it.
    const plan = await inTurn(() => planner.plan(1, program.nodes, [])).finally(() => {
      preparation.setup ??= shareSetup(program);
    });
    const { preparedMs: _, ...start } = planner.measurements.starts.get(program.nodes) as Start;
    preparation.start = start;
    return { value: await finish({ program, subjects, plan }), ...observed() };
  } catch (error) {
    return { error, ...observed() };
  }
}

export interface TrialListener {
  /** Gets the method and URL of each request of the trial. */
  onRequest(line: string): void;
  /** Gets what a service prints. */
  onPrinted(text: string): void;
  /** Gets the uncaught error that has ended a process. */
  onCrash(error: string): void;
}

/** Runs `work` in the place of `prepare`. Relative paths of the definition begin at `base`. */
export function tryProgram<T>(
  definition: Definition,
  base: URL,
  work: (context: PrepareContext<unknown>) => Promise<T>,
  { onRequest, ...listener }: TrialListener,
  preparation: Preparation = {},
): Promise<Trial<T>> {
  let value: T;
  const prepare = async (context: PrepareContext<unknown>): Promise<void> => {
    value = await withRequests({ seen: [], signal: null, onRequest }, () => work(context));
  };
  return runTrial({ ...definition, prepare, operations: { none: () => undefined } }, base, preparation, () => value, listener);
}

/** The value says why an operation was not acknowledged, by its name. */
export function tryOperations(
  definition: Definition,
  base: URL,
  preparation: Preparation = {},
): Promise<Trial<ReadonlyMap<string, string>>> {
  return runTrial(definition, base, preparation, async ({ program, subjects, plan }) => {
    const errors = new Map<string, string>();
    const runner = new SimulatedRunner(program, program.nodes, plan, subjects.experiments);
    const instance = subjects.currentRun().frontUrls.length - 1;
    const describeBreakdown = ({ runId = 0 }: ExperimentReply): string => runner.runs[runId]?.violation?.message ?? 'no answer';
    const rehearsal = { operations: Object.keys(program.operations), instance, settleMs: SETTLE_MS, describeBreakdown };
    await runner.run(rehearseOperations(rehearsal, errors), () => true);
    return errors;
  });
}
