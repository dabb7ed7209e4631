/** Records the requests of a browser or of a client at the address of the service, and saves them. */

import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { exitCodes } from '../../base/core/index.ts';
import { type HostStub, MOST_OPERATIONS, stubAnswerOf } from '../../services/definition/index.ts';
import { type RecordedSession, recordRequests } from '../../services/real-runner/index.ts';
import {
  type Addition,
  omitCredentials,
  prepareAddition,
  type Recording,
  type TrialResult,
  withholdCredentials,
} from '../../services/recording/index.ts';
import { oneLine } from '../../verdicts/report/index.ts';
import { counted } from '../shell/report.ts';
import { deliverCommandOutput } from './command-output.ts';
import { concludeRecording, print, programOf, type RecordJob, saveRecording } from './job.ts';
import { LiveLog } from './live-log.ts';
import type { NewDefinition } from './new-definition.ts';
import { Replays } from './replays.ts';
import { printSqliteNotices } from './sqlite-notices.ts';
import { describeWithheld, printPrivateContent, printSecretTraces, tryCredentials } from './try-credentials.ts';

/** Saving takes at most this share of the time. */
const SAVING_SHARE = 0.1;
/** After Ctrl-C, a command that stays silent is ended. */
const PROGRESS_MS = 1000;

type Provisional = { readonly addition: Addition; readonly recorded: RecordedSession; readonly saved: Recording };

const answerEmptily: HostStub = ({ url }) => Response.json(stubAnswerOf(new URL(url).origin));

export const digestOfCommand = (command: string): string => hash('sha256', command).slice(0, 8);

function additionOf(job: RecordJob, { names }: LiveLog, { entries, queueConsumers = [] }: RecordedSession): Addition {
  const command = job.args.text('run');
  const client = command && digestOfCommand(command);
  return prepareAddition(
    job.earlier,
    entries.map((entry) => ({ ...entry, name: names.of(entry), client, ...(queueConsumers.length > 0 && { queueConsumers }) })),
    job.readPrivateValues(),
  );
}

/** What this leaves is safe to commit if the process is killed. `announced` has the credentials that the user has been told of. */
function saveProvisionally(
  job: RecordJob,
  { entries, credentials }: Addition,
  { notTested, problem }: RecordedSession,
  announced: Set<string>,
  isFinal: boolean,
): Recording {
  const saved = saveRecording(job, { entries: withholdCredentials(entries, credentials), notTested }, isFinal);
  job.onSaved?.({ recording: job.target.path, operations: [], replays: false, problem: problem && job.redact(problem), next: null });
  const labels = [...credentials.keys()].filter((label) => !announced.has(label));
  if (labels.length > 0) print(job, describeWithheld(labels));
  for (const label of labels) announced.add(label);
  return saved;
}

/** Clicks cannot be repeated cheaply, so they are saved as they come. A failure is told while the user can still mend it. */
function createAutosave(job: RecordJob, log: LiveLog, announced: Set<string>): (sofar: RecordedSession) => void {
  let [savedCount, nextMs] = [0, 0];
  return (sofar) => {
    const startMs = job.io.nowMs();
    if (job.args.has('run') || log.operationCount === savedCount || startMs < nextMs) return;
    savedCount = log.operationCount;
    try {
      const { path } = job.target;
      saveProvisionally(job, additionOf(job, log, sofar), sofar, announced, false);
      if (job.target.path !== path) print(job, `${path} has been changed, so this recording goes to ${job.target.path}.`);
    } catch (error) {
      job.io.err(`${(error as Error).message}. Mend that before you press Ctrl-C.`);
    }
    nextMs = startMs + (job.io.nowMs() - startMs) / SAVING_SHARE;
  };
}

function describeHosts(origins: readonly string[], written: NewDefinition | null): string {
  const hosts = oneLine(origins.join(', '));
  return written?.addHosts(origins) === true
    ? `Stubs in \`hosts\`, which answer {} until you edit them: ${hosts}.`
    : `The service called ${hosts}, which \`hosts\` lacks. If a request failed for that reason, add a stub and record again.`;
}

/** Returns null if nothing is to be saved. */
function reviewSession(job: RecordJob, log: LiveLog, recorded: RecordedSession, written: NewDefinition | null): Addition | null {
  const { io, args, path } = job;
  const { problem, origins, notTested } = recorded;
  io.out('');
  if (problem !== null) print(job, `The recording ends here: ${problem}.`);
  if (origins.length > 0) print(job, describeHosts(origins, written));
  for (const name of recorded.queueConsumers?.filter((each) => job.program.scalableWorkers.includes(each)) ?? [])
    print(job, `${name} takes jobs from a queue, so \`check\` runs two instances of it. If production has only one, give it \`nodes: 1\`.`);
  for (const line of notTested) print(job, `Not tested: ${line}.`);
  const addition = additionOf(job, log, recorded);
  for (const line of recorded.refused ?? []) print(job, line);
  if (addition.hasOperations && recorded.usesRedis === false && written?.removeRedis?.())
    print(job, 'Nothing has connected to Redis, so it was removed from `databases`.');
  const keepsEarlier = problem !== null && args.has('run') && !args.has('fresh') && existsSync(path);
  if (keepsEarlier) print(job, `${relative('.', path)} stays as it was. With --fresh, it is replaced even if the command fails.`);
  else if (!addition.hasOperations)
    print(job, `Nothing was saved: of ${counted(recorded.entries.length, 'request')}, none succeeded and changed data.`);
  return keepsEarlier || !addition.hasOperations ? null : addition;
}

