/** A mount namespace, and the shell that keeps it alive and runs commands in it. The shell ends when Lightcone ends, however that happens. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { shellWord } from '../../../verdicts/report/index.ts';
import { enterMountNamespace, inMountNamespace, toolPath } from '../fence/namespaces.ts';

const SHELL_HAS_ENDED = 'the shell that holds the mounts has ended';

export class MountNamespace {
  /** Before a path, it gives the file as the shell sees it: the real file, or a mount of this namespace. */
  readonly prefix: string;
  /** The `nsenter` prefix that runs a command in the namespace, with the topmost mount at `/` as its root. */
  readonly entrance: readonly string[];
  readonly #shell: ChildProcessByStdio<Writable, Readable, null>;
  readonly #output: AsyncIterator<string>;
  readonly #ended: Promise<unknown>;

  /** Relative paths in commands begin at `cwd`. */
  constructor(cwd: string) {
    const [file = '', ...args] = inMountNamespace(['/bin/sh']);
    const shell = spawn(file, args, { cwd, env: { PATH: process.env.PATH }, detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
    shell.stdin.on('error', () => undefined);
    this.#shell = shell;
    this.#output = shell.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
    this.#ended = new Promise((resolve) => shell.on('exit', resolve).on('error', resolve));
    this.prefix = `/proc/${shell.pid}/root`;
    this.entrance = enterMountNamespace(shell.pid ?? 0);
  }

  /** Resolves with null, or with the first line of the error. Only one command may run at a time. */
  async run(...words: readonly string[]): Promise<string | null> {
    this.#shell.stdin.write(`${words.map(shellWord).join(' ')} 2>&1 </dev/null; printf '\\0%s\\0' $?\n`);
    for (let text = ''; ; ) {
      const { done, value } = await this.#output.next();
      if (done === true) throw new Error(SHELL_HAS_ENDED);
      text += value;
      const [printed = '', status, rest] = text.split('\0');
      if (rest !== undefined) return status === '0' ? null : printed.trim().split('\n', 1).join();
    }
  }

  tryMount(...args: readonly string[]): Promise<string | null> {
    return this.run(toolPath('mount'), '--no-mtab', '--internal-only', ...args);
  }

  async mount(...args: readonly string[]): Promise<void> {
    const error = await this.tryMount(...args);
    if (error !== null) throw new Error(error);
  }

  async close(): Promise<void> {
    this.#shell.kill('SIGKILL');
    await this.#ended;
    this.#shell.stdout.destroy();
  }
}
