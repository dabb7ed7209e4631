/** Chooses the operations among the requests of the tests: the first that writes on each route, and a few that write something else. */
import { getOrCreate } from '../../core/index.ts';
import { type Effect, type Entry, isReading, nameOfRequest, Roles, refusalOf } from '../../recording/index.ts';
import { camelCase, singular, splitWords } from '../../route-words/index.ts';
import { listed } from '../limits.ts';
import type { TestName } from './messages.ts';
import { keyOfTest } from './request-queue.ts';
import { keyOfEffect } from './writes.ts';

const MOST_FOR_ROUTE = 3;
/** Tests of one file may build on each other, so its latest operations are partners too. */
const PARTNERS_FROM_FILE = 2;

const OMISSIONS = {
  'rolled-back': 'whose writes stayed in a transaction that the test rolls back',
  unanswered: 'which got no answer before the next request of the test',
  unchanged: 'which changed no data before their answers',
  refused: 'which were refused in every test',
} as const;

export interface SeenRequest {
  /** That of its `Arrival`. */
  readonly key: string;
  readonly test: TestName;
  readonly pattern: string;
  readonly entry: Entry & { readonly effects: readonly Effect[] };
  readonly isRolledBack: boolean;
}

export interface TestOperation extends SeenRequest {
  readonly name: string;
  /** The operations whose routes its test has used before it. */
  readonly partners: readonly string[];
}

interface Route {
  readonly label: string;
  readonly operations: TestOperation[];
  readonly omissions: Set<keyof typeof OMISSIONS>;
  hasFurtherWrites?: boolean;
}

const writes = ({ entry }: SeenRequest, effect: Effect): boolean => entry.effects.map(keyOfEffect).includes(keyOfEffect(effect));

/** A further operation of a route is named after its new table, since a number would shift the names of other routes. */
function proposeName({ request, effects = [] }: Entry, firstName: string | undefined, table = ''): string | undefined {
  if (firstName !== undefined) return camelCase([...splitWords(firstName), 'with', ...splitWords(table).map(singular)]);
  const name = nameOfRequest(request);
  // The parameter of such a route names the parent of the new row.
  const creates =
    request.method === 'POST' && effects.some(({ kind, place }) => kind === 'insert' && name === camelCase(['update', singular(place)]));
  return creates ? name.replace('update', 'create') : undefined;
}

export class Selection {
  requestCount = 0;
  /** For the key of each writing request, the operation that stands for it. */
  readonly operationOfKey = new Map<string, TestOperation>();
  readonly #roles: Roles;
  readonly #routes = new Map<string, Route>();
  /** Each with the entry by which `Roles` knows it. */
  readonly #candidates = new Map<TestOperation, Entry>();
  /** The test that has last used each operation, the latest last. */
  readonly #uses = new Map<string, TestName>();

  constructor(takenNames: readonly string[]) {
    this.#roles = new Roles(takenNames);
  }

  #partnersIn(test: TestName): readonly string[] {
    const ofFile = [...this.#uses].filter(([, { file }]) => file === test.file);
    return ofFile.flatMap(([name, user], i) =>
      keyOfTest(user) === keyOfTest(test) || i >= ofFile.length - PARTNERS_FROM_FILE ? name : [],
    );
  }

  #omissionOf({ entry: { request, response, effects }, isRolledBack }: SeenRequest): keyof typeof OMISSIONS | null {
    if (response.status === 0) return 'unanswered';
    if (refusalOf(request, response) !== null) return 'refused';
    return isRolledBack ? 'rolled-back' : effects.length === 0 ? 'unchanged' : null;
  }

  /** Returns the request as an operation, if it is a new one. */
  add(seen: SeenRequest): TestOperation | undefined {
    this.requestCount++;
    const { entry, pattern, test } = seen;
    const omission = this.#omissionOf(seen);
    if (omission !== null && omission !== 'rolled-back' && isReading(entry.request)) return undefined;
    const general = { ...entry, request: { ...entry.request, path: entry.request.path.replace(/^[^?]*/, () => pattern) } };
    const label = `${entry.request.method} ${pattern}`;
    const route = getOrCreate(
      this.#routes,
      `${label} ${nameOfRequest(general.request)}`,
      (): Route => ({ label, operations: [], omissions: new Set() }),
    );
    if (omission !== null) return void route.omissions.add(omission);
    const { operations } = route;
    // Mail and outside calls are often late work of an earlier request.
    const further = entry.effects.find((effect) => effect.kind !== 'call' && !operations.some((each) => writes(each, effect)));
    const writesMore = operations.length === 0 || further !== undefined;
    let added: TestOperation | undefined;
    if (writesMore && operations.length < MOST_FOR_ROUTE) {
      general.name = proposeName(general, operations[0]?.name, further?.place);
      added = { ...seen, name: this.#roles.add(general).name, partners: this.#partnersIn(test) };
      operations.push(added);
      this.#candidates.set(added, general);
    } else route.hasFurtherWrites ||= writesMore;
    const operation = operations.find((each) => entry.effects.every((effect) => writes(each, effect))) ?? (operations[0] as TestOperation);
    this.operationOfKey.set(seen.key, operation);
    this.#uses.delete(operation.name);
    this.#uses.set(operation.name, test);
    return added !== undefined && this.#roles.isOperation(general) ? added : undefined;
  }

  /** In the order of the tests. */
  get operations(): readonly TestOperation[] {
    return [...this.#candidates].flatMap(([operation, entry]) => (this.#roles.isOperation(entry) ? operation : []));
  }

  /** The number of requests for which the operations stand. */
  get writingCount(): number {
    const chosen = new Set(this.operations);
    return [...this.operationOfKey.values()].filter((operation) => chosen.has(operation)).length;
  }

  get notTested(): readonly string[] {
    const chosen = new Set(this.operations);
    const reasonOf = ({ operations, omissions, hasFurtherWrites }: Route): string | undefined => {
      if (operations.length === 0) return Object.entries(OMISSIONS).find(([kind]) => omissions.has(kind as keyof typeof OMISSIONS))?.[1];
      if (!operations.some((operation) => chosen.has(operation))) return 'which read, and write only caches or what other reads write too';
      return hasFurtherWrites ? `where they write other tables than in the ${MOST_FOR_ROUTE} requests that were chosen` : undefined;
    };
    const labels = new Map<string | undefined, Set<string>>();
    for (const route of this.#routes.values()) getOrCreate(labels, reasonOf(route), () => new Set()).add(route.label);
    return [...labels].flatMap(([reason, each]) => (reason === undefined ? [] : `the requests ${listed(each)}, ${reason}`));
  }
}
