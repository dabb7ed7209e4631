/** What a command says before it runs a project's processes with `--no-fence`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { oneLine } from '../../verdicts/report/index.ts';
import { wrapped } from './report.ts';
import type { Io } from './verb.ts';

const TIME_TO_STOP_S = 10;

export function warnOfUnprotectedFiles(io: Io): void {
  io.err(wrapped('No fence: your files are not protected. The services and `setup` can overwrite or delete them.', '', io.width));
}

/** Shows the commands of a trial, which the user has not seen yet. A person at a terminal gets time to stop them. */
export async function announceCommands(commands: readonly string[], io: Io): Promise<void> {
  io.err(['The trial will run these commands on your real files:', ...commands.map((command) => `  ${oneLine(command)}`)].join('\n'));
  if (!Number.isFinite(io.reportWidth)) return;
  io.err(`Press Ctrl-C within ${TIME_TO_STOP_S} s to stop that.`);
  await sleep(TIME_TO_STOP_S * 1000, undefined, { signal: io.interruption }).catch(() => undefined);
  io.breathe(() => 'those commands were not run');
}
