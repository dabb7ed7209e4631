/** Tries a backend in any language on real processes, and writes its definition. */

import { existsSync } from 'node:fs';
import {
  type Backend,
  type BackendDraft,
  backendFieldsOf,
  createRealRunner,
  DEFINITION,
  type Exploration,
  type Fields,
  findBackendStart,
  firstBackendDraft,
  type TrialRunner,
  unreplacedSettingsOf,
} from '../../services/project-reader/index.ts';
import { whyNoFence } from '../../services/real-runner/index.ts';
import { usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { announceCommands, warnOfUnprotectedFiles } from '../shell/no-fence.ts';
import { withAttemptLog } from './attempt-log.ts';
import { describeBackend, describeDoubts, describeFailedBackend, describeRefusal, describeUntried } from './backend-report.ts';
import { definitionSource, exampleOperations } from './definition-template.ts';
import { WORKFLOW_OFFER } from './init-workflow.ts';
import { recordingField, recordingFiles } from './recording-files.ts';
import { describeRepairs, reportMissingLogin } from './repair-advice.ts';
import { describeNextStep, describeTrial } from './trial-report.ts';
import { chooseInstances, exploreWithProgress, generate, harOptionOf, type Job, originsOf } from './trial-steps.ts';
import { fileExistsError, writeFiles } from './write-files.ts';

export interface BackendOptions {
  readonly isFenced: boolean;
  /** Why the simulator cannot run this Node.js project. */
  readonly refusal?: string | undefined;
}

const SERVER_ADVICE = 'Add a driver for PostgreSQL or MySQL, and let its settings choose that engine or read DATABASE_URL';

/** Null if real processes may run. */
export const whyNotRun = (isFenced: boolean): string | null => (isFenced ? whyNoFence() : null);

export const fenceOptionOf = (isFenced: boolean): string => (isFenced ? '' : ' --no-fence');

export function createTrialRunner(
  { io, redact }: Pick<Job, 'io' | 'redact'>,
  isFenced: boolean,
  databaseUrls?: readonly string[],
): TrialRunner {
  const onStep = (text: string): void => io.progress(redact(`trial run: ${text}`));
  const announce = (commands: readonly string[]): Promise<void> =>
    announceCommands(
      commands.map((command) => redact(command)),
      io,
    );
  const onStartError = (line: string): void => io.err(redact(`  it prints: ${line}`));
  return createRealRunner({ isFenced, signal: io.interruption, onStep, onStartError, announce }, databaseUrls);
}

export function onRealProcesses(job: Job, isFenced: boolean): Job {
  if (!isFenced) warnOfUnprotectedFiles(job.io);
  return { ...job, runner: createTrialRunner(job, isFenced) };
}

export function obstacleOf({ embedded, missingBuild }: Backend, fields: Fields, isFenced: boolean): string | null {
  // In the fence, the trial shows which database the service uses.
  if (embedded !== undefined && !isFenced)
    return `the project may use ${embedded.name}, which cannot be compared without the fence. ${SERVER_ADVICE}. If a variable chooses the database, set it in \`env\`. If your settings name a server already, change nothing`;
  if (missingBuild !== undefined) return `the project is not built. Run \`${missingBuild}\` first`;
  // The migrations and seeds would run against that server, and the user has not seen them yet.
  const unreplaced = isFenced ? [] : unreplacedSettingsOf(fields);
  if (unreplaced.length > 0)
    return `without the fence, these settings may lead to a real server: ${unreplaced.join('; ')}. Let the project read DATABASE_URL in their place, or make sure that nothing listens there`;
  return whyNotRun(isFenced);
}

export async function initBackend(simulated: Job, backend: Backend, { isFenced, refusal }: BackendOptions): Promise<void> {
  const { io, redact } = simulated;
  refuseEmbeddedDatabase(backend, isFenced);
  const print = (draft: BackendDraft, lines: readonly string[]): void =>
    io.out(redact([...describeRefusal(refusal), ...describeBackend(draft, backend), '', ...lines].join('\n')));
  const first = firstBackendDraft(backend);
  const obstacle = obstacleOf(backend, backendFieldsOf(first), isFenced);
  const options = harOptionOf(simulated) + fenceOptionOf(isFenced);
  if (obstacle !== null) {
    const replay = simulated.api.har?.untried(backendFieldsOf(first));
    const text = definitionSource('check', backendFieldsOf(first), [], recordingField(DEFINITION, replay) ?? exampleOperations(null));
    writeFiles('.', { [DEFINITION]: text, ...recordingFiles(DEFINITION, replay) }, io);
    print(first, [...(replay?.notes ?? []), ...describeUntried(obstacle, options)]);
    return;
  }
  // The trial takes real time, which a file in the way would waste.
  if (existsSync(DEFINITION)) throw fileExistsError(DEFINITION);
  const job = onRealProcesses(simulated, isFenced);
  let attempts = 0;
  const tryDraft = (draft: BackendDraft): Promise<Exploration> => exploreWithProgress(job, backendFieldsOf(draft), ++attempts);
  const keep = (draft: BackendDraft): string | null => {
    // The same command then resumes, which a definition would prevent.
    if (job.checkpoint.size > 0) return null;
    writeFiles('.', { [DEFINITION]: definitionSource('check', backendFieldsOf(draft), [], exampleOperations(null)) }, io);
    return `${PROGRAM} init program --operations${options}`;
  };
  const started = await withAttemptLog(job, backend, (listener) => findBackendStart(first, backend, tryDraft, listener), keep);
  const generated = await generate(job, backendFieldsOf(started.draft), started.exploration);
  const { exploration, code } = generated;
  const { draft, rehearsal } = await chooseInstances(job, started.draft, backendFieldsOf, generated);
  reportMissingLogin(job, exploration);
  const hosts = originsOf(exploration, rehearsal);
  const operations = code ?? recordingField(DEFINITION, exploration.replay) ?? exampleOperations(exploration.workingRoute);
  writeFiles(
    '.',
    {
      [DEFINITION]: definitionSource('check', backendFieldsOf(draft), hosts, operations),
      ...recordingFiles(DEFINITION, exploration.replay),
    },
    io,
  );
  if (exploration.failure !== null) return print(draft, describeFailedBackend(exploration, exploration.failure, backend, options));
  const next = describeRepairs('check', DEFINITION, exploration, rehearsal) ?? [
    describeNextStep('check', DEFINITION) + fenceOptionOf(isFenced),
    WORKFLOW_OFFER,
  ];
  print(draft, [...describeDoubts(exploration), ...describeTrial('check', exploration, rehearsal, hosts), '', ...next]);
}

export function refuseEmbeddedDatabase({ embedded }: Backend, isFenced: boolean): void {
  const isSqlite = embedded?.name === 'SQLite';
  if (embedded?.isCertain === true && !(isSqlite && isFenced))
    throw usageError(
      `this project keeps its data in ${embedded.name}, which real processes cannot compare${isSqlite ? ' without the fence' : ''}, so nothing was run. ${SERVER_ADVICE}. Then run this command again`,
    );
}
