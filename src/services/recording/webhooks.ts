/** Recognizes the recorded requests that are webhooks, and reads which object each event is about. */
import { isObject, parseJson } from '../../base/core/index.ts';
import type { Webhook } from '../experiments/index.ts';
import { pathnameOf } from './entry.ts';
import { cookiesOf } from './replay/cookies.ts';
import type { PlannedRequest } from './replay/plan.ts';
import { splitWords } from './route-words/words.ts';

const SIGNATURE_HEADER = /signature|hmac|^(svix|webhook)-id$|^x-(\w+-)?(webhook|delivery)|^x-git(hub|lab|ea)-(event|delivery)/;
const WEBHOOK_ROUTE = /(^|[^a-z])((web)?hooks?|ipn)($|[^a-z])/i;
const EVENT_TYPE = /^(type|event|event (type|name)|topic|notification type)$/;
const EVENT_ID = /^((event|notification|message|delivery) )?(id|uuid)$/;
const CLOCK = /^(version|revision|sequence( number)?|seq|timestamp|time|ts|date|created|updated|modified)$|\b(at|time|timestamp|version)$/;
const MOST_DEPTH = 3;

interface Field {
  readonly path: string;
  /** The words of its name, in lower case. */
  readonly name: string;
  readonly value: string;
  readonly depth: number;
}

function fieldsOf(value: unknown, parent = '', depth = 0): readonly Field[] {
  if (!isObject(value) || depth > MOST_DEPTH) return [];
  return Object.entries(value).flatMap(([key, each]) =>
    typeof each === 'string' || typeof each === 'number'
      ? { path: parent + key, name: splitWords(key).join(' '), value: String(each), depth }
      : fieldsOf(each, `${parent}${key}.`, depth + 1),
  );
}

/** The id of the event's payload, such as `data.object.id`, or else the first other id. A bare `id` beside a type names the event. */
function objectIn(fields: readonly Field[], hasType: boolean): string | undefined {
  const isOfEvent = ({ name, depth }: Field): boolean => EVENT_ID.test(name) && (name.includes(' ') || (depth === 0 && hasType));
  const ids = fields.filter((field) => /\b(id|uuid|number|reference|ref|sku)$/.test(field.name) && !isOfEvent(field));
  return (ids.filter(({ name }) => name === 'id').sort((a, b) => a.depth - b.depth)[0] ?? ids[0])?.value;
}

/** Undefined for any other request. A request with a login comes from a user, who may only manage webhooks. */
export function findWebhook({ entry: { request }, origins, isRefused, isLogin }: PlannedRequest): Webhook | undefined {
  const hasLogin = cookiesOf(request).size > 0 || [...origins.keys()].some((slot) => slot.startsWith('header authorization'));
  if (request.method !== 'POST' || hasLogin || isRefused || isLogin) return undefined;
  const fields = fieldsOf(parseJson(request.body) ?? Object.fromEntries(new URLSearchParams(request.body)));
  const [type, id] = [EVENT_TYPE, EVENT_ID].map((pattern) => fields.find(({ name, depth }) => depth === 0 && pattern.test(name)));
  const [header] = request.headers.find(([name]) => SIGNATURE_HEADER.test(name)) ?? [];
  const hasWebhookRoute = WEBHOOK_ROUTE.test(pathnameOf(request.path));
  // A user may also create an item with an id and a type, but an event's type reads like `order.paid`.
  const isEvent = type !== undefined && id !== undefined && (/\w[./:]\w/.test(type.value) || /event/.test(type.name + id.name));
  const registersHook = fields.some(({ name, depth }) => depth === 0 && /\b(url|endpoint)$/.test(name));
  const signs = [
    header && `its header ${header}`,
    isEvent && `its fields ${id.path} and ${type.path}`,
    hasWebhookRoute && !registersHook && 'its route',
  ];
  const sign = signs.find((each) => typeof each === 'string');
  const clocks = fields.filter(({ name, value }) => CLOCK.test(name) && /^\d/.test(value)).map(({ path, value }) => [path, value]);
  return sign === undefined ? undefined : { sign, object: objectIn(fields, type !== undefined), clocks: Object.fromEntries(clocks) };
}
