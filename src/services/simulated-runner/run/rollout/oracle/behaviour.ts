/** What a release does alone, and what may therefore be expected of a mix of two releases. All of it is plain data, for plans. */

import { groupBy } from '../../../../../base/core/index.ts';
import type { Json } from '../../../../database-changes/index.ts';
import { plainValue } from '../../../../experiments/index.ts';
import { type Effect, type Exchange, effectsOf, withoutValues } from '../../../../wire/index.ts';
import { parseBody } from '../../../runtime/network/stubbed-host.ts';
import type { RunOfProgram } from '../../run-of-program.ts';
import type { LoggedOperation, Message, RolloutLog } from './log.ts';
import { commonShape, type Shape, shapeOf } from './shapes.ts';

type ByName<T> = { readonly [name: string]: T };

export interface Behaviour {
  /** The operations that succeeded at least once, each with the shape of its results. */
  readonly answers: ByName<Shape>;
  /** See `failureKeyOf`. */
  readonly failures: readonly string[];
  /** The ids of the operations that succeeded. */
  readonly succeeded: readonly number[];
  /** See `effectsInLog`. */
  readonly effects: ByName<number>;
  /** The `place` of each of these effects. */
  readonly places: ByName<string>;
  /** The shapes of what was sent to hosts and by mail, by effect. */
  readonly payloads: ByName<Shape>;
}

export interface Expectations extends Pick<Behaviour, 'answers' | 'failures' | 'payloads'> {
  /** Of a script, whose operations run one after the other. */
  readonly script?: Pick<Behaviour, 'succeeded' | 'effects'> & Partial<Pick<Behaviour, 'places'>> & { readonly operations: number };
}

export interface LoggedEffect extends Effect {
  /** Such as `inserts into orders` or `calls POST payments.example/charges`. Saved runs count effects by it. */
  readonly name: string;
  readonly payload: Json;
  readonly message: Message;
}

/** Entries of a cache expire, and are filled again as the timing has it. */
const isUnreliable = ({ command = '', args = [] }: Exchange): boolean =>
  /^(SETEX|PSETEX|DEL|UNLINK|P?EXPIRE\w*|\w*POP\w*|B?LMOVE|EVAL\w*|FCALL\w*)$/.test(command) ||
  (command === 'SET' && args.slice(2).some((arg) => /^[EP]X(AT)?$/i.test(arg)));

const NAMES = { inserted: 'inserts into', upserted: 'inserts into', changed: 'changes of', stored: 'writes to the key', called: 'calls' };

/** Such as `42703` or `WRONGTYPE`. */
export const errorCodeOf = ({ exchange: { error } }: Message): string | undefined => (error?.code === 'NOSCRIPT' ? undefined : error?.code);

/** The statements and calls of the services while the operation ran, without those that are known to serve another client. */
export function messagesDuring({ messages }: RolloutLog, { result, client }: LoggedOperation, servers: number): readonly Message[] {
  const isOfOther = (message: Message): boolean => message.client !== undefined && message.client > servers && message.client !== client;
  const during = messages.filter(
    ({ sentUs, process }) => sentUs >= result.startMs * 1000 && sentUs <= result.endMs * 1000 && process.migration === undefined,
  );
  // A pool sends a statement from the context of whoever gave the connection back.
  return during.some((message) => message.client === client) ? during.filter((message) => !isOfOther(message)) : during;
}

/** The statement whose error the operation probably met. */
export const failedStatementOf = (during: readonly Message[]): Message | undefined =>
  during.find((message) => message.isDatabase && errorCodeOf(message) !== undefined && message.exchange.command !== 'CLIENT');

/** Failures with the same key are taken for the same: `pay HTTP_500 42703`. */
export function failureKeyOf({ result }: LoggedOperation, failed: Message | undefined): string {
  const error = /^\w+$/.test(result.error ?? '') ? result.error : withoutValues(result.error?.split('\n', 1)[0] ?? '');
  return [result.name, error, ...(failed === undefined ? [] : [errorCodeOf(failed)])].join(' ');
}

