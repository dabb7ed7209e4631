/** The effects of calls to third parties. Their order matters only where one call replaces the effect of another. */

import type { Json } from '../../contents/index.ts';
import { groupBy } from '../../core/index.ts';
import type { Outcome, OutsideCall } from '../../experiments/index.ts';
import { GRPC, isReadingCall, patternOfPath } from '../../traffic/index.ts';
import { type Fact, plainFact } from './facts.ts';
import { expand, isObject, leavesOf } from './values.ts';

const REPLACING_METHODS = ['PUT', 'PATCH', 'DELETE'];
/** Headers and fields by which a receiver recognises a repetition. */
const DEDUPLICATION_KEY = /idempoten|dedup|(event|message|delivery|webhook)-id$/i;
/** These may name the message, or only something that it is about. */
const MESSAGE_ID = /^((event|message|msg|delivery)_?)?id$/i;
/** A PATCH that adds to what is there. */
const RELATIVE_CHANGE = /\b(add|append|push|inc|increment|delta)(\b|[A-Z_])/;
/** Fields by which a receiver can discard an update that arrives late. */
const ORDERING_FIELD = /version|revision|(^|[._])seq|updated_?at/i;

const isSafe = ({ method, path }: OutsideCall): boolean => isReadingCall(method, path);

function fieldsOf({ headers, body, path }: OutsideCall): readonly (readonly [string, Json])[] {
  const parsed = expand(body as Json);
  return [...Object.entries(headers), ...new URLSearchParams(path.split('?')[1]), ...(isObject(parsed) ? Object.entries(parsed) : [])];
}

/** Calls with the same identity have the effect of one. Null: each call has an effect. */
function identityOf(call: OutsideCall, isDisturbed: boolean): string | null {
  const { method, origin, path, body } = call;
  const fields = fieldsOf(call);
  const key = fields.find(([name, value]) => DEDUPLICATION_KEY.test(name) && ![null, '', 'null', 'undefined'].includes(value as string));
  if (key !== undefined) return JSON.stringify([method, origin, path.split('?')[0], key[1]]);
  // Delivery at least once is the usual contract of a message that carries its id.
  return isDisturbed && fields.some(([name]) => MESSAGE_ID.test(name)) ? JSON.stringify([method, origin, path, body]) : null;
}

function factOf({ method, origin, path, body }: OutsideCall): Fact {
  const { host } = new URL(origin);
  const pattern = method === GRPC ? path : patternOfPath(path);
  const fact = plainFact('called', 'host', host, { method, path, body: expand(body as Json) });
  return { ...fact, title: `${method} ${host}${pattern}` };
}

/** Of several calls that replace one resource, those that decide what the receiver ends with. */
function decidingCalls(calls: readonly OutsideCall[]): readonly OutsideCall[] {
  const versionOf = (call: OutsideCall): string => JSON.stringify(fieldsOf(call).find(([name]) => ORDERING_FIELD.test(name))?.[1] ?? '');
  const ordered = calls.toSorted((a, b) => versionOf(a).localeCompare(versionOf(b), 'en', { numeric: true }));
  const partOf = ({ method, body }: OutsideCall): string =>
    method === 'PATCH' ? [...leavesOf(expand(body as Json), '').keys()].sort().join() : '';
  return [...new Map(ordered.map((call) => [partOf(call), call])).values()];
}

/** `isDisturbed`: a fault may have made the service repeat a call. */
export function factsOfCalls({ outsideCalls }: Outcome, isDisturbed: boolean): readonly Fact[] {
  const effective = outsideCalls.filter((call) => !isSafe(call) && call.status < 400);
  const distinct = new Map(effective.toReversed().map((call, i) => [identityOf(call, isDisturbed) ?? i, call]));
  const calls = [...distinct.values()].reverse();
  const isReplacing = ({ method, body }: OutsideCall): boolean =>
    REPLACING_METHODS.includes(method) && !(method === 'PATCH' && RELATIVE_CHANGE.test(JSON.stringify(body)));
  const resources = groupBy(calls.filter(isReplacing), ({ origin, path }) => origin + path);
  return [...calls.filter((call) => !isReplacing(call)), ...[...resources.values()].flatMap(decidingCalls)].map(factOf);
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
