/**
 * A separate process that outlives ours, however ours ends (an exception, Ctrl-C, kill -9). Its standard input is a pipe
 * that only our process holds. If the pipe closes without a message, the watchdog ends all processes of the run.
 */
import { reapFolder } from './reaper.ts';
import { runWatchdog } from './watchdog-pipe.ts';

const [folder, run] = process.argv.slice(2);
runWatchdog(folder !== undefined && run !== undefined, () => reapFolder(folder as string, run as string));
