/** Learns the steps that register an account and confirm it. */

import { camelCase, flatten, isPasswordName, splitWords } from '../../../recording/index.ts';
import { asObject, type Fields } from '../source/json.ts';
import type { Endpoint } from '../source/source.ts';
import { ACCOUNT, type Expression, listExpressions, literal, object, PASSWORD, reference, rewrite, text } from '../workflow/expressions.ts';
import { MAIL_WAIT_MS, type Step } from '../workflow/workflow.ts';
import { escapePattern, findMailTokens } from './answers.ts';
import { attempt } from './attempts.ts';
import type { Database } from './database.ts';
import { Draft, type FieldInfo, type Linker } from './draft.ts';
import { linkCredential, linkTechnical, SELF, withUsualFields } from './login.ts';
import { confirmsAccount, isLogin, listFields, takesToken } from './roles.ts';
import type { Exchange, Trial } from './trial.ts';
import { isEmailField, isPhoneField, isUsernameField } from './values.ts';

export interface Registration {
  readonly exchange: Exchange;
  /** Makes the object of a new account, with its address, name and password. */
  readonly identity: Step;
  /** The request, in which those values come from the account. */
  readonly call: Exchange['call'];
  /** The steps that read the ids which the request needs, such as that of a seeded region. */
  readonly lookups: readonly Step[];
}

/** Some validators forbid symbols, or limit the length. */
export const NEW_PASSWORDS = [PASSWORD, literal('Lc7vq2Rx4m'), literal('Lc7@vq2R'), literal('Lc7!vq2Rx@4mWz9#')];

function classify({ name, shape }: FieldInfo): string | null {
  if (isPasswordName(name)) return 'password';
  if (isEmailField(name, shape)) return 'email';
  if (isUsernameField(name)) return 'username';
  return isPhoneField(name) ? 'phone' : null;
}

function createLinker(trial: Trial, database: Database, endpoint: Endpoint, account: Fields, lookups: Step[]): Linker {
  return async ({ name, required }) => {
    if (isPasswordName(name)) return NEW_PASSWORDS;
    if (takesToken(endpoint, name) || /referr|invit/i.test(name)) return [];
    const words = splitWords(name);
    if (words.length < 2 || words.at(-1) !== 'id') return linkTechnical(name);
    const key = camelCase(words.slice(0, -1));
    const lookup = await database.proposeRowLookup(flatten(key), reference(ACCOUNT, key));
    // Without such a table, it is an id that the user chooses.
    if (lookup === null) return required ? null : [];
    const insert = await database.proposeFirstRow(flatten(key));
    for (const steps of insert === null ? [[lookup]] : [[lookup], [insert, lookup]]) {
      if ((await trial.interpreter.run(steps, trial.createScope(account))) !== null) continue;
      lookups.push(...steps);
      return [reference(ACCOUNT, key, 'id')];
    }
    return required ? null : [];
  };
}

/** The values of a new account with which it logs in, by their keys in the account. */
export function readIdentity(trial: Trial, values: ReturnType<Draft['listValues']>): { readonly [key: string]: Expression } {
  const loginNames = trial.source.endpoints.filter(isLogin).flatMap((login) => listFields(login).map(({ name }) => flatten(name)));
  // Of `user_name` and `user_login`, the user name is the one that the login has.
  const isInLogin = ({ name }: FieldInfo): boolean =>
    loginNames.some((other) => other === flatten(name) || other.startsWith(`${flatten(name)}or`));
  const inBody = values.filter(({ place }) => place === 'body');
  const fields: Record<string, Expression> = {};
  for (const field of [...inBody.filter(isInLogin), ...inBody]) {
    const key = classify(field) ?? (isInLogin(field) && listExpressions(field.value, 'variable').length > 0 ? 'username' : null);
    if (key !== null) fields[key] ??= field.value;
  }
  return fields;
}

/** `account` has a client, and gets the identity that was registered. */
export async function tryRegistration(trial: Trial, database: Database, endpoint: Endpoint, account: Fields): Promise<Registration> {
  const lookups: Step[] = [];
  const described = withUsualFields(endpoint, ['email', 'password', 'name', 'username']);
  const draft = await Draft.create(described, createLinker(trial, database, endpoint, account, lookups));
  const options = { actors: [{ root: ACCOUNT }], account };
  let exchange = await attempt(trial, draft, options);
  // A fixed value may have to be unique, which only a second account shows.
  if (
    exchange.answer.ok &&
    draft.listValues().some(({ value, shape }) => value.kind === 'literal' && shape.choices === undefined && shape.type !== 'boolean')
  ) {
    const second = await attempt(trial, draft, options);
    if (second.answer.ok) exchange = second;
  }
  const fields = readIdentity(trial, draft.listValues());
  const replacements = new Map<Expression, Expression>();
  for (const [key, value] of Object.entries(fields)) replacements.set(value, reference(ACCOUNT, key));
  Object.assign(account, trial.interpreter.evaluate(object(fields), exchange.scope));
  const call = rewrite(exchange.call, (part) => replacements.get(part));
  const isUsed = (lookup: Step): boolean =>
    lookup.kind === 'sql' &&
    (lookup.into === undefined || listExpressions(call, 'reference').some(({ path }) => path[0] === lookup.into?.path[0]));
  return {
    exchange,
    identity: { kind: 'set', into: SELF, value: object(fields) },
    call,
    lookups: [...new Map(lookups.filter(isUsed).map((one) => [JSON.stringify(one), one])).values()],
  };
}

/** The steps that use the mail which a new account gets. Empty if it gets none, or none that confirms it. */
export async function learnConfirmation(trial: Trial, account: Fields): Promise<Step[]> {
  const { interpreter, source } = trial;
  await interpreter.sleep(MAIL_WAIT_MS);
  const mails = interpreter.service.mail.filter(({ to }) => to.includes(String(account.email)));
  const into = reference(ACCOUNT, 'mailToken');
  const readMail = (pattern: string): Step => ({ kind: 'mail', into, to: reference(ACCOUNT, 'email'), pattern });
  for (const { pattern } of mails.flatMap(findMailTokens).slice(0, 2)) {
    if ((await interpreter.run([readMail(pattern)], trial.createScope(account))) !== null) continue;
    for (const endpoint of source.endpoints.filter(confirmsAccount).slice(0, 3)) {
      const link: Linker = async (field) => (takesToken(endpoint, field.name) ? [into] : linkCredential(asObject(account), field));
      const { call, answer } = await attempt(trial, await Draft.create(endpoint, link), {
        actors: [{ root: ACCOUNT }],
        account,
        maxRequests: 4,
      });
      if (answer.ok && (answer.status ?? 0) < 300) return [readMail(pattern), { kind: 'call', call, captures: [] }];
    }
  }
  // The link may lead to a route of the service that the source does not have.
  for (const link of mails.flatMap(({ links }) => links).filter((one) => /verif|confirm|activat/i.test(one) && URL.canParse(one))) {
    const word = escapePattern(/verif|confirm|activat/i.exec(link)?.[0] ?? '');
    const call = { actor: SELF, method: 'GET', target: text('/', into), headers: [], body: null } as const;
    const steps: Step[] = [readMail(`https?://[^/\\s]+/(\\S*${word}\\S*)`), { kind: 'call', call, captures: [] }];
    if ((await interpreter.run(steps, trial.createScope(account))) === null) return steps;
  }
  return [];
}
