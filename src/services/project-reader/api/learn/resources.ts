/** Makes the resources whose ids a request needs: with the endpoint that creates them, or else from a list or the database. */

import { camelCase, flatten, isParameter, namedSegments, singular, splitPath, splitWords } from '../../../recording/index.ts';
import { asObject, listScalars } from '../source/json.ts';
import type { Endpoint } from '../source/source.ts';
import { type Expression, listExpressions, reference } from '../workflow/expressions.ts';
import type { Capture, Step } from '../workflow/workflow.ts';
import { findResource, listIdKeys } from './answers.ts';
import type { Database } from './database.ts';
import { concernsAccount, destroys, isRegistration, resetsService, routeOf } from './roles.ts';
import type { Exchange, Trial } from './trial.ts';

/** Learns an endpoint, unless that is done or under way. Returns its successful exchange, or null. */
export type Learn = (endpoint: Endpoint) => Promise<Exchange | null>;

export interface Need {
  /** What the id is of: singular, in lower case and without separators. */
  readonly noun: string;
  /** The path before the parameter, if the id goes into a path. */
  readonly prefix: string | null;
  readonly fieldName: string;
  readonly consumer: Endpoint;
}

const VERB = /^(create|add|new|store|save|make|update|edit|delete|remove|get|show|find|by|all|list|id)$/;

/** `/createPost` and `/posts` both give `post`. Empty for a mere verb. */
export const nounOf = (segment: string): string =>
  singular(
    splitWords(segment)
      .filter((word) => !VERB.test(word))
      .join(''),
  );

export const listNouns = (path: string): string[] => namedSegments(path).map(nounOf).filter(Boolean);

/** How likely the endpoint is the collection of the resource. Zero: not at all. */
function rate({ path }: Endpoint, { noun, prefix, consumer }: Need): number {
  const nouns = listNouns(path);
  const isPrefix = prefix !== null && routeOf(prefix) === routeOf(path);
  const segments = splitPath(path);
  const takesSuchId = segments.some(
    (segment, index) => isParameter(segment) && (nounOf(segment) || nounOf(segments[index - 1] ?? '')) === noun,
  );
  if (takesSuchId && !isPrefix) return 0;
  const last = nouns.at(-1) ?? '';
  const isSimilar = last.length > 2 && (noun.endsWith(last) || last.endsWith(noun));
  const likeness =
    (last === noun || (isPrefix && nouns.includes(noun)) ? 50 : 0) + (isPrefix ? 40 : 0) ||
    (isSimilar ? 20 : nouns.at(-2) === noun ? 10 : 0);
  const own = splitPath(consumer.path);
  const shared = segments.findIndex((segment, index) => segment !== own[index]);
  return likeness === 0 ? 0 : likeness + (shared === -1 ? segments.length : shared) - segments.length / 10;
}

export class Resources {
  readonly #trial: Trial;
  readonly #database: Database;
  readonly #learn: Learn;
  /** The fixture that each endpoint gives, by the endpoint's name. Null: its answer shows no resource. */
  readonly #byEndpoint = new Map<string, string | null>();

  constructor(trial: Trial, database: Database, learn: Learn) {
    this.#trial = trial;
    this.#database = database;
    this.#learn = learn;
  }

  fixtureOf(endpoint: Endpoint): string | null {
    return this.#byEndpoint.get(endpoint.name) ?? null;
  }

