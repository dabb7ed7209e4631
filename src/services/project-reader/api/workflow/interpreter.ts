/** Runs the steps of a workflow against the live service, as the rendered code will. */
import { parseJson } from '../../../../base/core/index.ts';
import { type Client, createClient, type Mail } from '../../../experiments/index.ts';
import { asArray, asObject, type Fields, valueAt } from '../source/json.ts';
import type { SeededAccount } from '../source/source.ts';
import { ACCOUNT, type Expression, type Reference } from './expressions.ts';
import { FUNCTIONS } from './functions.ts';
import { type Call, type Capture, MADE_UP_PASSWORD, MAIL_WAIT_MS, type Routines, type Step } from './workflow.ts';

export type ReceivedMail = Pick<Mail, 'to' | 'text' | 'html' | 'links'>;

/** The service under trial, as the context of `prepare` has it. Give `sql` and `mongodb` only if the program has such a database. */
export interface LiveService {
  readonly url: string;
  readonly mail: readonly ReceivedMail[];
  readonly sql?: ((text: string, values?: readonly unknown[]) => Promise<readonly Fields[]>) | undefined;
  readonly mongodb?: ((command: Fields) => Promise<readonly Fields[]>) | undefined;
  readonly accounts: readonly SeededAccount[];
  /** The paths in the project's source that look like those of a login or a registration. */
  readonly accountRoutes?: readonly string[];
  /** The roles that the project's source names, the highest first. */
  readonly roleNames?: readonly string[];
  /** Returns what the service has printed since the last call. */
  readonly takeLog?: () => string;
  /** How long rate limits may make the trial wait in all. The default suits simulated time. */
  readonly mostWaitedMs?: number;
  /** By default `setTimeout`, which costs nothing in simulated time. */
  readonly sleep?: (ms: number) => Promise<void>;
}

export interface Answer {
  readonly ok: boolean;
  /** Null if there was no response: `text` then says why. */
  readonly status: number | null;
  readonly headers: Headers;
  readonly text: string;
  /** Undefined unless the text is JSON. */
  readonly body: unknown;
  /** The error that the service printed meanwhile, if it failed without saying why. */
  readonly logged?: string;
}

export interface Scope {
  /** The value of `round` and `id`. */
  readonly number: number;
  /** The copy of each pair. */
  readonly copy: 0 | 1;
  account?: unknown;
}

/** A step of a fixture did not work. */
export class StepFailure extends Error {
  readonly answer: Answer;

  constructor(answer: Answer) {
    super(answer.text);
    this.answer = answer;
  }
}

/** Within the simulation, `process.env` is that of the simulated client. */
const SHELL_VARIABLES = process.env;
const TIMEOUT_MS = 10_000;
const RESTART_WAIT_MS = 2000;
/** The waits after successive answers with status 429, if they have no Retry-After. */
const RATE_LIMIT_WAITS_MS = [61_000, 840_000];
/** A trial run may last an hour of simulated time. */
const MAX_WAITED_MS = 2_700_000;

export const noAnswer = (text: string): Answer => ({ ok: false, status: null, headers: new Headers(), text, body: undefined });

export const mailText = ({ links, text, html }: ReceivedMail): string => [...links, text, html].join(' ');