function reportSaved(job: RecordJob, saved: Recording, names: readonly string[], addition: Addition, trial: TrialResult): void {
  printPrivateContent(job, addition, trial);
  printSecretTraces(job, omitCredentials(addition.entries, trial.unneeded), saved.entries);
  print(job, `Saved ${counted(names.length, 'operation')} in ${job.target.path}: ${names.join(', ')}.`);
  if (names.length > MOST_OPERATIONS)
    print(job, `A search takes at most ${MOST_OPERATIONS}: leave some out with \`recording: { skip: ['name*'] }\`.`);
}

/** Resolves with the exit code. */
async function replayAndReport(
  job: RecordJob,
  replays: Replays,
  { addition, recorded: { notTested, problem }, saved }: Provisional,
): Promise<number> {
  const trial = await tryCredentials(job, replays, addition);
  const final =
    addition.credentials.size === 0 ? saved : saveRecording(job, { entries: omitCredentials(addition.entries, trial.unneeded), notTested });
  const { entries } = job.fill(final);
  const names = programOf(job, entries).operations.map(({ name }) => name);
  reportSaved(job, final, names, addition, trial);
  return concludeRecording(job, final, { operations: names, replays: await replays.confirm(entries), problem });
}

function portsOf(job: RecordJob): Parameters<typeof recordRequests>[1]['ports'] {
  const { args, program } = job;
  const onMoved = (own: number): void =>
    print(
      job,
      `The copy opens on another port than ${own}, and its links lead there. A separate front end that calls port ${own} would reach your real server: in that case stop that server, and run \`record\` again.`,
    );
  return { chosen: args.integer('port'), usual: program.usualPort, host: args.text('host'), ...(program.isCopy && { onMoved }) };
}

/** Resolves with the exit code, or with null if the command of `--run` has sent no request to the service. */
export async function recordAtProxy(job: RecordJob, written: NewDefinition | null, record = recordRequests): Promise<number | null> {
  const { args, io } = job;
  const program = { ...job.program, anyHost: written === null ? undefined : answerEmptily };
  const [log, announced] = [new LiveLog(job), new Set<string>()];
  const earlier = job.earlier.length === 0 ? null : { entries: job.earlier, program: programOf(job, job.earlier) };
  let exit: number | null = null;
  let untried: Provisional | undefined;
  await record(program, {
    isFenced: !args.has('no-fence'),
    signal: io.interruption,
    ports: portsOf(job),
    earlier,
    onStep: (text) => io.progress(oneLine(text)),
    onNotice: (text) => io.err(oneLine(text)),
    onClientFiles: (files) => job.undelivered.push(...deliverCommandOutput(files, args, io)),
    onReady(url, failures) {
      log.url = url;
      if (earlier !== null)
        io.out(
          `This adds to the ${counted(earlier.program.operations.length, 'operation')} recorded earlier, whose data is there again. --fresh starts anew.`,
        );
      for (const failure of failures) io.out(`  ${oneLine(failure)}`);
      io.out(
        args.has('run')
          ? `Running the command with BASE_URL=${url}`
          : `Open ${url} in a private window, and use the application. Ctrl-C saves.`,
      );
    },
    onEntry: (entry, error) => log.printEntry(entry, error),
    onMail: (mail) => log.printMail(mail),
    onLeftOut: (text) => log.printLeftOut(text),
    onCrash: (error) => io.out(`  the service has ended, and starts again with the next request: ${oneLine(error)}`),
    onClientOutput: (line) => io.err(oneLine(line)),
    onTick: createAutosave(job, log, announced),
    onDone(recorded) {
      if (recorded.entries.length === 0 && !log.hasLeftOut && !recorded.hasFailed && args.has('run') && !io.signal.aborted) return;
      exit = exitCodes.unknown;
      const addition = reviewSession(job, log, recorded, written);
      if (addition !== null) printSqliteNotices(job, recorded.sqliteFiles);
      if (addition !== null) untried = { addition, recorded, saved: saveProvisionally(job, addition, recorded, announced, true) };
    },
    async conclude(replay) {
      if (untried === undefined) return;
      const timer = setInterval(() => io.progress('replaying the recording'), PROGRESS_MS);
      exit = await replayAndReport(job, new Replays(job, replay), untried).finally(() => clearInterval(timer));
    },
  });
  return exit;
}