  /** A noun has lost the boundaries between its words, which a path still shows. */
  #claimName(noun: string): string {
    const segment = this.#trial.source.endpoints.flatMap(({ path }) => namedSegments(path)).find((one) => singular(flatten(one)) === noun);
    return this.#trial.claimName(singular(camelCase(splitWords(segment ?? (noun || 'resource')))));
  }

  #rank(method: 'POST' | 'GET', need: Need): Endpoint[] {
    const isUsable = (one: Endpoint) =>
      one !== need.consumer && !resetsService(one) && !concernsAccount(one) && !destroys(one) && !isRegistration(one);
    const rated = this.#trial.source.endpoints
      .filter((one) => one.method === method && isUsable(one))
      .map((one) => [one, rate(one, need)] as const);
    return rated
      .filter(([, score]) => score > 0)
      .sort((a, b) => b[1] - a[1])
      .slice(0, 3)
      .map(([endpoint]) => endpoint);
  }

  /** Defines a fixture whose value the last of the exchanges has. */
  #keep(
    noun: string,
    exchanges: readonly Exchange[],
    selection: Omit<Extract<Capture, { from: 'body' }>, 'into' | 'from'>,
    value: unknown,
  ): string {
    const name = this.#claimName(noun);
    const captures: Capture[] = [{ into: reference(name), from: 'body', ...selection }];
    const steps = exchanges.map(
      ({ call }, index): Step => ({ kind: 'call', call, captures: index === exchanges.length - 1 ? captures : [] }),
    );
    const [{ call }] = exchanges as [Exchange];
    this.#trial.define({ name, kind: call.method === 'GET' ? 'lookup' : 'resource', steps, owner: call.actor?.root ?? null }, value);
    return name;
  }

  #listSent({ call, scope }: Exchange): { readonly expression: Expression; readonly value: unknown }[] {
    const { interpreter } = this.#trial;
    const fields = listExpressions(call.body, 'object').flatMap((body) =>
      body.fields.flatMap(([, field]) => (field.kind === 'object' ? field.fields.map(([, inner]) => inner) : field)),
    );
    return fields.map((expression) => ({ expression, value: interpreter.evaluate(expression, interpreter.scopeOf(call, scope)) }));
  }

  /** For a create that does not answer with the id: finds the new resource in the list. */
  async #keepFromList(created: Exchange, need: Need): Promise<string | null> {
    const sent = this.#listSent(created).filter(({ expression }) => expression.kind === 'text');
    for (const list of this.#rank('GET', need)) {
      const learned = await this.#learn(list);
      const listed = learned === null ? null : await this.#trial.send({ ...learned.call, actor: created.call.actor ?? learned.call.actor });
      const found = findResource(
        listed?.answer.body,
        need.noun,
        sent.map(({ value }) => value),
      );
      if (listed === null || found === undefined) continue;
      const echo = listScalars(found.value).find(({ path, value }) => path.length === 1 && sent.some((one) => one.value === value));
      const value = sent.find((one) => one.value === echo?.value)?.expression;
      const isItem = typeof found.path.at(-1) === 'number';
      const selection = echo && value && isItem ? { path: found.path.slice(0, -1), where: { key: echo.key, value } } : { path: found.path };
      return this.#keep(need.noun, [created, listed], selection, found.value);
    }
    return null;
  }

  #keepFromLocation(created: Exchange, noun: string): string | null {
    const pattern = '([^/?]+)/?(?:\\?|$)';
    const id = new RegExp(pattern).exec(created.answer.headers.get('location') ?? '')?.[1];
    if (id === undefined) return null;
    const name = this.#claimName(noun);
    const steps: Step[] = [
      { kind: 'set', into: reference(name), value: { kind: 'object', fields: [] } },
      { kind: 'call', call: created.call, captures: [{ into: reference(name, 'id'), from: 'header', name: 'location', pattern }] },
    ];
    this.#trial.define({ name, kind: 'resource', steps, owner: created.call.actor?.root ?? null }, { id });
    return name;
  }

  async #keepAnswer(endpoint: Endpoint, need: Need): Promise<string | null> {
    const exchange = await this.#learn(endpoint);
    if (exchange === null) return null;
    if (this.#byEndpoint.has(endpoint.name)) return this.#byEndpoint.get(endpoint.name) ?? null;
    const found = findResource(
      exchange.answer.body,
      need.noun,
      this.#listSent(exchange).map(({ value }) => value),
    );
    let name = found === undefined ? null : this.#keep(need.noun, [exchange], { path: found.path }, found.value);
    if (endpoint.method !== 'GET') name ??= this.#keepFromLocation(exchange, need.noun) ?? (await this.#keepFromList(exchange, need));
    this.#byEndpoint.set(endpoint.name, name);
    return name;
  }

  async #keepRow(noun: string): Promise<string | null> {
    const key = `table ${noun}`;
    if (this.#byEndpoint.has(key)) return this.#byEndpoint.get(key) ?? null;
    this.#byEndpoint.set(key, null);
    if ((await this.#database.proposeRowLookup(noun, reference(noun))) === null) return null;
    const name = this.#claimName(noun);
    const step = (await this.#database.proposeRowLookup(noun, reference(name))) as Step;
    const insert = await this.#database.proposeFirstRow(noun);
    for (const steps of insert === null ? [[step]] : [[step], [insert, step]]) {
      this.#trial.define({ name, kind: 'lookup', steps, owner: null });
      if ((await this.#trial.provide(reference(name))) !== null) continue;
      this.#byEndpoint.set(key, name);
      break;
    }
    return this.#byEndpoint.get(key) ?? null;
  }

  /** The values that may be the id, the likeliest first. */
  async find(need: Need): Promise<Expression[]> {
    let name: string | null = null;
    for (const endpoint of [...this.#rank('POST', need), ...this.#rank('GET', need)]) name ??= await this.#keepAnswer(endpoint, need);
    name ??= await this.#keepRow(need.noun);
    if (name === null) return [];
    const keys = listIdKeys(asObject(this.#trial.interpreter.state[name]), need.noun, need.fieldName);
    return keys.slice(0, 2).map((key) => reference(name, key));
  }
}
