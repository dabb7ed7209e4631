/** Decides when a simulated run counts as stuck, and what the command then says. */
import { errorKinds, exitCodes } from '../../core/index.ts';
import { notedViolation, PulseWatch, type StuckRun } from './pulses.ts';
import { describeStuckPlace } from './stuck-place.ts';

const LOOKS_PER_SECOND = 4;
const STUCK_SECONDS = 20;
/** After Ctrl-C nobody wants to wait that long. */
const INTERRUPTED_SECONDS = 1;
const SETTING = 'LIGHTCONE_STUCK_SECONDS';

function stuckSeconds(): number {
  const seconds = Number.parseFloat(process.env[SETTING] ?? '');
  if (seconds === 0) return Number.POSITIVE_INFINITY;
  return seconds > 0 ? seconds : STUCK_SECONDS;
}

function told({ what, seed }: StuckRun, violation: number | null, seconds: number | null): readonly [text: string, exit: number] {
  if (violation !== null)
    return [`LC_STUCK: seed ${violation} found a violation, but a later run does not end: look for an endless loop`, exitCodes.violation];
  if (seconds === null) return [`interrupted: ${what} was making no progress, and there is no result`, exitCodes.interrupted];
  const again = seed === undefined ? '' : `--seed ${seed} repeats it; `;
  const advice = `look for an endless loop in the protocol or service (${again}if it is only slow, raise ${SETTING})`;
  return [`LC_STUCK: ${what} made no progress for ${seconds} s, so there is no verdict: ${advice}`, errorKinds.LC_STUCK.exit];
}

/** Call it before the command's thread starts. Returns a function that ends the watch. */
export function watchRuns(isInterrupted: () => boolean, giveUp: (text: string, exit: number) => void): () => void {
  const watch = new PulseWatch();
  const limit = stuckSeconds();
  const timer = setInterval(() => {
    const interrupted = isInterrupted();
    const stuck = watch.look((interrupted ? INTERRUPTED_SECONDS : limit) * LOOKS_PER_SECOND);
    if (stuck === null) return;
    clearInterval(timer);
    const [text, exit] = told(stuck, notedViolation(stuck.seed), interrupted ? null : limit);
    if (interrupted) giveUp(text, exit);
    else void describeStuckPlace().then((lines) => giveUp([text, ...lines].join('\n'), exit));
  }, 1000 / LOOKS_PER_SECOND).unref();
  return () => clearInterval(timer);
}