function effectsOfMessage(message: Message): readonly LoggedEffect[] {
  const { exchange, peer, isDatabase } = message;
  if (!isDatabase)
    return effectsOf(exchange).map((effect) => {
      const [place, payload] = [peer + effect.place, plainValue(parseBody(exchange.body ?? ''))];
      return { ...effect, place, name: `calls ${exchange.command} ${place}`, payload, message };
    });
  // Only the texts of missing values are looked for in the payload.
  const payload = exchange.whole ?? exchange.text;
  return isUnreliable(exchange)
    ? []
    : effectsOf(exchange).map((effect) => ({ ...effect, name: `${NAMES[effect.kind]} ${effect.place}`, payload, message }));
}

/** What the services have done to databases, hosts and mailboxes since `prepare`, in the order in which it was sent. Calls with the same idempotency key count once. */
export function effectsInLog({ messages }: RolloutLog, run: RunOfProgram): readonly LoggedEffect[] {
  let mails = 0;
  const idempotencyKeys = new Set<string>();
  return messages.flatMap((message): readonly LoggedEffect[] => {
    const { exchange, process, peer } = message;
    if (exchange.failed || exchange.result === null || process.migration !== undefined || message.callee !== null) return [];
    if (peer === 'mail') {
      const { to, subject, text } = run.mail.mailbox[mails++] ?? {};
      return message.isOfPrepare
        ? []
        : [{ kind: 'called', place: 'mails', name: 'mails', count: 1, payload: plainValue({ to, subject, text }), message }];
    }
    if (message.isOfPrepare) return [];
    const { idempotencyKey: key } = exchange;
    if (key !== undefined && idempotencyKeys.has(key)) return [];
    if (key !== undefined) idempotencyKeys.add(key);
    return effectsOfMessage(message);
  });
}

const mapGroups = <T, R>(groups: ReadonlyMap<string, readonly T[]>, map: (group: readonly T[]) => R): ByName<R> =>
  Object.fromEntries([...groups].map(([name, group]) => [name, map(group)]));

export const countEffects = (effects: readonly LoggedEffect[]): ByName<number> =>
  mapGroups(
    groupBy(effects, ({ name }) => name),
    (same) => same.reduce((sum, { count }) => sum + count, 0),
  );

export function behaviourOf(log: RolloutLog, run: RunOfProgram): Behaviour {
  const succeeded = log.operations.map(({ result }) => result).filter(({ ok }) => ok);
  const failed = log.operations.filter(({ result }) => !result.ok);
  const effects = effectsInLog(log, run);
  return {
    answers: mapGroups(
      groupBy(succeeded, ({ name }) => name),
      (same) => shapeOf(same.map(({ value }) => plainValue(value))),
    ),
    failures: [...new Set(failed.map((one) => failureKeyOf(one, failedStatementOf(messagesDuring(log, one, run.serverCount)))))],
    succeeded: succeeded.map(({ id }) => id),
    effects: countEffects(effects),
    places: Object.fromEntries(effects.map(({ name, place }) => [name, place])),
    payloads: mapGroups(
      groupBy(effects, ({ name }) => name),
      (same) => shapeOf(same.map(({ payload }) => payload)),
    ),
  };
}

const commonShapes = (a: ByName<Shape>, b: ByName<Shape>): ByName<Shape> =>
  Object.fromEntries(
    Object.entries(a).flatMap(([name, shape]) => (Object.hasOwn(b, name) ? [[name, commonShape(shape, b[name] as Shape)]] : [])),
  );

/** What holds for both. */
export const commonExpectations = (a: Expectations, b: Expectations): Expectations => ({
  answers: commonShapes(a.answers, b.answers),
  failures: [...new Set([...a.failures, ...b.failures])],
  payloads: commonShapes(a.payloads, b.payloads),
});

/** For two runs of the same script. `idleEffects` also happen without operations, so their numbers depend on the timing. */
export function expectationsOfScript(a: Behaviour, b: Behaviour, operations: number, idleEffects: ReadonlySet<string>): Expectations {
  const succeeded = a.succeeded.filter((id) => b.succeeded.includes(id));
  const isAlike = succeeded.length === a.succeeded.length && succeeded.length === b.succeeded.length;
  const effects = Object.entries(a.effects).filter(([name, count]) => isAlike && b.effects[name] === count && !idleEffects.has(name));
  return { ...commonExpectations(a, b), script: { operations, succeeded, effects: Object.fromEntries(effects), places: a.places } };
}
