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
} from '../../project/index.ts';
import type { Io } from '../shell/verb.ts';
import { type RunVerb, workflowModuleUrl } from './definition-template.ts';

const ONE_INSTANCE = 'One instance runs, because requests fail on a second: the service keeps data in its memory or on its disk.';

/** What all steps of the command share. */
export interface Job {
  readonly runner: TrialRunner;
  readonly api: ApiKnowledge;
  readonly io: Io;
  /** Removes the secrets of the developer's own env files. */
  redact(text: string): string;
}

/** For a command that is to try the same HAR file again. */
export const harOptionOf = ({ api: { har } }: Job): string =>
  har === undefined ? '' : ` --har ${/^[\w./-]+$/.test(har.path) ? har.path : `'${har.path.replaceAll("'", "'\\''")}'`}`;

export const verbOf = ({ runner }: Job): RunVerb => (runner.usesRealTime ? 'check' : 'simulate');

export function exploreWithProgress({ api, io, runner }: Job, fields: Fields, attempt: number): Promise<Exploration> {
  io.breathe(() => 'nothing was written');
  io.progress(`trial run: start ${attempt}`);
  return explore(fields, api, runner);
}

async function rehearseCode({ io, runner }: Job, fields: Fields, code: RenderedWorkflow): Promise<Rehearsal> {
  io.breathe(() => 'nothing was written');
  io.progress('trial run: the generated operations');
  return rehearse(fields, ((await import(workflowModuleUrl(code))) as { readonly default: GeneratedCode }).default, runner);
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
