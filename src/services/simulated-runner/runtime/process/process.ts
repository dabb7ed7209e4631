/** What a simulated process has of `process` for itself: its environment, its end, its arguments and its listeners. */
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
// The process that imports it first opens the standard files: a simulated process must not.
import 'node:process';
import { Readable } from 'node:stream';
import { parseEnv } from 'node:util';
import { refuseFatalDenial } from '../container/denials.ts';
import { loadedByRequire } from '../modules/module-caches.ts';
import { placeTimeZone } from '../time/time-zone.ts';
import { current, type Life, onSwitch, perLife, refuse, StrayLife } from './life.ts';
import { simulateOutput } from './output.ts';
import { simulateProcessProperties } from './process-properties.ts';
import { refuseWhileSimulated, separateListeners, simulateValue, whileSimulated } from './replace.ts';

class Exit extends Error {
  override readonly name = 'process.exit';
}

/** A process that ends itself runs no further. */
export function endProcess(life: Life, how: string, code: number | null = null): never {
  const exit = new Exit(`it ended itself ${how}`);
  if (code !== 0 && code !== null) refuseFatalDenial(life, life.lastPrinted);
  life.exits(exit, code);
  throw exit;
}

/** One object for all, since `import { env } from 'node:process'` keeps it. */
function simulateEnvironment(): void {
  const real = process.env;
  const own = (): NodeJS.ProcessEnv => current()?.env ?? real;
  const changed = <T>(name: string | symbol, result: T): T => {
    const life = current();
    if (life !== null && name === 'TZ') placeTimeZone(life);
    return result;
  };
  process.env = new Proxy(real, {
    get: (_, name) => Reflect.get(own(), name),
    set: (_, name, value) => changed(name, Reflect.set(own(), name, String(value))),
    has: (_, name) => Reflect.has(own(), name),
    deleteProperty: (_, name) => changed(name, Reflect.deleteProperty(own(), name)),
    ownKeys: () => Reflect.ownKeys(own()),
    getOwnPropertyDescriptor: (_, name) => Reflect.getOwnPropertyDescriptor(own(), name),
  });
  // The native function changes the real environment.
  whileSimulated(process, 'loadEnvFile', ({ env }, [path = '.env']) => {
    for (const [name, value] of Object.entries(parseEnv(fs.readFileSync(path as string, 'utf8'))))
      if (env[name] === undefined) process.env[name] = value;
  });
}

/** Without a main module, a process has the arguments of the real one. */
const argumentsOf = perLife(({ main }) => ({ argv: main === null ? null : [process.execPath, main], execArgv: [] as string[] }));

/** Call it once `life.main` is set. A child without a main module has only the name of the program before `args`. */
export function setArguments(life: Life, { execArgv, args }: { readonly [field in 'execArgv' | 'args']: readonly string[] }): void {
  if (life.parent !== null) argumentsOf(life).argv ??= [process.execPath];
  argumentsOf(life).argv?.push(...args);
  argumentsOf(life).execArgv.push(...execArgv);
}

/** Many services start only where they are the module that `node` was started with, and ask for it in several ways. */
function simulateMain(): void {
  const { argv } = process;
  simulateValue(
    process,
    'argv',
    (life) => argumentsOf(life).argv ?? argv,
    (life, words) => Object.assign(argumentsOf(life), { argv: words }),
  );
  simulateValue(
    process,
    'execArgv',
    (life) => argumentsOf(life).execArgv,
    (life, execArgv) => Object.assign(argumentsOf(life), { execArgv }),
  );
  simulateValue(process, 'mainModule', ({ main }) => (main === null ? undefined : loadedByRequire(main)));
}

const eventsOf = perLife(() => new EventEmitter());
/** Those that Node.js itself tells, and that end the process where it does not listen. */
const FATAL = /^un(caughtException(Monitor)?|handledRejection)$/;

/** Node.js raises a rejection that nobody handles as an uncaught exception. False: the process does not listen for those either. */
export function raiseAsUncaught(life: Life, reason: unknown): boolean {
  if (capture(life, reason)) return true;
  const events = eventsOf(life);
  if (life.ended !== null || events.listenerCount('uncaughtException') === 0) return false;
  return life.handle(reason, () => {
    events.emit('uncaughtExceptionMonitor', reason, 'unhandledRejection');
    return events.emit('uncaughtException', reason, 'unhandledRejection');
  });
}

/** The callback of `setUncaughtExceptionCaptureCallback`. `node:domain` sets one while code runs within a domain. */
const captureOf = perLife((): { callback: ((error: unknown) => void) | null; wasSet: boolean } => ({ callback: null, wasSet: false }));

function simulateCapture(): void {
  whileSimulated(process, 'setUncaughtExceptionCaptureCallback', (life, [callback]) => {
    Object.assign(captureOf(life), { callback, wasSet: true });
  });
  whileSimulated(process, 'hasUncaughtExceptionCaptureCallback', (life) => captureOf(life).callback !== null);
}

/** Returns false if the process has no such callback. */
function capture(life: Life, error: unknown): boolean {
  const { callback, wasSet } = captureOf(life);
  if (callback !== null)
    return life.handle(error, () => {
      callback(error);
      return true;
    });
  // Simulated timers and sockets do not enter their domain, which might have caught the error.
  if (wasSet && 'domain' in process && life.ended === null) refuse(life.name, 'node:domain to catch an error', 'use try and catch');
  return false;
}

function simulateEvents(): void {
  separateListeners(process, eventsOf);
  whileSimulated(process, 'emit', (life, args, _, original) => {
    const [name] = args as [string];
    // Its refused calls must not end the real process.
    if (life instanceof StrayLife) return true;
    if (name === 'uncaughtException' && capture(life, args[1])) return true;
    const emit = (): boolean => eventsOf(life).emit(...(args as [string]));
    if (FATAL.test(name) ? life.handle(args[1], emit) : emit()) return true;
    if (name === 'unhandledRejection' && raiseAsUncaught(life, args[1])) return true;
    if (name === 'uncaughtException' || name === 'unhandledRejection') refuseFatalDenial(life, args[1]);
    return FATAL.test(name) && original(...args);
  });
}

/** It cannot be replaced, so it is put in place. */
function simulateExitCode(): void {
  type Code = typeof process.exitCode;
  const codes = new WeakMap<Life, Code>();
  let real: Code;
  let placed: Life | null = null;
  onSwitch((life) => {
    const { exitCode } = process;
    if (placed === null) real = exitCode;
    else codes.set(placed, exitCode);
    placed = life;
    const next = life === null ? real : codes.get(life);
    if (next !== exitCode) process.exitCode = next;
  });
}

export function simulateProcess(): void {
  simulateEnvironment();
  simulateValue(
    process,
    'stdin',
    perLife((life) => life.stdio.stdin?.() ?? Readable.from([])),
  );
  simulateMain();
  whileSimulated(process, 'exit', (life, [code = process.exitCode]) =>
    endProcess(life, `with code ${String(code ?? 0)}`, Number(code ?? 0)),
  );
  for (const name of ['abort', 'reallyExit']) whileSimulated(process, name, (life) => endProcess(life, `by process.${name}`));
  refuseWhileSimulated(process, ['execve'], 'another program in its place', 'start it as a node of its own');
  simulateEvents();
  simulateCapture();
  simulateExitCode();
  simulateOutput();
  simulateProcessProperties();
}
