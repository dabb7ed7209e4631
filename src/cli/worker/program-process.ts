/**
 * The process in which one slot of a worker simulates one program. It is the command `worker` again, so a run that loops or
 * exhausts the memory ends it as it would end `simulate`. Requests and replies are lines of JSON on descriptor 3.
 */
import { Socket } from 'node:net';
import { dirname, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { getHeapStatistics } from 'node:v8';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import type { DescribedSearch } from '../../clusters/suites/index.ts';
import { createRedactor, envFilesAround, redactorOf } from '../../services/definition/index.ts';
import { listProject, ownOperationsOf, searchedProgram, stampsOf, TaskRunner } from '../../services/simulated-runner/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { refuseRollouts } from '../simulate/program-queue.ts';

/** Holds the path of the program. */
export const PROGRAM_VARIABLE = 'LIGHTCONE_WORKER_PROGRAM';
export const CHANNEL = 3;

export interface ProcessRequest {
  readonly search: string;
  /** In base64. */
  readonly description: string;
  /** Null asks for the proof. */
  readonly task: string | null;
}

export type ProcessReply = { readonly isLast: boolean } & (
  | { readonly kind: 'proof'; readonly difference: string | null }
  | { readonly kind: 'result'; readonly content: string }
  | { readonly kind: 'error' | 'stuck'; readonly reason: string }
  /** A file has changed since the program was loaded. */
  | { readonly kind: 'stale' }
);

/** A service can keep its processes in memory, for example through an addon. A new process starts without them. */
const MOST_GROWTH_BYTES = 400 * 2 ** 20;
const MOST_TASKS = 200;

class ProgramServer {
  readonly #file: string;
  #runner: TaskRunner | undefined;
  #redact: (text: string) => string;
  #tasks = 0;
  #firstBytes: number | undefined;

  constructor(file: string) {
    this.#file = file;
    this.#redact = createRedactor([dirname(file), '.'].flatMap(envFilesAround));
  }

  async #load(): Promise<TaskRunner> {
    const path = resolve(this.#file);
    const stamps = stampsOf(listProject(path));
    const simulated = searchedProgram(await defaultExportOf(this.#file), this.#file, pathToFileURL(path));
    this.#redact = redactorOf(simulated.program);
    if (ownOperationsOf(simulated)?.previous !== undefined) throw refuseRollouts(`the \`upgradeFrom\` of ${this.#file}`);
    return new TaskRunner(simulated, path, stamps);
  }

  get #isWornOut(): boolean {
    const { used_heap_size, external_memory } = getHeapStatistics();
    this.#firstBytes ??= used_heap_size + external_memory;
    return ++this.#tasks >= MOST_TASKS || used_heap_size + external_memory - this.#firstBytes > MOST_GROWTH_BYTES;
  }

  async #carryOut(runner: TaskRunner, search: DescribedSearch, task: string | null): Promise<ProcessReply> {
    if (task !== null)
      return { kind: 'result', content: Buffer.from(await runner.run(search, task)).toString('base64'), isLast: this.#isWornOut };
    if (runner.isStale(search)) return { kind: 'stale', isLast: true };
    const difference = await runner.prove(search);
    return { kind: 'proof', difference: difference && this.#redact(difference), isLast: false };
  }

  async reply({ search: id, description, task }: ProcessRequest): Promise<ProcessReply> {
    const search = { id, description: Buffer.from(description, 'base64') };
    let reply: ProcessReply;
    try {
      this.#runner ??= await this.#load();
      reply = await this.#carryOut(this.#runner, search, task);
    } catch (error) {
      const { code = 'LC_BUG' } = error instanceof LightconeError ? error : {};
      const reason = this.#redact(`${code}: ${error instanceof Error ? error.message : String(error)}`);
      reply = { kind: code === 'LC_STUCK' ? 'stuck' : 'error', reason, isLast: true };
    }
    // A run reads files as it goes, so only a check after it shows what it has run.
    return this.#runner?.isStale(search) === true ? { kind: 'stale', isLast: true } : reply;
  }
}

/** Ends when the worker closes the channel. */
export async function serveProgram(file: string): Promise<number> {
  delete process.env[PROGRAM_VARIABLE];
  const channel = new Socket({ fd: CHANNEL }).on('error', () => undefined);
  const server = new ProgramServer(file);
  for await (const line of createInterface({ input: channel }))
    channel.write(`${JSON.stringify(await server.reply(JSON.parse(line) as ProcessRequest))}\n`);
  return exitCodes.pass;
}
