/** Preloaded into a child process, such as a compiler. At its exit, it writes what the process has read to a file. */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { binding } from '../process/node-internals.ts';
import { logReads, ReadLog } from './read-log.ts';

const file = process.env.LIGHTCONE_READ_LOG as string;
delete process.env.LIGHTCONE_READ_LOG;
const log = new ReadLog();
log.ignore(dirname(file));
logReads(log);

// What another program reads cannot be seen.
const starters = [
  [binding<object>('spawn_sync'), 'spawn'],
  [binding<{ readonly Process: { readonly prototype: object } }>('process_wrap').Process.prototype, 'spawn'],
  [process, 'dlopen'],
] as const;
for (const [owner, name] of starters) {
  const original = Reflect.get(owner, name) as (...args: readonly unknown[]) => unknown;
  Reflect.set(owner, name, function (this: unknown, ...args: readonly unknown[]) {
    log.noteUnknownReads('another program');
    return Reflect.apply(original, this, args);
  });
}

process.on('exit', () => {
  if (log.unknownReader === null) writeFileSync(file, JSON.stringify(log.inputs));
});
