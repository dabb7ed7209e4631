/** Decides when a simulated run counts as stuck, and what the command then says. */
import { errorKinds, exitCodes } from '../../../base/core/index.ts';
import { notedViolation, PulseWatch, type StuckRun } from './pulses.ts';
import { describeStuckPlace } from './stuck-place.ts';

const LOOKS_PER_SECOND = 4;
const STUCK_SECONDS = 20;
const SETTING = 'LIGHTCONE_STUCK_SECONDS';

function stuckSeconds(): number {
  const seconds = Number.parseFloat(process.env[SETTING] ?? '');
  if (seconds === 0) return Number.POSITIVE_INFINITY;
  return seconds > 0 ? seconds : STUCK_SECONDS;
}

type Ending = readonly [text: string, exit: number];

function describeStuck({ what, seed }: StuckRun, seconds: number, hasReport: boolean): Ending {
  const violation = hasReport ? null : notedViolation(seed);
  if (violation !== null)
    return [`LC_STUCK: seed ${violation} found a violation, but a later run does not end: look for an endless loop`, exitCodes.violation];
  const again = seed === undefined || hasReport ? '' : `--seed ${seed} repeats it; `;
  const advice = `look for an endless loop in the protocol or service (${again}if it is only slow, raise ${SETTING})`;
  const result = hasReport ? 'the report is incomplete' : 'there is no verdict';
  return [`LC_STUCK: ${what} made no progress for ${seconds} s, so ${result}: ${advice}`, errorKinds.LC_STUCK.exit];
}

function describeSilence(stuck: StuckRun | null, hasReport: boolean): Ending {
  if (hasReport) return [`interrupted: ${stuck?.what ?? 'the search'} was making no progress`, exitCodes.interrupted];
  const violation = notedViolation(stuck?.seed);
  if (violation !== null) return [`interrupted: seed ${violation} has found a violation, which has no report yet`, exitCodes.violation];
  if (stuck === null) return ['interrupted: there is no result yet', exitCodes.interrupted];
  return [`interrupted: ${stuck.what} was making no progress, and there is no result`, exitCodes.interrupted];
}

interface WatchedCommand {
  /** After Ctrl-C no run counts as stuck, because the interruption has its own time limit. */
  isInterrupted(): boolean;
  /** Whether the command has handed over a report. */
  hasReport(): boolean;
  onProgress(): void;
  onStuck(...ending: Ending): void;
}

interface RunWatch {
  stop(): void;
  /** What to say of a command that does not react to Ctrl-C. */
  describeSilence(): Ending;
}

/** Call it before the command's thread starts. */
export function watchRuns(command: WatchedCommand): RunWatch {
  const watch = new PulseWatch();
  const limit = stuckSeconds();
  const timer = setInterval(() => {
    if (watch.look()) command.onProgress();
    const stuck = command.isInterrupted() ? null : watch.stuckRun(limit * LOOKS_PER_SECOND);
    if (stuck === null) return;
    clearInterval(timer);
    const [text, exit] = describeStuck(stuck, limit, command.hasReport());
    void describeStuckPlace().then((lines) => command.onStuck([text, ...lines].join('\n'), exit));
  }, 1000 / LOOKS_PER_SECOND).unref();
  return { stop: () => clearInterval(timer), describeSilence: () => describeSilence(watch.stuckRun(1), command.hasReport()) };
}
