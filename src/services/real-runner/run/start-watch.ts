/** Watches the start of a trial: shows errors as they are printed, and gives up a command that has failed without ending. */
import type { Deployment } from './deployment.ts';
import { complaintIn, errorIn } from './output.ts';

const TICK_MS = 250;
/** An attempt ends if its command is idle for this long after an error or a refused connection. */
const LONGEST_IDLE_SECONDS = 6;
/** A supervisor that restarts its service is never idle. */
const MOST_REPEATS = 5;
const LONGEST_REPEATING_MS = 30_000;
const MOST_SHOWN = 3;

/** Returns the function that ends the watch. Call it before the deployment closes. */
export function watchStart(deployment: Deployment, onError: (line: string) => void): () => void {
  const shown = new Set<string>();
  let [idleMs, repeatingMs, previous] = [0, 0, ''];
  const timer = setInterval(() => {
    const { isSettingUp, tap } = deployment;
    const instance = deployment.instances.find(({ isUp, endpoint }) => isSettingUp || (isUp && endpoint === null));
    const view = instance?.machine.view;
    if (!view || !instance.options.mustListen) return;
    const lines = instance.output.take({ keeps: true });
    const complaint = complaintIn(lines) ?? '';
    // The error of a command that ends at once is part of its failure.
    if (complaint !== '' && previous !== '' && !shown.has(complaint) && shown.add(complaint).size <= MOST_SHOWN) onError(complaint);
    previous = complaint;
    const isQuerying = isSettingUp ? view.countOfTcp('CurrEstab') > 0 : tap.awaitingLinks.length > 0;
    const isSuspect = complaint !== '' || view.countOfTcp('AttemptFails') > 0;
    idleMs = !isSuspect || isQuerying ? 0 : Math.max(0, idleMs + (view.busyThreads().length > 0 ? -4 : 1) * TICK_MS);
    repeatingMs = !isSettingUp && lines.filter((line) => errorIn([line])).length >= MOST_REPEATS ? repeatingMs + TICK_MS : 0;
    if (idleMs >= LONGEST_IDLE_SECONDS * 1000) instance.machine.giveUp(`a timeout, ${LONGEST_IDLE_SECONDS} idle seconds after an error`);
    if (repeatingMs >= LONGEST_REPEATING_MS) instance.machine.giveUp('a timeout, after repeated errors');
  }, TICK_MS);
  return () => clearInterval(timer);
}
