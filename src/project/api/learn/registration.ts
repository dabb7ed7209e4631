/** Learns the steps that register an account and confirm it. */
import { asObject, type Fields } from '../source/json.ts';
import type { Endpoint } from '../source/source.ts';
import { flatten, isCsrfName, isPasswordName } from '../source/words.ts';
import { ACCOUNT, type Expression, literal, object, PASSWORD, reference, rewrite, text } from '../workflow/expressions.ts';
import { MAIL_WAIT_MS, type Step } from '../workflow/workflow.ts';
import { escapePattern, findMailTokens } from './answers.ts';
import { attempt } from './attempts.ts';
import { CSRF_TOKEN } from './csrf.ts';
import { Draft, type FieldInfo, type Linker } from './draft.ts';
import { linkCredential, SELF, withUsualFields } from './login.ts';
import { confirmsAccount, takesToken } from './roles.ts';
import type { Exchange, Trial } from './trial.ts';
import { isEmailField, isPhoneField, isUsernameField } from './values.ts';

export interface Registration {
  readonly exchange: Exchange;
  /** Makes the object of a new account, with its address, name and password. */
  readonly identity: Step;
  /** The request, in which those values come from the account. */
  readonly call: Exchange['call'];
  /** The field that chooses a role, with its choices. */
  readonly role: FieldInfo | undefined;
}

/** Some validators forbid symbols, or limit the length. */
export const NEW_PASSWORDS = [PASSWORD, literal('Lc7vq2Rx4m'), literal('Lc7@vq2R'), literal('Lc7!vq2Rx@4mWz9#')];

function classify({ name, shape }: FieldInfo): string | null {
  if (isPasswordName(name)) return 'password';
  if (isEmailField(name, shape)) return 'email';
  if (isUsernameField(name)) return 'username';
  return isPhoneField(name) ? 'phone' : null;
}

/** `account` has a client, and gets the identity that was registered. */
export async function tryRegistration(trial: Trial, endpoint: Endpoint, account: Fields): Promise<Registration> {
  const link: Linker = async ({ name }) => {
    if (isCsrfName(name)) return [CSRF_TOKEN];
    if (isPasswordName(name)) return NEW_PASSWORDS;
    return takesToken(endpoint, name) || /[a-z_]I[dD]$|_id$|referr|invit/.test(name) ? [] : null;
  };
  const draft = await Draft.create(withUsualFields(endpoint, ['email', 'password', 'name', 'username']), link);
  const exchange = await attempt(trial, draft, { actors: [{ root: ACCOUNT }], account });
  const values = draft.listValues();
  const fields: Record<string, Expression> = {};
  const replacements = new Map<Expression, Expression>();
  for (const field of values) {
    const key =
      classify(field) ??
      (flatten(field.name) === 'name' && !values.some((one) => /email|username/.test(classify(one) ?? '')) ? 'username' : null);
    if (key === null) continue;
    fields[key] ??= field.value;
    replacements.set(field.value, reference(ACCOUNT, key));
  }
  Object.assign(account, trial.interpreter.evaluate(object(fields), exchange.scope));
  return {
    exchange,
    identity: { kind: 'set', into: SELF, value: object(fields) },
    call: rewrite(exchange.call, (part) => replacements.get(part)),
    role: values.find(({ name }) => /^roles?$/.test(name)),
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