/** The first error in a log, without its stack trace and without the statement that Knex puts before it. */
function findError(log: string): string | undefined {
  const lines = log.replace(/\p{Cc}\[[\d;]*m/gu, '').split('\n');
  const start = lines.findIndex((line) => /error|exception|violat|invalid|cannot/i.test(line));
  if (start < 0) return undefined;
  const end = lines.findIndex((line, i) => i > start && /^\s+at /.test(line));
  const message = lines.slice(start, end < 0 ? start + 1 : end).join('\n');
  return message.replace(/\b(insert into|update|select|delete from) ["`*].* - /is, '').slice(-1000);
}

function firstGroup(pattern: string, text: string): string {
  const found = new RegExp(pattern).exec(text)?.[1];
  if (found === undefined) throw new StepFailure(noAnswer(`nothing matches /${pattern}/`));
  return decodeURIComponent(found);
}

/** Some services refuse with status 200. */
const refusesInBody = ({ isGraphql }: Call, body: Fields): boolean =>
  body.success === false || (isGraphql === true && body.errors !== undefined);

function encodeBody({ encoding }: NonNullable<Call['body']>, value: unknown): unknown {
  if (encoding === 'json' || encoding === 'raw') return value;
  const form = encoding === 'form' ? new URLSearchParams() : new FormData();
  for (const [name, field] of Object.entries(asObject(value))) for (const item of [field].flat()) form.append(name, item as string);
  return form;
}

export class Interpreter {
  service: LiveService;
  routines: Routines = { register: [], logIn: [] };
  state: Record<string, unknown> = {};
  readonly pairs = new Set<string>();
  /** How long rate limits have made it wait in all. */
  waitedMs = 0;
  /** A request has got past a 429 by waiting. */
  isRateLimited = false;
  #restartWaits = 60;
  readonly #clients: Client[] = [];

  constructor(service: LiveService) {
    this.service = service;
  }

  /** Goes on in a run whose service has seen none of the earlier requests. */
  moveTo(service: LiveService): void {
    this.service = service;
    this.state = {};
    this.pairs.clear();
    this.waitedMs = 0;
  }

  /** Whether the service has given this cookie to some account. */
  hasCookie(name: string): boolean {
    return this.#clients.some((client) => client.cookie(name) !== undefined);
  }

  sleep(ms: number): Promise<void> {
    return this.service.sleep?.(ms) ?? new Promise((resolve) => setTimeout(resolve, ms));
  }

  /** Returns false, without waiting, if no time is left for that. */
  async waitForLimit(ms: number): Promise<boolean> {
    if (this.waitedMs + ms > (this.service.mostWaitedMs ?? MAX_WAITED_MS)) return false;
    this.waitedMs += ms;
    await this.sleep(ms);
    return true;
  }

  #locate({ root, path }: Reference, scope: Scope): { readonly holder: object; readonly path: Reference['path'] } {
    if (root === ACCOUNT) return { holder: scope, path: [ACCOUNT, ...path] };
    return { holder: this.state, path: [root, ...(this.pairs.has(root) ? [scope.copy] : []), ...path] };
  }

  #assign(into: Reference, value: unknown, scope: Scope): void {
    if (value === undefined) throw new StepFailure(noAnswer(`the answer has no value for ${into.root}`));
    const { holder, path } = this.#locate(into, scope);
    Reflect.set(valueAt(holder, path.slice(0, -1)) as object, path.at(-1) as string, value);
  }

  evaluate(expression: Expression, scope: Scope): unknown {
    switch (expression.kind) {
      case 'literal':
        return expression.value;
      case 'text':
        return expression.parts.map((part) => String(this.evaluate(part, scope))).join('');
      case 'object':
        return Object.fromEntries(expression.fields.map(([name, value]) => [name, this.evaluate(value, scope)]));
      case 'list':
        return expression.items.map((item) => this.evaluate(item, scope));
      case 'variable':
        return scope.number;
      case 'password':
        return MADE_UP_PASSWORD;
      case 'randomKey':
        return crypto.randomUUID();
      case 'cookie':
        return (asObject(scope.account).client as Client | undefined)?.cookie(expression.name);
      case 'environment':
        return SHELL_VARIABLES[expression.name];
      case 'function':
        return FUNCTIONS[expression.name](this.evaluate(expression.argument, scope));
      case 'reference': {
        const { holder, path } = this.#locate(expression, scope);
        return valueAt(holder, path);
      }
    }
  }

  /** The scope inside a request: its account is the actor. */
  scopeOf({ actor }: Call, outer: Scope): Scope {
    return { ...outer, account: actor === null ? undefined : this.evaluate(actor, outer) };
  }

  async #sendOnce(call: Call, outer: Scope, redirect: 'follow' | 'manual'): Promise<Answer> {
    const scope = this.scopeOf(call, outer);
    try {
      const client = (asObject(scope.account).client as Client | undefined) ?? createClient();
      const response = await client.fetch(`${this.service.url}${this.evaluate(call.target, scope)}`, {
        method: call.method,
        headers: this.evaluate({ kind: 'object', fields: call.headers }, scope) as Record<string, string>,
        body: call.body === null ? null : (encodeBody(call.body, this.evaluate(call.body.value, scope)) as string),
        redirect,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      const text = await response.text();
      const body = parseJson(text);
      const ok = response.status < 400 && !refusesInBody(call, asObject(body));
      const { status, headers } = response;
      const logged = findError(this.service.takeLog?.() ?? '');
      const answer = { ok, status, headers, ...(status >= 500 && logged !== undefined && { logged }) };
      if (ok || body === undefined) return { ...answer, text, body };
      // The names in a stack trace would be taken for the words of a complaint.
      const withoutStack = JSON.stringify(body, (key, value) => (/^(stack|stackTrace|trace|frames)$/.test(key) ? undefined : value));
      return { ...answer, text: withoutStack, body: parseJson(withoutStack) };
    } catch (error) {
      const { name, message, cause } = error as Error;
      return noAnswer(
        name === 'TimeoutError' ? `no answer within ${TIMEOUT_MS / 1000} s` : ((cause as Error | undefined)?.message ?? message),
      );
    }
  }

  /** Waits out rate limits, and the restart of a service that an earlier request has crashed. */
  async send(call: Call, scope: Scope, redirect: 'follow' | 'manual' = 'follow'): Promise<Answer> {
    let answer = await this.#sendOnce(call, scope, redirect);
    for (let waits = 0; waits < this.#restartWaits && answer.status === null && answer.text.includes('ECONNREFUSED'); waits++) {
      await this.sleep(RESTART_WAIT_MS);
      answer = await this.#sendOnce(call, scope, redirect);
    }
    // A service that stays down is not waited for again.
    if (answer.text.includes('ECONNREFUSED') && answer.status === null) this.#restartWaits = 0;
    // A read is not worth the long wait, and may answer 429 for other reasons.
    for (const defaultMs of RATE_LIMIT_WAITS_MS.slice(0, redirect === 'manual' ? 1 : undefined)) {
      const askedMs = Number(answer.headers.get('retry-after')) * 1000;
      if (answer.status !== 429 || !(await this.waitForLimit(askedMs > 0 ? askedMs + 1000 : defaultMs))) break;
      answer = await this.#sendOnce(call, scope, redirect);
      this.isRateLimited ||= answer.status !== 429;
    }
    return answer;
  }

  /** `call` is the request that got the answer. */
  capture(capture: Capture, call: Call, answer: Answer, scope: Scope): void {
    if (capture.from !== 'body') {
      const text = capture.from === 'page' ? answer.text : (answer.headers.get(capture.name) ?? '');
      return this.#assign(capture.into, firstGroup(capture.pattern, text), scope);
    }
    const value = valueAt(answer.body, capture.path);
    if (capture.where === undefined) return this.#assign(capture.into, value, scope);
    const { key } = capture.where;
    const wanted = this.evaluate(capture.where.value, this.scopeOf(call, scope));
    const item = asArray(value).find((candidate) => asObject(candidate)[key] === wanted);
    this.#assign(capture.into, item, scope);
  }

  async #query(step: Extract<Step, { kind: 'sql' | 'mongodb' }>, scope: Scope): Promise<void> {
    try {
      if (step.kind === 'mongodb') return void (await this.service.mongodb?.(this.evaluate(step.command, scope) as Fields));
      const values = step.values.map((value) => this.evaluate(value, scope));
      const rows = await this.service.sql?.(step.text, values);
      if (step.into !== undefined) this.#assign(step.into, rows?.[0], scope);
    } catch (error) {
      throw new StepFailure(noAnswer((error as Error).message));
    }
  }

  async #runStep(step: Step, scope: Scope): Promise<void> {
    switch (step.kind) {
      case 'call': {
        const answer = await this.send(step.call, scope);
        if (!answer.ok) throw new StepFailure(answer);
        for (const capture of step.captures) this.capture(capture, step.call, answer, scope);
        return;
      }
      case 'set':
        return this.#assign(step.into, this.evaluate(step.value, scope), scope);
      case 'client':
        this.#clients.push(createClient());
        return this.#assign({ ...step.account, path: [...step.account.path, 'client'] }, this.#clients.at(-1), scope);
      case 'header': {
        const client = asObject(this.evaluate(step.account, scope)).client as Client;
        client.headers[step.name] = String(this.evaluate(step.value, scope));
        return;
      }
      case 'mail': {
        await this.sleep(MAIL_WAIT_MS);
        const address = String(this.evaluate(step.to, scope));
        const texts = this.service.mail.filter(({ to }) => to.includes(address)).map(mailText);
        const latest = texts.findLast((text) => new RegExp(step.pattern).test(text));
        return this.#assign(step.into, firstGroup(step.pattern, latest ?? ''), scope);
      }
      case 'sql':
      case 'mongodb':
        return this.#query(step, scope);
      case 'sleep':
        return this.sleep(step.ms);
      case 'register':
      case 'logIn': {
        const inner: Scope = { ...scope, account: this.evaluate(step.account, scope) };
        for (const innerStep of this.routines[step.kind]) await this.#runStep(innerStep, inner);
        return this.#assign(step.account, inner.account, scope);
      }
    }
  }

  /** Returns the answer at which the steps failed, or null if all worked. */
  async run(steps: readonly Step[], scope: Scope): Promise<Answer | null> {
    try {
      for (const step of steps) await this.#runStep(step, scope);
      return null;
    } catch (error) {
      if (error instanceof StepFailure) return error.answer;
      if (error instanceof URIError) return noAnswer(error.message);
      throw error;
    }
  }
}
