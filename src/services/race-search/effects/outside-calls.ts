/** The effects of calls to third parties. Their order matters only where one call replaces the effect of another. */

import { groupBy } from '../../../base/core/index.ts';
import type { Json } from '../../database-changes/index.ts';
import type { Outcome, OutsideCall } from '../../experiments/index.ts';
import { GRPC, isReadingCall, patternOfPath } from '../../wire/index.ts';
import { EXCUSES, type Excuses } from '../excuses/table.ts';
import { type Fact, plainFact } from './facts.ts';
import { expand, isObject, leavesOf } from './values.ts';

const isSafe = ({ method, path }: OutsideCall): boolean => isReadingCall(method, path);

function fieldsOf({ headers, body, path }: OutsideCall): readonly (readonly [string, Json])[] {
  const parsed = expand(body as Json);
  return [...Object.entries(headers), ...new URLSearchParams(path.split('?')[1]), ...(isObject(parsed) ? Object.entries(parsed) : [])];
}

/** Calls with the same identity have the effect of one. Null: each call has an effect. */
function identityOf(call: OutsideCall, isDisturbed: boolean, excuses: Excuses): string | null {
  const { method, origin, path, headers, body } = call;
  const fields = fieldsOf(call).filter(([, value]) => ![null, '', 'null', 'undefined'].includes(value as string));
  const byKey = (key: Json): string => JSON.stringify([method, origin, path.split('?')[0], key]);
  const header = fields.find(([name]) => name in headers && EXCUSES['idempotency-key'].words.header.test(name));
  if (header !== undefined && excuses.allows('idempotency-key')) return byKey(header[1]);
  const { words } = EXCUSES['message-id'];
  const key = fields.find((field) => field !== header && words.key.test(field[0]));
  if (key !== undefined && excuses.allows('message-id')) return byKey(key[1]);
  // Delivery at least once is the usual contract of a message that carries its id.
  const isMessage = isDisturbed && fields.some(([name]) => words.afterFault.test(name));
  return isMessage && excuses.allows('message-id') ? JSON.stringify([method, origin, path, body]) : null;
}

function factOf({ method, origin, path, body }: OutsideCall): Fact {
  const { host } = new URL(origin);
  const pattern = method === GRPC ? path : patternOfPath(path);
  const fact = plainFact('called', 'host', host, { method, path, body: expand(body as Json) });
  return { ...fact, title: `${method} ${host}${pattern}` };
}

/** Of several calls that replace one resource, those that decide what the receiver ends with. */
function decidingCalls(calls: readonly OutsideCall[], excuses: Excuses): readonly OutsideCall[] {
  const versionOf = (call: OutsideCall): string => {
    const version = fieldsOf(call).find(([name]) => EXCUSES['versioned-call'].words.field.test(name));
    return JSON.stringify(version !== undefined && excuses.allows('versioned-call') ? version[1] : '');
  };
  const ordered = calls.toSorted((a, b) => versionOf(a).localeCompare(versionOf(b), 'en', { numeric: true }));
  const partOf = ({ method, body }: OutsideCall): string =>
    method === 'PATCH' ? [...leavesOf(expand(body as Json), '').keys()].sort().join() : '';
  return [...new Map(ordered.map((call) => [partOf(call), call])).values()];
}

/** `isDisturbed`: a fault may have made the service repeat a call. */
export function factsOfCalls({ outsideCalls }: Outcome, isDisturbed: boolean, excuses: Excuses): readonly Fact[] {
  const effective = outsideCalls.filter((call) => !isSafe(call) && call.status < 400);
  const distinct = new Map(effective.toReversed().map((call, i) => [identityOf(call, isDisturbed, excuses) ?? i, call]));
  const calls = [...distinct.values()].reverse();
  const isReplacing = ({ method, body }: OutsideCall): boolean =>
    method === 'PATCH'
      ? !EXCUSES['replacing-patch'].words.adding.test(JSON.stringify(body)) && excuses.allows('replacing-patch')
      : ['PUT', 'DELETE'].includes(method) && excuses.allows('replaced-resource');
  const resources = groupBy(calls.filter(isReplacing), ({ origin, path }) => origin + path);
  return [...calls.filter((call) => !isReplacing(call)), ...[...resources.values()].flatMap((each) => decidingCalls(each, excuses))].map(
    factOf,
  );
}

/** A stub that overwrites a part of `state` says that the order of its calls matters. */
export const factsOfStubs = ({ stubState }: Outcome): readonly Fact[] =>
  Object.entries(stubState).map(([path, value]) => {
    const place = path.split('.', 2).join('.');
    return { ...plainFact('remembered', 'stub', place, { path, value: expand(value) }), title: path };
  });

/** The ids that stubs have made up, such as `ch_1`. They depend on the order of the calls, as those of a sequence do. */
export function idsOfStubs({ outsideCalls }: Outcome): ReadonlySet<string> {
  const ids = outsideCalls.flatMap(({ path, body, answer }) => {
    const sent = path + JSON.stringify(body);
    return [...leavesOf(expand(answer as Json), '').values()]
      .flat()
      .filter((text) => /^[A-Za-z][\w-]*\d$/.test(text) && !sent.includes(text));
  });
  return new Set(ids);
}

/** `actual` has asked a third party more often, as after two misses of a cache, and got an answer that `expected` never got. */
export function hasOtherInputs(actual: Outcome, expected: Outcome): boolean {
  const inputsOf = ({ outsideCalls }: Outcome): readonly string[] =>
    outsideCalls.flatMap((call) => (isSafe(call) ? JSON.stringify(call.answer) : []));
  const [own, serial] = [inputsOf(actual), inputsOf(expected)];
  return own.length > serial.length && new Set(own).size > new Set(serial).size && serial.length > 0;
}
