/**
 * A process that outlives Lightcone, however Lightcone ends. When its standard input closes without a message, it
 * continues those of the named processes (`pid:start time`) that were paused, and their descendants.
 */
import { withDescendants } from './adopted-processes.ts';
import { isStillThere, send } from './process-table.ts';
import { runWatchdog } from './watchdog-pipe.ts';

const named = process.argv.slice(2).map((word) => {
  const [pid, startTime = ''] = word.split(':');
  return { pid: Number(pid), startTime };
});
runWatchdog(named.length > 0, () => {
  for (const one of named) if (isStillThere(one)) for (const { pid } of withDescendants(one.pid)) send(pid, 'SIGCONT');
});
