/** Learns one endpoint after the other: who may send it, and with which values. */
import type { Endpoint } from '../source/source.ts';
import { ACCOUNT, type Expression, listRoots, literal, reference, renameRoot, rewrite, text } from '../workflow/expressions.ts';
import type { Call } from '../workflow/workflow.ts';
import { Accounts } from './accounts.ts';
import { attempt } from './attempts.ts';
import { Database } from './database.ts';
import { type Actor, Draft } from './draft.ts';
import { createLinker, findRefreshPath, type LinkSources } from './links.ts';
import { withUsualFields } from './login.ts';
import { readIdentity } from './registration.ts';
import { Resources } from './resources.ts';
import {
  concernsAccount,
  createsAccount,
  destroys,
  hasPathParameter,
  isLogin,
  isRegistration,
  listFields,
  pathWords,
  resetsService,
  takesToken,
  usesOtherProvider,
  writes,
} from './roles.ts';
import { Tokens } from './tokens.ts';
import { type Exchange, GUEST, OTHER, SPARE, type Trial, USER } from './trial.ts';

export interface Outcome {
  /** Null if the endpoint was not tried. */
  readonly exchange: Exchange | null;
  /** Why it was not tried, or what its request lacked. */
  readonly remark: string;
  /** It has ended the session of its sender, although its name does not say so. */
  readonly endsSession?: boolean;
}

const MAX_READ_REQUESTS = 8;

export class Learner {
  readonly accounts: Accounts;
  readonly outcomes = new Map<Endpoint, Outcome>();
  readonly #trial: Trial;
  readonly #sources: LinkSources;
  readonly #drafts = new Map<Endpoint, Draft>();
  readonly #underWay = new Set<Endpoint>();

  constructor(trial: Trial) {
    const database = new Database(trial.interpreter.service);
    const learn = (endpoint: Endpoint) => this.learn(endpoint);
    this.#trial = trial;
    this.accounts = new Accounts(trial, database);
    this.#sources = { trial, accounts: this.accounts, resources: new Resources(trial, database, learn), tokens: new Tokens(trial, learn) };
  }

