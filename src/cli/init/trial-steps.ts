/** The steps of the trial of `init program` that both runners share: explore the service, write its operations as code, and run that code. */
import {
  type ApiKnowledge,
  type BaseDraft,
  type Exploration,
  explore,
  type Fields,
  type GeneratedCode,
  type Rehearsal,
  type RenderedWorkflow,
  rehearse,
  renderWorkflow,
  sharesData,
  type TrialRunner,
  withoutSecrets,
} from '../../services/project-reader/index.ts';
import type { Io } from '../shell/verb.ts';
import type { Checkpoint } from './checkpoint.ts';
import { type RunVerb, workflowModuleUrl } from './definition-template.ts';

const ONE_INSTANCE = 'One instance runs, because requests fail on a second: the service keeps data in its memory or on its disk.';

/** The failures of a start that follow from the project alone. */
const CODES_OF_PROJECT: readonly string[] = ['LC_FILE', 'LC_USAGE', 'LC_NOT_SIMULATED'];

/** What all steps of the command share. */
export interface Job {
  readonly runner: TrialRunner;
  readonly api: ApiKnowledge;
  readonly checkpoint: Checkpoint;
  readonly io: Io;
  /** Removes the secrets of the developer's own env files. */
  redact(text: string): string;
}

/** For a command that is to try the same HAR file again. */
export const harOptionOf = ({ api: { har } }: Job): string =>
  har === undefined ? '' : ` --har ${/^[\w./-]+$/.test(har.path) ? har.path : `'${har.path.replaceAll("'", "'\\''")}'`}`;

export const verbOf = ({ runner }: Job): RunVerb => (runner.usesRealTime ? 'check' : 'simulate');

interface Step<Result> {
  /** For the progress line. */
  readonly label: string;
  /** What the result depends on, apart from the project and the command line. */
  readonly inputs: readonly unknown[];
  run(): Promise<Result>;
  /** False for a result that may be due to this machine. */
  isWorthKeeping(result: Result): boolean;
}

/** Makes a trial run, unless an interrupted command has made it. */
async function runStep<Result>(job: Job, step: Step<Result>): Promise<Result> {
  const { io, checkpoint, runner } = job;
  const describeState = (): string =>
    `nothing was written${checkpoint.size === 0 ? '' : '; the same command goes on after the last finished trial run'}`;
  io.breathe(describeState);
  const trial = [verbOf(job), ...step.inputs];
  const known = checkpoint.load<Result>(trial);
  if (known !== undefined) return known;
  io.progress(`trial run: ${step.label}`);
  const result = await step.run().finally(() => {
    // Ctrl-C ends real processes in the middle of their requests, whereas a simulated run goes on to its end.
    if (runner.usesRealTime) io.breathe(describeState);
  });
  if (step.isWorthKeeping(result)) checkpoint.save(trial, result);
  else io.breathe(describeState);
  return result;
}

/** `changes` tell apart the fields that differ only within a function. */
export async function exploreWithProgress(job: Job, fields: Fields, attempt: number, changes: Fields = {}): Promise<Exploration> {
  const { api, runner } = job;
  let live: Exploration | undefined;
  const exploration = await runStep(job, {
    label: `start ${attempt}`,
    inputs: ['explore', fields, changes],
    async run() {
      live = await explore(fields, api, runner);
      const { assembleAgain: _, ...data } = live;
      return data;
    },
    // A real process may lack a tool that the user installs next.
    isWorthKeeping: ({ failure, interruption }) =>
      failure === null ? interruption === null : !runner.usesRealTime && CODES_OF_PROJECT.includes(failure.code),
  });
  const assembleAgain = (): Promise<Exploration['workflow']> =>
    runStep(job, {
      label: '`prepare` on fresh data',
      inputs: ['assemble', fields],
      // The state of the learner is not kept, so after an interruption it has to learn again.
      run: async () => (await (live ?? (await explore(fields, api, runner))).assembleAgain?.()) ?? null,
      isWorthKeeping: (workflow) => workflow !== null,
    });
  return { ...exploration, assembleAgain };
}

function rehearseCode(job: Job, fields: Fields, code: RenderedWorkflow): Promise<Rehearsal> {
  return runStep(job, {
    label: 'the generated operations',
    inputs: ['rehearse', fields, code],
    run: async () => rehearse(fields, ((await import(workflowModuleUrl(code))) as { readonly default: GeneratedCode }).default, job.runner),
    isWorthKeeping: ({ failure }) => failure === null,
  });
}

export interface Generated {
  readonly exploration: Exploration;
  /** Null if no operation has succeeded. */
  readonly code: RenderedWorkflow | null;
  readonly rehearsal: Rehearsal | null;
}

/** Writes the operations as code, and runs that code. */
export async function generate(job: Job, fields: Fields, { assembleAgain, ...exploration }: Exploration): Promise<Generated> {
  if (exploration.workflow === null || exploration.workflow.operations.length === 0) return { exploration, code: null, rehearsal: null };
  const code = renderWorkflow(withoutSecrets(exploration.workflow, job.redact));
  const rehearsal = await rehearseCode(job, fields, code);
  const workflow = rehearsal.failure === null ? null : await assembleAgain?.();
  return workflow ? generate(job, fields, { ...exploration, workflow }) : { exploration, code, rehearsal };
}

export const originsOf = (exploration: Exploration, rehearsal: Rehearsal | null): readonly string[] =>
  // `hosts` takes a host name once, and https comes later in this order.
  [
    ...new Map(
      [...exploration.origins, ...(rehearsal?.origins ?? [])].toSorted().map((origin) => [new URL(origin).hostname, origin]),
    ).values(),
  ];

/** Two instances find more, but only if they share their data. */
export async function chooseInstances<D extends BaseDraft>(
  job: Job,
  draft: D,
  fieldsOf: (draft: D) => Fields,
  { exploration: { replay }, code, rehearsal }: Generated,
): Promise<{ draft: D; rehearsal: Rehearsal | null }> {
  const single = { ...draft, nodes: 1, notes: [...draft.notes, ONE_INSTANCE] };
  if (job.api.har !== undefined && replay !== undefined && draft.nodes !== 1)
    return { draft: (await sharesData(fieldsOf(draft), job.api.har, replay, job.runner)) ? draft : single, rehearsal };
  if (code === null || rehearsal === null || draft.nodes === 1 || rehearsal.errors.size === 0) return { draft, rehearsal };
  const alone = await rehearseCode(job, fieldsOf(single), code);
  return alone.failure === null && alone.errors.size < rehearsal.errors.size ? { draft: single, rehearsal: alone } : { draft, rehearsal };
}

/** Whether a service of the definition can run only on real processes. */
export const hasCommand = ({ command, services }: Fields): boolean =>
  command !== undefined || Object.values(Object(services)).some((service) => Object(service).command !== undefined);
