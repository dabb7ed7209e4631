/** Tries a Node.js service in the simulator, and writes its definition and a test. */

import {
  countReplayed,
  DEFINITION,
  type Draft,
  type Exploration,
  type Fields,
  fieldsOf,
  findSourceVariables,
  findStart,
  firstDraft,
  type Project,
  type Start,
  startFieldsOf,
} from '../../services/project-reader/index.ts';
import { describeResult } from './attempt-log.ts';
import { definitionSource, exampleOperations } from './definition-template.ts';
import { WORKFLOW_OFFER } from './init-workflow.ts';
import { recordingField, recordingFiles } from './recording-files.ts';
import { describeRepairs, reportMissingLogin } from './repair-advice.ts';
import { fieldSource } from './source-text.ts';
import { programFiles } from './templates.ts';
import { testFileFor } from './test-template.ts';
import { describeDraft, describeFailedStart, describeNextStep, describeTrial, printable } from './trial-report.ts';
import { chooseInstances, exploreWithProgress, type Generated, generate, harOptionOf, type Job, originsOf } from './trial-steps.ts';
import { writeFiles } from './write-files.ts';

export interface SimulatedTrial extends Generated {
  readonly draft: Draft;
}

/** The example's definition, for a service without a database or a description. */
function keyValueSource({ service, envChoice, env }: Draft): string {
  const fieldsIn = (fields: Fields): readonly string[] => Object.entries(fields).map(([name, value]) => fieldSource(name, value, '  '));
  const all = startFieldsOf(service, envChoice);
  const { cwd: _, ...withoutFolder } = all;
  // On real processes each node works in its own folder, unless the start needs another.
  const start = service.folder === '.' && service.execArgv.length === 0 ? withoutFolder : all;
  return (programFiles()[DEFINITION] ?? '')
    .replace(/entry: .*(?=,)/, () => fieldsIn(start).join(',\n  '))
    .replace('SELF:', (next) => [...fieldsIn(env), next].join(', '));
}

export async function trySimulator(job: Job, project: Project, service: Start): Promise<SimulatedTrial> {
  const source = findSourceVariables(service.folder);
  let attempts = 0;
  const tryDraft = async (draft: Draft): Promise<Exploration> => {
    const result = await exploreWithProgress(job, fieldsOf(draft), ++attempts);
    if (result.failure !== null)
      job.io.err(printable(job.redact(`Attempt ${attempts}, ${draft.service.entry}: ${describeResult(result).join(': ')}`)));
    return result;
  };
  const { draft, exploration } = await findStart(firstDraft(project, service, source), { project, source, tryDraft });
  return { draft, ...(await generate(job, fieldsOf(draft), exploration)) };
}

/** Why the simulator cannot run the service, or none of its requests that write. Null if it can, or fails for another reason. */
export function refusalOf(
  { failure, refused, workflow, replay, notSimulated }: Exploration,
  { lacksPrismaAdapter }: Project,
): string | null {
  if (failure?.code === 'LC_NOT_SIMULATED' || failure?.code === 'LC_RUNTIME') return failure.message.split('\n', 1)[0] as string;
  if (notSimulated !== undefined) return notSimulated.split('\n', 1)[0] as string;
  if (countReplayed(replay) > 0 || workflow?.report.some(({ writes, succeeded }) => writes && succeeded) === true) return null;
  return lacksPrismaAdapter ? 'Prisma connects through its native engine' : (refused[0]?.reason.split('\n', 1)[0] ?? null);
}

export async function writeSimulated(job: Job, project: Project, trial: SimulatedTrial): Promise<void> {
  const { io, redact } = job;
  const { exploration } = trial;
  const code = trial.code ?? recordingField(DEFINITION, exploration.replay);
  const { draft, rehearsal } = await chooseInstances(job, trial.draft, fieldsOf, trial);
  reportMissingLogin(job, exploration);
  const hosts = originsOf(exploration, rehearsal);
  const isKeyValue = draft.databases.length === 0 && !project.usesSqlite && (exploration.source ?? code) === null && hosts.length === 0;
  const text = isKeyValue
    ? keyValueSource(draft)
    : definitionSource('simulate', fieldsOf(draft), hosts, code ?? exampleOperations(exploration.workingRoute));
  const test = testFileFor(project.testRunner);
  writeFiles('.', { [DEFINITION]: text, ...recordingFiles(DEFINITION, exploration.replay), [test.path]: test.text }, io);
  const ofKeyValue = [
    'The service starts in the simulator.',
    `Change \`env\`, \`write\` and \`read\` in ${DEFINITION} to what it expects.`,
  ];
  const ofTrial = isKeyValue ? ofKeyValue : describeTrial('simulate', exploration, rehearsal, hosts);
  io.out(
    redact(
      [
        ...describeDraft(draft, project),
        '',
        ...(exploration.failure === null ? ofTrial : describeFailedStart(exploration, harOptionOf(job))),
        '',
      ].join('\n'),
    ),
  );
  if (exploration.failure !== null) return;
  const repairs = isKeyValue ? null : describeRepairs('simulate', DEFINITION, exploration, rehearsal);
  io.out(redact((repairs ?? [describeNextStep('simulate', DEFINITION), `As a test: ${test.command}`, WORKFLOW_OFFER]).join('\n')));
}
