/** Records the requests that the project's own tests send within their processes, and saves the command for `check`. */

import { dirname, relative } from 'node:path';
import { LightconeError, parseJson } from '../../base/core/index.ts';
import { readText } from '../../base/node/optional-files.ts';
import { describeTest, observeTests } from '../../services/real-runner/index.ts';
import { outlineOfTestEntry } from '../../services/recording/index.ts';
import { oneLine } from '../../verdicts/report/index.ts';
import { usageError } from '../shell/arguments.ts';
import { counted } from '../shell/report.ts';
import { deliverCommandOutput } from './command-output.ts';
import { concludeRecording, print, printSaved, type RecordJob, saveRecording } from './job.ts';

const TEST_RUNNER = /\b(jest|vitest|mocha|ava)\b|\s--test(\s|$)/;
const BROWSER = /\b(playwright|cypress)\b/;

type Scripts = { readonly [name: string]: unknown };

const readScripts = (): Scripts => Object(Object(parseJson(readText('package.json') ?? '')).scripts);

/** Whether the command, or a script of package.json that it leads to, starts a test runner. It decides only what is tried first. */
export function startsTestRunner(command: string, scripts = readScripts()): boolean {
  const lines = new Set([command]);
  for (const line of lines)
    for (const word of /\b(p?npm|yarn|run)\b/.test(line) ? line.split(/\s+/) : [])
      if (Object.hasOwn(scripts, word)) lines.add(String(scripts[word]));
  const text = [...lines].join('\n');
  return TEST_RUNNER.test(text) && !BROWSER.test(text);
}

/** Resolves with the exit code. Rejects with LC_USAGE if nothing was recorded. */
export async function recordTests(job: RecordJob): Promise<number> {
  const { program, path, takenNames, target, args, io, redact } = job;
  const clean = (text: string): string => oneLine(redact(text));
  const shownNames = new Set<string>();
  io.out('Running the command as tests, with one worker and temporary databases.');
  const { selection, notTested, failure } = await observeTests(program, takenNames, {
    isFenced: !args.has('no-fence'),
    signal: io.interruption,
    saved: target.original.tests && job.fill(target.original).entries,
    onStep: io.progress,
    onNotice: (text) => io.err(oneLine(text)),
    onClientFiles: (files) => job.undelivered.push(...deliverCommandOutput(files, args, io)),
    onOperation({ name, pattern, test, winner, entry: { request, response, effects } }) {
      shownNames.add(name);
      const places = [...new Set(effects.map(({ place }) => place))].join(', ');
      const what = winner === undefined ? `${response.status}, changed ${places}` : `races with ${winner.name}`;
      io.out(clean(`  ${name}  ${request.method} ${pattern}  ${what}`));
      io.out(clean(`      ${describeTest(test)}`));
    },
  });
  const { operations, requestCount, writingCount } = selection;
  const shown = relative('.', path);
  if (job.earlier.length > 0)
    throw usageError(
      `${shown} has requests of a browser or client, to which tests cannot be added: replace it with --fresh, or record for a copy of the definition`,
    );
  const saved = saveRecording(job, {
    entries: operations.map(({ name, entry, pattern }) => outlineOfTestEntry({ ...entry, name }, pattern)),
    notTested,
    tests: { command: args.text('run') as string, cwd: relative(dirname(path), '.') || '.' },
  });
  io.out('');
  if (failure !== '') io.err(redact(`The test command has failed.${failure}`).split('\n').map(oneLine).join('\n'));
  for (const line of notTested) print(job, `Not tested: ${line}.`);
  print(job, `Of ${counted(requestCount, 'request')}, ${writingCount} succeeded and changed data.`);
  const names = saved.entries.flatMap(({ name }) => name ?? []);
  printSaved(job, names, shownNames);
  return concludeRecording(job, saved, {
    operations: names,
    replays: null,
    problem: failure === '' ? null : 'the test command has failed',
  });
}

/** Tests that serve no request themselves may be clients of BASE_URL. `recordAsClient` resolves with null if they are not. */
export async function recordTestsOrClient(job: RecordJob, recordAsClient: () => Promise<number | null>): Promise<number> {
  if (!startsTestRunner(job.args.text('run') ?? '')) return (await recordAsClient()) ?? recordTests(job);
  try {
    return await recordTests(job);
  } catch (error) {
    if (!(error instanceof LightconeError) || error.data.requests !== 0) throw error;
    job.io.out('The tests served no request in their own process, so they are tried as a client of the started service.');
    const exit = await recordAsClient().catch((other: unknown) => {
      if (!(other instanceof LightconeError) || job.io.signal.aborted) throw other;
      job.io.err(oneLine(job.redact(other.message.split('\n', 1).join())));
      return null;
    });
    if (exit === null) throw error;
    return exit;
  }
}
