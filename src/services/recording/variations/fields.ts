/** The values that a client has chosen for a request, and other values of the same form. */
import { DATE, stepValue } from '../../database-changes/index.ts';
import type { Edit, SentField } from '../../experiments/index.ts';
import type { Entry, RequestMessage } from '../entry.ts';
import { flatten, isPasswordName, isSecretName, singular } from '../route-words/words.ts';
import type { FoundValue } from '../values/answer-values.ts';
import { isIdPlace, isVariable, nounOf } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';

const NUMBER = /^-?\d{1,12}(\.\d+)?$/;
const TYPED_FIELD = /(name|title|label|subject|mail|login|slug|text|body|content|message|comment|description|note|phone)s?$/;
const DOCUMENT = /^\s*([[{]|(mutation|query)\b[^{]*\{)/;
/** A literal argument in GraphQL. */
const ARGUMENT = /(?<![$\w])(\w+): ?(?:"([^\s"]+)|(-?[\d.]+))/g;
const TIME = /(?<=^|^[\d-]{10}[T ])\d\d:\d\d/;
const DAY_MS = 86_400_000;
const HALF_HOUR_MS = 1_800_000;

/** The whole values in the address and the body. */
export function listValues(request: RequestMessage): readonly FoundValue[] {
  const [found, literals] = [[] as FoundValue[], new Set<string>()];
  rewriteRequest(request, (value, place) => {
    if (DOCUMENT.test(value)) {
      for (const [, name, text, number] of value.matchAll(ARGUMENT)) literals.add(`${name} ${text ?? number}`);
      return undefined;
    }
    if (place.kind === 'word' && literals.has(`${place.name} ${value}`)) found.push({ value, place: { ...place, kind: 'field' } });
    if (place.kind !== 'word' && !place.path.startsWith('header')) found.push({ value, place });
    return place.kind === 'word' && /^\w+:/.test(value) ? undefined : value;
  });
  // JSON-RPC numbers its requests.
  return found.some(({ place }) => place.name === 'jsonrpc') ? found.filter(({ place }) => place.path.includes('.params')) : found;
}

export const isFromEnv = ({ filledValues = [] }: Entry, value: string): boolean => filledValues.some((each) => value.includes(each));

export function kindOfValue({ value, place }: FoundValue): SentField['kind'] {
  if (DATE.test(value) || TIME.test(value)) return 'date';
  if (place.kind === 'segment') return isVariable(value) ? 'id' : 'word';
  if (/[\s@]/.test(value) || TYPED_FIELD.test(flatten(place.name))) return 'text';
  if (!NUMBER.test(value)) return 'word';
  return isIdPlace(place) ? 'id' : 'number';
}

export function fieldOf(found: FoundValue): SentField | null {
  const { value, place } = found;
  const subject = (isIdPlace(place) && nounOf(place)) || flatten(place.name);
  if (isPasswordName(place.name)) return { path: place.path, subject, value, kind: 'password' };
  // A name in a path follows that of its collection.
  const isOfRoute = place.kind === 'segment' && !isVariable(value) && singular(place.owner) === place.owner;
  return isOfRoute || (isSecretName(place.name) && (!isIdPlace(place) || /token/i.test(place.name)))
    ? null
    : { path: place.path, subject, value, kind: kindOfValue(found) };
}

/** Half an hour earlier, or a day earlier if the value has no time of day. A text changes its case. */
function nearbyValue(value: string): string {
  if (!DATE.test(value) && !TIME.test(value)) return value === value.toLowerCase() ? value.toUpperCase() : value.toLowerCase();
  const [date, time = '00:00'] = [DATE.exec(value)?.[0], TIME.exec(value)?.[0]];
  const moved = new Date(Date.parse(`${date ?? '2000-01-01'}T${time}Z`) - (time === '00:00' ? DAY_MS : HALF_HOUR_MS)).toJSON();
  return moved === null ? value : value.replace(DATE, moved.slice(0, 10)).replace(TIME, moved.slice(11, 16));
}

/** Only the last segment of the path can be a key. */
function renameKey(request: RequestMessage, from: string, to: string): RequestMessage {
  const rename = (text: string): string => text.replace(/%[\dA-F]{2}|[\w-]+/g, (word) => (word === from ? to : word));
  return { ...request, path: request.path.replace(/[^/]*$/, rename), body: rename(request.body) };
}

/** `requestOf` gives the request of another operation, as it would be sent now. */
export function withEdits(request: RequestMessage, edits: readonly Edit[], requestOf: (name: string) => RequestMessage): RequestMessage {
  if (edits.length === 0) return request;
  const byField = new Map(edits.map((edit) => [edit.field, edit]));
  const edited = rewriteRequest(request, (value, { path }) => {
    const edit = byField.get(path);
    if (edit?.kind === 'step') return stepValue(value, edit.step);
    if (edit?.kind === 'nearby') return nearbyValue(value);
    if (edit?.kind === 'amount') return edit.amount;
    if (edit?.kind !== 'copy') return undefined;
    return listValues(requestOf(edit.operation)).find(({ place }) => place.path === edit.sourceField)?.value;
  });
  return edits.reduce((each, edit) => (edit.kind === 'key' ? renameKey(each, edit.field, edit.key) : each), edited);
}
