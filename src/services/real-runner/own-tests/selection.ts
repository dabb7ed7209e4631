/** Chooses the operations among the requests of the tests: the first that writes on each route, a few that do something else, and their rivals. */
import { getOrCreate } from '../../../base/core/index.ts';
import { MOST_CHANGES } from '../../database-changes/index.ts';
import {
  camelCase,
  type Effect,
  type Entry,
  isReading,
  nameOfRequest,
  Roles,
  refusalOf,
  singular,
  splitWords,
} from '../../recording/index.ts';
import { listed } from '../limits.ts';
import type { TestName } from './messages.ts';
import { keyOfTest } from './request-queue.ts';
import { matchesRoute } from './routes.ts';
import { keyOfEffect } from './writes.ts';

/** Further operations of a route: with other tables, and only with other statements. */
const MOST_FURTHER = 2;
/** A request that is refused in such a way would be refused without its predecessor too. */
const UNRELATED_STATUS = /^(0|40[134]|5..)$/;
/** Tests of one file may build on each other, so its latest operations are partners too. */
const PARTNERS_FROM_FILE = 2;

const OMISSIONS = {
  bulk: `which wrote more than ${MOST_CHANGES.toLocaleString('en-US')} rows`,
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
  /** Without their values. */
  readonly statements: readonly string[];
  /** Those of the statements that write rows. */
  readonly rowWrites: readonly string[];
  readonly readTables: readonly string[];
  readonly isRolledBack: boolean;
  /** As the servers have counted them. */
  readonly writtenRows?: number;
}

export interface TestOperation extends SeenRequest {
  readonly name: string;
  /** The operations whose routes its test has used before it. */
  readonly partners: readonly string[];
  /** Present for a rival: the request just before it on its route, which is undone for their race. The `entry` has that request's result. */
  readonly winner?: TestOperation;
}

interface Route {
  readonly label: string;
  readonly operations: TestOperation[];
  readonly omissions: Set<keyof typeof OMISSIONS>;
  /** Why operations were added after the first. */
  readonly additions: ('table' | 'statement' | 'rival' | 'refused rival')[];
  hasFurtherWrites?: boolean;
}

const writes = ({ entry }: SeenRequest, effect: Effect): boolean => entry.effects.map(keyOfEffect).includes(keyOfEffect(effect));

/** Supertest listens on another port for each request. */
const contentOf = ({ path, headers, body }: Entry['request']): string =>
  JSON.stringify([path, headers.filter(([name]) => name !== 'host'), body]);

const withPattern = (request: Entry['request'], pattern: string): Entry['request'] => ({
  ...request,
  path: request.path.replace(/^[^?]*/, () => pattern),
});

function isOfSameRoute({ pattern, entry }: SeenRequest, request: Entry['request']): boolean {
  const kindOf = (each: Entry['request']): string => `${each.method} ${nameOfRequest(withPattern(each, pattern))}`;
  return matchesRoute(pattern, request.path) && kindOf(entry.request) === kindOf(request);
}

