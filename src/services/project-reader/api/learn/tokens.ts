/** Gets the tokens that work once, such as that of a password reset: from the mail or the answer of the endpoint that issues them. */

import { camelCase } from '../../../recording/index.ts';
import type { Endpoint } from '../source/source.ts';
import { type Expression, listExpressions, object, reference } from '../workflow/expressions.ts';
import { MAIL_WAIT_MS, type Step } from '../workflow/workflow.ts';
import { findIssuedToken, findMailTokens } from './answers.ts';
import type { Learn } from './resources.ts';
import { isRegistration, issuesToken, pathWords } from './roles.ts';
import { type Exchange, OTHER, SPARE, type Trial } from './trial.ts';

const TOPICS = [
  ['reset', / (password|reset|forg[eo]t|recover)/],
  ['invitation', / invit/],
  ['login', / (otp|magic|login)/],
  ['confirmation', / (verif|confirm|activat|register|sign ?up)/],
] as const;

const topicOf = (endpoint: Endpoint): string | undefined => TOPICS.find(([, pattern]) => pattern.test(pathWords(endpoint)))?.[0];

/** The expression for the address to which the mail went. */
function findRecipient(trial: Trial, { call, scope }: Exchange, to: readonly string[]): Expression | undefined {
  const accounts = [call.actor?.root ?? SPARE, SPARE, OTHER].map((root) => reference(root, 'email'));
  return [...accounts, ...listExpressions(call.body, 'text')].find((address) =>
    to.includes(String(trial.interpreter.evaluate(address, scope))),
  );
}

async function keepToken(trial: Trial, learned: Exchange, topic: string): Promise<string | null> {
  const { interpreter } = trial;
  await trial.provide(learned.call);
  await interpreter.sleep(MAIL_WAIT_MS);
  const known = interpreter.service.mail.length;
  const exchange = await trial.send(learned.call);
  if (!exchange.answer.ok) return null;
  await interpreter.sleep(MAIL_WAIT_MS);
  const mail = interpreter.service.mail.slice(known).findLast((one) => findMailTokens(one).length > 0);
  const to = mail === undefined ? undefined : findRecipient(trial, exchange, mail.to);
  const issued = findIssuedToken(exchange.answer.body);
  if (to === undefined && issued === undefined) return null;
  const name = trial.claimName(camelCase([topic]));
  const into = reference(name, 'token');
  const { call } = exchange;
  const steps: Step[] = [{ kind: 'set', into: reference(name), value: object(to === undefined ? {} : { email: to }) }];
  if (mail !== undefined && to !== undefined) {
    const pattern = findMailTokens(mail)[0]?.pattern ?? '';
    steps.push({ kind: 'call', call, captures: [] }, { kind: 'mail', into, to: reference(name, 'email'), pattern });
  } else steps.push({ kind: 'call', call, captures: [{ into, from: 'body', path: issued?.path ?? [] }] });
  trial.define({ name, kind: 'token', steps, owner: call.actor?.root ?? null });
  // A second request for the same account may be refused, or may come too soon.
  if (trial.listNeeded(steps).includes(SPARE)) trial.discard(SPARE);
  return name;
}

export class Tokens {
  readonly #trial: Trial;
  readonly #learn: Learn;
  readonly #byIssuer = new Map<Endpoint, string | null>();

  constructor(trial: Trial, learn: Learn) {
    this.#trial = trial;
    this.#learn = learn;
  }

  /** The fixture with a `token` for this endpoint, and the `email` that it went to. Null if no endpoint issues one. */
  async find(consumer: Endpoint): Promise<string | null> {
    const topic = topicOf(consumer);
    const issuers = this.#trial.source.endpoints.filter((one) => one !== consumer && issuesToken(one) && topicOf(one) === topic);
    for (const issuer of topic === undefined ? [] : issuers.sort((a, b) => Number(isRegistration(b)) - Number(isRegistration(a)))) {
      const learned = this.#byIssuer.has(issuer) ? null : await this.#learn(issuer);
      if (learned !== null) this.#byIssuer.set(issuer, await keepToken(this.#trial, learned, topic ?? ''));
      const name = this.#byIssuer.get(issuer);
      if (typeof name === 'string') return name;
    }
    return null;
  }
}
