/** Records the requests of a browser or of a client at the address of the service, and saves them. */

import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { exitCodes } from '../../core/index.ts';
import { type RecordedSession, recordRequests, type Stub } from '../../processes/index.ts';
import { MOST_OPERATIONS, stubAnswerOf } from '../../programs/index.ts';
import { entriesToKeep, RecordedProgram, type Recording } from '../../recording/index.ts';
import { oneLine } from '../../report/index.ts';
import { counted, wrapped } from '../shell/report.ts';
import { deliverCommandOutput } from './command-output.ts';
import { describeNextCheck, type RecordJob, saveRecording } from './job.ts';
import { LiveLog } from './live-log.ts';
import type { NewDefinition } from './new-definition.ts';

/** Saving takes at most this share of the time. */
const SAVING_SHARE = 0.1;

const answerEmptily: Stub = ({ url }) => Response.json(stubAnswerOf(new URL(url).origin));

export const digestOfCommand = (command: string): string => hash('sha256', command).slice(0, 8);

const programOf = ({ takenNames }: RecordJob, recording: Recording): RecordedProgram =>
  new RecordedProgram(recording, { takenNames, isSkipped: () => false });

function recordingOf({ earlier, takenNames, args }: RecordJob, { entries, notTested }: RecordedSession): Recording {
  const command = args.text('run');
  const client = command && digestOfCommand(command);
  return {
    entries: entriesToKeep([...(earlier?.entries ?? []), ...entries.map((entry) => ({ ...entry, client }))], takenNames),
    notTested: [...new Set([...(earlier?.notTested ?? []), ...notTested])],
  };
}

/** Clicks cannot be repeated cheaply, so they are saved as they come. A failure is told while the user can still mend it. */
function createAutosave(job: RecordJob, log: LiveLog): (sofar: RecordedSession) => void {
  let [savedCount, nextMs] = [0, 0];
  return (sofar) => {
    const startMs = job.io.nowMs();
    if (job.args.has('run') || log.operationCount === savedCount || startMs < nextMs) return;
    savedCount = log.operationCount;
    try {
      saveRecording(job, recordingOf(job, sofar));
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

/** Returns the exit code. `known` are the names of the earlier operations. */
function finish(job: RecordJob, recorded: RecordedSession, known: readonly string[], written: NewDefinition | null): number {
  const { io, args, path } = job;
  const { problem, origins, notTested } = recorded;
  const print = (text: string): void => io.out(wrapped(text, '', io.reportWidth));
  io.out('');
  if (problem !== null) print(`The recording ends here: ${oneLine(problem)}.`);
  if (origins.length > 0) print(describeHosts(origins, written));
  for (const line of notTested) print(`Not tested: ${oneLine(line)}.`);
  const recording = recordingOf(job, recorded);
  const { operations } = programOf(job, recording);
  const names = operations.flatMap(({ name, winners }) => (winners === undefined ? name : []));
  const hasNews = operations.some(({ name }) => !known.includes(name));
  const keepsEarlier = problem !== null && args.has('run') && !args.has('fresh') && existsSync(path);
  if (keepsEarlier) print(`${relative('.', path)} stays as it was. With --fresh, it is replaced even if the command fails.`);
  else if (!hasNews) print(`Nothing was saved: of ${counted(recorded.entries.length, 'request')}, none succeeded and changed data.`);
  if (keepsEarlier || !hasNews) return exitCodes.unknown;
  saveRecording(job, recording);
  print(`Saved ${counted(names.length, 'operation')} in ${relative('.', path)}: ${names.join(', ')}.`);
  if (operations.length > MOST_OPERATIONS)
    print(`A search takes at most ${MOST_OPERATIONS}: leave some out with \`recording: { skip: ['name*'] }\`.`);
  io.out(describeNextCheck(job));
  return 0;
}

/** Resolves with the exit code, or with null if the command of `--run` has sent no request to the service. */
export async function recordAtProxy(job: RecordJob, written: NewDefinition | null): Promise<number | null> {
  const { program, args, io } = job;
  const log = new LiveLog(job);
  const earlier = job.earlier && { entries: job.earlier.entries, program: programOf(job, job.earlier) };
  const known = earlier?.program.operations.map(({ name }) => name) ?? [];
  let exit: number | null = null;
  await recordRequests(
    { ...program, anyHost: written === null ? undefined : answerEmptily },
    {
      isFenced: !args.has('no-fence'),
      signal: io.interruption,
      ports: { chosen: args.integer('port'), usual: program.usualPort, host: args.text('host') },
      earlier,
      onStep: (text) => io.progress(oneLine(text)),
      onNotice: (text) => io.err(oneLine(text)),
      onClientFiles: (files) => deliverCommandOutput(files, args, io),
      onReady(url, failures) {
        log.url = url;
        if (earlier !== null)
          io.out(
            `This adds to the ${counted(known.length, 'operation')} recorded earlier, whose data is there again. --fresh starts anew.`,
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
      onTick: createAutosave(job, log),
      onDone(recorded) {
        if (recorded.entries.length > 0 || !args.has('run') || io.signal.aborted) exit = finish(job, recorded, known, written);
      },
    },
  );
  return exit;
}