/** A further operation of a route is named after its new table, since a number would shift the names of other routes. */
function proposeName({ request, effects = [] }: Entry, firstName: string | undefined, table?: string): string | undefined {
  if (firstName !== undefined)
    return camelCase([...splitWords(firstName), ...(table === undefined ? ['variant'] : ['with', ...splitWords(table).map(singular)])]);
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
  /** The latest request that has written, under the name of its operation. */
  #latest: { readonly route: Route; readonly request: TestOperation } | undefined;
  /** The entries of the recording whose names no operation has got yet. */
  readonly #unclaimed: Set<Entry>;

  /** `saved` are the entries of the recording, whose names the operations keep. */
  constructor(takenNames: readonly string[], saved: readonly Entry[] = []) {
    this.#roles = new Roles(takenNames);
    this.#unclaimed = new Set(saved);
  }

  /** The name that the request has in the recording, or else `proposed`. */
  #claimName(seen: SeenRequest, proposed: string | undefined, role: 'first' | 'further' | 'rival'): string | undefined {
    const effectsOf = ({ effects = [] }: Entry): string => String(effects.map(keyOfEffect).sort());
    const ofOtherRole = role === 'rival' ? /Variant\d*$/ : /Rival\d*$/;
    const ofRoute = [...this.#unclaimed].filter(({ request, name = '' }) => !ofOtherRole.test(name) && isOfSameRoute(seen, request));
    const usual = proposed ?? nameOfRequest(withPattern(seen.entry.request, seen.pattern));
    const saved =
      ofRoute.find(({ name }) => name === usual) ??
      ofRoute.find((entry) => effectsOf(entry) === effectsOf(seen.entry)) ??
      (role === 'first' ? ofRoute.find(({ request }) => request.path === seen.pattern) : undefined);
    if (saved !== undefined) this.#unclaimed.delete(saved);
    return saved?.name ?? proposed;
  }

  #partnersIn(test: TestName): readonly string[] {
    const ofFile = [...this.#uses].filter(([, { file }]) => file === test.file);
    return ofFile.flatMap(([name, user], i) =>
      keyOfTest(user) === keyOfTest(test) || i >= ofFile.length - PARTNERS_FROM_FILE ? name : [],
    );
  }

  #omissionOf({ entry: { request, response, effects }, isRolledBack, writtenRows = 0 }: SeenRequest): keyof typeof OMISSIONS | null {
    if (writtenRows > MOST_CHANGES) return 'bulk';
    if (response.status === 0) return 'unanswered';
    if (refusalOf(request, response) !== null) return 'refused';
    return isRolledBack ? 'rolled-back' : effects.length === 0 ? 'unchanged' : null;
  }

  /** Such as the vote of a second user, or the request for a seat that has just been taken. */
  #addRival(seen: SeenRequest, route: Route, kind: 'rival' | 'refused rival'): TestOperation | undefined {
    const [winner, { request, response }] = [this.#latest?.route === route ? this.#latest.request : undefined, seen.entry];
    if (winner === undefined || keyOfTest(winner.test) !== keyOfTest(seen.test) || route.additions.includes(kind)) return undefined;
    const dependsOnWinner = winner.entry.effects.some(({ place }) => seen.readTables.includes(place));
    const isOther = contentOf(request) !== contentOf(winner.entry.request);
    if (!dependsOnWinner || !isOther || isReading(request) || UNRELATED_STATUS.test(String(response.status))) return undefined;
    const entry = { ...winner.entry, request, name: this.#claimName(winner, `${winner.name}Rival`, 'rival') };
    const rival = { ...seen, entry, rowWrites: winner.rowWrites, name: this.#roles.add(entry).name, partners: [winner.name], winner };
    route.additions.push(kind);
    this.#candidates.set(rival, entry);
    return rival;
  }

  /** Returns the request as an operation, if it is a new one. */
  add(seen: SeenRequest): TestOperation | undefined {
    this.requestCount++;
    const { entry, pattern, test } = seen;
    const omission = this.#omissionOf(seen);
    const hasWritten = omission === 'rolled-back' || omission === 'bulk';
    if (omission !== null && !hasWritten && isReading(entry.request)) return undefined;
    const general = { ...entry, request: withPattern(entry.request, pattern) };
    const label = `${entry.request.method} ${pattern}`;
    const route = getOrCreate(
      this.#routes,
      `${label} ${nameOfRequest(general.request)}`,
      (): Route => ({ label, operations: [], omissions: new Set(), additions: [] }),
    );
    if (omission !== null) {
      route.omissions.add(omission);
      return hasWritten ? undefined : this.#addRival(seen, route, 'refused rival');
    }
    const { operations, additions } = route;
    // Mail and outside calls are often late work of an earlier request.
    const further = entry.effects.find((effect) => effect.kind !== 'call' && !operations.some((each) => writes(each, effect)));
    const alike = operations.find(({ statements }) => seen.statements.every((statement) => statements.includes(statement)));
    const [writesMore, kind] = [alike === undefined || further !== undefined, further === undefined ? 'statement' : 'table'] as const;
    let added: TestOperation | undefined;
    if (writesMore && additions.filter((each) => each === kind).length < MOST_FURTHER) {
      if (operations.length > 0) additions.push(kind);
      general.name = this.#claimName(
        seen,
        proposeName(general, operations[0]?.name, further?.place),
        operations.length === 0 ? 'first' : 'further',
      );
      added = { ...seen, name: this.#roles.add(general).name, partners: this.#partnersIn(test) };
      operations.push(added);
      this.#candidates.set(added, general);
    } else route.hasFurtherWrites ||= writesMore;
    const operation = added ?? alike ?? (operations[0] as TestOperation);
    const rival = this.#addRival(seen, route, 'rival');
    this.#latest = { route, request: { ...operation, ...seen } };
    this.operationOfKey.set(seen.key, operation);
    this.#uses.delete(operation.name);
    this.#uses.set(operation.name, test);
    return added !== undefined && this.#roles.isOperation(general) ? added : rival;
  }

  /** Whether an operation stands for this request of an earlier run. */
  covers(request: Entry['request']): boolean {
    return this.operations.some((operation) => isOfSameRoute(operation, request));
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
      if (operations.length === 0 || omissions.has('bulk'))
        return Object.entries(OMISSIONS).find(([kind]) => omissions.has(kind as keyof typeof OMISSIONS))?.[1];
      if (!operations.some((operation) => chosen.has(operation))) return 'which read, and write only caches or what other reads write too';
      return hasFurtherWrites ? 'where they send other statements than the requests that were chosen' : undefined;
    };
    const labels = new Map<string | undefined, Set<string>>();
    for (const route of this.#routes.values()) getOrCreate(labels, reasonOf(route), () => new Set()).add(route.label);
    return [...labels].flatMap(([reason, each]) => (reason === undefined ? [] : `the requests ${listed(each)}, ${reason}`));
  }
}
