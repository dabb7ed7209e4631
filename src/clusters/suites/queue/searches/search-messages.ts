/**
 * The subjects and messages of a search on the queue. A search has one description, and many tasks, which are only names
 * such as `seed-17`. What a description or a result holds is left to the caller. Everything from the network is validated.
 */
import { randomBytes } from 'node:crypto';
import { parseJson } from '../../../../base/core/index.ts';
import { resultsOf } from '../large-messages.ts';
import { type Queue, RESULTS, RUNS, runSubject, subjectsOf } from '../queue-streams.ts';
import { sameModule, systemToken } from '../run-order.ts';

/** A result, or why there is none. After an `error` the asking machine may try the task itself. An `abandoned` task hangs or kills. */
const ANSWER_KINDS = ['result', 'error', 'abandoned'] as const;
/** Whether a worker has the same code and servers. */
const PROOF_KINDS = ['joined', 'refused'] as const;

export interface Report {
  readonly kind: (typeof ANSWER_KINDS)[number] | (typeof PROOF_KINDS)[number];
  readonly worker: string;
  /** Empty for `result` and `joined`. */
  readonly reason: string;
}

export interface TaskAnswer extends Report {
  readonly kind: (typeof ANSWER_KINDS)[number];
  readonly task: string;
  readonly content: Uint8Array;
}

/** The name under which workers report their proofs. No task has it. */
export const PROOF = 'proof';
const LONGEST_REASON = 2000;
const ORDER_SUBJECT = /^lightcone\.runs\.(search-module-[0-9a-f]{16}-[0-9a-f]{12})\.[\w-]+\.([\w-]{1,80})$/;

/** The same for every spelling of the program's path. */
export const prefixOfSearches = (program: string): string => `search-${systemToken(program, true)}-`;
/** The id of a search is also the name of its consumer, from which only workers that have given their proof pull. */
export const newSearchId = (program: string): string => prefixOfSearches(program) + randomBytes(6).toString('hex');

/** What a worker offers in its signs of presence. */
export const offerOf = (program: string): string => `simulate ${sameModule(program)}`;

export const orderSubject = (search: string, task: string): string => runSubject(search, 'task', task);
export const ordersOf = (search: string): string => `lightcone.runs.${search}.>`;
/** The owner of the description in the result stream. */
export const aboutOf = (search: string): string => `${search}-about`;
/** The asking machine subscribes to it, so the server knows whether that machine is still connected. */
export const aliveSubject = (search: string): string => `lightcone.searches.${search}`;

/** Null for the subject of anything but a task. */
export function readOrderSubject(subject: string): { readonly search: string; readonly task: string } | null {
  const [, search, task] = ORDER_SUBJECT.exec(subject) ?? [];
  return search === undefined || task === undefined ? null : { search, task };
}

/** Text from another machine must not steer the terminal. */
export const printable = (text: string): string => text.slice(0, LONGEST_REASON).replace(/\p{C}/gu, ' ');

/** Null for a malformed report. */
export function readReport(bytes: Uint8Array): Report | null {
  const { kind, worker, reason } = (parseJson(new TextDecoder().decode(bytes)) ?? {}) as { readonly [field: string]: unknown };
  const known = [...ANSWER_KINDS, ...PROOF_KINDS].find((each) => each === kind);
  if (known === undefined || typeof worker !== 'string' || typeof reason !== 'string') return null;
  return { kind: known, worker: printable(worker), reason: printable(reason) };
}

export async function isDescribed({ manager }: Queue, search: string): Promise<boolean> {
  const subjects = await subjectsOf(manager, RESULTS, resultsOf(aboutOf(search)));
  return [...subjects.keys()].some((subject) => subject.endsWith('.done'));
}

/** The description goes first, so that a worker does not answer a task of a search that is gone. */
export async function removeSearch({ manager }: Queue, search: string): Promise<void> {
  await manager.streams.purge(RESULTS, { filter: resultsOf(aboutOf(search)) });
  await manager.streams.purge(RUNS, { filter: ordersOf(search) });
  await manager.streams.purge(RESULTS, { filter: resultsOf(search) });
  await manager.consumers.delete(RUNS, search).catch((error: unknown) => {
    if (!/not found/i.test(String(error))) throw error;
  });
}