  async *#listActors(endpoint: Endpoint, draft: Draft): AsyncGenerator<Actor> {
    const trial = this.#trial;
    const { accounts } = this;
    const anonymous = { root: accounts.has(GUEST) ? GUEST : null };
    if (!accounts.has(USER)) return yield anonymous;
    const hasToken = listFields(endpoint).some(({ name }) => takesToken(endpoint, name));
    const isPublic = isLogin(endpoint) || isRegistration(endpoint) || / (forg[eo]t|recover) /.test(pathWords(endpoint));
    if (isPublic || (hasToken && concernsAccount(endpoint) && !/ (refresh|log ?out|sign ?out) /.test(pathWords(endpoint)))) yield anonymous;
    if (concernsAccount(endpoint)) {
      yield { root: SPARE };
      const path = / (refresh|log ?out) /.test(pathWords(endpoint)) ? await findRefreshPath(trial) : null;
      const { name = 'authorization', prefix = 'Bearer ' } = accounts.session?.header ?? {};
      if (path !== null) yield { root: SPARE, headers: [[name, text(prefix, reference(SPARE, ...path))]] };
      yield* accounts.listPrivileged();
      // Without a registration, these are seeded accounts, of which one may be the administrator.
      if (hasPathParameter(endpoint) && !accounts.canRegister)
        yield* [USER, OTHER].filter((root) => accounts.has(root)).map((root) => ({ root }));
      return;
    }
    const owners = listRoots(draft.build('', anonymous)).flatMap((root) => trial.fixtures.get(root)?.owner ?? []);
    // Users create what belongs to an administrator's resources, such as the review of a product.
    const first = endpoint.method === 'POST' ? USER : (owners.at(-1) ?? USER);
    yield { root: first };
    if (first !== USER) yield { root: USER };
    yield* accounts.listPrivileged();
    if (accounts.has(OTHER)) yield { root: OTHER };
  }

  #findReasonToSkip(endpoint: Endpoint): string | null {
    if (resetsService(endpoint)) return 'not tried, as it would seed, wipe or stop the service';
    if (usesOtherProvider(endpoint)) return 'not tried, as it needs a login at another provider';
    const endsAccount =
      concernsAccount(endpoint) && endpoint.method === 'DELETE' && !/ (log ?out|sessions?|tokens?) /.test(pathWords(endpoint));
    return endsAccount && this.accounts.isSpareShared ? 'not tried, as it would delete the only account' : null;
  }

  /** The resources, as opposed to the accounts, that a request names. */
  #listTargets(call: Call): string[] {
    return listRoots({ ...call, actor: null }).filter((root) => this.#trial.fixtures.get(root)?.kind !== 'account');
  }

  /** In the operations, a resource has its children. If that keeps it from being deleted, the delete gets a resource of its own. */
  async #attemptDelete(endpoint: Endpoint, draft: Draft): Promise<Exchange> {
    const trial = this.#trial;
    const target = this.#listTargets(draft.build('', { root: null })).at(-1);
    const fixture = trial.fixtures.get(target ?? '');
    if (target !== undefined) await trial.provideDependents(target);
    const exchange = await attempt(trial, draft, { actors: this.#listActors(endpoint, draft) });
    if (exchange.answer.ok || fixture?.kind !== 'resource' || trial.wasDenied) return exchange;
    const name = trial.claimName(`${fixture.name}ToDelete`);
    trial.define({ ...fixture, name, steps: renameRoot(fixture.steps, fixture.name, name) });
    const second = await trial.send(renameRoot(exchange.call, fixture.name, name));
    return second.answer.ok ? second : exchange;
  }

  /** Checks that the shared login still works. If not, the request moves to `SPARE`. */
  async #protectLogin(exchange: Exchange): Promise<Outcome | null> {
    const trial = this.#trial;
    const probe = this.accounts.session?.probe;
    const root = exchange.call.actor?.root;
    if (!probe || root === undefined || root === SPARE || root === GUEST) return null;
    // Such a check could use up a rate limit, so requests about other resources are spared it.
    if (this.#listTargets(exchange.call).length > 0) return null;
    if ((await trial.interpreter.send({ ...probe, actor: reference(root) }, trial.createScope())).status !== 401) return null;
    const renewed = await trial.interpreter.run([{ kind: 'logIn', account: reference(root) }], trial.createScope());
    if (renewed !== null) trial.discard(root);
    const moved = await trial.send(renameRoot(exchange.call, root, SPARE));
    const endsSession =
      moved.answer.ok && (await trial.interpreter.send({ ...probe, actor: reference(SPARE) }, trial.createScope())).status === 401;
    trial.discard(SPARE);
    return endsSession ? { exchange: moved, remark: '', endsSession } : null;
  }

  #noteEffects(endpoint: Endpoint, { call }: Exchange): void {
    const trial = this.#trial;
    const targets = this.#listTargets(call);
    for (const root of targets) trial.touched.add(root);
    for (const root of targets) if (trial.fixtures.get(root)?.kind === 'token') trial.discard(root);
    const last = targets.at(-1);
    // `DELETE /posts/{id}/like` leaves the post alone, which stays only touched.
    if (last !== undefined && destroys(endpoint) && /\}\/?$/.test(endpoint.path)) trial.discard(last);
    if (concernsAccount(endpoint) && !isLogin(endpoint) && trial.listNeeded(call).includes(SPARE)) trial.discard(SPARE);
  }

  /** A request of the routines, as a visitor without an account sends it. */
  #asOperation(exchange: Exchange): Exchange {
    const isOwn = (part: Expression): boolean => part.kind === 'reference' && part.root === ACCOUNT && part.path[0] !== 'csrfToken';
    const call = rewrite({ ...exchange.call, actor: null }, (part) => (isOwn(part) ? literal('') : undefined));
    return { ...exchange, call: { ...call, actor: this.accounts.has(GUEST) ? reference(GUEST) : null } };
  }

  async #try(endpoint: Endpoint): Promise<Outcome> {
    const trial = this.#trial;
    const reason = this.#findReasonToSkip(endpoint);
    if (reason !== null) return { exchange: null, remark: reason };
    const known = this.accounts.exchanges.get(endpoint);
    if (known !== undefined && (isRegistration(endpoint) || !known.answer.ok) && !(known.answer.ok && this.accounts.hasLookups))
      return { exchange: this.#asOperation(known), remark: '' };
    const described = isLogin(endpoint) ? withUsualFields(endpoint, ['email', 'password']) : endpoint;
    const draft = await Draft.create(described, createLinker(this.#sources, described));
    this.#drafts.set(endpoint, draft);
    const options = { actors: this.#listActors(endpoint, draft), ...(!writes(endpoint) && { maxRequests: MAX_READ_REQUESTS }) };
    const exchange = endpoint.method === 'DELETE' ? await this.#attemptDelete(endpoint, draft) : await attempt(trial, draft, options);
    const probe = trial.successfulProbes.get(endpoint);
    if (!exchange.answer.ok && probe !== undefined) return { exchange: probe, remark: '' };
    const unlinked = draft.listUnlinked();
    if (!exchange.answer.ok) return { exchange, remark: unlinked.length === 0 ? '' : `no answer gave a value for ${unlinked.join(', ')}` };
    if (!writes(endpoint) && !concernsAccount(endpoint)) return { exchange, remark: '' };
    this.#noteEffects(endpoint, exchange);
    return (await this.#protectLogin(exchange)) ?? { exchange, remark: '' };
  }

  /** Returns the successful exchange. Null if there is none, or if the endpoint is being learned and so depends on itself. */
  async learn(endpoint: Endpoint): Promise<Exchange | null> {
    if (!this.outcomes.has(endpoint) && !this.#underWay.has(endpoint)) {
      this.#underWay.add(endpoint);
      this.outcomes.set(endpoint, await this.#try(endpoint));
      this.#underWay.delete(endpoint);
    }
    const exchange = this.outcomes.get(endpoint)?.exchange;
    return exchange?.answer.ok ? exchange : null;
  }

  /** If nobody can register, an administrator may be able to create the accounts that operations change and delete. */
  async learnAccounts(): Promise<void> {
    const { accounts } = this;
    await accounts.learn();
    for (const endpoint of this.#trial.source.endpoints.filter(createsAccount)) {
      if (accounts.canMakeSpare || !accounts.has(USER)) return;
      const exchange = await this.learn(endpoint);
      const values = this.#drafts.get(endpoint)?.listValues() ?? [];
      if (exchange !== null) await accounts.adoptCreation(exchange.call, readIdentity(this.#trial, values));
    }
  }

  /** Learns a failed endpoint anew: what it needs may exist by now. */
  async retry(endpoint: Endpoint): Promise<void> {
    const before = this.outcomes.get(endpoint);
    this.outcomes.delete(endpoint);
    if ((await this.learn(endpoint)) === null && before !== undefined) this.outcomes.set(endpoint, before);
  }

  /** `prepare` sends a create that gives a fixture, so as an operation it has to work once more. If a user may have only one, another sends it. */
  async repeatCreate(endpoint: Endpoint): Promise<void> {
    const draft = this.#drafts.get(endpoint);
    const root = (await this.learn(endpoint))?.call.actor?.root ?? null;
    const kept = this.#sources.resources.fixtureOf(endpoint);
    if (draft === undefined || endpoint.method !== 'POST' || kept === null) return;
    await this.#trial.provide(reference(kept));
    const others = this.accounts.has(OTHER) && root === USER ? [{ root: OTHER }] : [];
    const exchange = await attempt(this.#trial, draft, { actors: [{ root }, ...others], maxRequests: 6 });
    if (exchange.answer.ok) this.outcomes.set(endpoint, { exchange, remark: '' });
  }
}
