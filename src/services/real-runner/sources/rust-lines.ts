/** Turns the addresses of a Rust program into source lines with `addr2line`, which is installed with GCC. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { Position } from '../../experiments/index.ts';
import { waitBlocking } from './blocking-wait.ts';

const LONGEST_WAIT_MS = 20_000;
/** `addr2line` echoes each address on a line, then prints its source position and the call sites where the code was inlined. */
const ANSWER = /^(0x[\da-f]+)\n((?:(?!0x).*\n)+)/gm;
const POSITION = /^(\/.*):([1-9]\d*)(?: \(.*\))?$/gm;
/** Registry and git dependencies, the standard library, vendored crates, and the output of build scripts. */
const LIBRARY = /\/(registry\/src\/[^/]+-[\da-f]{16}|git\/checkouts|rustlib|(?<!src\/)vendor|build\/[\w-]+-[\da-f]{16}\/out)\/|^\/rustc?\//;
/** The standard library has debug information in every build. */
const STANDARD_LIBRARY = /^\/rustc?\//;
/** tokio-postgres sends all statements from a task of its own. The project's only frame there is the line that spawns the task. */
const CONNECTION_TASK = /\/tokio-postgres[^/]*\/src\/connection\.rs$/;

export class RustLines {
  readonly #executable: string;
  readonly #answerFile: string;
  /** The positions of each address that was looked up. */
  readonly #known = new Map<number, readonly Position[]>();
  /** `addr2line` keeps running between lookups, because loading the debug information can take seconds. */
  #tool: ChildProcess | null = null;
  #hasFailed = false;

  constructor(executable: string, answerFile: string) {
    this.#executable = executable;
    this.#answerFile = answerFile;
  }

  /** Why the program gets no lines, and what to do. Undefined if any address has a line. */
  get problem(): string | undefined {
    if (this.#hasFailed) return 'Rust needs `addr2line` from binutils, which is not installed or did not answer in time';
    if ([...this.#known.values()].flat().some(({ path }) => !STANDARD_LIBRARY.test(path))) return undefined;
    return 'the Rust program has no debug information. Use a debug build, or set `debug = "line-tables-only"` in its Cargo profile';
  }

  /** Returns the project's own positions. `addresses` are relative to the executable's load address. */
  positionsOf(addresses: readonly number[]): readonly Position[] {
    const unknown = addresses.filter((address) => !this.#known.has(address));
    if (unknown.length > 0 && !this.#hasFailed) this.#hasFailed = !this.#lookUp(unknown);
    const positions = addresses.flatMap((address) => this.#known.get(address) ?? []);
    return positions.some(({ path }) => CONNECTION_TASK.test(path)) ? [] : positions.filter(({ path }) => !LIBRARY.test(path));
  }

  #lookUp(addresses: readonly number[]): boolean {
    this.#tool ??= this.#startTool();
    if (this.#tool.pid === undefined) return false;
    const start = readFileSync(this.#answerFile).length;
    // The echo of the last address, 0, shows that the answers before it are complete.
    this.#tool.stdin?.write(`${addresses.map((address) => address.toString(16)).join('\n')}\n0\n`);
    const answers = waitBlocking(() => {
      const text = readFileSync(this.#answerFile).toString('utf8', start);
      return /^0x0+\n/m.test(text) ? text : undefined;
    }, LONGEST_WAIT_MS);
    for (const [, address, lines = ''] of (answers ?? '').matchAll(ANSWER)) {
      const positions = Array.from(lines.matchAll(POSITION), ([, path = '', line]) => ({ path, line: Number(line), column: 1 }));
      this.#known.set(Number(address), positions);
    }
    return answers !== undefined;
  }

  #startTool(): ChildProcess {
    const output = openSync(this.#answerFile, 'w');
    const tool = spawn('addr2line', ['--addresses', '--inlines', '--exe', this.#executable], { stdio: ['pipe', output, 'ignore'] });
    closeSync(output);
    // Ignore errors: if `addr2line` is missing or has exited, the statements just get no source lines.
    tool.on('error', () => undefined).stdin?.on('error', () => undefined);
    return tool;
  }

  /** Stops `addr2line`. A later lookup starts it again. */
  close(): void {
    this.#tool?.kill();
    this.#tool = null;
  }
}
