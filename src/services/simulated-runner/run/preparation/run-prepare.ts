/** Runs the user's `prepare` and the replay of a recording in a client process, and words a failure. */

import { isError, LightconeError } from '../../../../base/core/index.ts';
import type { CheckedOperations } from '../../../definition/index.ts';
import { Logins, type Outcome, type StartingState } from '../../../experiments/index.ts';
import { oneLine } from '../../../wire/index.ts';
import { createQueries } from '../../databases/queries.ts';
import { type Life, sleep } from '../../runtime/process/life.ts';
import { codeOf, withRequests } from '../operation.ts';
import { describeError } from '../operations/user-errors.ts';
import type { RunOfProgram } from '../run-of-program.ts';

export const LIMIT_MINUTES = 60;
/** For the work that a service goes on with after its last answer. */
const SETTLE_MS = 1000;
/** After each recorded write. It outlasts the usual interval of a worker's polls. */
const REPLAY_PAUSE_MS = 5500;
const LONGEST_ANSWER = 1000;

interface LastRequest {
  readonly line: string;
  ending: string;
}

/** The request in an error of axios, got or superagent. */
function requestInError(error: unknown): LastRequest | null {
  const { config, options, response } = Object(error) as {
    readonly [field in 'config' | 'options' | 'response']?: { readonly [name: string]: unknown };
  };
  const { method, url } = config ?? options ?? Object(response?.request);
  const status = response?.status ?? response?.statusCode;
  if (url === undefined) return null;
  return { line: `${String(method).toUpperCase()} ${url}`, ending: status === undefined ? 'got no answer' : `got status ${status}` };
}

export class Preparation {
  /** Null until `prepare` has succeeded. */
  logins: Logins | null = null;
  replayFailures: Outcome['replayFailures'];
  /** Called after `prepare`, and before the recorded requests are replayed. */
  beforeReplay: (() => Promise<void>) | undefined;
  readonly #program: CheckedOperations;
  readonly #run: RunOfProgram;
  #last: LastRequest | null = null;
  #fail: ((error: unknown) => void) | null = null;

  constructor(program: CheckedOperations, run: RunOfProgram) {
    this.#program = program;
    this.#run = run;
  }

  /** Takes an error that the client process did not catch. Returns false unless `prepare` is running. */
  uncaught(error: unknown): boolean {
    this.#fail?.(error);
    return this.#fail !== null;
  }

  /** Resolves with null, or with how it failed. A seed replays the whole recording, and an experiment up to its `start`. */
  async run(life: Life, start: StartingState | null = this.#program.recording?.program?.end ?? null): Promise<string | null> {
    this.#run.isPreparing = true;
    const failure = await new Promise<string | null>((resolve) => {
      const limit = life.schedule(LIMIT_MINUTES * 60_000_000, () => resolve(`it did not end in ${LIMIT_MINUTES} simulated minutes`));
      const end = (how: string | null): void => {
        limit.run = null;
        resolve(how);
      };
      this.#fail = (error) => {
        this.#last = requestInError(error) ?? this.#last;
        end(describeError(error));
      };
      this.#call().then(start === null ? () => end(null) : () => this.#replay(life, start).then(() => end(null), this.#fail), this.#fail);
    });
    await sleep(life, SETTLE_MS);
    this.#fail = null;
    this.#run.isPreparing = false;
    if (failure !== null) return [failure, ...this.#circumstances()].join('\n');
    this.logins = new Logins(this.#run.state, life.dateMs);
    return null;
  }

  async #call(): Promise<void> {
    const { frontUrls, urls, state } = this.#run;
    const context = { ...createQueries(this.#program), url: frontUrls[0] as string, urls, state, mail: this.#run.mail.mailbox };
    const requests = { seen: [], signal: null, onRequest: this.#note.bind(this) };
    const result = await withRequests(requests, () => this.#program.prepare?.(context));
    if (isError(result)) throw result;
    if (result instanceof Response && result.status >= 400) throw new Error(`it returned a response with status ${result.status}`);
  }

  async #replay(life: Life, start: StartingState): Promise<void> {
    const { frontUrls, state, mail } = this.#run;
    const context = {
      url: frontUrls[0] as string,
      mail: mail.mailbox,
      calls: () => Object.values(this.#run.hostRequests).flat(),
      settle: () => sleep(life, REPLAY_PAUSE_MS),
      sleep: (ms: number) => sleep(life, ms),
    };
    if (this.beforeReplay !== undefined) await this.beforeReplay();
    this.replayFailures = await this.#program.recording?.program?.replayTo(start, state, context);
  }

  #note(line: string, response: Promise<Response>): void {
    const last = { line, ending: 'got no answer' };
    this.#last = last;
    const describe = async (answer: Response): Promise<void> => {
      last.ending = `got status ${answer.status}`;
      // The body of a success may hold a token.
      const body = answer.status < 400 ? '' : await answer.clone().text();
      if (body !== '') last.ending += `: ${oneLine(body, LONGEST_ANSWER)}`;
    };
    response.then(describe).catch((error: unknown) => {
      last.ending = `failed with ${codeOf(error)}`;
    });
  }

  #circumstances(): readonly string[] {
    const { complaints } = this.#run;
    return [
      this.#last === null ? 'It had sent no request with `fetch`.' : `Its last request, ${this.#last.line}, ${this.#last.ending}`,
      complaints.describeFailedConnections() ?? [],
      complaints.last === null ? [] : `The last error that a process printed: ${complaints.last}`,
    ].flat();
  }
}

export const prepareFailed = (how: string): LightconeError => new LightconeError('LC_USAGE', `\`prepare\` failed: ${how}`);
