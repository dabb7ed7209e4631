/**
 * The keys that a client makes up for each click, such as an idempotency key or the id of a new row. A request that is submitted twice
 * has the same keys, and a second click has others. Each can have a race that the other lacks.
 */
import type { RequestMessage } from '../entry.ts';
import type { FoundValue } from '../values/answer-values.ts';
import { looksGenerated } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const KEY_FIELD = /idempot|dedup|(request|mutation|client|message|operation|event|submission)[-_]?(id|key|token)$|^_?id$/i;
const NO_KEY = /^(cookie|header (?!.*(idempot|request|dedup)))/;

export const VARIANT_COUNT = 10;

/** Whether the client generated the value as a key. The value must not have appeared in an earlier request or answer. */
export const isOwnKey = ({ value, place }: FoundValue): boolean =>
  !NO_KEY.test(place.path) && (UUID.test(value) || (place.kind === 'field' && KEY_FIELD.test(place.name) && looksGenerated(value)));

/** Variant 0 has the recorded keys. The others differ in the last digits, which keeps the form of any key. */
export function withOtherKeys(request: RequestMessage, keys: ReadonlySet<string>, variant: number): RequestMessage {
  const vary = (key: string, by = variant): string => {
    const at = key.search(/\d(?=\D*$)|(?<=^\D*)\D$/);
    if (by === 0 || at < 0) return key;
    return vary(key.slice(0, at), Math.floor(by / VARIANT_COUNT)) + (((Number(key[at]) || 0) + by) % VARIANT_COUNT) + key.slice(at + 1);
  };
  return variant === 0 ? request : rewriteRequest(request, (value) => (keys.has(value) ? vary(value) : undefined));
}
