/** `lightcone simulate FILE` for an exercise: grades its stages in order, and saves the first failure for the lab. */
import { Console } from 'node:console';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { type Exercise, gradeStage, type Stage, type StageFailure } from '../../protocols/exercises/index.ts';
import { failureStory } from '../../simulator/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { fileError, refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import { counted, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';

export const exerciseOptions: readonly string[] = ['seed', 'save', 'json'];

const FOLDER = '.lightcone/exercises';
/** Violations that are programming errors. The stage's hint is about the algorithm, so it is not printed for them. */
const PROGRAMMING_ERRORS: readonly string[] = ['plain-data', 'bad-argument', 'bad-answer', 'node-failed'];

/** Without `--save`, the file is named by the run's hash, so it replaces only a copy of the same run. */
function save({ replay }: StageFailure, asked: string | undefined): string {
  const text = `${JSON.stringify(replay, null, 2)}\n`;
  if (asked !== undefined) {
    writeOutput(asked, text);
    return asked;
  }
  const path = `${FOLDER}/${replay.hash}.json`;
  try {
    mkdirSync(FOLDER, { recursive: true });
    if (!existsSync('.lightcone/.gitignore')) writeFileSync('.lightcone/.gitignore', '*\n');
    writeFileSync(path, text);
  } catch (error) {
    throw fileError(error, path);
  }
  return path;
}

/** Undefined: the run could not be saved, which is an error only if `--save` asked for it. */
function saveForLab(failure: StageFailure, module: string, asked: string | undefined, io: Io): string | undefined {
  try {
    return rerunCommand(['lab', save(failure, asked)], { module });
  } catch (error) {
    if (asked !== undefined || !(error instanceof LightconeError)) throw error;
    io.err(`The run is not saved for the lab: ${error.message}. Name another place with --save.`);
    return undefined;
  }
}

/** Keeps the learner's `console.log` out of the JSON. */
function withConsoleOnStderr<T>(work: () => T): T {
  const original = globalThis.console;
  globalThis.console = new Console(process.stderr);
  try {
    return work();
  } finally {
    globalThis.console = original;
  }
}

function showFailure(io: Io, exercise: Exercise, { hint }: Stage, { violation, script, replay }: StageFailure): void {
  const operations = script.operations.map(({ atMs, node, f, key, value = '' }) => `${atMs} ms  ${node}: ${f} ${key} ${value}`.trimEnd());
  const { faults } = failureStory(exercise.subject(), replay);
  for (const [title, lines] of Object.entries({ Faults: faults, Operations: operations }))
    if (lines.length > 0) io.out([`${title}:`, ...lines].join('\n  '));
  io.out(wrapped(`=> ${violation.message}`, '', io.width));
  io.out(PROGRAMMING_ERRORS.includes(violation.invariant) ? '' : `\n${wrapped(`Hint: ${hint}`, '', io.width)}`);
}

export function simulateExercise(path: string, exercise: Exercise, args: Arguments, io: Io): number {
  refuseUnwritable(args.text('save'));
  const seed = args.integer('seed') ?? 1;
  const total = exercise.stages.length;
  let [passed, failure]: [number, StageFailure | null] = [0, null];
  for (const stage of exercise.stages) {
    io.breathe(() => `${passed} of ${total} stages passed`);
    io.progress(`stage ${passed + 1} of ${total}: ${stage.title}`);
    const grade = (): StageFailure | null => gradeStage(exercise, stage, seed);
    failure = args.has('json') ? withConsoleOnStderr(grade) : grade();
    if (failure !== null) break;
    passed++;
  }
  const verdict = failure === null ? 'pass' : 'violation';
  const stages = exercise.stages.map(({ title }, i) => ({ title, verdict: i < passed ? 'pass' : i === passed ? 'violation' : 'skip' }));
  const failed = exercise.stages[passed];
  const lab = failure === null ? undefined : saveForLab(failure, path, args.text('save'), io);
  const rerun = rerunCommand(['simulate', path], { seed: args.integer('seed') });
  if (failure?.repeats === false)
    io.err('The run differs each time, so the lab may show another: do not use Math.random, Date or variables outside the state.');
  if (args.has('json')) {
    io.out(JSON.stringify({ verdict, seed, stages, violation: failure?.violation, hint: failed?.hint, lab, rerun }, null, 2));
    return exitCodes[verdict];
  }
  const runs = exercise.stages.reduce((sum, stage) => sum + stage.runs, 0);
  io.out(
    failure === null
      ? `PASS    all ${total} stages, in ${counted(runs, 'run')}`
      : `VIOLATION  ${failure.violation.invariant} in stage ${passed + 1} of ${total}`,
  );
  for (const [i, { title }] of stages.entries())
    io.out(`  ${i < passed ? 'passed ' : i === passed ? 'FAILED ' : 'not run'}  ${i + 1}. ${title}`);
  io.out('');
  if (failure !== null && failed !== undefined) {
    showFailure(io, exercise, failed, failure);
    if (lab !== undefined) io.out(`Step through it: ${lab}`);
  }
  io.out(`Seed ${seed}; again: ${rerun}`);
  return exitCodes[verdict];
}
