/**
 * Runs seeds of the simulated store, and prints one line of JSON: `node run.ts FIRST COUNT [--mutant NAME] [--trace] [--until INVARIANT]`.
 * It stops at the first violation, or at the first of that invariant.
 */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { parseArgs } from 'node:util';
import { hashText } from '../../../src/base/core/index.ts';
import { simulatedFiles } from './disk.ts';
import { mutants } from './mutants.ts';
import { replacePlatform } from './platform.ts';
import { Violation, World } from './world.ts';

export interface Summary {
  seeds: number;
  events: number;
  simulatedSeconds: number;
  writes: number;
  locks: number;
  /** Of all log lines with their times. */
  hash: number;
  readonly faults: { [name: string]: number };
  readonly violations: { readonly seed: number; readonly invariant: string; readonly message: string }[];
}

const options = { mutant: { type: 'string' }, trace: { type: 'boolean' }, until: { type: 'string' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [first = 1, count = 1] = positionals.map(Number);
/** Each start would allocate megabytes. Data that outgrows these buffers takes the path of large records. */
const smallBuffers = [
  ['real-time-host/segmented-log.ts', 'allocUnsafeSlow(512 * 1024)', 'allocUnsafeSlow(1024)'],
  ['member/storage.ts', 'new Writer(512 * 1024)', 'new Writer(1024)'],
  ['member/connection.ts', 'WRITER_BYTES = 16 * 1024', 'WRITER_BYTES = 256'],
] as const;
const edits = new Set([...smallBuffers, ...(values.mutant === undefined ? [] : (mutants[values.mutant] ?? usage()).edits)]);

function usage(): never {
  throw new Error(`the mutants are ${Object.keys(mutants).join(', ')}`);
}

registerHooks({
  resolve: (specifier, context, next) =>
    specifier === './listener.ts' ? next(new URL('./client-port.ts', import.meta.url).href, context) : next(specifier, context),
  load(url, context, next) {
    const own = [...edits].filter(([file]) => url.endsWith(`/${file}`));
    if (own.length === 0) return next(url, context);
    let source = readFileSync(new URL(url), 'utf8');
    for (const edit of own) if (source.includes(edit[1]) && edits.delete(edit)) source = source.replace(edit[1], edit[2]);
    return { format: 'module-typescript', source, shortCircuit: true };
  },
});
replacePlatform();
Object.assign((await import('../../../src/libraries/real-time-host/index.ts')).systemFiles, simulatedFiles);
const { Operator } = await import('./operator.ts');
if (edits.size > 0) throw new Error(`the source no longer has: ${[...edits].map(([, from]) => from).join(', ')}`);
process.on('unhandledRejection', (error: Error) => (World.active as World).fail(error));
// Most errors of a run are expected ones, and their stacks cost time.
if (!values.trace) Error.stackTraceLimit = 0;

const summary: Summary = { seeds: 0, events: 0, simulatedSeconds: 0, writes: 0, locks: 0, hash: 0, faults: {}, violations: [] };

function runSeed(seed: number): void {
  const world = new World(seed);
  const lines: string[] = [];
  // The lock of a folder names the real process.
  const note = (line: string): void =>
    void lines.push(`${world.nowMs.toFixed(1).padStart(9)} ${line.replace(`process ${process.pid}`, 'process PID')}`);
  const countFault = (name: string): void => {
    summary.faults[name] = (summary.faults[name] ?? 0) + 1;
  };
  let isDone = false;
  world.after(0, async () => {
    const operator = new Operator(note, countFault);
    await operator.run();
    summary.writes += operator.clients.writes;
    summary.locks += operator.clients.locks;
    isDone = true;
  });
  world.runUntil(() => isDone);
  const { failure } = world;
  if (values.trace) console.error(lines.join('\n'), '\n', world.nowMs, failure ?? 'passed');
  summary.seeds++;
  summary.events += world.events;
  summary.simulatedSeconds += Math.round(world.nowMs / 1000);
  summary.hash = hashText(`${lines.join()} ${world.events}`, summary.hash);
  if (summary.seeds % 1000 === 0) console.error(`${summary.seeds} seeds, violations: ${summary.violations.map((each) => each.seed)}`);
  if (failure)
    summary.violations.push({
      seed,
      invariant: failure instanceof Violation ? failure.invariant : 'no-exception',
      message: failure.message,
    });
}

const isFound = (): boolean => summary.violations.some(({ invariant }) => invariant === (values.until ?? invariant));
for (let seed = first; seed < first + count && !isFound(); seed++)
  await new Promise<void>((resolve) => setImmediate(() => resolve(runSeed(seed))));
console.log(JSON.stringify(summary));
