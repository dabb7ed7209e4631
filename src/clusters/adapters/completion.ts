/**
 * The three outcomes of an operation. `fail` means that the operation certainly had no effect, and `info` stands for all
 * other errors. A read without an answer is `fail`, because it changes nothing.
 */
import type { Value } from '../../base/core/index.ts';
import type { Completion, Operation } from '../../verdicts/workloads/index.ts';

export const ok = (value?: Value, revision?: number): Completion => ({
  outcome: 'ok',
  ...(value === undefined ? {} : { value }),
  ...(revision === undefined ? {} : { revision }),
});

/** A failed operation. Without a code it is an answer: the comparison did not hold. */
export const failed = (code?: string): Completion => ({ outcome: 'fail', ...(code === undefined ? {} : { code }) });
export const unknown = (code: string): Completion => ({ outcome: 'info', code });

/** An exchange without an answer. `sent` is true if at least one byte of the request may have reached the system. */
export class Broken extends Error {
  override readonly name = 'Broken';
  readonly code: string;
  readonly sent: boolean;

  constructor(code: string, sent: boolean) {
    super(code);
    this.code = code;
    this.sent = sent;
  }
}

/** The system answered with an error. `definite` is true if the operation certainly did not and will not take effect. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly code: string;
  readonly definite: boolean;

  constructor(code: string, definite: boolean, message = code) {
    super(message);
    this.code = code;
    this.definite = definite;
  }
}

/** Converts an error to a completion. Unexpected errors are rethrown, because they are bugs in Lightcone. */
export function completionOf(error: unknown, readOnly: boolean): Completion {
  if (error instanceof Broken) return readOnly || !error.sent ? failed(error.code) : unknown(error.code);
  if (error instanceof Refused) return readOnly || error.definite ? failed(error.code) : unknown(error.code);
  throw error;
}

/** The code of a Broken or a Refused. Unexpected errors are rethrown. */
export const failureCode = (error: unknown): string => completionOf(error, true).code ?? 'ERROR';

/** Null if the node does not answer, or refuses. */
export const quietly = <T>(answer: Promise<T>): Promise<T | null> =>
  answer.catch((error: unknown) => {
    completionOf(error, true);
    return null;
  });

const READS = new Set(['read', 'get', 'contains', 'poll']);

/** True when the operation cannot change anything. */
export function isReadOnly({ f, value }: Operation): boolean {
  if (f !== 'txn') return READS.has(f);
  return Array.isArray(value) && value.every((step) => Array.isArray(step) && step[0] === 'r');
}

/** The system's own error text as a code in capitals: `etcdserver: no leader` becomes `NO_LEADER`. */
export function codeOf(message: string): string {
  const words = message.replace(/^\w+: /, '').split(/[^A-Za-z0-9]+/);
  return (
    words
      .filter((word) => word !== '')
      .slice(0, 5)
      .join('_')
      .toUpperCase() || 'ERROR'
  );
}

/** For preparations that do not execute the operation. If they fail, the operation certainly had no effect. */
export async function beforehand<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw new Refused(failureCode(error), true);
  }
}

/** Executes an operation of one function. May throw Broken and Refused. */
export type Perform = (operation: Operation) => Promise<Completion>;

/** The functions of a workload, by name. */
export type Functions = { readonly [f: string]: Perform };

/** Executes an operation with the functions of its workload. Every outcome, including errors, is a completion. */
export async function perform(functions: Functions, operation: Operation): Promise<Completion> {
  const run = Object.hasOwn(functions, operation.f) ? functions[operation.f] : undefined;
  if (run === undefined) return failed('UNSUPPORTED');
  try {
    return await run(operation);
  } catch (error) {
    return completionOf(error, isReadOnly(operation));
  }
}
