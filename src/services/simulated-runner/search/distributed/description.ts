/** What the asking machine tells the workers about a search, and the names of its tasks. It holds no code and no content of a file. */
import { parseJson } from '../../../../base/core/index.ts';
import { allProgramFaults, type ProgramFault } from '../../../definition/index.ts';
import type { Facts } from './fingerprint.ts';
import { fields, flag, integerIn, listOf, optional, recordOf, text } from './shapes.ts';

export interface SearchSettings {
  readonly firstSeed: number;
  readonly nodes: number | undefined;
  readonly faults: readonly ProgramFault[] | undefined;
  readonly jitter: boolean;
  readonly keepGoing: boolean;
  readonly strict?: boolean | undefined;
  readonly only: string | undefined;
}

export interface Description {
  readonly settings: SearchSettings;
  readonly facts: Facts;
  /** The labels of the files that the search writes. */
  readonly outputs: readonly string[];
  /** The hash of the first run, which has no faults. */
  readonly firstRun: string;
}

export interface Task {
  readonly kind: 'seed' | 'portion';
  readonly number: number;
}

const LAST_SEED = 2 ** 32 - 1;
const MOST_NODES = 15;

const isDescription = fields<Description>({
  settings: fields<SearchSettings>({
    firstSeed: integerIn(0, LAST_SEED),
    nodes: optional(integerIn(1, MOST_NODES)),
    faults: optional(listOf((kind) => allProgramFaults.includes(kind as ProgramFault))),
    jitter: flag,
    keepGoing: flag,
    strict: optional(flag),
    only: optional(text),
  }),
  facts: recordOf(text),
  outputs: listOf(text),
  firstRun: text,
});

export const writeDescription = (description: Description): Uint8Array => Buffer.from(JSON.stringify(description));

/** Null if it is malformed, or of a version with other fields. */
export function readDescription(bytes: Uint8Array): Description | null {
  const value = parseJson(new TextDecoder().decode(bytes));
  return isDescription(value) ? (value as Description) : null;
}

export const nameOfTask = ({ kind, number }: Task): string => `${kind}-${number}`;

/** Null for any other name. */
export function readTask(name: string): Task | null {
  const [, kind, digits] = /^(seed|portion)-(0|[1-9]\d{0,9})$/.exec(name) ?? [];
  return kind === undefined || Number(digits) > LAST_SEED ? null : { kind: kind as Task['kind'], number: Number(digits) };
}
