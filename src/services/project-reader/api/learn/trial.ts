/** The state of learning: the fixtures found so far, and which of them have to be made again before their next use. */

import { claimName } from '../../../recording/index.ts';
import type { ApiSource, Endpoint } from '../source/source.ts';
import { ACCOUNT, type Expression, listRoots, reference } from '../workflow/expressions.ts';
import { type Answer, Interpreter, type LiveService, type Scope } from '../workflow/interpreter.ts';
import type { Call, Step } from '../workflow/workflow.ts';

export interface LearnedFixture {
  readonly name: string;
  /** A token works once. A lookup reads what the seeds have made. */
  readonly kind: 'account' | 'resource' | 'token' | 'lookup';
  readonly steps: readonly Step[];
  /** The account that made it. */
  readonly owner: string | null;
}

/** A request, and what came of it. */
export interface Exchange {
  readonly call: Call;
  readonly scope: Scope;
  readonly answer: Answer;
}

/** The account of most operations. */
export const USER = 'user';
/** The user whom an operation is about, such as the one to follow. */
export const OTHER = 'otherUser';
/** The account of operations that change or end an account or its session. */
export const SPARE = 'spareUser';
/** A client with a CSRF token and no login. */
export const GUEST = 'guest';

/** After this long, a 401 may mean that the token has expired. */
const SHORTEST_LOGIN_MS = 30_000;

export class Trial {
  source: ApiSource;
  readonly interpreter: Interpreter;
  readonly fixtures = new Map<string, LearnedFixture>();
  readonly notes: string[] = [];
  /** The fixtures that an operation has changed since they were made. */
  readonly touched = new Set<string>();
  /** The accounts that a request has been accepted from, if only to be validated. */
  readonly admitted = new Set<string>();
  /** The writes that the search for the base path has carried out. They may work only once. */
  readonly successfulProbes = new Map<Endpoint, Exchange>();
  /** The last request got 401 or 403. */
  wasDenied = false;
  basePath = '';
  readonly #madeAtMs = new Map<string, number>();
  readonly #names = new Set([USER, OTHER, SPARE, GUEST, ACCOUNT]);
  #number = 1000;

  constructor(source: ApiSource, service: LiveService) {
    this.source = source;
    this.interpreter = new Interpreter(service);
  }

  /** A scope whose number no request has had. */
  createScope(account?: unknown): Scope {
    this.#number++;
    return { number: this.#number, copy: 1, account };
  }

  claimName(name: string): string {
    return claimName(name, this.#names);
  }

  valueOf(expression: Expression, account?: unknown): unknown {
    return this.interpreter.evaluate(expression, { number: this.#number, copy: 1, account });
  }

  /** With a `value`, the fixture counts as made. */
  define(fixture: LearnedFixture, value?: unknown): void {
    this.fixtures.set(fixture.name, fixture);
    this.#madeAtMs.delete(fixture.name);
    if (value === undefined) return;
    this.interpreter.state[fixture.name] = value;
    this.#madeAtMs.set(fixture.name, Date.now());
  }

  /** The fixtures that the data needs, each after those that it needs itself. */
  listNeeded(data: unknown, needed = new Set<string>(), visited = new Set<string>()): string[] {
    for (const root of listRoots(data)) {
      if (visited.has(root)) continue;
      visited.add(root);
      this.listNeeded(this.fixtures.get(root)?.steps, needed, visited);
      needed.add(root);
    }
    return [...needed];
  }

  listDependents(name: string): string[] {
    return [...this.fixtures.values()].flatMap((one) => (one.name !== name && this.listNeeded(one.steps).includes(name) ? one.name : []));
  }

  /** The fixture and all that depend on it are made again when they are next needed. */
  discard(name: string): void {
    for (const stale of [name, ...this.listDependents(name)]) {
      this.#madeAtMs.delete(stale);
      this.touched.delete(stale);
    }
  }

  /** Logs the account in again if its token may have expired. Returns whether it did. */
  async #renewLogin(name: string | undefined): Promise<boolean> {
    if (name === undefined || Date.now() - (this.#madeAtMs.get(name) ?? Date.now()) < SHORTEST_LOGIN_MS) return false;
    if (this.interpreter.routines.logIn.length === 0 || name === GUEST) return false;
    this.#madeAtMs.set(name, Date.now());
    return (await this.interpreter.run([{ kind: 'logIn', account: reference(name) }], this.createScope())) === null;
  }

  /** Makes the fixtures that the data needs. Returns the answer at which that failed, or null. */
  async provide(data: unknown): Promise<Answer | null> {
    for (const name of this.listNeeded(data)) {
      const fixture = this.fixtures.get(name);
      if (fixture === undefined || this.#madeAtMs.has(name)) continue;
      let failure = await this.interpreter.run(fixture.steps, this.createScope());
      if (failure?.status === 401 && (await this.#renewLogin(fixture.owner ?? undefined)))
        failure = await this.interpreter.run(fixture.steps, this.createScope());
      // A resource that can exist only once may still be there, and so may the session of a seeded account.
      if (failure !== null && (fixture.kind === 'token' || this.interpreter.state[name] === undefined)) return failure;
      this.#madeAtMs.set(name, Date.now());
      // A second login within the same second gets the same JWT, which some services refuse to store.
      if (fixture.kind === 'account') await this.interpreter.sleep(1000);
    }
    return null;
  }

  async provideDependents(name: string): Promise<void> {
    for (const dependent of this.listDependents(name)) await this.provide(reference(dependent));
  }

  /** `account` is what `ACCOUNT` stands for, while the steps that register and log in are learned. */
  async send(call: Call, account?: unknown): Promise<Exchange> {
    const failure = await this.provide(call);
    const scope = this.createScope(account);
    if (failure !== null) return { call, scope, answer: failure };
    // A read that redirects usually leads to another site's login.
    const redirect = call.method === 'GET' ? 'manual' : 'follow';
    let answer = await this.interpreter.send(call, scope, redirect);
    if ((answer.status === 401 || answer.status === 403) && (await this.#renewLogin(call.actor?.root)))
      answer = await this.interpreter.send(call, scope, redirect);
    this.wasDenied = answer.status === 401 || answer.status === 403;
    if (!this.wasDenied && call.actor !== null) this.admitted.add(call.actor.root);
    return { call, scope, answer };
  }
}
