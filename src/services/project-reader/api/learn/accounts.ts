/** The accounts of a workflow: how they come to exist, and which of them is an administrator. */

import { camelCase, splitWords } from '../../../recording/index.ts';
import { asObject, type Fields, type Path } from '../source/json.ts';
import type { Endpoint, SeededAccount } from '../source/source.ts';
import { ACCOUNT, type Expression, literal, object, PASSWORD, ROUND, reference, renameRoot, rewrite } from '../workflow/expressions.ts';
import type { Call, Step } from '../workflow/workflow.ts';
import { summarize } from './complaints.ts';
import { learnCsrfSteps } from './csrf.ts';
import type { Database } from './database.ts';
import type { Actor } from './draft.ts';
import { createRead, findAccountId, learnSession, SELF, type Session, tryLogin } from './login.ts';
import { learnConfirmation, type Registration, tryRegistration } from './registration.ts';
import { createsAccount, isLogin, isRegistration, pathWords, showsOwnAccount } from './roles.ts';
import { type Exchange, GUEST, OTHER, SPARE, type Trial, USER } from './trial.ts';
import { createEmail } from './values.ts';

const MAX_SEEDED = 12;
const LOGIN_VARIABLE = 'LIGHTCONE_LOGIN';
const PASSWORD_VARIABLE = 'LIGHTCONE_PASSWORD';

const usersFirst = (a: Endpoint, b: Endpoint): number =>
  Number(pathWords(a).includes(' admin ')) - Number(pathWords(b).includes(' admin '));
const credentials = (login: Expression, password: Expression): Expression => object({ email: login, username: login, password });

export class Accounts {
  /** The endpoints of the routines, and what they answered. */
  readonly exchanges = new Map<Endpoint, Exchange>();
  session: Session | null = null;
  /** Where an account has its id. */
  idPath: Path | null = null;
  /** `SPARE` is only a second session of `USER`, as the seeds have no other login. */
  isSpareShared = false;
  /** Why no account has logged in, as sentences. Null if one has, or if no route logs in. */
  loginFailure: string | null = null;
  readonly #trial: Trial;
  readonly #database: Database;
  #isSpareCreated = false;
  #csrfSteps: readonly Step[] = [];
  #registration: Pick<Registration, 'lookups'> | null = null;
  #privileged: readonly string[] | undefined;
  /** The seeded logins that have become `USER` and `OTHER`, as JSON. */
  readonly #assigned: string[] = [];

  constructor(trial: Trial, database: Database) {
    this.#trial = trial;
    this.#database = database;
  }

  has(name: string): boolean {
    return this.#trial.fixtures.has(name);
  }

  /** `SPARE` is a new account each time, and no seeded one. */
  get canMakeSpare(): boolean {
    return this.canRegister || this.#isSpareCreated;
  }

  get canRegister(): boolean {
    return this.#registration !== null;
  }

  /** The registration needs ids from the database. */
  get hasLookups(): boolean {
    return (this.#registration?.lookups.length ?? 0) > 0;
  }

  get #opening(): Step[] {
    return [{ kind: 'client', account: SELF }, ...this.#csrfSteps];
  }

  async #open(account: Fields): Promise<Fields> {
    await this.#trial.interpreter.run(this.#opening, this.#trial.createScope(account));
    return account;
  }

