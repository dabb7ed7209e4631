/** Calls the functions of a user's cluster. They may throw or hang, and their errors may contain passwords. */
import { inspect } from 'node:util';
import { LightconeError } from '../../../base/core/index.ts';
import { within } from '../../../base/node/timeout.ts';
import { codeOf } from '../system/deadlines.ts';
import { pause } from '../system/pause.ts';

/** A field of a plain target or a method of a subclass, with the name that messages use for it. */
export interface UserFunction {
  readonly name: string;
  call(...args: unknown[]): unknown;
}

export type Role = 'write' | 'read' | 'partition' | 'heal' | 'elect' | 'lie' | 'stopLying' | 'consensus';

export type UserFunctions = { readonly [R in Role]?: UserFunction };

export type Hide = (text: string) => string;

/** What the parts of a user's cluster share. */
export interface UserContext {
  readonly functions: UserFunctions;
  /** The user's name of each node, by the name in reports. */
  readonly addresses: ReadonlyMap<string, string>;
  readonly hide: Hide;
  readonly signal: AbortSignal;
  /** The time for one election or one attempt at consensus. */
  readonly protocolTimeoutMs: number;
}

const times = { faultMs: 30_000, pendingMs: 5000, retryMs: 200 } as const;
const UNDO_ATTEMPTS = 3;

export const addressesOf = ({ addresses }: UserContext, nodes: readonly string[]): string[] =>
  nodes.map((node) => addresses.get(node) as string);

/** Returns the name in reports, or undefined if this is not the address of a node. */
export const nodeAt = ({ addresses }: UserContext, address: unknown): string | undefined =>
  [...addresses].find(([, known]) => known === address)?.[0];

export const shown = (value: unknown, hide: Hide): string =>
  hide(inspect(value, { depth: 0, breakLength: Number.POSITIVE_INFINITY })).slice(0, 80);

/** Secrets are hidden before the text is shortened, which could cut one in two. */
export function messageOf(error: unknown, hide: Hide): string {
  if (!(error instanceof Error)) return shown(error, hide);
  const cause = error.cause instanceof Error ? ` (${hide(error.cause.message)})` : '';
  return `${hide(error.message).split('\n')[0] || hide(codeOf(error))}${cause}`.slice(0, 200);
}

const timeoutError = (ms: number): Error => Object.assign(new Error(`no answer within ${ms} ms`), { code: 'LC_TIMEOUT' });

/** Calls a function of the user. Rejects if it throws or takes longer than `ms`. */
export function call(work: () => unknown, ms: number): Promise<unknown> {
  return within((async () => work())(), ms, () => Promise.reject(timeoutError(ms)));
}

/** Like `call`, but also rejects as soon as the signal is aborted. */
export function callUntilAborted(work: () => unknown, ms: number, signal: AbortSignal): Promise<unknown> {
  const over = new AbortController();
  const limit = pause(ms, AbortSignal.any([signal, over.signal])).then(() => {
    throw signal.aborted ? new Error('the test was aborted') : timeoutError(ms);
  });
  return Promise.race([(async () => work())(), limit]).finally(() => over.abort());
}

/** A fault that one function of the user begins and another ends. Call `end` after every `begin`, also after one that failed. */
export class UserFault {
  readonly #context: UserContext;
  /** A call of `begin` that has not returned. It may still cause the fault after `end`. */
  #pending: Promise<unknown> | null = null;

  constructor(context: UserContext) {
    this.#context = context;
  }

  /** Returns the reason if the fault is not in force. */
  begin(cause: UserFunction, ...args: unknown[]): Promise<string | null> {
    const pending = (async () => cause.call(...args))().finally(() => {
      if (this.#pending === pending) this.#pending = null;
    });
    this.#pending = pending;
    return callUntilAborted(() => pending, times.faultMs, this.#context.signal).then(
      () => null,
      (error) => `\`${cause.name}\` failed: ${messageOf(error, this.#context.hide)}`,
    );
  }

  /** Throws LC_ENVIRONMENT with `consequence` if the fault may still be in force. */
  async end(undo: UserFunction, consequence: string, ...args: unknown[]): Promise<void> {
    const attemptUndo = (): Promise<unknown> => call(() => undo.call(...args), times.faultMs);
    // Wait briefly for a pending `begin`, and undo once more if it returns later.
    await call(() => this.#pending, times.pendingMs).catch(() => undefined);
    this.#pending?.then(attemptUndo, attemptUndo).catch(() => undefined);
    for (let attempt = 1; ; attempt++) {
      try {
        return void (await attemptUndo());
      } catch (error) {
        const sentence = `\`${undo.name}\` failed ${attempt} times: ${messageOf(error, this.#context.hide)}; ${consequence}, so repair it by hand`;
        // The error is not kept as the cause, because Node.js prints causes and it may hold a password.
        if (attempt === UNDO_ATTEMPTS) throw new LightconeError('LC_ENVIRONMENT', sentence);
        await pause(times.retryMs, new AbortController().signal);
      }
    }
  }
}
