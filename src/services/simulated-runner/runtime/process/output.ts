/** The console and the standard output and error of a simulated process. They lead to the node's log, or to the parent of a child. */
import { Console } from 'node:console';
import { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import tty from 'node:tty';
import { format } from 'node:util';
import { type Life, perLife } from './life.ts';
import { separateListeners, simulateValue, whileSimulated } from './replace.ts';

/** For a child whose output somebody reads, and so has to be exact. */
const consoleOf = perLife(() => new Console({ stdout: process.stdout, stderr: process.stderr }));

const isRedirected = ({ stdio }: Life): boolean => stdio[1] !== undefined || stdio[2] !== undefined;

const callConsole = (life: Life, name: string, args: readonly unknown[]): unknown =>
  Reflect.apply(Reflect.get(consoleOf(life), name), undefined, args);

const brokenPipe = (): Error => Object.assign(new Error('write EPIPE'), { errno: -constants.errno.EPIPE, code: 'EPIPE', syscall: 'write' });

/** Returns false if nobody reads the pipe any more. */
function write(life: Life, fd: 1 | 2, data: unknown, encoding: unknown): boolean {
  const text = data instanceof Uint8Array ? Buffer.from(data).toString() : String(data);
  life.diagnostics?.notePrinted(text, false);
  if (life.stdio[fd] === undefined) return life.write(fd, text);
  return life.write(
    fd,
    data instanceof Uint8Array ? data : Buffer.from(text, typeof encoding === 'string' ? (encoding as BufferEncoding) : 'utf8'),
  );
}

/** The real stream stays as it is, whatever a process does to its own. */
function simulateStream(stream: NodeJS.WriteStream, fd: 1 | 2): void {
  const emitterOf = perLife(() => new EventEmitter());
  separateListeners(stream, emitterOf);
  whileSimulated(stream, 'emit', (life, args) => emitterOf(life).emit(...(args as [string])));
  whileSimulated(stream, 'write', (life, args) => {
    const done = args.at(-1);
    const error = write(life, fd, args[0], args[1]) ? undefined : brokenPipe();
    const finish = (): void => {
      if (typeof done === 'function') done(error);
      if (error !== undefined) stream.emit('error', error);
    };
    // An event would keep a child alive that prints in `beforeExit`. Saved runs depend on the event of the main process.
    if (life.parent !== null) process.nextTick(finish);
    else if (typeof done === 'function') life.schedule(0, finish);
    return error === undefined;
  });
  whileSimulated(stream, 'end', (life, args) => {
    const [data, done] = [args[0], args.at(-1)];
    if (typeof data === 'string' || data instanceof Uint8Array) write(life, fd, data, args[1]);
    life.stdio[fd]?.end?.();
    life.schedule(0, () => {
      if (typeof done === 'function') done();
      stream.emit('finish');
      stream.emit('close');
    });
    return stream;
  });
  for (const name of ['destroy', 'destroySoon', 'cork', 'uncork', 'setDefaultEncoding'].filter((method) => method in stream))
    whileSimulated(stream, name, () => stream);
  for (const name of ['isTTY', 'columns', 'rows']) simulateValue(stream, name, () => undefined);
}

export function simulateOutput(): void {
  for (const name of ['group', 'groupCollapsed', 'groupEnd', 'count', 'countReset'])
    whileSimulated(console, name, (life, args, _, original) => (isRedirected(life) ? callConsole(life, name, args) : original(...args)));
  for (const name of ['log', 'info', 'warn', 'error', 'debug', 'trace', 'table', 'dir'])
    whileSimulated(console, name, (life, args) => {
      if (isRedirected(life)) return callConsole(life, name, args);
      const text = format(...args);
      life.diagnostics?.notePrinted(text, name === 'error');
      life.write(1, text);
      return life.listener?.printed(name, text);
    });
  simulateStream(process.stdout, 1);
  simulateStream(process.stderr, 2);
  whileSimulated(tty, 'isatty', () => false);
  // Command-line libraries open /dev/tty to measure the terminal, and expect this where there is none.
  whileSimulated(tty, 'WriteStream', () => {
    throw Object.assign(new Error('TTY initialization failed: uv_tty_init returned EINVAL'), { code: 'ERR_TTY_INIT_FAILED' });
  });
}
