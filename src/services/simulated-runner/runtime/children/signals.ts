/** Signals between the processes of one node. Any other process id is one of the real machine, and does not exist. */
import type { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import { type Life, perLife, refuse } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import { endProcess } from '../process/process.ts';
import { processTableOf } from '../process/process-table.ts';
import { whileSimulated } from '../process/replace.ts';

const FASTEST_US = 20;
const SLOWEST_US = 200;

/** Without a listener these do not end a process. Node.js ignores SIGPIPE and SIGXFSZ, and takes SIGUSR1 for its inspector. */
const HARMLESS = ['SIGCHLD', 'SIGCONT', 'SIGURG', 'SIGWINCH', 'SIGPIPE', 'SIGXFSZ', 'SIGUSR1'];
const STOPPING = ['SIGSTOP', 'SIGTSTP', 'SIGTTIN', 'SIGTTOU'];

const stoppedBySignal = new WeakSet<Life>();
/** The children that were started with `detached`. Each leads a process group. */
const groupLeaders = new WeakSet<Life>();

/** The children of a node whose parents have not yet heard of their ends. Their ids still exist, as those of zombies do. */
export const awaitedOn = perLife(() => new Set<Life>());

export const leadGroup = (life: Life): void => void groupLeaders.add(life);

const leaderOf = (life: Life): Life => (groupLeaders.has(life) || life.parent === null ? life : leaderOf(life.parent));

export const nameOfSignal = (number: number): NodeJS.Signals | undefined =>
  (Object.keys(constants.signals) as NodeJS.Signals[]).find((name) => constants.signals[name] === number);

function stop(target: Life, signal: NodeJS.Signals): void {
  if (target.parent === null) throw refuse(target.name, `${signal} to the main process of its node`, 'use the fault `pause`');
  if (!stoppedBySignal.has(target)) target.stops++;
  stoppedBySignal.add(target);
}

/** Within the process that gets it. */
function handle(target: Life, signal: NodeJS.Signals): void {
  const events: EventEmitter = process;
  if (signal !== 'SIGKILL' && events.emit(signal, signal, constants.signals[signal])) return;
  if (STOPPING.includes(signal)) stop(target, signal);
  else if (HARMLESS.includes(signal)) return;
  else if (target.parent === null) endProcess(target, `by ${signal}`);
  else target.kill(signal);
}

export function sendSignal(sender: Life, target: Life, signal: NodeJS.Signals): void {
  // `process.exit` only throws here, so code may run on after it.
  if (sender.hasExited) return;
  if (signal === 'SIGCONT' && stoppedBySignal.delete(target)) target.stops--;
  if (signal === 'SIGSTOP') stop(target, signal);
  else if (signal === 'SIGKILL' && target.parent !== null) target.kill(signal);
  else if (sender === target) target.schedule(0, () => handle(target, signal));
  else target.post(sender.random.between(FASTEST_US, SLOWEST_US), () => handle(target, signal));
}

/** Zero is the sender's own process group, and a negative number that of another leader. */
function targetsOf(sender: Life, pid: number): readonly Life[] {
  const { main, children } = processTableOf(sender);
  const all = [...new Set([main, ...children, ...awaitedOn(main)])].filter(({ isThread }) => !isThread);
  if (pid > 0) return all.filter((life) => life.pid === pid);
  return all.filter((life) => leaderOf(life).pid === (pid === 0 ? leaderOf(sender).pid : -pid));
}

const killError = (code: 'ESRCH' | 'EINVAL'): Error =>
  Object.assign(new Error(`kill ${code}`), { errno: -constants.errno[code], code, syscall: 'kill' });

interface NodeErrors {
  readonly codes: { readonly [code in 'ERR_INVALID_ARG_TYPE' | 'ERR_UNKNOWN_SIGNAL']: new (...args: readonly unknown[]) => Error };
}

function kill(life: Life, [pid, given]: readonly unknown[]): true {
  const { codes } = requireInternal<NodeErrors>('internal/errors');
  if (pid === undefined || pid === null || !Number.isInteger(Number(pid))) throw new codes.ERR_INVALID_ARG_TYPE('pid', 'number', pid);
  const number = Number.isInteger(given) ? (given as number) : constants.signals[(given || 'SIGTERM') as NodeJS.Signals];
  if (number === undefined) throw new codes.ERR_UNKNOWN_SIGNAL(given);
  const [targets, signal] = [targetsOf(life, Number(pid)), nameOfSignal(number)];
  if (targets.length === 0) throw killError('ESRCH');
  if (signal === undefined && number !== 0) throw killError('EINVAL');
  if (signal !== undefined) for (const target of targets) sendSignal(life, target, signal);
  return true;
}

export const simulateSignals = (): void => whileSimulated(process, 'kill', kill);