  #define(name: string, steps: readonly Step[]): void {
    this.#trial.define({ name, kind: 'account', steps, owner: null });
  }

  #signUp(name: string, between: readonly Step[] = []): Step[] {
    const account = reference(name);
    const logIn: Step[] = this.#trial.interpreter.routines.logIn.length === 0 ? [] : [{ kind: 'logIn', account }];
    return [{ kind: 'register', account }, ...between, ...logIn];
  }

  #signIn(name: string, identity: Expression): Step[] {
    return [
      { kind: 'set', into: reference(name), value: identity },
      { kind: 'logIn', account: reference(name) },
    ];
  }

  /** Learns the routine `logIn` with this account. Returns whether the login worked. */
  async #learnLogin(account: Fields, maxRequests: number): Promise<boolean> {
    const trial = this.#trial;
    for (const endpoint of trial.source.endpoints.filter(isLogin).sort(usersFirst).slice(0, 3)) {
      const exchange = await tryLogin(trial, endpoint, await this.#open(account), maxRequests);
      if (exchange.answer.ok || !this.exchanges.has(endpoint)) this.exchanges.set(endpoint, exchange);
      if (!exchange.answer.ok) continue;
      this.session = await learnSession(trial, exchange, 'login');
      // A new session usually has a new CSRF token.
      const renewal = this.session.steps.some((step) => step.kind === 'header' && /srf/.test(step.name)) ? [] : this.#csrfSteps;
      await trial.interpreter.run(renewal, exchange.scope);
      // Logging in has no number of its own.
      const call = rewrite(exchange.call, (part) => (part.kind === 'variable' ? literal(1) : undefined));
      const login: Step = { kind: 'call', call, captures: this.session.captures };
      trial.interpreter.routines = { ...trial.interpreter.routines, logIn: [...this.#opening, login, ...this.session.steps, ...renewal] };
      return true;
    }
    return false;
  }

  /** Learns both routines with a new account. Returns the account, or null. */
  async #learnSignUp(endpoint: Endpoint): Promise<Fields | null> {
    const trial = this.#trial;
    const account = await this.#open({});
    const registration = await tryRegistration(trial, this.#database, endpoint, account);
    const { answer } = registration.exchange;
    if (answer.ok || isRegistration(endpoint)) this.exchanges.set(endpoint, registration.exchange);
    if (!answer.ok) return null;
    if (answer.body !== undefined) Object.assign(account, { registration: answer.body });
    const later = await learnConfirmation(trial, account);
    let isLoggedIn = await this.#learnLogin(account, 6);
    const key = account.email === undefined ? 'username' : 'email';
    const confirmation = later.length > 0 ? null : await this.#database.proposeConfirmation(reference(ACCOUNT, key), account[key]);
    if (confirmation !== null && (await trial.interpreter.run([confirmation], trial.createScope(account))) === null) {
      later.push(confirmation);
      isLoggedIn = await this.#learnLogin(account, 6);
    }
    let captures: Session['captures'] =
      answer.body === undefined ? [] : [{ into: reference(ACCOUNT, 'registration'), from: 'body', path: [] }];
    if (!isLoggedIn) {
      const session = await learnSession(trial, registration.exchange, 'registration');
      if (session.header === null && answer.headers.getSetCookie().length === 0 && trial.source.endpoints.some(isLogin)) return null;
      this.session = session;
      captures = session.captures;
      later.unshift(...session.steps);
    }
    const register: Step[] = [
      registration.identity,
      ...this.#opening,
      ...registration.lookups,
      { kind: 'call', call: registration.call, captures },
      ...later,
    ];
    trial.interpreter.routines = { ...trial.interpreter.routines, register };
    this.#registration = registration;
    return account;
  }

  /** Without a registration, the seeded logins that work become the accounts. */
  async #learnSeeded(): Promise<Fields | null> {
    const trial = this.#trial;
    const working: Expression[] = [];
    let first: Fields | null = null;
    for (const identity of this.#listIdentities()) {
      const account = asObject(trial.valueOf(identity));
      if (account.password === undefined || working.length === 4) continue;
      const works =
        first === null
          ? await this.#learnLogin(account, 3)
          : (await trial.interpreter.run(trial.interpreter.routines.logIn, trial.createScope(account))) === null;
      if (works) working.push(identity);
      if (works) first ??= account;
    }
    const isAdmin = (identity: Expression): boolean => /admin|root/i.test(String(asObject(trial.valueOf(identity)).email));
    const plain = working.filter((identity) => !isAdmin(identity));
    const [user, other] = [...plain, ...working.filter(isAdmin)];
    const spare = plain.slice(0, 3).at(-1) ?? user;
    this.isSpareShared = spare === user;
    this.#assigned.push(...[user, other].map((identity) => JSON.stringify(identity)));
    for (const [name, identity] of [[USER, user] as const, [OTHER, other] as const, [SPARE, spare] as const])
      if (identity !== undefined) this.#define(name, this.#signIn(name, identity));
    return first;
  }

  /** Without a registration and without seeds, accounts are stored in the database. Returns the first account, or null. */
  async #learnInserted(): Promise<Fields | null> {
    const trial = this.#trial;
    const email = createEmail(ROUND);
    const identity: Step = { kind: 'set', into: SELF, value: credentials(email, PASSWORD) };
    for (const insert of await this.#database.proposeAccounts(reference(ACCOUNT, 'email'))) {
      const scope = trial.createScope();
      if ((await trial.interpreter.run([identity, insert], scope)) !== null) return null;
      const account = asObject(scope.account);
      const confirmation = await this.#database.proposeConfirmation(reference(ACCOUNT, 'email'), account.email);
      const later = confirmation !== null && (await trial.interpreter.run([confirmation], scope)) === null ? [confirmation] : [];
      if (!(await this.#learnLogin(account, 3))) continue;
      trial.interpreter.routines = { ...trial.interpreter.routines, register: [identity, insert, ...later] };
      this.#registration = { lookups: [] };
      for (const name of [USER, OTHER, SPARE]) this.#define(name, this.#signUp(name));
      return account;
    }
    return null;
  }

  #listIdentities(): Expression[] {
    const toIdentity = ({ login, password }: SeededAccount) => credentials(literal(login), literal(password));
    const seeded = this.#trial.interpreter.service.accounts.slice(0, MAX_SEEDED).map(toIdentity);
    return [...seeded, credentials({ kind: 'environment', name: LOGIN_VARIABLE }, { kind: 'environment', name: PASSWORD_VARIABLE })];
  }

  async #learnId(account: Fields): Promise<void> {
    const trial = this.#trial;
    const into = reference(ACCOUNT, 'profile');
    const key = account.email === undefined ? 'username' : 'email';
    this.idPath = findAccountId(account);
    if (this.idPath !== null) return;
    const reads = trial.source.endpoints.filter(showsOwnAccount).slice(0, 2);
    const steps = reads.map(
      (read): Step => ({ kind: 'call', call: createRead(trial, read), captures: [{ into, from: 'body', path: [] }] }),
    );
    const lookup = await this.#database.proposeIdLookup(reference(ACCOUNT, key), account[key], into);
    for (const step of lookup === null ? steps : [...steps, lookup]) {
      if ((await trial.interpreter.run([step], trial.createScope(account))) !== null) continue;
      this.idPath = findAccountId(account);
      if (this.idPath === null) continue;
      const { routines } = trial.interpreter;
      const name = routines.logIn.length > 0 ? 'logIn' : 'register';
      trial.interpreter.routines = { ...routines, [name]: [...routines[name], step] };
      return;
    }
  }

  async learn(): Promise<void> {
    const trial = this.#trial;
    const { endpoints } = trial.source;
    this.#csrfSteps = await learnCsrfSteps(trial);
    if (this.#csrfSteps.length > 0) {
      this.#define(GUEST, [{ kind: 'set', into: reference(GUEST), value: object({}) }, ...renameRoot(this.#opening, ACCOUNT, GUEST)]);
    }
    let account: Fields | null = null;
    const mayLogIn = endpoints.some(isLogin);
    for (const endpoint of [...endpoints.filter(isRegistration).sort(usersFirst), ...(mayLogIn ? endpoints.filter(createsAccount) : [])])
      account ??= await this.#learnSignUp(endpoint);
    if (account !== null) for (const name of [USER, OTHER, SPARE]) this.#define(name, this.#signUp(name));
    account ??= await this.#learnSeeded();
    if (mayLogIn) account ??= await this.#learnInserted();
    if (account !== null) return this.#learnId(account);
    const failure = [...this.exchanges.values()].find(({ answer }) => !answer.ok)?.answer;
    const why = failure === undefined ? '' : ` (${failure.status ?? 'no answer'}: ${summarize(failure)})`;
    if (mayLogIn)
      this.loginFailure = `No account could register or log in${why}. Set ${LOGIN_VARIABLE} and ${PASSWORD_VARIABLE} to a login that your seeds make, and run init again.`;
  }

  /** Makes `SPARE`, and `OTHER` if it is missing, with a request that creates an account of this identity. */
  async adoptCreation(call: Call, identity: { readonly [key: string]: Expression }): Promise<void> {
    const create = (name: string): Step[] => [{ kind: 'call', call, captures: [] }, ...this.#signIn(name, object(identity))];
    if ((await this.#trial.interpreter.run(create(SPARE), this.#trial.createScope())) !== null) return;
    for (const name of this.has(OTHER) ? [SPARE] : [SPARE, OTHER]) this.#define(name, create(name));
    this.isSpareShared = false;
    this.#isSpareCreated = true;
  }

  /** Defines an account for each seeded login, and for each way to promote a new account. They are made only when they are tried. */
  async #definePrivileged(): Promise<string[]> {
    const trial = this.#trial;
    const canLogIn = trial.interpreter.routines.logIn.length > 0;
    const isUsed = (identity: Expression): boolean => this.#assigned.includes(JSON.stringify(identity));
    const identities = this.#listIdentities().filter(
      (one) => canLogIn && !isUsed(one) && asObject(trial.valueOf(one)).password !== undefined,
    );
    const seeded = identities.map((identity) => {
      const words = splitWords(String(asObject(trial.valueOf(identity)).email).replace(/@.*/, ''));
      const name = trial.claimName(identity.kind === 'object' && identity.fields[0]?.[1].kind === 'literal' ? camelCase(words) : 'admin');
      this.#define(name, this.#signIn(name, identity));
      return name;
    });
    if (this.#registration === null) return seeded;
    await trial.provide(reference(USER));
    const user = asObject(trial.interpreter.state[USER]);
    const key = user.email === undefined ? 'username' : 'email';
    const promotions = await this.#database.proposePromotions(reference(ACCOUNT, key), user[key]);
    const promoted = promotions.map((promotion) => {
      const name = trial.claimName(seeded.length === 0 ? 'admin' : 'promotedUser');
      this.#define(name, this.#signUp(name, [renameRoot(promotion, ACCOUNT, name)]));
      return name;
    });
    return [...seeded, ...promoted];
  }

  /** The accounts that may have more rights. Those that have shown none so far are offered only after a denial. */
  async *listPrivileged(): AsyncGenerator<Actor> {
    const trial = this.#trial;
    const wasDenied = trial.wasDenied;
    const proven = this.#privileged?.filter((name) => trial.admitted.has(name)) ?? [];
    for (const root of proven) yield { root };
    if (!wasDenied || !trial.wasDenied) return;
    this.#privileged ??= await this.#definePrivileged();
    for (const root of this.#privileged.filter((name) => !proven.includes(name))) {
      if ((await trial.provide(reference(root))) === null) yield { root };
      else this.#privileged = this.#privileged.filter((name) => name !== root);
      if (trial.admitted.has(root)) return;
    }
  }
}
